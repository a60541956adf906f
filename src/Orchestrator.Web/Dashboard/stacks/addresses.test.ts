import assert from "node:assert/strict";
import { test } from "node:test";
import { clusterStore } from "../api/cluster";
import type { Message } from "../api/types";
import { partOf } from "../test-browser";
import { addressOfPort, addressOfRoute } from "./addresses";

const node = (id: string, status: Message<"NodeStatus">) =>
  [id, partOf<Message<"Node">>({ id, hostname: id, status, description: { address: id } })] as const;
clusterStore.set({
  ...clusterStore.value,
  nodes: new Map([node("10.0.0.1", "NODE_DOWN"), node("fd00::2", "NODE_READY")]),
});

test("a route leads to its host, or to a worker that is ready", () => {
  const of = (host: string, ordered = false) =>
    addressOfRoute(partOf<Message<"HttpRoute">>({ host, path: "/a", ordered }));
  assert.deepEqual(
    [of("shop.test", true), of("*"), of("*.test"), of("a@b")],
    ["https://shop.test/a", "http://[fd00::2]/a", undefined, undefined],
  );
});

test("only a port that a browser can reach has an address", () => {
  const port = partOf<Message<"PortSpec">>({ published: 81, target: 8443, protocol: "TCP", hostIp: "" });
  assert.equal(addressOfPort("shop/web", port), "https://[fd00::2]:81/");
  for (const other of [{ protocol: "UDP" }, { hostIp: "127.0.0.1" }, { mode: "HOST" }] as const)
    assert.equal(addressOfPort("shop/web", { ...port, ...other }), undefined);
});
