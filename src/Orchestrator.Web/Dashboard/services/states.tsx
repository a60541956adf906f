import { nowMs } from "../api/client";
import { clusterStore, replicasOf, type Service } from "../api/cluster";
import type { Message } from "../api/types";
import { formatEnum } from "../ui/format";
import { Badge, type Tone } from "../ui/marks";

type State = [tone: Tone, label: string];

// A replica that crashes soon after each start must not look healthy in between.
const steadyMs = 10_000;

export function StateBadge({ state: [tone, label] }: { state: State }) {
  return <Badge tone={tone}>{label}</Badge>;
}

export function hasEnded(replica: Message<"Replica">): boolean {
  return hasFailed(replica) || ["COMPLETE", "SHUTDOWN", "ORPHANED"].includes(replica.observed?.state ?? "");
}

export function hasFailed({ observed }: Message<"Replica">): boolean {
  return observed?.state === "FAILED" || observed?.state === "REJECTED";
}

export function stateOfService(service: Service): State {
  const { running, completed, asked } = service.status;
  if (service.removing) return ["idle", "Removing"];
  if (service.spec?.job) return stateOfJob(service);
  const slots = Map.groupBy(replicasOf(service), (replica) => replica.slot);
  const newest = [...slots.values()]
    .flatMap((all) => all.slice(0, 1))
    .filter((replica) => replica.specRevision === service.specRevision);
  if (newest.some((replica) => isRestarting(replica) || (running < asked && hasFailed(replica))))
    return ["bad", "Failing"];
  if (service.rollout?.state === "ROLLOUT_PAUSED" || service.rollout?.held) return ["warn", "Paused"];
  if (service.rollout?.state === "ROLLOUT_CANARY") return ["info", "Awaits promotion"];
  if (asked === 0) return ["idle", "Stopped"];
  if (newest.filter((replica) => replica.observed?.state === "COMPLETE").length >= asked) return ["idle", "Exited"];
  if (service.rollout?.state === "ROLLOUT_RUNNING") return ["info", service.lastVersion > 1 ? "Updating" : "Starting"];
  if (running + completed < asked) return running ? ["warn", "Degraded"] : ["bad", "Down"];
  return ["good", "Running"];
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

function stateOfJob({ status, runs, spec }: Service): State {
  const run = clusterStore.value.services.get(runs.at(-1) ?? "")?.run;
  if (run ? run.state === "RUN_FAILED" : status.failed > 0) return ["bad", "Failed"];
  if (run ? run.state === "RUN_ACTIVE" : status.completed < status.asked) return ["info", "Working"];
  return spec?.job?.cron ? ["idle", "Scheduled"] : ["good", "Completed"];
}

function isRestarting(replica: Message<"Replica">): boolean {
  const runningMs = Number(replica.runningMs);
  return replica.failuresInRow > 0 && !hasEnded(replica) && (!runningMs || nowMs() - runningMs < steadyMs);
}
