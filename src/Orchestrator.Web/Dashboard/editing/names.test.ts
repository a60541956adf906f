import assert from "node:assert/strict";
import { test } from "node:test";
import { changeDraft, findFreeName, followName } from "./names";

test("the name of a file chooses the stack, also while it is typed", () => {
  assert.equal(followName({ stack: "", compose: "" }, "name: 'shop' # ours\nservices:"), "shop");
  assert.equal(followName({ stack: "s", compose: "name: s" }, "name: sh"), "sh");
});

test("a typed stack stays, and other names are ignored", () => {
  assert.equal(followName({ stack: "test", compose: "name: shop" }, "name: blog"), "test");
  assert.equal(followName({ stack: "", compose: "" }, "volumes:\n  data:\n    name: old\nname: $NAME"), "");
});

test("a template proposes a name that no stack has", () => {
  assert.deepEqual([findFreeName("db", ["shop"]), findFreeName("db", ["db", "db-2"])], ["db", "db-3"]);
});

test("the files of an applied stack do not go to the next one", () => {
  const values = { ".env": "DB_PASSWORD=first" };
  const applied = { stack: "shop", compose: "name: shop", base: "", revision: "", values, appliedTo: "shop" };

  assert.deepEqual(changeDraft(applied, { compose: "name: shop # corrected" }).values, values);
  assert.deepEqual(changeDraft(applied, { compose: "name: blog" }).values, {});
  assert.deepEqual(changeDraft(changeDraft(applied, { compose: "name: shop\n" }), { stack: "blog" }).values, {});
});
