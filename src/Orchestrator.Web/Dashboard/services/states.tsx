import { clusterStore, replicasOf, type Service } from "../api/cluster";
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
  CONDITION_UNPLACED: ["bad", "No machine"],
  CONDITION_SLEEPING: ["idle", "Sleeping"],
  CONDITION_WAKING: ["info", "Waking"],
};

const replicaConditions: Record<Message<"ReplicaCondition">, State> = {
  REPLICA_CONDITION_UNKNOWN: ["idle", "Unknown"],
  REPLICA_CONDITION_WAITING: ["info", "Waiting"],
  REPLICA_CONDITION_UNPLACED: ["bad", "Not placed"],
  REPLICA_CONDITION_STARTING: ["info", "Starting"],
  REPLICA_CONDITION_RUNNING: ["good", "Running"],
  REPLICA_CONDITION_NOT_READY: ["warn", "Not ready"],
  REPLICA_CONDITION_UNHEALTHY: ["bad", "Unhealthy"],
  REPLICA_CONDITION_NODE_DOWN: ["warn", "Machine is down"],
  REPLICA_CONDITION_STOPPING: ["idle", "Stopping"],
  REPLICA_CONDITION_STOPPED: ["idle", "Stopped"],
  REPLICA_CONDITION_COMPLETED: ["idle", "Completed"],
  REPLICA_CONDITION_LOST: ["idle", "Lost"],
  REPLICA_CONDITION_FAILED: ["bad", "Failed"],
  REPLICA_CONDITION_OUT_OF_MEMORY: ["bad", "Out of memory"],
  REPLICA_CONDITION_SLEEPING: ["idle", "Sleeping"],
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

/** Returns the newest replica of the service that has crashed, whose log has the cause. */
export function findCrashed(service: Service): Message<"Replica"> | undefined {
  return replicasOf(service).find(({ observed }) => observed?.state === "FAILED");
}

export function stateOfService({ status }: Service): State {
  return conditions[status.condition] ?? conditions.CONDITION_UNKNOWN;
}

/** Such a service lacks no replica, because the next request wakes it. */
export function isResting(service?: Service): boolean {
  return ["CONDITION_SLEEPING", "CONDITION_WAKING"].includes(service?.status.condition ?? "");
}

export function statusOf(replica: Message<"Replica">): Message<"ReplicaStatus"> | undefined {
  return clusterStore.value.statuses.get(replica.id);
}

export function stateOfReplica(replica: Message<"Replica">): State {
  return replicaConditions[statusOf(replica)?.condition ?? "REPLICA_CONDITION_UNKNOWN"];
}

/** Returns the words about a replica that its state does not say already. */
export function detailOf(replica: Message<"Replica">): string {
  if (statusOf(replica)?.condition === "REPLICA_CONDITION_OUT_OF_MEMORY")
    return `killed with exit code ${replica.observed?.exitCode}`;
  return statusOf(replica)?.condition === "REPLICA_CONDITION_NODE_DOWN"
    ? replica.message
    : replica.observed?.message || replica.message;
}

/** `replicas` is the number of those on the node that have not ended. */
export function stateOfNode(node: Message<"Node">, replicas: number): State {
  if (node.status !== "NODE_READY") return [node.status === "NODE_DOWN" ? "bad" : "warn", formatEnum(node.status)];
  if (Number(node.silentSinceMs ?? 0) > 0) return ["warn", "Silent"];
  if (node.availability !== "DRAIN") return ["good", "Ready"];
  return replicas > 0 ? ["info", "Draining"] : ["idle", "Drained"];
}
