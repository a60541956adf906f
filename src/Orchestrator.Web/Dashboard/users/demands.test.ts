import assert from "node:assert/strict";
import { test } from "node:test";
import { type Demands, describeDemands, readDemands, showDemands } from "./demands";

test("an unchanged form keeps the demands, also a list that allows nothing", () => {
  for (const allowed of [[], ["a.example:443", "192.0.2.0/24"]]) {
    const demands: Demands = { isolation: "ISOLATION_NONE", previews: "ISOLATION_SANDBOX", egress: { allowed } };
    assert.deepEqual(readDemands(showDemands(demands)).change, demands);
    assert.deepEqual(describeDemands(demands), ["previews sandbox", `egress ${allowed.join(", ") || "none"}`]);
  }
});

test("an empty field removes the list, and a missing one leaves it", () => {
  assert.equal(JSON.stringify(readDemands({ egress: " " }).change), '{"removesEgress":true}');
  assert.equal(JSON.stringify(readDemands({ previews: "user" }).change), '{"previews":"ISOLATION_USER"}');
  assert.deepEqual(readDemands({ egress: "" }).flags, ["--egress", "any"]);
});
