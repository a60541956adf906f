import assert from "node:assert/strict";
import { test } from "node:test";
import { clusterStore, type Service } from "../api/cluster";
import type { Message } from "../api/types";
import { partOf } from "../test-browser";
import { stateOfReplica, stateOfService } from "./states";

const judge = (fields: Parameters<typeof partOf<Message<"Replica">>>[0]) =>
  stateOfReplica(partOf<Message<"Replica">>(fields));

test("a service has the condition that the server sends", () => {
  assert.deepEqual(stateOfService(partOf<Service>({ status: { condition: "CONDITION_DOWN" } })), ["bad", "Down"]);
});

test("a service of a server that sends no condition is not shown as healthy", () => {
  assert.deepEqual(stateOfService(partOf<Service>({ status: {} })), ["idle", "Unknown"]);
});

test("a replica is good only while it runs, is healthy and is wanted", () => {
  assert.deepEqual(judge({ observed: { state: "RUNNING" } }), ["good", "Running"]);
  assert.deepEqual(judge({}), ["info", "Waiting"]);
  assert.deepEqual(judge({ observed: { state: "RUNNING", notReady: true } }), ["warn", "Not ready"]);
  assert.deepEqual(judge({ observed: { state: "RUNNING", health: "HEALTH_UNHEALTHY" } }), ["bad", "Unhealthy"]);
  assert.deepEqual(judge({ observed: { state: "RUNNING" }, desired: "DESIRED_SHUTDOWN" }), ["idle", "Stopping"]);
  assert.deepEqual(judge({ observed: { state: "FAILED", oomKilled: true } }), ["bad", "Out of memory"]);
});

test("the last report of a node that is down is not believed", () => {
  const nodes = new Map([["n", partOf<Message<"Node">>({ status: "NODE_DOWN" })]]);
  clusterStore.set({ ...clusterStore.value, nodes });
  assert.deepEqual(judge({ nodeId: "n", observed: { state: "RUNNING" } }), ["warn", "Machine is down"]);
});
