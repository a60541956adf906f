import assert from "node:assert/strict";
import { test } from "node:test";
import { clusterStore, type Service } from "../api/cluster";
import type { Message } from "../api/types";
import { partOf } from "../test-browser";
import { detailOf, isResting, stateOfReplica, stateOfService } from "./states";

function judge(condition: Message<"ReplicaCondition">, observed: Partial<Message<"Observed">>) {
  const statuses = new Map([["r", partOf<Message<"ReplicaStatus">>({ condition })]]);
  clusterStore.set({ ...clusterStore.value, statuses });
  return partOf<Message<"Replica">>({ id: "r", message: "", observed });
}

test("a service has the condition that the server sends", () => {
  assert.deepEqual(stateOfService(partOf<Service>({ status: { condition: "CONDITION_DOWN" } })), ["bad", "Down"]);
});

test("a service of a server that sends no condition is not shown as healthy", () => {
  assert.deepEqual(stateOfService(partOf<Service>({ status: {} })), ["idle", "Unknown"]);
});

test("a replica has the condition that the server sends, whatever it has reported", () => {
  const replica = judge("REPLICA_CONDITION_NODE_DOWN", { state: "RUNNING" });
  assert.deepEqual(stateOfReplica(replica), ["warn", "Machine is down"]);
  assert.deepEqual(stateOfReplica({ ...replica, id: "other" }), ["idle", "Unknown"]);
});

test("the words beside a state do not repeat it", () => {
  const killed = judge("REPLICA_CONDITION_OUT_OF_MEMORY", { exitCode: 137, message: "out of memory (exit code 137)" });
  assert.equal(`${stateOfReplica(killed)[1]} ${detailOf(killed)}`, "Out of memory killed with exit code 137");
  assert.equal(detailOf(judge("REPLICA_CONDITION_FAILED", { message: "exit code 3" })), "exit code 3");
});

test("a sleeping service is calm", () => {
  const service = partOf<Service>({ status: { condition: "CONDITION_SLEEPING" } });
  assert.deepEqual([stateOfService(service), isResting(service)], [["idle", "Sleeping"], true]);
});
