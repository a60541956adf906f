import assert from "node:assert/strict";
import { test } from "node:test";
import type { Service } from "../api/cluster";
import type { Message } from "../api/types";
import { partOf } from "../test-browser";
import { limitsOf, settingsOf } from "./settings";

const spec = partOf<Message<"ServiceSpec">>({
  container: {
    image: "shop:2",
    environment: { KEY: "s3cret" },
    mounts: [{ type: "VOLUME", source: "data", target: "/data", readOnly: true }],
    secrets: [{ kind: "SECRET", source: "key", target: "/run/secrets/key" }],
  },
  ports: [{ hostIp: "", published: 8080, target: 80, protocol: "TCP" }],
  http: [{ host: "shop.example.com", path: "/", port: 80, ordered: true }],
  networks: [],
  dependsOn: [],
  constraints: ["node.labels.disk==ssd"],
  limits: { memoryBytes: `${16 << 20}` },
});

test("a service shows the settings that it has, and values only on request", () => {
  assert.deepEqual(Object.fromEntries(settingsOf(spec, false)), {
    Image: ["shop:2"],
    Variables: ["KEY"],
    Mounts: ["data → /data (read-only)"],
    Ports: ["8080 → 80/tcp"],
    Routes: ["https://shop.example.com/ → 80"],
    Secrets: ["key → /run/secrets/key"],
    Constraints: ["node.labels.disk==ssd"],
    Limits: ["memory: 16 MiB"],
  });
  assert.deepEqual(Object.fromEntries(settingsOf(spec, true)).Variables, ["KEY=s3cret"]);
});

test("the limit in a chart is that of all replicas", () => {
  assert.deepEqual(limitsOf(partOf<Service>({ spec }), 3), { label: "limit of 3 replicas", cpu: 0, memory: 48 << 20 });
  assert.equal(limitsOf(partOf<Service>({ spec }), 0).memory, 16 << 20);
});
