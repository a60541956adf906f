import assert from "node:assert/strict";
import { beforeEach, mock, test } from "node:test";
import { loginStore } from "../api/session";
import type { Message } from "../api/types";
import { partOf } from "../test-browser";
import {
  discardDrafts,
  followOtherTab,
  listDrafts,
  readDraft,
  removeDraft,
  saveDraft,
  survivesReload,
  tidyDrafts,
} from "./drafts";

const page = "edit/shop";
const draft = { stack: "shop", compose: "new", base: "old", revision: "7", values: { ".env": "PASSWORD=sesame" } };
const textOf = (storage: Storage) =>
  Array.from({ length: storage.length }, (_, index) => storage.getItem(storage.key(index) ?? "")).join();

function logIn(name: string, role: Message<"UserRole"> = "USER_ROLE_DEPLOYER", kind?: Message<"LoginKind">): void {
  loginStore.set(partOf<Message<"Login">>({ name, kind, grants: [{ stack: "shop", role }] }));
  tidyDrafts();
}

beforeEach(() => {
  mock.restoreAll();
  logIn("alice");
  saveDraft(page, draft);
});

test("a draft outlasts a session with its revision, and its values stay in the tab", () => {
  loginStore.set(undefined);
  logIn("alice");
  assert.deepEqual({ ...readDraft(page), ...draft }, readDraft(page));
  assert.doesNotMatch(textOf(localStorage), /sesame/);
  removeDraft(page);
  assert.equal(textOf(localStorage) + textOf(sessionStorage), "");
});

test("another deployer gets neither the draft nor its values, and the text waits for its author", () => {
  for (const [name, kind] of [["bob"], ["alice", "LOGIN_KIND_TOKEN"]] as const) {
    logIn(name, "USER_ROLE_DEPLOYER", kind);
    assert.deepEqual([readDraft(page), listDrafts(), textOf(sessionStorage)], [undefined, [], ""]);
  }
  logIn("alice");
  assert.equal(readDraft(page)?.compose, "new");
});

test("a draft is removed when somebody logs in who may not see the values of its stack", () => {
  logIn("carol", "USER_ROLE_VIEWER");
  assert.equal(textOf(localStorage), "");
});

test("a logout in another tab discards the values of this one", () => {
  const written = mock.method(localStorage, "setItem");
  discardDrafts();
  const [key = "", newValue = ""] = written.mock.calls[0]?.arguments ?? [];
  saveDraft(page, draft);
  followOtherTab({ key, newValue });
  assert.equal(textOf(localStorage) + textOf(sessionStorage), "");
});

test("values do not outlast a draft that another tab has removed", () => {
  localStorage.removeItem(localStorage.key(0) ?? "");
  logIn("bob");
  assert.equal(textOf(sessionStorage), "");
});

test("old and damaged drafts are removed", () => {
  const later = Date.now() + 8 * 86_400_000;
  localStorage.setItem("orc-draft:/:damaged", "{");
  mock.method(Date, "now", () => later);
  logIn("alice");
  assert.equal(textOf(localStorage), "");
});

test("a full storage keeps the draft in memory, and tells of that", () => {
  mock.method(localStorage, "setItem", () => assert.fail("full"));
  saveDraft(page, { ...draft, compose: "newer" });
  assert.deepEqual([readDraft(page)?.compose, survivesReload(page)], ["newer", false]);
});

test("the files of a tab stay when another tab applies the draft", () => {
  localStorage.removeItem(localStorage.key(0) ?? "");
  assert.deepEqual(readDraft(page)?.values, draft.values);
});
