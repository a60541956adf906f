import assert from "node:assert/strict";
import { test } from "node:test";
import { translate } from "./remedyWords";

const inDialog = (text: string) => translate(text, (flag) => (flag === "force" ? "It stays off" : undefined));

test("a flag becomes the field of the dialog", () => {
  assert.deepEqual(inDialog("it has data. If the machine is broken, use --force"), [
    'it has data. If the machine is broken, use "It stays off"',
  ]);
});

test("advice that the dialog cannot follow is left out", () => {
  assert.deepEqual(inDialog("data is lost; copy it first, or add --accept 1f3a"), ["data is lost; copy it first"]);
  assert.deepEqual(inDialog("it has no backup; see docs/operating/backup.md"), ["it has no backup"]);
});

test("a command becomes a link, unless only a terminal has it", () => {
  assert.deepEqual(inDialog("it has files; run `orc volume rm --force shop_db --node w1`"), [
    "it has files; ",
    "use ",
    { label: "Remove shop_db", address: "#/volumes?volume=shop_db" },
  ]);
  assert.deepEqual(inDialog("run `orcd leave --force` there"), ["run `orcd leave --force`", " there"]);
});
