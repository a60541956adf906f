import { useState } from "preact/hooks";
import { Problems } from "./alerts/Problems";
import { PlanSilence, Silences } from "./alerts/Silences";
import { clusterStore, listServices, listStacks, type Service } from "./api/cluster";
import { parentOf } from "./api/names";
import { may } from "./api/session";
import { type Metric, type UsageOf, useUsage } from "./api/usage";
import { useCall } from "./api/useCall";
import { SurvivalNote } from "./machines/forecasts";
import { MachineTable } from "./machines/MachineTable";
import { PreviewList } from "./previews/PreviewList";
import { type Preview, previewsOf } from "./previews/previews";
import { StateBadge, stateOfService } from "./services/states";
import { NextSteps } from "./steps/NextSteps";
import { formatBytes, formatCount, formatNumber } from "./ui/format";
import { Empty, Loaded, Notice, Warnings } from "./ui/Loaded";
import { Card, Page, Tile } from "./ui/layout";
import type { Tone } from "./ui/marks";
import { linkTo } from "./ui/route";

const urgency: Record<Tone, number> = { bad: 0, warn: 1, info: 2, good: 2, idle: 2 };
const previewsShown = 3;

export function OverviewPage() {
  const usage = useUsage();
  const book = useCall("Alerting/ListAlerts", {}, 3000);
  const [filter, setFilter] = useState("");
  const previews = useCall("Api/ListPreviews", {}, 3000).data?.previews ?? [];
  const ranked = listOwnServices().map((service) => ({ service, rank: urgency[stateOfService(service)[0]] }));
  const services = ranked.sort((a, b) => a.rank - b.rank).map(({ service }) => service);
  const troubled = ranked.filter(({ rank }) => rank < urgency.good).length;
  const isFound = (name: string) => name.toLowerCase().includes(filter.toLowerCase());
  const stacks = Map.groupBy(
    services.filter(({ id }) => isFound(id)),
    ({ stack }) => stack,
  );
  for (const name of useBareStacks()) if (isFound(name) && !stacks.has(name)) stacks.set(name, []);
  const steps = book.data && <NextSteps channels={book.data.channels.length} isOpen={services.length === 0} />;
  const finder = (
    <input
      type="search"
      aria-label="Find a service"
      placeholder="Find a service"
      onInput={(event) => setFilter(event.currentTarget.value)}
    />
  );
  return (
    <Page title="Overview" actions={services.length > 0 && [finder, <PlanSilence key="silence" />]}>
      <Loaded result={book}>
        {({ alerts, silences, channels }) => (
          <>
            {alerts.length + troubled === 0 && !book.error && <Notice tone="good">No problem is known.</Notice>}
            <Problems alerts={alerts} />
            <Warnings
              texts={channels
                .filter(({ problem }) => problem)
                .map(({ name, problem }) => `Alerts do not reach ${name}: ${problem}`)}
            />
            <Silences silences={silences} />
          </>
        )}
      </Loaded>
      {services.length === 0 && steps}
      <Totals services={services} troubled={troubled} usage={usage} />
      {may("view") && services.length > 0 && <SurvivalNote />}
      {stacks.size === 0 && (
        <div class="card">
          <Empty>{filter ? "No service has such a name." : "No stack runs yet."}</Empty>
        </div>
      )}
      <div class="stacks">
        {[...stacks].map(([stack, own]) => (
          <Stack key={stack} stack={stack} services={own} previews={previewsOf(previews, stack)} usage={usage} />
        ))}
      </div>
      <Card title="Machines">
        <MachineTable usage={usage} />
      </Card>
      {services.length > 0 && steps}
    </Page>
  );
}

// A preview is shown below its stack, unless the user may see only the preview.
function listOwnServices(): Service[] {
  const stacks = new Set(listStacks());
  return listServices().filter(({ stack }) => !stacks.has(parentOf(stack) ?? ""));
}

// The watch has only services, so it does not know the stacks that have none.
function useBareStacks(): string[] {
  const stacks = useCall("Api/ListStacks", {}, 60_000).data?.stacks ?? [];
  return stacks.filter(({ spec }) => !spec?.services.length).map(({ name }) => name);
}

function Totals({ services, troubled, usage }: { services: Service[]; troubled: number; usage: UsageOf }) {
  const nodes = [...clusterStore.value.nodes.values()];
  const sum = (value: (service: Service) => number | undefined) =>
    services.reduce((total, service) => total + (service.spec?.job ? 0 : (value(service) ?? 0)), 0);
  // A service that has done its work lacks no replica.
  const asked = sum(({ status }) => (status.condition === "CONDITION_EXITED" ? status.serving : status.asked));
  const measured = (metric: Metric) => formatNumber(sum(({ id }) => usage(`service:${id}`, metric)));
  return (
    <div class="tiles">
      <Tile label="Services" value={`${services.length}`}>
        {troubled
          ? `${troubled} in trouble`
          : `in ${formatCount(new Set(services.map(({ stack }) => stack)).size, "stack")}`}
      </Tile>
      <Tile label="Replicas" value={`${sum(({ status }) => status.serving)} of ${asked}`}>
        ready
      </Tile>
      <Tile label="Workers" value={`${nodes.filter((node) => node.status === "NODE_READY").length} of ${nodes.length}`}>
        ready
      </Tile>
      <Tile label="Requests per second" value={measured("requests")}>
        {measured("errors")} of them fail
      </Tile>
    </div>
  );
}

function Stack(props: { stack: string; services: Service[]; previews: Preview[]; usage: UsageOf }) {
  const { stack, services, previews, usage } = props;
  return (
    <section class="card" aria-label={stack}>
      <div class="row spread head">
        <h2>
          <a href={linkTo(`stacks/${stack}`)}>{stack}</a>
        </h2>
        <div class="row">
          {may("deploy", stack) && <a href={linkTo(`edit/${stack}`)}>Edit</a>}
          <a href={linkTo("timeline", { stack })}>Timeline</a>
        </div>
      </div>
      {services.length === 0 && <Empty>It has no services.</Empty>}
      <ul>
        {services.map((service) => (
          <li key={service.id} class="service">
            <a href={linkTo(`services/${service.id}`)}>{service.name}</a>
            <StateBadge state={stateOfService(service)} />
            <span title="Ready replicas">
              {service.spec?.job ? "job" : `${service.status.serving}/${service.status.asked}`}
            </span>
            <span title="Memory" class="muted">
              {formatBytes(usage(`service:${service.id}`, "memory"))}
            </span>
          </li>
        ))}
      </ul>
      {previews.length > 0 && (
        <div class="previews">
          <div class="row spread">
            <h3>Previews</h3>
            {previews.length > previewsShown && <a href={linkTo(`stacks/${stack}`)}>All {previews.length}</a>}
          </div>
          <PreviewList previews={previews.slice(0, previewsShown)} />
        </div>
      )}
    </section>
  );
}
