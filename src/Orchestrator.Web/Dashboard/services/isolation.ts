import type { Message } from "../api/types";

export type Level = Message<"Isolation">;

export const wordOf = (level: Level = "ISOLATION_NONE") => level.replace("ISOLATION_", "").toLowerCase();

/** A list without entries allows nothing, so it must not look like no list. */
export function entriesOf(list?: Message<"EgressList">): string[] {
  if (!list) return [];
  return list.allowed.length ? list.allowed : ["none"];
}

export function describeLevel({ container, raised }: Message<"ServiceSpec">): string {
  const word = wordOf(container?.isolation);
  if (word === "none") return "";
  return raised ? `${word} (demanded by the cluster's owner)` : word;
}
