import type { Message } from "../api/types";
import type { Values } from "../ui/Form";

type Quota = Message<"Quota">;

const fields = [
  ["replicas", "replicas", 1, ""],
  ["cpus", "nanoCpus", 1e9, ""],
  ["memory", "memoryBytes", 1024 ** 2, "M"],
] as const;

/** Returns the texts for the form, in replicas, CPUs and MiB. */
export function showQuota(quota?: Quota): Values {
  return Object.fromEntries(fields.map(([name, key, unit]) => [name, `${Number(quota?.[key] ?? 0) / unit || ""}`]));
}

/** Returns only the changed limits, so that the others keep what somebody else has set meanwhile. */
export function readQuota(values: Values, known?: Quota): { change: Partial<Quota>; flags: string[] } {
  const before = showQuota(known);
  const changed = fields.filter(([name]) => values[name] !== undefined && values[name] !== before[name]);
  return {
    change: Object.fromEntries(
      changed.map(([name, key, unit]) => [key, `${Math.ceil(Number(values[name]) * unit - 1e-3) || 0}`]),
    ),
    flags: changed.flatMap(([name, , , suffix]) => [`--${name}`, Number(values[name]) ? values[name] + suffix : "0"]),
  };
}
