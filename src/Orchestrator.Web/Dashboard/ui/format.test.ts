import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import {
  formatBytes,
  formatCommand,
  formatDuration,
  formatEnum,
  formatTime,
  shortenImages,
  showControls,
} from "./format";

test("a shell reads a command as the words that it was made of", () => {
  const words = ["plain", "", "two words", "it's", "$HOME", "`id`", "a;b", "*", "~", "line\nbreak", "back\\slash"];
  const script = `orc() { printf '%s\\0' "$@"; }; ${formatCommand(words)}`;
  assert.deepEqual(execFileSync("sh", ["-c", script], { encoding: "utf8" }).split("\0"), [...words, ""]);
});

test("a plain command has no quotes", () => {
  assert.equal(formatCommand(["scale", "shop/web=3"]), "orc scale shop/web=3");
});

test("a size has three digits and the largest unit that fits", () => {
  const sizes = [undefined, 0, 1024, 1536, 5 * 1024 ** 3, 2 * 1024 ** 5];
  assert.deepEqual(sizes.map(formatBytes), ["–", "0 B", "1 KiB", "1.5 KiB", "5 GiB", "2,050 TiB"]);
});

test("a duration has the unit that a person would choose", () => {
  const durations = [-2000, 89_000, 90_000, 7_200_000, 259_200_000];
  assert.deepEqual(durations.map(formatDuration), ["2 s", "89 s", "2 min", "2 h", "3 days"]);
});

test("a time that no date can hold is a dash", () => {
  assert.equal(formatTime(9e15), "–");
  assert.equal(formatTime(new Date(2026, 11, 29, 3).getTime()), "2026-12-29 03:00:00");
});

test("the value of an enum is shown as its last word", () => {
  assert.deepEqual(["NODE_READY", "PULLING"].map(formatEnum), ["Ready", "Pulling"]);
});

test("control characters cannot hide or reorder the text of a log", () => {
  assert.equal(showControls("\u001b[31mred\u001b[0m\tok\r"), "red\tok");
  assert.equal(showControls("a\rb\u202ec"), "a\\u000db\\u202ec");
});

test("a change of an image shows digests only if nothing else differs", () => {
  const change = (from: string, to: string) =>
    shortenImages(`web: image: ${from}@sha256:${"a".repeat(64)} -> ${to}@sha256:${"b".repeat(64)}`);
  assert.equal(change("hub:5000/x/web", "hub:5000/x/web:2"), "web: image: web:latest -> web:2");
  assert.equal(change("x/web:1", "y/web:1"), "web: image: x/web:1 -> y/web:1");
  assert.equal(change("web", "web"), "web: image: web@sha256:aaaaaaaaaaaa -> web@sha256:bbbbbbbbbbbb");
});
