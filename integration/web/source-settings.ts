// Adds a source with its deploy key and webhook, changes it, and removes it.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import type { Page } from "playwright-core";
import { act, asOwner, awaitRefusal, checkAbsent, fill, finish, rowOf, send } from "./dialogs";
import { directory } from "./lab";
import { awaitText, inspect, press } from "./pages";

const [url = "", name = "", repository = "", image] = process.argv.slice(2);

function gitea(verb: string, ...words: string[]): string {
  return `${execFileSync("integration/gitea.sh", [verb, directory, ...words])}`.trim();
}

function push(subject: string): void {
  const web = { image, command: ["sleep", "600"], stop_signal: "SIGKILL", environment: { SUBJECT: subject } };
  writeFileSync(`${directory}/laptop/${name}/compose.yaml`, JSON.stringify({ services: { web } }));
  gitea("push", name, subject);
}

async function add(page: Page): Promise<void> {
  push("The first one");
  await page.goto(`${url}#/sources`);
  await press(page, "Add source");
  await send(page, { url: "https://ann:hunter2@10.99.0.254/a.git" }, "orc git add URL");
  await awaitRefusal(page, "no password");
  await fill(page, { url: repository });
  await inspect(page, "add-source", "Sources");
  await send(page, {}, `orc git add ${repository}`);
  await awaitText(page.getByRole("dialog"), gitea("host-key"));
  await inspect(page, "deploy-key", name);
  const [key = ""] = await finish(page, "Add this deploy key");
  gitea("deploy-key", name, key);
  await act(page, "Sync", {}, `orc git sync ${name}`);
  await awaitText(page, "In sync");
}

async function addWebhook(page: Page): Promise<void> {
  await act(page, "Add webhook", {}, `orc git webhook ${name}`);
  const [, first] = await finish(page, "at the forge");
  await act(page, "Replace webhook", { confirmName: name }, `orc git webhook ${name}`);
  const [address = "", secret = ""] = await finish(page, "at the forge");
  assert.notEqual(secret, first);
  await checkAbsent(page, secret);
  gitea("webhook", name, address, secret);
}

async function change(page: Page): Promise<void> {
  await act(page, "Change", { approve: true }, `orc git set ${name} --approve`);
  push("The second one");
  await awaitText(rowOf(page, "The second one"), "Awaits approval");
  await page.getByText("Keys", { exact: true }).click();
  await inspect(page, "sources", "Key for SOPS");
  await act(page, "Remove", { confirmName: name }, `orc git rm ${name}`);
  await awaitText(page, "follows no Git repository");
}

await asOwner(url, add, addWebhook, change);
