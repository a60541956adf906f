import assert from "node:assert/strict";
import { test } from "node:test";
import { partOf } from "../test-browser";
import { loginStore, may, mayAnywhere, setToken } from "./session";
import type { Message } from "./types";

test("a grant for a stack gives its role and its extra rights only there", () => {
  loginStore.set(partOf<Message<"Login">>({ grants: [{ stack: "shop", role: "USER_ROLE_OPERATOR", logs: true }] }));
  assert.deepEqual([may("operate", "shop"), may("logs", "shop"), mayAnywhere("operate")], [true, true, true]);
  assert.deepEqual([may("deploy", "shop"), may("shell", "shop")], [false, false]);
  assert.deepEqual([may("view", "blog"), may("view")], [false, false]);
});

test("a new token has none of the rights of the old one", () => {
  loginStore.set(partOf<Message<"Login">>({ grants: [{ stack: "", role: "USER_ROLE_OWNER" }] }));
  assert.equal(may("shell", "blog"), true);
  setToken("another");
  assert.equal(mayAnywhere("view"), false);
});
