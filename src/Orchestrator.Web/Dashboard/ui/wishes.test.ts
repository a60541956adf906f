import assert from "node:assert/strict";
import { test } from "node:test";
import { isMeant } from "./wishes";

test("a link names an action by whole words of its command, or by its label", () => {
  const means = (wish?: string) => isMeant(wish, "Drain", ["node", "drain", "agent10"]);
  assert.deepEqual(["node drain agent10", "node drain", "Drain"].map(means), [true, true, true]);
  assert.deepEqual(["node drain agent1", "drain", "", undefined].map(means), [false, false, false, false]);
});
