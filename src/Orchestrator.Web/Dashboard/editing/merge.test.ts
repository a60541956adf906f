import assert from "node:assert/strict";
import { test } from "node:test";
import { compareTexts, mergeTexts } from "./merge";

const base = "web:\n  image: web:1\n  user: a\n  init: true\ndb:\n  image: db:1\n";
const newTag = base.replace("web:1", "web:2");

test("changes of different lines are joined, also of neighbours", () => {
  const theirs = `${base.replace("user: a", "user: b").replace("  init: true\n", "")}cache:\n`;
  assert.deepEqual(mergeTexts(base, newTag, theirs), { text: theirs.replace("web:1", "web:2"), clashes: 0 });
});

test("my line stays if both have changed it, and their next line is still taken", () => {
  const theirs = base.replace("web:1", "web:3").replace("user: a", "user: b");
  assert.deepEqual(mergeTexts(base, newTag, theirs), { text: newTag.replace("user: a", "user: b"), clashes: 1 });
});

test("the same change on both sides is made once", () => {
  const both = `${newTag}cache:\n`;
  assert.deepEqual(mergeTexts(base, both, both), { text: both, clashes: 0 });
});

test("lines that both add at one place are all kept", () => {
  assert.equal(mergeTexts(base, `${base}mine:\n`, `${base}theirs:\n`).text, `${base}theirs:\nmine:\n`);
});

test("an edit inside a part that the other has removed keeps the whole part", () => {
  assert.deepEqual(mergeTexts(base, newTag, "db:\n  image: db:1\n"), { text: newTag, clashes: 1 });
});

test("if only one side has changed the text, that side's text is the result", () => {
  for (const changed of [newTag, "", "x", `top:\n${base}`, base.trim(), "y\n".repeat(5000)]) {
    assert.equal(mergeTexts(base, changed, base).text, changed);
    assert.equal(mergeTexts(base, base, changed).text, changed);
  }
});

test("a comparison shows a change among its neighbours", () => {
  assert.deepEqual(compareTexts(base, newTag), [
    "@line 1",
    " web:",
    "-  image: web:1",
    "+  image: web:2",
    "   user: a",
    "   init: true",
  ]);
  assert.deepEqual(compareTexts(base, base), []);
});
