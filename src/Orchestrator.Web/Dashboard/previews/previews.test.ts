import assert from "node:assert/strict";
import { test } from "node:test";
import { partOf } from "../test-browser";
import { describeData, type Preview, previewsOf, showAddress, stateOfPreview } from "./previews";

const previewOf = (fields: Partial<Preview>) => partOf<Preview>({ parent: "shop", awaited: [], ...fields });

test("a sleeping preview is calm, and so is a state that this page does not know", () => {
  assert.deepEqual(
    ["sleeping", "failing", "later", ""].map((state) => stateOfPreview(previewOf({ state })).join(" ")),
    ["idle Sleeping", "bad Failing", "idle Later", "idle Unknown"],
  );
});

test("a stack has only its own previews, with the newest first and removed ones last", () => {
  const all = [
    previewOf({ name: "gone", createdMs: "30", state: "removing" }),
    previewOf({ name: "old", createdMs: "9" }),
    previewOf({ name: "other", createdMs: "20", parent: "shop2" }),
    previewOf({ name: "new", createdMs: "10" }),
  ];
  assert.deepEqual(
    previewsOf(all, "shop").map(({ name }) => name),
    ["new", "old", "gone"],
  );
});

test("only the address of a web page becomes a link", () => {
  const link = "https://pr-7--shop.example.com/";
  assert.deepEqual(showAddress(link), { text: "pr-7--shop.example.com", link });
  for (const text of ["61000/tcp", "javascript:alert(1)", "https://ann:secret@example.com/"])
    assert.deepEqual(showAddress(text), { text });
});

test("a removal names the machines that still have data", () => {
  assert.equal(describeData(previewOf({ hasData: true })), "with a copy of the data");
  assert.equal(describeData(previewOf({ state: "removing", awaited: ["a", "b"] })), "waits for a, b");
});
