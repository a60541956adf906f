import { clusterStore, type Service } from "../api/cluster";
import type { Message } from "../api/types";
import { formatEnum } from "../ui/format";
import { Badge, type Tone } from "../ui/marks";

type State = [tone: Tone, label: string];

const conditions: Record<Message<"ServiceStatus">["condition"], State> = {
  CONDITION_UNKNOWN: ["idle", "Unknown"],
  CONDITION_RUNNING: ["good", "Running"],
  CONDITION_STARTING: ["info", "Starting"],
  CONDITION_UPDATING: ["info", "Updating"],
  CONDITION_CANARY: ["info", "Awaits promotion"],
  CONDITION_PAUSED: ["warn", "Paused"],
  CONDITION_DEGRADED: ["warn", "Degraded"],
  CONDITION_DOWN: ["bad", "Down"],
  CONDITION_FAILING: ["bad", "Failing"],
  CONDITION_STOPPED: ["idle", "Stopped"],
  CONDITION_EXITED: ["idle", "Exited"],
  CONDITION_REMOVING: ["idle", "Removing"],
  CONDITION_WORKING: ["info", "Working"],
  CONDITION_SCHEDULED: ["idle", "Scheduled"],
  CONDITION_COMPLETED: ["good", "Completed"],
  CONDITION_FAILED: ["bad", "Failed"],
};

export function StateBadge({ state: [tone, label] }: { state: State }) {
  return <Badge tone={tone}>{label}</Badge>;
}

export function hasEnded(replica: Message<"Replica">): boolean {
  return hasFailed(replica) || ["COMPLETE", "SHUTDOWN", "ORPHANED"].includes(replica.observed?.state ?? "");
}

export function hasFailed({ observed }: Message<"Replica">): boolean {
  return observed?.state === "FAILED" || observed?.state === "REJECTED";
}

export function stateOfService({ status }: Service): State {
  return conditions[status.condition] ?? conditions.CONDITION_UNKNOWN;
}

export function stateOfReplica(replica: Message<"Replica">): State {
  const { state = "NEW", health, oomKilled, notReady } = replica.observed ?? {};
  if (hasFailed(replica)) return ["bad", oomKilled ? "Out of memory" : "Failed"];
  if (hasEnded(replica)) return ["idle", state === "SHUTDOWN" ? "Stopped" : formatEnum(state)];
  if (clusterStore.value.nodes.get(replica.nodeId)?.status === "NODE_DOWN") return ["warn", "Machine is down"];
  if (replica.desired === "DESIRED_SHUTDOWN") return ["idle", "Stopping"];
  if (health === "HEALTH_UNHEALTHY") return ["bad", "Unhealthy"];
  if (state !== "RUNNING") return ["info", state === "NEW" ? "Waiting" : formatEnum(state)];
  return notReady || health === "HEALTH_STARTING" ? ["warn", "Not ready"] : ["good", "Running"];
}

export function stateOfNode(node: Message<"Node">): State {
  if (node.status !== "NODE_READY") return [node.status === "NODE_DOWN" ? "bad" : "warn", formatEnum(node.status)];
  return node.availability === "DRAIN" ? ["idle", "Drained"] : ["good", "Ready"];
}
