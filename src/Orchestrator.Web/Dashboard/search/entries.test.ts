import assert from "node:assert/strict";
import { test } from "node:test";
import { clusterStore, type Service } from "../api/cluster";
import { loginStore } from "../api/session";
import type { Message } from "../api/types";
import { partOf } from "../test-browser";
import { type Lists, listEntries } from "./entries";

const spec = { mode: "REPLICATED" as const, http: [{ host: "shop.example.com", path: "/" }], ports: [] };
const services = ["shop", "blog"].map((stack) =>
  partOf<Service>({ id: `${stack}/web`, stack, name: "web", spec, history: [] }),
);
clusterStore.set({
  ...clusterStore.value,
  services: new Map(services.map((service) => [service.id, service])),
  nodes: new Map([["n1", partOf<Message<"Node">>({ hostname: "agent1" })]]),
  replicas: new Map([["r1", partOf<Message<"Replica">>({ id: "r1", serviceId: "shop/web", slot: 1, stack: "shop" })]]),
});

function entriesFor(role: Message<"UserRole">, stack: string, lists: Lists = {}) {
  loginStore.set(partOf<Message<"Login">>({ grants: [{ stack, role }] }));
  return listEntries(lists);
}

function actionsFor(role: Message<"UserRole">, stack: string): string[] {
  return entriesFor(role, stack).flatMap(({ kind, title }) => (kind === "action" ? [title] : []));
}

test("a viewer gets no action, and an operator only those of its stack", () => {
  assert.deepEqual(actionsFor("USER_ROLE_VIEWER", ""), []);
  assert.deepEqual(actionsFor("USER_ROLE_OPERATOR", "shop"), ["Stop shop", "Restart shop/web", "Scale shop/web"]);
});

test("an action is a link to the page that asks", () => {
  const links = new Map(entriesFor("USER_ROLE_OWNER", "").map(({ title, link }) => [title, link]));
  assert.deepEqual(
    ["Restart shop/web", "Drain agent1", "Invite a user"].map((title) => links.get(title)),
    [
      "#/services/shop/web?do=rollout+restart+shop%2Fweb",
      "#/machine/agent1?do=node+drain+agent1",
      "#/access?do=user+add",
    ],
  );
});

test("each kind of object is listed, also a stack without services", () => {
  const lists = partOf<Lists>({
    stacks: [{ name: "bare" }],
    volumes: [{ name: "shop_data" }],
    secrets: [{ secret: { kind: "SECRET", name: "tls" } }],
    sources: [{ source: { name: "infra", stacks: [] } }],
    users: [{ name: "alice" }],
    channels: [{ name: "chat" }],
  });
  const entries = entriesFor("USER_ROLE_VIEWER", "", lists);
  assert.equal(
    [...new Set(entries.map(({ kind }) => kind))].sort().join(" "),
    "action channel forecast machine replica route secret service source stack user volume",
  );
  assert.ok(entries.some(({ link }) => link === "#/stacks/bare"));
});
