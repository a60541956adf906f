import assert from "node:assert/strict";
import { test } from "node:test";
import { partOf } from "../test-browser";
import {
  describeErrors,
  describeReplicas,
  describeVerdict,
  proposeVersion,
  type Report,
  type Traffic,
} from "./rollouts";

test("only a comparison that has found nothing looks good", () => {
  const words = (verdict: Report["verdict"]) => describeVerdict(partOf<Report>({ verdict, requestsLeast: 50 })).join();
  assert.match(words("TRAFFIC_VERDICT_TOO_FEW"), /^idle,.*too few requests.*50/);
  assert.match(words("TRAFFIC_VERDICT_NO_ROUTE"), /^idle,.*no HTTP route/);
  assert.match(words("TRAFFIC_VERDICT_MORE_ERRORS"), /^bad/);
  assert.match(words("TRAFFIC_VERDICT_ALIKE"), /^good/);
});

test("a version without requests has no share of errors", () => {
  assert.equal(describeErrors(partOf<Traffic>({ requests: "0", errors: "0" })), "–");
  assert.equal(describeErrors(partOf<Traffic>({ requests: "200", errors: "5" })), "5 (2.5 %)");
});

test("ready replicas of a blue-green rollout are shown without traffic", () => {
  assert.equal(describeReplicas(partOf<Traffic>({ ready: 2, serving: 0 })), "2 replicas without traffic");
  assert.equal(describeReplicas(partOf<Traffic>({ ready: 1, serving: 1 })), "1 replica with traffic");
  assert.equal(describeReplicas(partOf<Traffic>({ ready: 0, serving: 0 })), "none ready");
});

test("a rollback proposes no version that was aborted or undone", () => {
  const propose = (version: number, ...earlier: Partial<Report["earlier"][number]>[]) =>
    proposeVersion({ present: { version }, earlier } as Report)?.version;
  assert.equal(propose(2, { version: 3, good: true, usual: true }, { version: 1, good: true }), 1);
  assert.equal(propose(1, { version: 2, usual: true }), undefined);
  assert.equal(propose(3, { version: 2 }, { version: 1, good: true, usual: true }), 1);
  assert.equal(propose(2, { version: 1, usual: true }), 1);
});
