import assert from "node:assert/strict";
import { test } from "node:test";
import { partOf } from "../test-browser";
import { type Alert, countShown, foldOutages, groupAlerts, splitEffects } from "./groups";

const alert = (key: string, weight: "OUTAGE" | "FAULT" | "RISK", causeKey = "") =>
  partOf<Alert>({ key, weight: `ALERT_WEIGHT_${weight}`, causeKey, finding: { about: key } });
const many = (count: number, weight: "OUTAGE" | "RISK") =>
  Array.from({ length: count }, (_, index) => alert(`${weight}${index}`, weight));
const keysOf = (alerts: Alert[]) =>
  groupAlerts(alerts).map(({ cause, effects }) => [cause, ...effects].map(({ key }) => key).join());

test("effects stand under their cause, in the order of the server", () => {
  const alerts = [alert("lost", "OUTAGE"), alert("db", "OUTAGE", "lost"), alert("image", "RISK", "lost")];
  assert.deepEqual(keysOf([...alerts, alert("web", "OUTAGE"), alert("job", "FAULT")]), ["lost,db,image", "web", "job"]);
});

test("an effect whose cause a page has left out stands by its own weight", () => {
  assert.deepEqual(keysOf([alert("image", "RISK", "lost"), alert("web", "OUTAGE")]), ["web", "image"]);
});

test("alerts of a leader that sends no keys are all shown", () => {
  assert.deepEqual(keysOf([alert("", "RISK"), alert("", "RISK")]), ["", ""]);
});

test("only warnings are left out at first", () => {
  assert.equal(countShown(groupAlerts([...many(9, "RISK"), ...many(7, "OUTAGE")])), 7);
  assert.equal(countShown(groupAlerts(many(9, "RISK"))), 4);
});

test("folded effects still name their outages", () => {
  const { shown, summary } = splitEffects([...many(5, "OUTAGE"), ...many(1, "RISK")]);
  assert.deepEqual([shown.length, summary], [3, "3 more effects, with outages of OUTAGE3, OUTAGE4"]);
  assert.equal(splitEffects(many(1, "RISK")).summary, "1 effect");
});

test("many outages of one stack are one row, and a few keep their own", () => {
  const of = (stack: string, count: number) =>
    many(count, "OUTAGE").map((one) => ({ ...one, key: stack + one.key, finding: { ...one.finding, stack } }));
  const rows = foldOutages(groupAlerts([...of("shop", 40), ...of("blog", 3), ...of("", 4)]));
  assert.deepEqual(
    rows.map(({ alike }) => alike?.length ?? 0),
    [39, 0, 0, 0, 0, 0, 0, 0],
  );
});
