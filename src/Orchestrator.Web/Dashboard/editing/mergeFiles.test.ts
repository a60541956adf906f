import assert from "node:assert/strict";
import { test } from "node:test";
import { parse } from "yaml";
import { mergeFiles } from "./mergeFiles";

const withoutB = "services:\n  a:\n    image: a:1.10  # old\n";
const base = `${withoutB}  b:\n    image: b\n`;
const scaled = `${base}    deploy:\n      replicas: 0\n`;

test("a setting of a service that the other has removed goes to no other service", () => {
  assert.deepEqual(parse(mergeFiles(base, withoutB, scaled)?.text ?? ""), parse(withoutB));
  assert.deepEqual(parse(mergeFiles(base, scaled, withoutB)?.text ?? ""), parse(scaled));
  assert.deepEqual(mergeFiles(base, withoutB, scaled)?.clashes, ["services.b"]);
});

test("a mapping that both have added is there once, with the keys of both", () => {
  const merged = mergeFiles(base, `${base}    deploy:\n      labels: {n: "01"}\n`, scaled);
  assert.deepEqual(parse(merged?.text ?? "").services.b.deploy, { labels: { n: "01" }, replicas: 0 });
  assert.match(merged?.text ?? "", /a:1.10 +# old/);
  assert.deepEqual(merged?.clashes, []);
});

test("changes of different keys keep the layout", () => {
  const retag = (text: string) => text.replace("1.10", "2");
  assert.deepEqual(mergeFiles(base, retag(base), scaled), { text: retag(scaled), clashes: [] });
});

test("their changes beside a key that both have changed are kept", () => {
  assert.deepEqual(parse(mergeFiles("B: 1\nC: 1\n", "B: 2\nC: 1\n", "B: 3\nBB: 3\nC: 3\n")?.text ?? ""), {
    B: 2,
    BB: 3,
    C: 3,
  });
});

test("a draft that is no valid YAML is not merged", () => {
  for (const mine of [`${base}  b: [`, `${base}  c: *none\n`, `${base}  c: &c {d: *c}\n`, ""])
    assert.equal(mergeFiles(base, mine, scaled), undefined);
});

test("a merge by keys keeps their comments and my lists", () => {
  const mine = `${base}    deploy:\n      labels: [a, b]\n`;
  const merged = mergeFiles(base, mine, scaled.replace("  a:", "  # do not scale\n  a:"));
  assert.match(merged?.text ?? "", /# do not scale.*\[a, b\].*replicas: 0/s);
});
