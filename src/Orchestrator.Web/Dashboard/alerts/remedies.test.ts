import assert from "node:assert/strict";
import { test } from "node:test";
import { clusterStore, type Service } from "../api/cluster";
import { loginStore } from "../api/session";
import type { Message } from "../api/types";
import { partOf } from "../test-browser";
import type { Alert } from "./groups";
import { remediesOf } from "./remedies";

const db = partOf<Service>({
  id: "shop/db",
  stack: "shop",
  name: "db",
  history: [{ good: true }],
  runs: [],
  rollout: { state: "ROLLOUT_PAUSED" },
  spec: { container: { mounts: [{ type: "VOLUME", source: "data" }] } },
});
clusterStore.set({
  ...clusterStore.value,
  services: new Map([[db.id, db]]),
  replicas: new Map([["r", partOf<Message<"Replica">>({})]]),
  nodes: new Map([["n", partOf<Message<"Node">>({ hostname: "agent1" })]]),
});

function follow(role: "OWNER" | "VIEWER", kind: string, finding: Partial<Message<"Finding">> = {}, causedBy = "") {
  loginStore.set(partOf<Message<"Login">>({ grants: [{ stack: "", role: `USER_ROLE_${role}` }] }));
  const remedyKind = `REMEDY_KIND_${kind}` as Message<"RemedyKind">;
  const alert = partOf<Alert>({ causedBy, finding: { about: db.id, remedyKind, ...finding } });
  return remediesOf(alert).map(([, address]) => decodeURIComponent(address));
}

test("the kind of a remedy chooses the page", () => {
  assert.deepEqual(follow("OWNER", "READ_LOG"), [
    "#/logs?stack=shop&source=shop/db",
    "#/services/shop/db?do=Roll+back",
  ]);
  assert.equal(follow("OWNER", "RAISE_MEMORY")[0], "#/edit/shop?service=db");
  assert.deepEqual(follow("OWNER", "EDIT_STACK"), ["#/edit/shop?service=db", "#/volumes?volume=shop_data"]);
  assert.equal(follow("OWNER", "FIND_PLACE", { replicaId: "r" })[0], "#/replicas/r");
  assert.equal(follow("OWNER", "FIND_PLACE", { replicaId: "gone" })[0], "#/machines");
  assert.deepEqual(follow("OWNER", "CHECK_MACHINE", {}, "agent1"), ["#/machine/agent1", "#/volumes?volume=shop_data"]);
  assert.deepEqual(follow("OWNER", "CHECK_MACHINE", { about: "", machine: "server2" }), ["#/machines"]);
});

test("a viewer is led only to pages that viewers may open", () => {
  for (const kind of ["READ_LOG", "RAISE_MEMORY", "ROLL_BACK", "RESTART"])
    assert.deepEqual(follow("VIEWER", kind), ["#/services/shop/db"]);
  assert.deepEqual(follow("VIEWER", "EDIT_STACK"), ["#/volumes?volume=shop_data"]);
  assert.deepEqual(follow("VIEWER", "CHECK_CHANNEL", { about: "ops" }), ["#/cluster"]);
});

test("an unknown kind and a removed service still lead somewhere", () => {
  assert.deepEqual(follow("OWNER", "OF_A_LATER_RELEASE"), ["#/services/shop/db"]);
  assert.deepEqual(follow("OWNER", "READ_LOG", { about: "shop/gone" }), ["#/cluster"]);
});
