import blog from "../../../../manifests/blog/compose.yaml";
import database from "../../../../manifests/database/compose.yaml";
import jobs from "../../../../manifests/jobs/compose.yaml";
import metrics from "../../../../manifests/metrics/compose.yaml";
import monitoring from "../../../../manifests/monitoring/compose.yaml";
import prometheus from "../../../../manifests/monitoring/prometheus.yml";
import web from "../../../../manifests/web/compose.yaml";

export interface Template {
  name: string;
  title: string;
  icon: "route" | "volume" | "page" | "clock" | "chart";
  compose: string;
  files?: Record<string, string>;
}

export interface Variable {
  name: string;
  hint: string;
  kind: "required" | "secret" | "generated" | "optional" | "missing";
}

/** The examples that need no build. */
export const templates: Template[] = [
  { name: "web", title: "Web servers", icon: "route", compose: web },
  { name: "database", title: "PostgreSQL database", icon: "volume", compose: database },
  { name: "blog", title: "WordPress blog", icon: "page", compose: blog },
  { name: "jobs", title: "Scheduled jobs", icon: "clock", compose: jobs },
  {
    name: "monitoring",
    title: "Prometheus monitoring",
    icon: "chart",
    compose: monitoring,
    files: { "prometheus.yml": prometheus },
  },
  { name: "metrics", title: "Metrics for your Prometheus", icon: "chart", compose: metrics },
];

/** Returns the file's first comment. It leaves out how to set variables, because the page asks for them. */
export function describeTemplate({ compose }: Template): string {
  const comment = (/^(#.*\n)+/.exec(compose)?.[0] ?? "").replace(/^# ?/gm, "").trim();
  const sentences = comment.split(/(?<=\.)\s+/);
  return sentences.filter((sentence) => !sentence.includes("must be set")).join(" ");
}

export function variablesOf({ compose }: Template): Variable[] {
  const find = (pattern: RegExp, kind: Variable["kind"]) =>
    [...compose.matchAll(pattern)].map(([, name = "", hint = ""]) => [name, { name, hint, kind }] as const);
  const all = new Map([
    ...find(/\$\{(\w+):\?([^}]*)\}/g, "required"),
    ...find(/\{ environment: (\w+) \}/g, "secret"),
    ...find(/\{ environment: (\w+), x-orc-generate: true \}/g, "generated"),
    ...find(/\$\{(\w+):-([^}]*)\}/g, "optional"),
  ]);
  return [...all.values()];
}
