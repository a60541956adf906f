import assert from "node:assert/strict";
import { test } from "node:test";
import type { Message } from "../api/types";
import { partOf } from "../test-browser";
import { draftOf, mergeDraft, type Original } from "./edits";
import { type Files, projectOf, startOf } from "./project";

const original = (revision: string, files: Files): Original => ({
  project: { stack: "shop", compose: "services: {}", files },
  revision,
  isOwn: true,
});
const mine = {
  ...draftOf(original("1", { ".env": "A=1\nB=1\n", conf: "old" })),
  values: { ".env": "A=2\nB=1\nC=2\n" },
};

test("a draft takes the files that only a colleague has changed", () => {
  const theirs = original("2", { ".env": "A=1\nB=1\n", conf: "new" });
  const draft = draftOf(theirs, mine);
  assert.deepEqual([draft.revision, projectOf(draft, theirs.project).files], ["2", { ...mine.values, conf: "new" }]);
});

test("two edits of .env wait for a merge, which keeps both", () => {
  const theirs = original("2", { ".env": "A=1\nB=3\n" });
  assert.equal(draftOf(theirs, mine).revision, "1");
  assert.deepEqual(mergeDraft(mine, theirs.project), {
    texts: { compose: "services: {}", values: { ".env": "A=2\nB=3\nC=2\n" } },
    clashes: [],
  });
});

test("a merge names each variable and file of the colleague that it undoes", () => {
  assert.deepEqual(mergeDraft(mine, original("2", { ".env": "A=3\nB=1\nC=3\n" }).project)?.clashes, ["A, C in .env"]);
  assert.deepEqual(mergeDraft(mine, original("2", {}).project)?.clashes, [".env"]);
});

test("the variables of a program join .env only if no service gets that file", () => {
  const filesFor = (compose: string) =>
    startOf(partOf<Message<"ComposeProject">>({ compose, files: {}, environment: { TAG: "1" } })).files;
  assert.deepEqual([filesFor("env_file: web.env"), filesFor("env_file: ./.env")], [{ ".env": "TAG=1\n" }, {}]);
});

test("my variable stays if the colleague has added it further down", () => {
  const draft = { ...mine, values: { ".env": "C=$A\nA=1\nB=1\n" } };
  const merged = mergeDraft(draft, original("2", { ".env": "A=1\nB=1\nC=3\n" }).project);
  assert.deepEqual([merged?.texts.values[".env"], merged?.clashes], ["C=$A\nA=1\nB=1\nC=$A\n", ["C in .env"]]);
});
