import { useMemo } from "preact/hooks";
import type { Message } from "./types";
import { useCall } from "./useCall";

const order = [
  "cpu",
  "memory",
  "received",
  "sent",
  "read",
  "written",
  "disk",
  "requests",
  "errors",
  "median",
  "p99",
  "restarts",
  "oomKills",
] as const;

export type Metric = (typeof order)[number];
export type UsageOf = (subject: string, metric: Metric) => number | undefined;

export function pickMetric(values: number[], metric: Metric): number {
  return values[order.indexOf(metric)] ?? 0;
}

/** Returns the newest measurements. They are left out while they cannot be read, so that none is stale. */
export function useUsage(): UsageOf {
  const { data, error } = useCall("Histories/ListUsage", {}, 7500);
  const all = useMemo(() => new Map(data?.usage.map((usage) => [usage.subject, usage.values])), [data]);
  return (subject, metric) => {
    const values = all.get(subject);
    return values && !error ? pickMetric(values, metric) : undefined;
  };
}

export function subjectOf(replica: Message<"Replica">): string {
  return `replica:${replica.serviceId.split("@")[0]}.${replica.slot}`;
}
