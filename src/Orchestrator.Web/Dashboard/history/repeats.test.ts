import assert from "node:assert/strict";
import { test } from "node:test";
import type { Message } from "../api/types";
import { partOf } from "../test-browser";
import { foldRepeats } from "./repeats";

const event = (minute: number, kind: "CRASH" | "APPLY", text: string, stack = "shop") =>
  partOf<Message<"ClusterEvent">>({ atMs: `${minute * 60_000}`, kind: `EVENT_KIND_${kind}`, text, stack });
const fold = (...events: Message<"ClusterEvent">[]) =>
  foldRepeats(events).map(({ text, count, firstMs }) => `${count} ${text} since ${firstMs / 60_000}`);

test("two crash loops are two rows, even if their crashes alternate", () => {
  const crashes = [5, 4, 3, 2, 1].map((minute) => event(minute, "CRASH", minute % 2 ? "web" : "db"));
  assert.deepEqual(fold(...crashes), ["3 web since 1", "2 db since 2"]);
});

test("an apply of the same stack and a long pause begin a new row", () => {
  const around = (stack: string) => [event(3, "CRASH", "web"), event(2, "APPLY", "a", stack), event(1, "CRASH", "web")];
  assert.equal(fold(...around("shop")).length, 3);
  assert.equal(fold(...around("bank")).length, 2);
  assert.equal(fold(event(62, "CRASH", "web"), event(1, "CRASH", "web")).length, 2);
});

test("each apply keeps its row", () => {
  assert.equal(fold(event(2, "APPLY", "a"), event(1, "APPLY", "a")).length, 2);
});
