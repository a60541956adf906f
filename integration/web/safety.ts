// Presses the buttons that could lose data, a secret or access, and checks that the pages announce or prevent it.
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { act, asOwner, awaitRefusal, cardOf, finish, rowOf, send } from "./dialogs";
import { computeCode, orc } from "./lab";
import { apply, awaitText, follow, inspect, press } from "./pages";
import { makeCertificate } from "./peers";

const [url = "", stack = "", image] = process.argv.slice(2);
const idle = { image, command: ["sleep", "600"], stop_signal: "SIGKILL" };
const volume = `${stack}_data`;

async function pasteTwoStacks(page: Page): Promise<void> {
  const fileOf = (name: string) => `name: ${name}\nservices:\n  db: ${JSON.stringify({ ...idle, user: "$WHO" })}\n`;
  await page.goto(`${url}#/apply`);
  await page.getByLabel("compose.yaml").fill(fileOf(`${stack}-first`));
  await page.getByLabel("WHO").fill("4711");
  await press(page, "Show the plan");
  await press(page, "Apply");
  await awaitText(page, "The stack is up.");
  await page.getByLabel("compose.yaml").fill(fileOf(`${stack}-second`));
  await page.getByLabel("WHO").waitFor();
  assert.equal(await page.getByLabel("WHO").inputValue(), "");
  await press(page, "Discard");
}

async function applyDraftOfRemoved(page: Page): Promise<void> {
  await page.goto(`${url}#/edit/${stack}-first`);
  const editor = page.getByLabel("compose.yaml");
  await editor.fill(`name: ${stack}-first\nservices:\n  other: ${JSON.stringify(idle)}\n`);
  await orc("stack", "rm", `${stack}-first`, "--wait");
  await page.reload();
  await press(page, "Show the plan");
  await press(page, "Apply");
  await awaitText(page, "The stack is up.");
  await orc("stack", "rm", `${stack}-first`);
}

async function guardSecrets(page: Page): Promise<void> {
  const name = `${stack}-tls`;
  await orc("secret", "create", name, makeCertificate("10.99.0.2"));
  await orc("api", "enable", "--tls", name);
  await page.goto(`${url}#/secrets`);
  await awaitText(rowOf(page, name), "The dashboard");
  await press(rowOf(page, name), "Remove");
  await send(page, { confirmName: name }, `orc secret rm ${name}`);
  await awaitRefusal(page, "is needed for the dashboard");
  await press(page, "Cancel");
  await press(rowOf(page, name), "Replace");
  await send(page, { confirmName: name, content: "no key" }, "--replace");
  await awaitRefusal(page, "the dashboard uses it");
  await press(page, "Cancel");
  await orc("api", "enable", "--tls", "");
  await orc("secret", "rm", name);
  for (const name of ["acme-db", "cluster-alert-x", "n".repeat(64)]) {
    await act(page, "Create secret", { name, content: "\n" }, `orc secret create ${name}`);
    await finish(page, "is empty");
    const remove = rowOf(page, name).getByRole("button", { name: "Remove" });
    const box = await remove.boundingBox();
    assert.ok(box && box.x + box.width < 1440, "a long name pushes the buttons out of view");
    await inspect(page, "own-secrets", name);
    await act(rowOf(page, name), "Remove", { confirmName: name }, `orc secret rm ${name}`);
  }
}

async function removeStack(page: Page): Promise<void> {
  const db = { ...idle, volumes: ["data:/data"], secrets: ["password"] };
  await apply(stack, { services: { db }, volumes: { data: {} }, secrets: { password: { "x-orc-generate": true } } });
  await orc("exec", `${stack}/db`, "sh", "-c", "echo precious >/data/file");
  const read = () => orc("exec", `${stack}/db`, "cat", "/run/secrets/password");
  const before = await read();
  await page.goto(`${url}#/secrets`);
  await act(rowOf(page, `${stack}/db`), "Rotate", { confirmName: "password" }, `orc secret rotate ${stack}/password`);
  await finish(page, "a database keeps its old password");
  while ((await read().catch(() => before)) === before) await page.waitForTimeout(300);
  await page.goto(`${url}#/stacks/${stack}`);
  await press(page, "Remove");
  await awaitText(page.getByRole("dialog"), "whose value returns with the stack");
  await awaitText(page.getByRole("dialog"), volume);
  await inspect(page, "stack-removal", "Applies");
  await send(page, { confirmName: stack }, `orc stack rm ${stack}`);
  await page.getByRole("heading", { name: "Overview" }).waitFor();
  await orc("stack", "rm", stack, "--wait").catch(() => {});
  await page.goto(`${url}#/secrets`);
  const row = rowOf(page, stack).filter({ hasText: "password" });
  await act(row, "Remove", { confirmName: "password" }, `orc secret rm ${stack}/password`);
  await row.waitFor({ state: "detached" });
}

async function useTrash(page: Page): Promise<void> {
  await page.goto(`${url}#/volumes?volume=${volume}`);
  const machine = await cardOf(page, "Files").getByRole("link").first().innerText();
  await press(page, "Remove");
  await awaitText(page.getByRole("dialog"), "put its files into the trash");
  await send(page, { confirmName: volume }, `orc volume rm ${volume}`);
  await follow(page, "Volumes");
  const row = cardOf(page, "Trash").getByRole("row").filter({ hasText: volume }).first();
  await inspect(page, "trash", "The machines keep these files");
  await press(page, "Search everything");
  await page.keyboard.type(volume);
  await awaitText(page.getByRole("dialog"), "in the trash");
  await page.keyboard.press("Escape");
  await act(row, "Recover", { confirmName: volume }, `orc volume recover ${volume}`);
  await finish(page, machine);
  assert.equal(await orc("run", "--cluster", "--rm", "-v", `${volume}:/d`, `${image}`, "cat", "/d/file"), "precious");
  await orc("volume", "rm", volume, "--force");
  await act(row, "Delete", { confirmName: volume }, "orc volume replaced --rm");
}

async function accept(page: Page, password: string): Promise<string> {
  const key = await page.locator("form code").innerText();
  for (const [name, value] of Object.entries({ password, again: password, code: computeCode(key) }))
    await page.fill(`[name=${name}]`, value);
  await press(page, "Log in");
  await awaitText(page, /^Live$/);
  return key;
}

async function resetMyself(page: Page): Promise<void> {
  const [user, password] = [`${stack}-ann`, "correct horse battery"];
  const invitation = /ORC-\S+/.exec(await orc("user", "add", user, "--role", "owner"))?.[0];
  await page.goto(`${url}#/?invitation=${invitation}`);
  await accept(page, password);
  await page.goto(`${url}#/access`);
  await press(cardOf(page, "Users").getByRole("row").filter({ hasText: user }), "Reset");
  await awaitText(page.getByRole("dialog"), "This is you");
  await send(page, { confirmName: user }, `orc user reset ${user}`);
  await awaitText(page, "Scan this");
  await page.reload();
  const code = computeCode(await accept(page, password), 30);
  await page.goto(`${url}#/access`);
  const newPassword = "another horse entirely";
  await act(page, "Change password", { password, newPassword, again: newPassword, code }, "orc auth password");
  await awaitText(page, /^Live$/);
  await page.route("**/Auth/LogOut", (route) => route.abort());
  await press(page, "Log out");
  await awaitText(page, "The session lives until it expires");
  await orc("user", "rm", user);
}

await asOwner(url, pasteTwoStacks, applyDraftOfRemoved, removeStack, useTrash, guardSecrets, resetMyself);
