import assert from "node:assert/strict";
import { test } from "node:test";
import { collectWarnings, noteWarnings } from "./warnings";

test("an action gets the warnings of its own calls, each once", async () => {
  noteWarnings({ warnings: ["earlier"] });

  const [answer, warnings] = await collectWarnings(async () => {
    noteWarnings({ warnings: ["it is empty"], left: "" });
    noteWarnings({ warnings: ["it is empty"], left: "files stay" });
    return 7;
  });

  assert.deepEqual([answer, warnings], [7, ["it is empty", "files stay"]]);
});
