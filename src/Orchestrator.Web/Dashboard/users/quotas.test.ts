import assert from "node:assert/strict";
import { test } from "node:test";
import { readQuota, showQuota } from "./quotas";

const known = { replicas: "4", nanoCpus: "0", memoryBytes: "1000000" };

test("an untouched form changes nothing", () => {
  assert.deepEqual(readQuota(showQuota(known), known), { change: {}, flags: [] });
});

test("an emptied field removes its limit", () => {
  assert.deepEqual(readQuota({ replicas: "", cpus: "1.1", memory: "512" }, known), {
    change: { replicas: "0", nanoCpus: "1100000000", memoryBytes: "536870912" },
    flags: ["--replicas", "0", "--cpus", "1.1", "--memory", "512M"],
  });
});
