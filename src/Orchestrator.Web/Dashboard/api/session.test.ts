import assert from "node:assert/strict";
import { test } from "node:test";
import { partOf } from "../test-browser";
import { endSession, endStore, loginStore, may, mayAnywhere, setToken } from "./session";
import type { Message } from "./types";

test("a grant for a stack gives its role and its extra rights only there", () => {
  loginStore.set(partOf<Message<"Login">>({ grants: [{ stack: "shop", role: "USER_ROLE_OPERATOR", logs: true }] }));
  assert.deepEqual([may("operate", "shop"), may("logs", "shop"), mayAnywhere("operate")], [true, true, true]);
  assert.deepEqual([may("deploy", "shop"), may("shell", "shop")], [false, false]);
  assert.deepEqual([may("view", "blog"), may("view")], [false, false]);
});

test("the end of a session has a reason until the next login", () => {
  const endAt = (nowMs: number) => {
    loginStore.set(partOf<Message<"Login">>({ kind: "LOGIN_KIND_PASSWORD", expiresMs: "100" }));
    endSession(nowMs);
    return endStore.value;
  };
  assert.match(endAt(100), /has expired/);
  assert.match(endAt(99), /user was removed/);
  setToken("another");
  assert.equal(endStore.value, "");
});

test("a new token has none of the rights of the old one", () => {
  loginStore.set(partOf<Message<"Login">>({ grants: [{ stack: "", role: "USER_ROLE_OWNER" }] }));
  assert.equal(may("shell", "blog"), true);
  setToken("another");
  assert.equal(mayAnywhere("view"), false);
});

test("a grant for a stack covers its previews, but not the other way round", () => {
  const grants = ["shop", "blog.pr-1"].map((stack) => ({ stack, role: "USER_ROLE_DEPLOYER" as const }));
  loginStore.set(partOf<Message<"Login">>({ grants }));
  assert.deepEqual(
    ["shop.pr-7", "blog.pr-1", "shop2.pr-7", "blog", "blog.pr-2"].map((stack) => may("deploy", stack)),
    [true, true, false, false, false],
  );
});
