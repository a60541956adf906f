import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { findLabels, isNamed } from "./test-buttons";

function readAll(directory: string, ending: string): string[] {
  return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
    const path = `${directory}/${entry.name}`;
    if (entry.isDirectory()) return readAll(path, ending);
    return path.endsWith(ending) ? [readFileSync(path, "utf8")] : [];
  });
}

test("a browser test names each button", () => {
  const tests = readAll("integration/web", ".ts").join("\n");
  const labels = findLabels(readAll("src/Orchestrator.Web/Dashboard", ".tsx"));
  assert.ok(labels.includes("Log out"));
  assert.deepEqual(
    labels.filter((label) => !isNamed(label, tests)),
    [],
    "press these buttons in a program of integration/web",
  );
});

test("labels are found in choices, variables and components", () => {
  const source = `
    function Own({ label }) { return <Action label={label} />; }
    function Page() {
      const word = on ? "Off" : "On";
      return <p><Own label="Own" /><Form label={word} /><Field label="No" /><button>All {count}</button></p>;
    }`;
  assert.deepEqual(findLabels([source]).sort(), ["All…", "Off", "On", "Own"]);
  assert.deepEqual([isNamed("On", 'press("Only")'), isNamed("All…", "/All 3/")], [false, true]);
});
