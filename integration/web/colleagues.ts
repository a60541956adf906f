// A colleague changes a stack while its editor or a dialog is open.
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { orc, withBrowser } from "./lab";
import { apply, awaitText, collectFaults, confirm, press } from "./pages";

const [url = "", stack = "", image = ""] = process.argv.slice(2);
const web = { image, command: ["sleep", "999"], stop_signal: "SIGKILL", configs: ["conf"] };
const deploy = (content: string, more = {}) =>
  apply(stack, { services: { web, ...more }, configs: { conf: { content } } });

async function editConfig(page: Page): Promise<void> {
  await press(page, "Edit its content");
  await page.getByLabel("configs/conf", { exact: true }).fill("a=mine\nb=1\n");
  await deploy("a=1\nb=theirs\n");
  await press(page, "Merge into my draft");
  await press(page, "Show the plan");
  await press(page, "Apply");
  await awaitText(page, "The stack is up.");
  assert.equal(await orc("exec", `${stack}/web.1`, "cat", "/conf"), "a=mine\nb=theirs");
}

async function removeStack(page: Page): Promise<void> {
  const ask = async () => {
    await press(page, "Remove");
    await page.getByLabel(`Type ${stack} to confirm`).fill(stack);
  };
  await page.goto(`${url}#/stacks/${stack}`);
  await ask();
  await deploy("a=1", { latecomer: web });
  await awaitText(page, "latecomer");
  await press(page.getByRole("dialog"), "Remove");
  await awaitText(page, "has just added the service latecomer");
  await press(page, "Cancel");
  await ask();
  await confirm(page, `orc stack rm ${stack}`);
}

await deploy("a=1\nb=1\n");
await withBrowser(async (page) => {
  const faults = collectFaults(page, url);
  await page.goto(`${url}#/edit/${stack}`);
  await press(page, "Token");
  await page.getByLabel("Token").fill(await orc("token", "create", stack, "--role", "owner"));
  await press(page, "Log in");
  for (const step of [editConfig, removeStack]) await step(page);
  assert.deepEqual(faults, []);
});
await orc("token", "rm", stack);
