// Finds the preview of a pull request below its stack, wakes a sleeping preview, and removes it.
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { act, asOwner, cardOf, checkAbsent, finish } from "./dialogs";
import { apply, awaitText, follow, inspect } from "./pages";

const [url = "", stack = "", link = "", password = "", image] = process.argv.slice(2);

function itemOf(page: Page, name: string) {
  return page.getByRole("listitem").filter({ has: page.getByRole("link", { name, exact: true }) });
}

async function find(page: Page): Promise<void> {
  const command = ["httpd", "-f", "-p", "80"];
  const web = { image, command, stop_signal: "SIGKILL", "x-orc-http": { host: `${stack}.test`, port: 80 } };
  await apply(stack, { services: { web: { ...web, "x-orc-sleep": "3s" } } }, "--preview", "<b>nap</b>", "--no-data");
  await awaitText(itemOf(page, "<b>nap</b>"), "Sleeping");
  await inspect(page, "previews", "with a copy of the data");
  assert.equal(await cardOf(page, `${stack}.pr-1`).count(), 0);
  assert.equal(await cardOf(page, stack).locator(`a[href="${link}"]`).count(), 1);
  await act(itemOf(page, "pr-1"), "Password", {}, `orc preview password ${stack}.pr-1`);
  assert.equal((await finish(page, "The login"))[1], password);
  await checkAbsent(page, password);
  await follow(page, stack);
  await inspect(page, "stack-with-previews", "without copied data");
}

async function wake(page: Page): Promise<void> {
  await follow(page, "<b>nap</b>");
  await inspect(page, "preview", `Parent ${stack}`);
  const preview = await page.getByRole("heading", { level: 1 }).innerText();
  await page.goto(`${url}#/services/${preview}/web`);
  await inspect(page, "sleeping-service", "Sleeping");
  await act(page, "Wake", {}, `orc service wake ${preview}/web`);
  await follow(page, "Stack");
  await act(page, "Remove preview", { confirmName: preview }, `orc preview rm ${preview}`);
  await awaitText(page, "A stack with 2 services");
  await itemOf(page, "<b>nap</b>").waitFor({ state: "detached" });
}

await asOwner(url, find, wake);
