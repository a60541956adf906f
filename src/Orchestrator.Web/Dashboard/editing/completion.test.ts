import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { propose } from "./completion";

const schema = JSON.parse(readFileSync("src/Orchestrator.Compose/compose.schema.json", "utf8"));
const web = "# A comment: here\nservices:\n  db:\n    deploy:\n      replicas: 2\n\n  web:\n    image: a:1\n";
const labelsAfter = (text: string) => propose(schema, text).map(({ label }) => label);

function checkOffers(text: string, wanted: string, unwanted: string): void {
  assert.deepEqual(
    labelsAfter(text).filter((label) => label === wanted || label === unwanted),
    [wanted],
  );
}

test("the indentation decides which keys are offered", () => {
  checkOffers(`${web}vol`, "volumes", "image");
  checkOffers(`${web}    x-orc-`, "x-orc-http", "x-orc-canary");
  checkOffers(`${web}    deploy:\n      update_config:\n        `, "x-orc-canary", "image");
  assert.deepEqual(labelsAfter(`${web}  `), []);
});

test("keys are offered in the items of a list, in both styles of indentation", () => {
  checkOffers(`${web}    ports:\n      - tar`, "target", "image");
  checkOffers(`${web}    ports:\n    - "80:80"\n    - target: 80\n      pub`, "published", "image");
  checkOffers(`${web}    ports:\n    - target: 80\n    `, "image", "published");
});

test("keys are offered between braces", () => {
  checkOffers(`${web}    x-orc-http: { host: "a, {b", po`, "port", "image");
  checkOffers(`${web}    deploy: { resources: { limits: { cpus: 1 }, re`, "reservations", "memory");
  checkOffers(`${web}    ports: [{ `, "target", "image");
});

test("the values of a key with a fixed choice are offered", () => {
  checkOffers(`${web}    deploy:\n      update_config:\n        order: st`, "start-first", "order");
  checkOffers(`${web}    deploy: { update_config: { order: `, "start-first", "order");
  checkOffers(`${web}    read_only: t`, "true", "image");
});

test("nothing is offered in comments, texts and unknown keys", () => {
  const tails = ["    # ima", "    command: echo ima", "    command: |\n      ima", "    constructor:\n      a"];
  for (const tail of [...tails, '    x-orc-http: { host: "a, ']) assert.deepEqual(labelsAfter(web + tail), [], tail);
});

test("a key of our own comes with its meaning", () => {
  const proposal = propose(schema, `${web}    `).find(({ label }) => label === "x-orc-cron");
  assert.equal(proposal?.apply, "x-orc-cron: ");
  assert.match(proposal?.info ?? "", /schedule/);
});
