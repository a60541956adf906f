import { hostOf } from "../api/cluster";
import { may } from "../api/session";
import type { Message } from "../api/types";
import { type Metric, subjectOf, type UsageOf } from "../api/usage";
import { formatBytes, formatNumber } from "../ui/format";
import { Prose } from "../ui/marks";
import { linkTo } from "../ui/route";
import { actionColumn, type Column, numberColumn, Table, textColumn, timeColumn } from "../ui/Table";
import { StateBadge, stateOfReplica } from "./states";

type Replica = Message<"Replica">;

export function nameOf(replica: Replica): string {
  return `${replica.serviceId}.${replica.slot}`;
}

export function ReplicaTable({ replicas, usage, sortBy }: { replicas: Replica[]; usage: UsageOf; sortBy?: string }) {
  const measured = (metric: Metric) => (replica: Replica) =>
    replica.observed?.state === "RUNNING" ? usage(subjectOf(replica), metric) : undefined;
  const columns: Column<Replica>[] = [
    textColumn("Replica", nameOf, (replica) => linkTo(`replicas/${replica.id}`)),
    {
      title: "State",
      sort: (replica) => stateOfReplica(replica)[1],
      cell: (replica) => (
        <>
          <StateBadge state={stateOfReplica(replica)} />{" "}
          <small>
            <Prose text={replica.observed?.message || replica.message} />
          </small>
        </>
      ),
    },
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
