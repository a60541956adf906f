import assert from "node:assert/strict";
import { test } from "node:test";
import { describeAction } from "./audit";

test("policies and labels are told in words", () => {
  assert.equal(
    describeAction(
      'change the policy { "stack": "shop", "allow": [ "a", "b" ], "replicas": "0", "memoryBytes": "1024" }',
    ),
    "change the policy of shop: allow a, b; no limit for replicas; memory up to 1 KiB",
  );
  assert.equal(
    describeAction('update the node { "node": "a", "setLabels": { "disk": "ssd" }, "drainDeadlineMs": "5" }'),
    "update the node a: set the label disk=ssd; drain deadline ms 5",
  );
});

test("other records stay as they are", () => {
  for (const action of ["stop stack shop", 'change the policy { "stack": "sh...}', 'exec { "stack": "a" }'])
    assert.equal(describeAction(action), action);
});
