import assert from "node:assert/strict";
import { test } from "node:test";
import { clusterStore, type Service } from "../api/cluster";
import type { Message } from "../api/types";
import { partOf } from "../test-browser";
import { rowsOf } from "./parts";

const web = partOf<Service>({
  id: "shop/web",
  stack: "shop",
  name: "web",
  status: { serving: 0, asked: 2, condition: "CONDITION_DOWN" },
  spec: {
    container: {
      image: "registry:5000/team/web:3",
      mounts: [
        { type: "VOLUME", source: "data", target: "/data" },
        { type: "VOLUME", source: "parts", target: "/part", volumeId: "part-{{.Task.Slot}}" },
        { type: "TMPFS", target: "/tmp" },
      ],
    },
    http: [{ host: "shop.example.com", path: "/", port: 80, ordered: true }],
    ports: [{ published: 8080, target: 80, protocol: "TCP" }],
    dependsOn: [{ service: "db" }],
    networkMode: "service:vpn",
  },
});

test("a row has the routes, ports, volumes and dependencies of its service", () => {
  const [row] = rowsOf([web]);
  assert.deepEqual(row?.needs, ["db", "vpn"]);
  assert.deepEqual(
    [...(row?.entrances ?? []), row?.service, ...(row?.volumes ?? [])].map((part) => `${part?.title}: ${part?.detail}`),
    ["shop.example.com: HTTPS to 80", "8080/tcp: to port 80", "web: 0/2 · web:3", "data: /data", "parts: /part"],
  );
});

test("a route without backends and a volume on a lost machine are red", () => {
  const lost = partOf<Message<"Node">>({ hostname: "agent2", status: "NODE_DOWN" });
  clusterStore.set({ ...clusterStore.value, nodes: new Map([["n2", lost]]) });
  const endpoint = partOf<Message<"EndpointStatus">>({ service: "web", backends: [{ serving: false }] });
  const volumes = partOf<Message<"ClusterVolume">[]>([
    { name: "shop_data", hostname: "agent2", usedBy: [] },
    { name: "part-1", hostname: "agent1", usedBy: ["shop/web.1"] },
  ]);
  const [row] = rowsOf([web], [endpoint], volumes);
  assert.deepEqual(row?.entrances[0]?.state, ["bad", "0 serving"]);
  assert.deepEqual(
    row?.volumes.map(({ state }) => state[1]),
    ["Machine is down", "In use"],
  );
});

test("the route of a sleeping service is not red", () => {
  const sleeping: Service = { ...web, status: { ...web.status, condition: "CONDITION_SLEEPING" } };
  const [row] = rowsOf([sleeping], [partOf<Message<"EndpointStatus">>({ service: "web", backends: [] })]);
  assert.deepEqual(row?.entrances[0]?.state, ["idle", "Sleeping"]);
});
