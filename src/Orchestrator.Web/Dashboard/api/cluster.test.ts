import assert from "node:assert/strict";
import { test } from "node:test";
import { partOf } from "../test-browser";
import { clusterStore, listServices, merge, replicasOf } from "./cluster";
import type { Message } from "./types";

type Update = Message<"ClusterUpdate">;

const empty = clusterStore.value;
const nothing = {
  services: [],
  replicas: [],
  replicaStatuses: [],
  nodes: [],
  removedServices: [],
  removedReplicas: [],
  removedNodes: [],
};
const update = (fields: Parameters<typeof partOf<Update>>[0]) => partOf<Update>({ ...nothing, ...fields });
const first = update({
  services: [
    { service: { id: "shop/web", runs: [] }, running: 1 },
    { service: { id: "shop/mail", runs: ["shop/mail.1"] } },
    { service: { id: "shop/mail.1", runs: [], run: {} } },
  ],
  replicas: [
    { id: "a", serviceId: "shop/web", createdRevision: "9" },
    { id: "b", serviceId: "shop/web", createdRevision: "10" },
    { id: "c", serviceId: "shop/mail.1", createdRevision: "11" },
  ],
  replicaStatuses: [{ id: "a" }, { id: "b" }],
  nodes: [{ id: "n", hostname: "agent1" }],
});

test("an update replaces and removes only what it names", () => {
  const before = merge(empty, first);
  const after = merge(
    before,
    update({ services: [{ service: { id: "shop/web" }, running: 2 }], removedReplicas: ["a", "c"] }),
  );
  assert.equal(after.services.get("shop/web")?.status.running, 2);
  assert.deepEqual([after.services.size, after.nodes.size, [...after.replicas.keys()]], [3, 1, ["b"]]);
  assert.deepEqual([...after.statuses.keys()], ["b"]);
  assert.deepEqual([...after.byService.keys()], ["shop/web"]);
  assert.deepEqual([before.services.get("shop/web")?.status.running, before.replicas.size], [1, 3]);
});

test("a job has the replicas of its runs, and the newest replica is first", () => {
  clusterStore.set(merge(empty, first));
  assert.deepEqual(
    listServices().map((service) => [service.id, ...replicasOf(service).map((replica) => replica.id)]),
    [
      ["shop/mail", "c"],
      ["shop/web", "b", "a"],
    ],
  );
});
