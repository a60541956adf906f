import assert from "node:assert/strict";
import { test } from "node:test";
import { Risky, riskStore, withConsent } from "./risks";

async function callWithAnswer(accepts: boolean, sent: object[]): Promise<string> {
  const result = withConsent({ stack: "shop" }, async (request) => {
    sent.push(request);
    if (!("accept" in request)) throw new Risky("db would begin empty", ["0a1b2c3d"]);
    return "applied";
  });
  await new Promise(setImmediate);
  assert.deepEqual(riskStore.value?.risks, ["db would begin empty"]);
  riskStore.value?.answer(accepts);
  return result;
}

test("a call is repeated with the risks that the user has accepted", async () => {
  const sent: object[] = [];

  assert.equal(await callWithAnswer(true, sent), "applied");
  assert.deepEqual(sent[1], { stack: "shop", accept: ["0a1b2c3d"] });
});

test("a declined risk changes nothing", async () => {
  const sent: object[] = [];

  await assert.rejects(callWithAnswer(false, sent), /nothing was changed/);
  assert.equal(sent.length, 1);
  assert.equal(riskStore.value, undefined);
});
