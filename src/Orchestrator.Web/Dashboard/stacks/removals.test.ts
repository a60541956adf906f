import assert from "node:assert/strict";
import { test } from "node:test";
import { describeRemovals } from "./removals";

const remove = (kind: string, name = "web") => ({ verb: "REMOVE" as const, kind, name });

test("one removal is named, and several are counted by their kinds", () => {
  assert.equal(describeRemovals([{ ...remove("service"), verb: "REPLACE" }]), "");
  assert.equal(describeRemovals([remove("service")]), "service web");
  assert.equal(describeRemovals([remove("service", "x".repeat(60))]), "1 service");
  assert.equal(
    describeRemovals([remove("service"), remove("directory"), remove("directory")]),
    "1 service and 2 directories",
  );
});
