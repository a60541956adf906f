import assert from "node:assert/strict";
import { test } from "node:test";
import { loginStore } from "../api/session";
import type { Message } from "../api/types";
import { partOf } from "../test-browser";
import { type Counts, countAddedWorkers, listSteps } from "./steps";

function stepsFor(role: Message<"UserRole">, stack: string, counts: Counts = {}) {
  loginStore.set(partOf<Message<"Login">>({ grants: [{ stack, role }] }));
  return listSteps(counts);
}

test("each role gets only the steps that it may take", () => {
  assert.equal(stepsFor("USER_ROLE_OWNER", "").length, 6);
  assert.deepEqual(
    stepsFor("USER_ROLE_OWNER", "shop").map(({ title }) => title),
    ["Apply a template", "Follow a Git repository"],
  );
  assert.deepEqual(stepsFor("USER_ROLE_OPERATOR", ""), []);
});

test("a step is done when the cluster has its thing, and is neither done nor open while that is unknown", () => {
  const steps = stepsFor("USER_ROLE_OWNER", "", { addedWorkers: 0, stacks: 2 });
  assert.deepEqual(
    steps.slice(0, 3).map(({ isDone }) => isDone),
    [false, true, undefined],
  );
});

test("the first machine is no added worker", () => {
  const counts = [[], ["a"], ["b"], ["a", "b"]].map((workers) => countAddedWorkers(workers, ["a"]));
  assert.deepEqual(counts, [0, 0, 1, 2]);
});
