import { clusterStore, hostOf } from "../api/cluster";
import { may } from "../api/session";
import type { Message } from "../api/types";
import { type Metric, subjectOf, type UsageOf } from "../api/usage";
import { formatBytes, formatNumber } from "../ui/format";
import { Ago, Prose } from "../ui/marks";
import { linkTo } from "../ui/route";
import { actionColumn, type Column, numberColumn, Table, textColumn, timeColumn } from "../ui/Table";
import { detailOf, hasEnded, StateBadge, stateOfReplica, statusOf } from "./states";

type Replica = Message<"Replica">;

export function nameOf(replica: Replica): string {
  return `${replica.serviceId}.${replica.slot}`;
}

export function ReplicaTable({ replicas, usage, sortBy }: { replicas: Replica[]; usage: UsageOf; sortBy?: string }) {
  const measured = (metric: Metric) => (replica: Replica) =>
    runsAloneInSlot(replica) ? usage(subjectOf(replica), metric) : undefined;
  const columns: Column<Replica>[] = [
    textColumn("Replica", nameOf, (replica) => linkTo(`replicas/${replica.id}`)),
    {
      title: "State",
      sort: (replica) => stateOfReplica(replica)[1],
      cell: (replica) => (
        <>
          <StateBadge state={stateOfReplica(replica)} />
          <small class="detail">
            <Prose text={detailOf(replica)} />
            {hasEnded(replica) && Number(replica.observed?.finishedMs) > 0 && (
              <>
                {" "}
                (ended <Ago ms={replica.observed?.finishedMs} />)
              </>
            )}
          </small>
        </>
      ),
    },
    textColumn("Version", describeVersion),
    textColumn("Traffic", describeTraffic),
    textColumn("Machine", hostOf, (replica) => linkTo(`machine/${hostOf(replica)}`)),
    timeColumn("Created", (replica) => replica.createdMs),
    numberColumn("CPU", measured("cpu"), formatNumber),
    numberColumn("Memory", measured("memory"), formatBytes),
    actionColumn((replica) => <ReplicaLinks replica={replica} />),
  ];
  return (
    <Table
      rows={replicas}
      columns={columns}
      keyOf={(replica) => replica.id}
      sortBy={sortBy}
      pageSize={20}
      empty="No replica runs here."
    />
  );
}

// Measurements are by slot, so those of an old and a new replica cannot be told apart.
function runsAloneInSlot({ id, serviceId, slot }: Replica): boolean {
  const all = clusterStore.value.byService.get(serviceId) ?? [];
  const running = all.filter((other) => other.slot === slot && other.observed?.state === "RUNNING");
  return running.length === 1 && running[0]?.id === id;
}

function describeVersion(replica: Replica): string {
  const version = statusOf(replica)?.version;
  const service = clusterStore.value.services.get(replica.serviceId);
  if (!version || !service) return "";
  const isRolling = service.rollout?.state !== "ROLLOUT_COMPLETE" && service.history.length > 0;
  if (version !== service.version) return `${version} (old)`;
  return isRolling ? `${version} (new)` : `${version}`;
}

function describeTraffic(replica: Replica): string {
  if (hasEnded(replica) || clusterStore.value.services.get(replica.serviceId)?.spec?.job) return "";
  return statusOf(replica)?.serving ? "Yes" : "No";
}

export function ReplicaLinks({ replica: { id, stack, nodeId, observed } }: { replica: Replica }) {
  return (
    <>
      {may("shell", stack) && observed?.state === "RUNNING" && (
        <a href={linkTo(`shell/${id}`)} title={`orc exec -it ${id} sh`}>
          Shell
        </a>
      )}
      {may("logs", stack) && nodeId && (
        <a href={linkTo("logs", { stack, source: id })} title={`orc logs --all ${id}`}>
          Log
        </a>
      )}
    </>
  );
}
