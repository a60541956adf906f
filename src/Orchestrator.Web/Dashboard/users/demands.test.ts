import assert from "node:assert/strict";
import { test } from "node:test";
import { type Demands, describeDemands, readDemands, showDemands } from "./demands";

test("an unchanged form keeps the demands, also a list that allows nothing", () => {
  for (const allowed of [[], ["a.example:443", "192.0.2.0/24"]]) {
    const change = { isolation: "ISOLATION_NONE", previews: "ISOLATION_SANDBOX", egress: { allowed } } as const;
    const demands: Demands = { ...change, exempt: false };
    assert.deepEqual(readDemands(showDemands(demands)).change, change);
    assert.deepEqual(describeDemands(demands), ["previews sandbox", `egress ${allowed.join(", ") || "none"}`]);
  }
});

test("an empty field removes the list, and a missing one leaves it", () => {
  assert.equal(JSON.stringify(readDemands({ egress: " " }).change), '{"removesEgress":true}');
  assert.equal(JSON.stringify(readDemands({ previews: "user" }).change), '{"previews":"ISOLATION_USER"}');
  assert.deepEqual(readDemands({ egress: "" }).flags, ["--egress", "any"]);
});

test("a field that the user has left alone is not sent", () => {
  assert.deepEqual(readDemands({ ...showDemands(), previews: "user" }, showDemands()).flags, ["--previews", "user"]);
});
