import assert from "node:assert/strict";
import { test } from "node:test";
import type { Message } from "../api/types";
import { partOf } from "../test-browser";
import { describeOrigin } from "./origins";

const edit = partOf<Message<"ApplyOrigin">>({ way: "APPLY_WAY_TEXT", isEdit: true, user: "bob" });
const laptop = partOf<Message<"ApplyOrigin">>({ way: "APPLY_WAY_CLI", user: "token:ci" });

test("an edit does not hide the place that has the original", () => {
  assert.match(describeOrigin({ source: "", origins: [edit, laptop] }), /^The token ci .*`orc apply`.* replaces your/);
  assert.match(describeOrigin({ source: "infra", origins: [edit, laptop] }), /Git source infra.* replaces your edit/);
});

test("nothing is said if no other place applies the stack", () => {
  assert.equal(describeOrigin({ source: "", origins: [edit] }), "");
  assert.equal(describeOrigin({ source: "", origins: [{ ...edit, isEdit: false }, laptop] }), "");
  assert.equal(describeOrigin({ source: "", origins: [{ ...laptop, way: "APPLY_WAY_SOURCE" }, laptop] }), "");
});
