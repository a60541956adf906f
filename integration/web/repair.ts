// Finds and repairs a failing service in the browser.
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { orc, withBrowser } from "./lab";
import { apply, awaitText, checkAccessibility, collectFaults, confirm, follow, press, useShell } from "./pages";

const [url = "", stack = "", image] = process.argv.slice(2);
const service = (script: string) => ({ image, command: ["sh", "-c", script], stop_signal: "SIGKILL" });

async function rollBack(page: Page): Promise<void> {
  await follow(page.getByRole("listitem").filter({ has: page.getByText("Failing", { exact: true }) }), "web");
  await follow(page.getByRole("row").filter({ hasText: "Exit code 3" }), "Log");
  await page.getByRole("heading", { name: "Logs" }).waitFor();
  await awaitText(page.getByRole("log"), "<img src=/x> no database\\u001b[2J");
  await page.goBack();
  await press(page, "Roll back");
  await awaitText(page.getByRole("dialog"), `orc rollout undo ${stack}/web`);
  await confirm(page, `orc rollback ${stack}/web`);
  await awaitText(page, /completed .*back from version 2/);
  await checkAccessibility(page);
}

async function applyFile(page: Page): Promise<void> {
  await follow(page, "Apply");
  await page.getByLabel("Stack").fill(stack);
  await page.getByLabel("compose.yaml").fill("services:\n  web:\n    imgae: x");
  await press(page, "Show the plan");
  await awaitText(page.getByRole("alert"), /compose.yaml:3.*imgae/);
  const buffer = Buffer.from(`\ufeff${JSON.stringify({ services: { cache: service("sleep 600") } })}\r\n`, "utf16le");
  await page.getByLabel("Open a file").setInputFiles({ name: "compose.yaml", mimeType: "text/yaml", buffer });
  await page.waitForFunction(() => document.querySelector("textarea")?.value.includes("cache"));
  await press(page, "Show the plan");
  await awaitText(page, "Remove service web");
  assert.doesNotMatch(await orc("ps", stack), /cache/);
  await press(page, "Apply and remove service web");
  await page.getByLabel(`Type ${stack} to confirm`).fill(stack);
  await confirm(page, `orc apply -f compose.yaml --name ${stack}`);
  await awaitText(page, "The stack is up.");
}

await apply(stack, { services: { web: service("sleep 600") } });
await withBrowser(async (page) => {
  const faults = collectFaults(page, url);
  const link = await orc("dashboard", "--url", url);
  await page.goto(link);
  await awaitText(page, "Running");
  assert.equal(page.url(), url);
  const crashing = service("printf '<img src=/x> no database\\033[2J\\n'; exit 3");
  const deploy = { update_config: { failure_action: "pause" } };
  await apply(stack, { services: { web: { ...crashing, deploy } } }, "--detach");
  await rollBack(page);
  await applyFile(page);
  await follow(page, "Overview");
  await follow(page, "cache");
  await useShell(page);
  await press(page, "Log out");
  await page.getByLabel("Password").waitFor();
  await page.goto(link);
  await awaitText(page.getByRole("alert"), "link");
  assert.deepEqual(faults, []);
});
