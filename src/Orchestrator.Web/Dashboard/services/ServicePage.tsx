import { Problems } from "../alerts/Problems";
import { clusterStore, replicasOf, type Service } from "../api/cluster";
import { may } from "../api/session";
import type { Message } from "../api/types";
import { type UsageOf, useUsage } from "../api/usage";
import { useCall } from "../api/useCall";
import { Charts } from "../history/Charts";
import { LogView } from "../history/LogView";
import { useQueryTime } from "../ui/filters";
import { formatBytes, formatNumber } from "../ui/format";
import { Warnings } from "../ui/Loaded";
import { Card, Page, Tile } from "../ui/layout";
import { Ago } from "../ui/marks";
import { linkTo } from "../ui/route";
import { ReplicaTable } from "./ReplicaTable";
import { ServiceActions } from "./ServiceActions";
import { hasEnded, hasFailed, StateBadge, stateOfService } from "./states";

const failuresShown = 3;

export function ServicePage({ id }: { id: string }) {
  const service = clusterStore.use().services.get(id);
  const [stack = ""] = id.split("/");
  const usage = useUsage();
  const until = useQueryTime("until");
  const alerts = useCall("Alerting/ListAlerts", {}).data?.alerts ?? [];
  const about = service ? (
    <>
      <StateBadge state={stateOfService(service)} />
      <span>{service.spec?.container?.image}</span>
    </>
  ) : (
    "The cluster has no such service now."
  );
  const http = service?.spec?.http.length ? (["requests", "latency"] as const) : [];
  return (
    <Page
      title={id}
      about={
        <>
          {about}
          <a href={linkTo("timeline", { stack })}>Timeline</a>
        </>
      }
      actions={service && <ServiceActions service={service} />}
    >
      <Problems alerts={alerts.filter((alert) => alert.finding?.about === id)} />
      {service && <Summary service={service} usage={usage} />}
      {service && (
        <Card title="Replicas">
          <ReplicaTable replicas={chooseReplicas(service)} usage={usage} />
        </Card>
      )}
      <Charts
        subject={`service:${id.split("@")[0]}`}
        shown={["cpu", "memory", ...http, "restarts", "network", "disk"]}
      />
      {may("logs", stack) && (
        <Card title="Log" actions={<a href={linkTo("logs", { source: id, until })}>Search</a>}>
          <LogView search={{ source: id, untilMs: `${until}` }} limit={100} />
        </Card>
      )}
    </Page>
  );
}

function Summary({ service, usage }: { service: Service; usage: UsageOf }) {
  const { rollout, spec, status, cron } = service;
  const done = spec?.job ? status.completed : status.running;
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
            {spec?.job ? "completed" : "ready in this version"}
          </Tile>
        )}
        <Tile label="CPU in cores" value={formatNumber(usage(`service:${service.id}`, "cpu"))}>
          {cores ? `limit ${formatNumber(cores)} for each replica` : "no limit"}
        </Tile>
        <Tile label="Memory" value={formatBytes(usage(`service:${service.id}`, "memory"))}>
          {bytes ? `limit ${formatBytes(bytes)} for each replica` : "no limit"}
        </Tile>
      </div>
      <Warnings
        texts={rollout?.message && rollout.rolledBack ? [`The rollback had this reason: ${rollout.message}`] : []}
      />
    </>
  );
}

function chooseReplicas(service: Service): Message<"Replica">[] {
  const all = replicasOf(service);
  const live = all.filter((replica) => !hasEnded(replica)).sort((a, b) => a.slot - b.slot);
  return [...live, ...all.filter(live.length ? hasFailed : hasEnded).slice(0, failuresShown)];
}
