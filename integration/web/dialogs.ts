// The steps of the tests that fill in dialogs.
import assert from "node:assert/strict";
import type { Locator, Page } from "playwright-core";
import { orc, withBrowser } from "./lab";
import { awaitText, checkAccessibility, collectFaults, press } from "./pages";

type Fields = Record<string, string | boolean>;

/** Runs the steps as the cluster's owner. */
export function asOwner(url: string, ...steps: ((page: Page) => Promise<void>)[]): Promise<void> {
  return withBrowser(async (page) => {
    const faults = collectFaults(page, url);
    await page.goto(await orc("dashboard", "--url", url));
    await awaitText(page, /^Live$/);
    for (const step of steps) await step(page);
    assert.deepEqual(faults, []);
  });
}

export function rowOf(page: Page, text: string): Locator {
  return page.getByRole("row").filter({ hasText: text });
}

export function cardOf(page: Page, name: string): Locator {
  return page.getByRole("region", { name, exact: true });
}

export async function fill(page: Page, fields: Fields): Promise<void> {
  for (const [name, value] of Object.entries(fields)) {
    const field = page.locator(`dialog [name="${name}"]`);
    if (typeof value === "boolean") await field.setChecked(value);
    else if ((await field.evaluate((element) => element.tagName)) === "SELECT") await field.selectOption(value);
    else await field.fill(value);
  }
}

/** Fills in the open dialog, checks its command, and sends it. */
export async function send(page: Page, fields: Fields, command: string): Promise<void> {
  await fill(page, fields);
  await awaitText(page.locator("dialog .command"), command);
  await checkAccessibility(page);
  await page.locator("dialog [type=submit]").click();
}

/** Presses a button, and sends its dialog. It fails at once if the cluster refuses. */
export async function act(within: Page | Locator, label: string, fields: Fields, command: string): Promise<void> {
  const page = "page" in within ? within.page() : within;
  await press(within, label);
  await send(page, fields, command);
  // The button says "Working…" meanwhile.
  await page.waitForFunction(
    () => !document.querySelector("dialog form") || document.querySelector("dialog [role=alert]"),
  );
  assert.deepEqual(await page.locator("dialog [role=alert]").allInnerTexts(), []);
}

export async function awaitRefusal(page: Page, text: string | RegExp): Promise<void> {
  await awaitText(page.locator("dialog [role=alert]"), text);
}

/** Reads the outcome of an action, and returns the texts that it offers to copy. */
export async function finish(page: Page, text: string | RegExp): Promise<string[]> {
  const dialog = page.getByRole("dialog");
  await awaitText(dialog, text);
  await checkAccessibility(page);
  const offered = await dialog.locator(".credential").allInnerTexts();
  await press(dialog, "Done");
  await dialog.waitFor({ state: "detached" });
  return offered;
}

/** Checks that a credential is not on the page, in its address or in the browser's storage. */
export async function checkAbsent(page: Page, credential: string): Promise<void> {
  const kept = await page.evaluate(() => JSON.stringify([localStorage, sessionStorage, location.href]));
  assert.ok(!(kept + (await page.content())).includes(credential), "a credential is kept");
}
