import { describeError, nowMs, streamApi } from "./client";
import { Store } from "./Store";
import type { Message } from "./types";

export type Service = Message<"Service"> & { status: Message<"ServiceStatus"> };

interface Cluster {
  services: Map<string, Service>;
  replicas: Map<string, Message<"Replica">>;
  /** The judgement of the server about each replica. */
  statuses: Map<string, Message<"ReplicaStatus">>;
  nodes: Map<string, Message<"Node">>;
  byService: Map<string, Message<"Replica">[]>;
  /** The last time at which the data was known to be current; 0 before the first answer. */
  heardMs: number;
  error: string;
}

const empty: Cluster = {
  services: new Map(),
  replicas: new Map(),
  statuses: new Map(),
  nodes: new Map(),
  byService: new Map(),
  heardMs: 0,
  error: "",
};
export const clusterStore = new Store(empty);

/** Follows the cluster until the returned function is called. */
export function watchCluster(): () => void {
  const stop = new AbortController();
  const watch = async () => {
    const error = await follow(stop.signal).then(() => "The connection has ended.", describeError);
    if (stop.signal.aborted) return;
    clusterStore.set({ ...clusterStore.value, error });
    setTimeout(watch, 2000);
  };
  watch();
  return () => {
    stop.abort();
    clusterStore.set(empty);
  };
}

export function hostOf(replica: Message<"Replica">): string {
  return clusterStore.value.nodes.get(replica.nodeId)?.hostname ?? "";
}

/** Lists the services without the runs of jobs. */
export function listServices(): Service[] {
  return [...clusterStore.value.services.values()]
    .filter((service) => !service.run)
    .sort((a, b) => a.id.localeCompare(b.id));
}

export function listStacks(): string[] {
  return [...new Set(listServices().map((service) => service.stack))];
}

/** Lists the replicas of a service and its runs, newest first. */
export function replicasOf(service: Service): Message<"Replica">[] {
  return [service.id, ...service.runs]
    .flatMap((id) => clusterStore.value.byService.get(id) ?? [])
    .sort((a, b) => Number(b.createdRevision) - Number(a.createdRevision));
}

function follow(signal: AbortSignal): Promise<void> {
  let known = empty;
  const take = (update: Message<"ClusterUpdate">) => {
    known = merge(known, update);
  };
  const show = () => known !== empty && clusterStore.set({ ...known, heardMs: nowMs() });
  return streamApi("Api/WatchCluster", {}, signal, take, show);
}

export function merge(old: Cluster, update: Message<"ClusterUpdate">): Cluster {
  const services = update.services.flatMap((status) => (status.service ? [{ ...status.service, status }] : []));
  const replicas = replace(old.replicas, update.replicas, update.removedReplicas);
  return {
    ...old,
    services: replace(old.services, services, update.removedServices),
    nodes: replace(old.nodes, update.nodes, update.removedNodes),
    replicas,
    statuses: replace(old.statuses, update.replicaStatuses, update.removedReplicas),
    byService: Map.groupBy(replicas.values(), (replica) => replica.serviceId),
  };
}

function replace<T extends { id: string }>(old: Map<string, T>, changed: T[], removed: string[]): Map<string, T> {
  const all = new Map(old);
  for (const item of changed) all.set(item.id, item);
  for (const id of removed) all.delete(id);
  return all;
}
