import assert from "node:assert/strict";
import { test } from "node:test";
import { loginStore } from "../api/session";
import type { Message } from "../api/types";
import { partOf } from "../test-browser";
import { commitToDeploy, mayOnSource, type Run, type Source, stateOfSource, stateOfStack } from "./states";

type Stack = Message<"GitStack">;

const runOf = (state: string, stack = "shop") =>
  partOf<Run>({ stack, state: `GIT_RUN_STATE_${state}` as Run["state"] });
const sourceOf = (...runs: Run[]) => partOf<Source>({ head: { id: "a" }, runs });
const judge = (source: Source, fields: Parameters<typeof partOf<Stack>>[0] = {}, hasDrifted = false) =>
  stateOfStack(source, partOf<Stack>({ name: "shop", deployed: { id: "a" }, ...fields }), hasDrifted)[1];

test("a source is good only if it has read a commit, and nothing is open", () => {
  assert.deepEqual(stateOfSource(sourceOf(runOf("SUCCEEDED")), 0), ["good", "Following"]);
  assert.equal(stateOfSource(sourceOf(runOf("FAILED")), 1)[1], "Has problems");
  assert.equal(stateOfSource(sourceOf(runOf("QUEUED")), 0)[1], "Deploying");
  assert.equal(stateOfSource(sourceOf(runOf("DEPLOYING"), runOf("AWAITS_APPROVAL")), 0)[1], "Awaits approval");
  assert.equal(stateOfSource(partOf<Source>({ runs: [] }), 0)[1], "Not read yet");
  assert.equal(stateOfSource(partOf<Source>({ runs: [], problem: {} }), 1)[1], "Not following");
  assert.equal(stateOfSource(partOf<Source>({ runs: [], problem: {}, paused: true }), 1)[1], "Paused");
});

test("a stack shows its own last run that was not skipped", () => {
  assert.equal(judge(sourceOf(runOf("FAILED"), runOf("SKIPPED"), runOf("SUCCEEDED", "blog"))), "Failed");
  assert.equal(judge(sourceOf(runOf("FAILED"), runOf("SUCCEEDED"), runOf("FAILED", "blog"))), "In sync");
  assert.equal(judge(sourceOf({ ...runOf("FAILED"), rolledBack: true })), "Rolled back");
});

test("a stack that differs from its commit says why", () => {
  assert.equal(judge(sourceOf(), {}, true), "Drifted");
  assert.equal(judge(sourceOf(), { heldBy: "ann" }, true), "Held by ann");
  assert.equal(judge(sourceOf(runOf("DEPLOYING")), { heldBy: "ann" }, true), "Deploying");
  assert.equal(judge(sourceOf(), { vanished: true }), "Directory is gone");
  assert.equal(judge(sourceOf(), { deployed: undefined }), "Not deployed");
});

test("a role on one stack steers no source with further stacks", () => {
  loginStore.set(partOf<Message<"Login">>({ grants: [{ stack: "shop", role: "USER_ROLE_DEPLOYER" }] }));
  const maySteer = (...names: string[]) =>
    mayOnSource("operate", partOf<Source>({ stacks: names.map((name) => ({ name, owned: true })) }));
  assert.deepEqual([maySteer("shop"), maySteer("shop", "blog"), maySteer()], [true, false, false]);
});

test("a preview is deployed again only from the newest commit of its request", () => {
  const run = partOf<Run>({ stack: "shop.pr-7", pull: { number: 7, parent: "shop" }, commit: { id: "b" } });
  const sourceAt = (commit: string) =>
    partOf<Source>({ head: { id: "a" }, runs: [run], stacks: [{ name: "shop" }], pulls: [{ number: 7, commit }] });
  assert.equal(commitToDeploy(sourceAt("b"), "shop.pr-7")?.id, "b");
  assert.equal(commitToDeploy(sourceAt("b"), "shop")?.id, "a");
  assert.equal(commitToDeploy(sourceAt("c"), "shop.pr-7"), undefined);
  assert.equal(stateOfSource(sourceAt("b"), 0)[1], "Following");
});
