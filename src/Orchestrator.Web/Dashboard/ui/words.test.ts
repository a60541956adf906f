import assert from "node:assert/strict";
import { test } from "node:test";
import { decodeBase64, formatCommand } from "./format";
import { encodeBase64, splitCommand, toFlags } from "./words";

test("only options with a value become flags", () => {
  assert.deepEqual(toFlags({ a: "", b: "x", c: true, d: false, e: ["1", "2"] }), "--b x --c --e 1 --e 2".split(" "));
});

test("a command that was shown is read back as the same words", () => {
  const words = ["sh", "-c", `pg_dump "$DB" >'a b'; echo \\n`, ""];
  assert.deepEqual(splitCommand(formatCommand(words)).slice(1), words);
  assert.deepEqual(splitCommand(String.raw` a\ b "c\"\n"d `), ["a b", 'c"\nd']);
});

test("a command that needs a shell or lacks a quote is refused", () => {
  assert.throws(() => splitCommand("dump > file"), /without a shell/);
  assert.throws(() => splitCommand("dump 'file"), /not closed/);
});

test("a large binary file survives its encoding", () => {
  const bytes = Uint8Array.from({ length: 500_000 }, (_, index) => index % 256);
  assert.deepEqual(decodeBase64(encodeBase64(bytes)), bytes);
});
