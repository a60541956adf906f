import { formatBytes, formatEnum } from "../ui/format";

const limit = (value: unknown, noun: string, format: (count: number) => string) =>
  Number(value) ? `${noun} up to ${format(Number(value))}` : `no limit for ${noun}`;

const phrases: Record<string, (value: unknown) => string> = {
  allow: (value) => `allow ${list(value)}`,
  deny: (value) => `take back ${list(value)}`,
  replicas: (value) => limit(value, "replicas", String),
  nanoCpus: (value) => limit(value, "CPUs", (count) => `${count / 1e9}`),
  memoryBytes: (value) => limit(value, "memory", formatBytes),
  demands: (value) => `demand ${list(value).replace(/ISOLATION_(\w+)/g, (_, word) => word.toLowerCase())}`,
  setLabels: (value) => `set the label ${list(value)}`,
  removeLabels: (value) => `remove the label ${list(value)}`,
  availability: (value) => formatEnum(`${value}`).toLowerCase(),
};

/** Some records end with their request in JSON, which becomes words here. A record that was cut off stays as it is. */
export function describeAction(action: string): string {
  const [, head, json = ""] =
    /^(change the policy|change the settings|update the node|switch the HTTP API on) (\{.*\})$/s.exec(action) ?? [];
  try {
    const { stack, node, ...fields } = JSON.parse(json);
    const changes = Object.entries(fields).map(
      ([name, value]) => phrases[name]?.(value) ?? `${name.replace(/[A-Z]/g, " $&").toLowerCase()} ${list(value)}`,
    );
    return `${[head, stack && `of ${stack}`, node].filter(Boolean).join(" ")}: ${changes.join("; ") || "nothing"}`;
  } catch {
    return action;
  }
}

function list(value: unknown): string {
  if (Array.isArray(value)) return value.join(", ");
  return typeof value === "object" && value
    ? Object.entries(value)
        .map(([name, inner]) => `${name}=${list(inner)}`)
        .join(", ")
    : `${value}`;
}
