import { Problems } from "../alerts/Problems";
import { callApi } from "../api/client";
import { clusterStore, replicasOf, type Service } from "../api/cluster";
import { may } from "../api/session";
import type { Message } from "../api/types";
import { type UsageOf, useUsage } from "../api/usage";
import { type Result, useCall, usePoll } from "../api/useCall";
import { Charts } from "../history/Charts";
import { LogView } from "../history/LogView";
import { useQueryTime } from "../ui/filters";
import { formatBytes, formatNumber } from "../ui/format";
import { Warnings } from "../ui/Loaded";
import { Card, Page, Tile } from "../ui/layout";
import { Ago } from "../ui/marks";
import { linkTo } from "../ui/route";
import { EgressCard } from "./EgressCard";
import { ReplicaTable } from "./ReplicaTable";
import { RolloutBanner } from "./RolloutBanner";
import type { Report } from "./rollouts";
import { ServiceActions } from "./ServiceActions";
import { SettingsCard } from "./SettingsCard";
import { limitsOf } from "./settings";
import { hasEnded, hasFailed, StateBadge, stateOfService } from "./states";

const failuresShown = 3;

export function ServicePage({ id }: { id: string }) {
  const service = clusterStore.use().services.get(id);
  const [stack = ""] = id.split("/");
  const usage = useUsage();
  const alerts = useCall("Alerting/ListAlerts", {}).data?.alerts.filter((alert) => alert.finding?.about === id) ?? [];
  const report = useReport(service);
  const about = (
    <>
      {service ? <StateBadge state={stateOfService(service)} /> : "The cluster has no such service now."}
      <span>{service?.spec?.container?.image}</span>
      <a href={linkTo(`stacks/${stack}`)}>Stack</a>
      <a href={linkTo("timeline", { stack })}>Timeline</a>
      {!!service?.spec?.http.length && may("logs", stack) && (
        <a href={linkTo("logs", { stack, source: id, show: "requests" })}>Requests</a>
      )}
    </>
  );
  const http = service?.spec?.http.length ? (["requests", "latency"] as const) : [];
  const log = may("logs", stack) && <ServiceLog key="log" id={id} />;
  // An alert outlasts the moments in which a crashing replica runs, so the log does not jump back and forth.
  const isLogFirst =
    ["CONDITION_FAILING", "CONDITION_FAILED"].includes(service?.status.condition ?? "") ||
    alerts.some((alert) => alert.finding?.subject === "service" && alert.finding.remedyKind === "REMEDY_KIND_READ_LOG");
  return (
    <Page title={id} about={about} actions={service && <ServiceActions service={service} report={report.data} />}>
      <Problems alerts={alerts} />
      {isLogFirst && log}
      <Warnings texts={report.error && service ? [`The versions cannot be read. ${report.error}`] : []} />
      {service && report.data && <RolloutBanner service={service} report={report.data} />}
      {service && <Summary service={service} usage={usage} />}
      {service && (
        <Card title="Replicas">
          <ReplicaTable replicas={chooseReplicas(service)} usage={usage} />
        </Card>
      )}
      <Charts
        subject={`service:${id.split("@")[0]}`}
        shown={["cpu", "memory", ...http, "restarts", "network", "disk"]}
        limits={service && limitsOf(service, service.status.asked)}
        stack={stack}
      />
      {(service?.spec?.egress || service?.spec?.demandedEgress) && <EgressCard service={service} />}
      {service && <SettingsCard service={service} />}
      {!isLogFirst && log}
    </Page>
  );
}

// The watch may know of a new version first. The report on the one before must not appear under its number.
function useReport(service?: Service): Result<Report | undefined> {
  const { id = "", specRevision, rollout } = service ?? {};
  const everyMs = rollout?.state === "ROLLOUT_COMPLETE" ? 10_000 : 2000;
  const result = usePoll(`${id} ${specRevision}`, everyMs, async (signal) =>
    id ? callApi("Histories/ReadRollout", { service: id }, signal) : undefined,
  );
  return result.data?.specRevision === specRevision ? result : { error: result.error };
}

function ServiceLog({ id }: { id: string }) {
  const until = useQueryTime("until");
  return (
    <Card title="Log" actions={<a href={linkTo("logs", { source: id, until })}>Search</a>}>
      <LogView search={{ source: id, untilMs: `${until}` }} limit={100} />
    </Card>
  );
}

function Summary({ service, usage }: { service: Service; usage: UsageOf }) {
  const { rollout, spec, status, cron } = service;
  const done = spec?.job ? status.completed : status.serving;
  const [cores, bytes] = [Number(spec?.limits?.nanoCpus) / 1e9, Number(spec?.limits?.memoryBytes)];
  return (
    <>
      <div class="tiles">
        <Tile label="Rollout" value={`Version ${service.version}`}>
          {rollout?.state === "ROLLOUT_COMPLETE" ? (
            <>
              completed <Ago ms={rollout.finishedMs} />
            </>
          ) : (
            <>
              began <Ago ms={rollout?.startedMs} />
            </>
          )}
          {!!rollout?.rolledBack && `, back from version ${rollout.rolledBack}`}
        </Tile>
        {spec?.job?.cron ? (
          <Tile label="Schedule" value={spec.job.cron.schedule}>
            next run <Ago ms={cron?.nextMs} />
          </Tile>
        ) : (
          <Tile label="Replicas" value={`${done} of ${status.asked}`}>
            {spec?.job ? "completed" : "can be reached"}
          </Tile>
        )}
        <Tile label="CPU in cores" value={formatNumber(usage(`service:${service.id}`, "cpu"))}>
          {cores ? `limit ${formatNumber(cores)} for each replica` : "no limit"}
        </Tile>
        <Tile label="Memory" value={formatBytes(usage(`service:${service.id}`, "memory"))}>
          {bytes ? `limit ${formatBytes(bytes)} for each replica` : "no limit"}
          {service.size && `, measured peak ${formatBytes(Number(service.size.bytes))}`}
        </Tile>
      </div>
      <Warnings
        texts={
          rollout?.message && rollout.rolledBack
            ? [`Version ${rollout.rolledBack} was rolled back: ${rollout.message}`]
            : []
        }
      />
    </>
  );
}

function chooseReplicas(service: Service): Message<"Replica">[] {
  const all = replicasOf(service);
  const live = all.filter((replica) => !hasEnded(replica)).sort((a, b) => a.slot - b.slot);
  return [...live, ...all.filter(live.length ? hasFailed : hasEnded).slice(0, failuresShown)];
}
