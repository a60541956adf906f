import type { Message } from "../api/types";
import { formatCount } from "../ui/format";

type Planned = Pick<Message<"PlannedAction">, "verb" | "kind" | "name">;

const lettersMost = 20;

/** Names what a plan removes, shortly enough for a button. It is empty if the plan removes nothing. */
export function describeRemovals(actions: Planned[]): string {
  const removed = actions.filter(({ verb }) => verb === "REMOVE");
  const [only] = removed;
  if (only && removed.length === 1 && only.name.length <= lettersMost) return `${only.kind} ${only.name}`;
  const counts = [...Map.groupBy(removed, ({ kind }) => kind)].map(([kind, all]) => formatCount(all.length, kind));
  return new Intl.ListFormat("en-GB").format(counts.map((count) => count.replace(/ys$/, "ies")));
}
