import assert from "node:assert/strict";
import { test } from "node:test";
import { paint } from "./colours";

const show = (line: string, marked?: string) =>
  paint(line, marked).map(
    ({ text, look, isMarked }) => `${look.replaceAll("ansi-", "")}${isMarked ? "!" : ""}:${text}`,
  );

test("colours of all three notations become a hue", () => {
  assert.deepEqual(show("a\x1b[1;31mb\x1b[0;38;5;21mc\x1b[38;2;9;200;9md\x1b[0;43me\x1b[mf\r"), [
    ":a",
    "red bold:b",
    "blue:c",
    "green:d",
    "yellow filled:e",
    ":f",
  ]);
});

test("no text can hide itself, and other control characters stay visible", () => {
  assert.deepEqual(show("\x1b[8ma\x1b[0;37mb\x1b[30mc"), [":a", ":b", ":c"]);
  assert.deepEqual(show("<b>\x1b[2J\r\x1b[31m\u202e\x1b]8;;x\x07"), [
    ":<b>\\u001b[2J\\u000d",
    "red:\\u202e\\u001b]8;;x\\u0007",
  ]);
});

test("a match is marked across colours", () => {
  assert.deepEqual(show("an \x1b[31mERR\x1b[0mor here", "error"), [":an ", "red!:ERR", "!:or", ": here"]);
});

test("a line has a limit for its length and its pieces", () => {
  const pieces = paint("\x1b[31mx\x1b[32my".repeat(3000));
  assert.ok(pieces.length <= 202);
  assert.equal(pieces.map((piece) => piece.text).join("").length, 2001);
});
