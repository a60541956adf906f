import assert from "node:assert/strict";
import { test } from "node:test";
import { partOf } from "../test-browser";
import { type ChartKind, isFlat, marksOf, type Period } from "./plots";

const cpu = partOf<ChartKind>({ lines: [["cpu", ""]], quiet: 0.005 });
const memory = partOf<ChartKind>({ lines: [["memory", ""]] });
const killed = (kills: number) => [...Array(12).fill(0), kills];
const periodOf = (...points: [values: number[], peaks?: number[]][]) =>
  partOf<Period>({
    sinceMs: 10,
    untilMs: 90,
    appliesMs: [95, 50, 5],
    points: points.map(([values, peaks = []], index) => ({ atMs: `${20 + index}`, values, peaks })),
  });

test("memory shows its limit and its kills, and each chart the applies of its time", () => {
  const period = periodOf([killed(2)], [killed(0)], [killed(1)]);
  const limits = { label: "limit", memory: 16 };
  assert.deepEqual(marksOf(memory, period, limits), { limit: 16, killsMs: [20, 22], kills: 3, appliesMs: [50] });
  assert.deepEqual(marksOf(cpu, period, limits), { limit: 0, killsMs: [], kills: 0, appliesMs: [50] });
});

test("a chart is flat only if its peaks are near zero, too", () => {
  assert.equal(isFlat(cpu, periodOf([[0.001]], [[0]])), true);
  assert.equal(isFlat(cpu, periodOf([[0.001], [0.9]])), false);
  assert.equal(isFlat(memory, periodOf([[0, 0]])), false);
});
