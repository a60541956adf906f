import assert from "node:assert/strict";
import { test } from "node:test";
import { append, emptyLog, linesMost, linesOf } from "./run-log";

test("a line may come in parts", () => {
  assert.deepEqual(linesOf(["bui", "ld\nap", "ply"].reduce(append, emptyLog)), ["build", "apply"]);
});

test("control characters become text", () => {
  assert.deepEqual(linesOf(append(emptyLog, "\u001b[31mred\u0007\u202e\r\n")), ["red\\u0007\\u202e"]);
});

test("a flood keeps its newest lines, and a long line its beginning", () => {
  const log = [`${"old\n".repeat(linesMost + 5)}`, "x".repeat(9000), "y\nlast\n"].reduce(append, emptyLog);
  assert.deepEqual([log.lines.length, log.dropped], [linesMost, 7]);
  assert.deepEqual(log.lines.slice(-2), [`${"x".repeat(2000)}…`, "last"]);
});
