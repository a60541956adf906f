import assert from "node:assert/strict";
import { test } from "node:test";
import { readGrants, toRoleFlags } from "./grants";

test("each row is a role", () => {
  const values = { stack0: "*", stack2: "+", other2: " blog ", role2: "USER_ROLE_DEPLOYER", logs2: "on" };
  assert.deepEqual(toRoleFlags(values), ["--role", "viewer", "--role", "blog=deployer+logs"]);
});

test("only the explicit choice gives the whole cluster", () => {
  const stacks = readGrants({ stack0: "", stack1: "+", other1: " ", stack2: "+", other2: "*" });
  assert.ok(stacks.every((grant) => grant.stack !== ""));
});
