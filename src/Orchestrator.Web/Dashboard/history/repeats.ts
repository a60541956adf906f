import type { Message } from "../api/types";

type Event = Message<"ClusterEvent">;

/** The newest of some equal events, with their number and the time of the oldest. */
export type Repeated = Event & { count: number; firstMs: number };

const gapMs = 3_600_000;

/** Gives equal events one row. An apply or a long pause begins a new one, because the cause may then be another. */
export function foldRepeats(newestFirst: Event[]): Repeated[] {
  const rows: Repeated[] = [];
  const open = new Map<string, Repeated>();
  for (const event of newestFirst) {
    const [key, atMs] = [JSON.stringify([event.kind, event.stack, event.text, event.details]), Number(event.atMs)];
    if (event.kind === "EVENT_KIND_APPLY")
      for (const [known, row] of open) if (row.stack === event.stack) open.delete(known);
    const row = open.get(key);
    if (row && row.firstMs - atMs <= gapMs) {
      Object.assign(row, { count: row.count + 1, firstMs: atMs });
      continue;
    }
    const first = { ...event, count: 1, firstMs: atMs };
    rows.push(first);
    open.set(key, first);
  }
  return rows;
}
