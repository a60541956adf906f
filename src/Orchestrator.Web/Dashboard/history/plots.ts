import type { Message } from "../api/types";
import { type Metric, pickMetric } from "../api/usage";

export interface ChartKind {
  title: string;
  lines: [metric: Metric, label: string][];
  format: (value?: number) => string;
  /** The lowest top of the axis, so that noise does not fill the chart. */
  least: number;
  /** A chart whose values never exceed this one is flat. Without it, the chart is always shown. */
  quiet?: number;
  isCount?: boolean;
}

export type Period = Message<"MetricSeries"> & { sinceMs: number; untilMs: number; appliesMs: number[] };

/** The value 0 means that there is no limit. */
export type Limits = { label: string } & Partial<Record<Metric, number>>;

/** What a chart shows beside its measurements. */
export interface Marks {
  limit: number;
  killsMs: number[];
  kills: number;
  appliesMs: number[];
}

export function marksOf({ lines }: ChartKind, period: Period, limits?: Limits): Marks {
  const [metric = "cpu"] = lines[0] ?? [];
  const killed = metric === "memory" ? period.points.filter(({ values }) => pickMetric(values, "oomKills") > 0) : [];
  return {
    limit: limits?.[metric] ?? 0,
    killsMs: killed.map(({ atMs }) => Number(atMs)),
    kills: killed.reduce((sum, { values }) => sum + pickMetric(values, "oomKills"), 0),
    appliesMs: period.appliesMs.filter((ms) => ms >= period.sinceMs && ms <= period.untilMs),
  };
}

export function isFlat({ lines, quiet }: ChartKind, { points }: Period): boolean {
  if (quiet === undefined) return false;
  const highest = (point: Message<"MetricPoint">, metric: Metric) =>
    Math.max(pickMetric(point.values, metric), pickMetric(point.peaks, metric));
  return points.every((point) => lines.every(([metric]) => highest(point, metric) <= quiet));
}
