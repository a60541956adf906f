import { callApi } from "../api/client";
import { clusterStore } from "../api/cluster";
import { may } from "../api/session";
import type { Message } from "../api/types";
import type { Metric, UsageOf } from "../api/usage";
import { hasEnded, StateBadge, stateOfNode } from "../services/states";
import { Action } from "../ui/Action";
import type { Values } from "../ui/Form";
import { CheckField } from "../ui/fields";
import { formatBytes, formatNumber, formatPercent } from "../ui/format";
import { Notice } from "../ui/Loaded";
import { Meter, Prose } from "../ui/marks";
import { linkTo } from "../ui/route";
import { actionColumn, type Column, numberColumn, Table, textColumn } from "../ui/Table";
import { DrainStops } from "./forecasts";

type Machine = Message<"Node">;

export function MachineTable({ usage }: { usage: UsageOf }) {
  const { nodes, replicas } = clusterStore.use();
  const placed = Map.groupBy(
    [...replicas.values()].filter((replica) => !hasEnded(replica)),
    (replica) => replica.nodeId,
  );
  const meter = (
    title: string,
    metric: Metric,
    all: (node: Machine) => number,
    format: (value?: number) => string,
  ): Column<Machine> => {
    const used = (node: Machine) => usage(`node:${node.hostname}`, metric);
    const share = (node: Machine) => (used(node) ?? 0) / all(node);
    return {
      title,
      kind: "number",
      sort: share,
      cell: (node) => (
        <Meter share={share(node)}>
          {format(used(node))}
          {metric !== "disk" && <small> of {format(all(node))}</small>}
        </Meter>
      ),
    };
  };
  const meters = [
    meter("CPU", "cpu", (node) => Number(node.description?.nanoCpus) / 1e9, formatNumber),
    meter("Memory", "memory", (node) => Number(node.description?.memoryBytes), formatBytes),
    meter("Disk", "disk", () => 1, formatPercent),
  ];
  const stateOf = (node: Machine) => stateOfNode(node, placed.get(node.id)?.length ?? 0);
  const columns: Column<Machine>[] = [
    textColumn(
      "Machine",
      (node) => node.hostname,
      (node) => linkTo(`machine/${node.hostname}`),
    ),
    { title: "State", sort: (node) => stateOf(node)[1], cell: (node) => <StateBadge state={stateOf(node)} /> },
    numberColumn("Replicas", (node) => placed.get(node.id)?.length ?? 0, String),
    ...(may("view") ? meters : []),
    actionColumn((node) => <DrainAction node={node} />),
  ];
  return (
    <Table
      rows={[...nodes.values()]}
      columns={columns}
      keyOf={(node) => node.id}
      sortBy="Machine"
      pageSize={20}
      empty={<Prose text="The cluster has no workers yet. Add one with `orc node add`." />}
    />
  );
}

export function DrainAction({ node }: { node: Machine }) {
  if (!may("operate")) return null;
  const isDrained = node.availability === "DRAIN";
  const label = isDrained ? "Activate" : "Drain";
  const isLast = () =>
    !isDrained &&
    ![...clusterStore.value.nodes.values()].some(
      (other) => other.id !== node.id && other.availability === "ACTIVE" && other.status === "NODE_READY",
    );
  const wasLast = isLast();
  const live = [...clusterStore.value.replicas.values()].filter((each) => each.nodeId === node.id && !hasEnded(each));
  const hosted = [...new Set(live.map((replica) => replica.serviceId))].sort();
  const change = async ({ leave }: Values) => {
    if (isLast() && !wasLast) throw new Error("no other machine takes replicas now; close this dialog, and look again");
    const availability = isDrained ? "ACTIVE" : "DRAIN";
    await callApi("Api/UpdateNode", { node: node.hostname, availability, leavesVolumes: Boolean(leave) });
  };
  return (
    <Action
      label={label}
      title={`${label} ${node.hostname}?`}
      command={({ leave }) => ["node", label.toLowerCase(), node.hostname, ...(leave ? ["--leave-volumes"] : [])]}
      run={change}
    >
      {({ leave }) => (
        <>
          {wasLast && <Notice tone="warn">No other machine takes replicas, so the services stop.</Notice>}
          <p>
            {isDrained
              ? "The machine gets new replicas again."
              : "The replicas move to other machines with their data. Those without data that fit nowhere else stop."}
          </p>
          {!isDrained && hosted.length > 0 && <p>These services run here: {hosted.join(", ")}.</p>}
          {!isDrained && <CheckField label="Leave the data here, and stop its services for now" name="leave" />}
          {!isDrained && !wasLast && <DrainStops nodeId={node.id} leavesVolumes={Boolean(leave)} />}
        </>
      )}
    </Action>
  );
}
