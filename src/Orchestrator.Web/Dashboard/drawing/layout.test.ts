import assert from "node:assert/strict";
import { test } from "node:test";
import { type Box, type Layout, layOut, pathOf, type Row } from "./layout";

function row(name: string, needs: string[] = [], entrances = 0, volumes = 0): Row<string> {
  const parts = (kind: string, length: number) => Array.from({ length }, (_, index) => `${name} ${kind} ${index}`);
  return { name, service: name, needs, entrances: parts("route", entrances), volumes: parts("volume", volumes) };
}

function manyRows(seed: number): Row<string>[] {
  let state = seed;
  const below = (limit: number) => {
    state = (state * 48271) % 2147483647;
    return state % limit;
  };
  const needs = () => Array.from({ length: below(4) }, () => `s${below(30)}`);
  return Array.from({ length: 30 }, (_, index) => row(`s${index}`, needs(), below(3), below(4)));
}

function overlaps(a: Omit<Box<string>, "part">, b: Box<string>): boolean {
  return a.x < b.x + b.width - 0.01 && b.x < a.x + a.width - 0.01 && a.y < b.y + b.height && b.y < a.y + a.height;
}

function checkTidy({ boxes, lines, width }: Layout<string>, room: number): void {
  assert.ok(width <= room);
  for (const box of boxes) {
    assert.ok(box.width >= 130 && box.x + box.width <= width, `${box.part} has room`);
    assert.deepEqual(boxes.filter((other) => overlaps(box, other)).length, 1, `${box.part} is free`);
  }
  for (const { from, to, points } of lines)
    for (const [index, [x, y]] of points.slice(1).entries()) {
      const [lastX = 0, lastY = 0] = points[index] ?? [];
      const [width, height] = [Math.abs(x - lastX), Math.abs(y - lastY)];
      const piece = { x: Math.min(x, lastX), y: Math.min(y, lastY), width, height };
      assert.ok(!boxes.some((box) => overlaps(piece, box)), `the line from ${from} to ${to} passes no box`);
    }
}

test("requests lead from the top downwards, and a service follows its callers", () => {
  const rows = [row("cron"), row("db"), row("api", ["db"]), row("web", ["api", "db"], 1)];
  assert.deepEqual(
    layOut(rows, 1000).boxes.map((box) => box.part),
    ["web route 0", "web", "api", "db", "cron"],
  );
});

test("callers of one service stay together", () => {
  const { boxes } = layOut([row("a", ["db"]), row("b"), row("c", ["db"]), row("db")], 1000);
  assert.equal(boxes.map((box) => box.part).join(" "), "a c db b");
});

test("30 services fit into each width, and nothing covers a box", () => {
  for (const room of [300, 340, 639, 640, 1100])
    for (const seed of [1, 2, 3]) {
      const rows = manyRows(seed);
      const layout = layOut(rows, room);
      checkTidy(layout, room);
      assert.equal(layout.boxes.length, rows.flatMap((one) => [one, ...one.entrances, ...one.volumes]).length);
    }
});

test("lines to different services have different lanes where they run side by side", () => {
  const { lines } = layOut([row("a", ["c", "d"]), row("b", ["c"]), row("c"), row("d")], 1000);
  const lanesTo = (name: string) => new Set(lines.filter(({ to }) => to === name).map(({ points }) => points[1]?.[0]));
  assert.equal(lanesTo("c").size, 1);
  assert.notDeepEqual(lanesTo("c"), lanesTo("d"));
});

test("a circle is drawn, and a dependency on itself or on a removed service is not", () => {
  const { lines } = layOut([row("a", ["b", "a"]), row("b", ["a", "gone"])], 1000);
  assert.deepEqual(
    lines.map(({ from, to }) => from + to),
    ["ab", "ba"],
  );
  assert.deepEqual(layOut([], 1000), { boxes: [], lines: [], width: 0, height: 0 });
});

test("a straight line has a valid path", () => {
  assert.doesNotMatch(pathOf(layOut([row("web", [], 1)], 1000).lines[0]?.points ?? []), /NaN|^$/);
});
