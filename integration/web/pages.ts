// The steps and checks that the tests of the dashboard share.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import axe from "axe-core";
import type { Locator, Page } from "playwright-core";
import { directory, orc } from "./lab";

export async function apply(stack: string, compose: object, ...options: string[]): Promise<void> {
  const file = `${directory}/laptop/${stack}.yaml`;
  writeFileSync(file, JSON.stringify(compose));
  await orc("apply", "-f", file, "--name", stack, ...options);
}

// A warning can depend on what other tests have left in the lab. A test that expects one reads it with `finish`.
async function closeNote(within: Page | Locator): Promise<void> {
  const note = ("page" in within ? within.page() : within).getByRole("dialog", { name: "done, but note this" });
  if (await note.isVisible()) await note.getByRole("button", { name: "Done" }).click();
}

export async function press(within: Page | Locator, name: string): Promise<void> {
  if (name !== "Done") await closeNote(within);
  await within.getByRole("button", { name, exact: true }).first().click();
}

export async function follow(within: Page | Locator, name: string): Promise<void> {
  await closeNote(within);
  await within.getByRole("link", { name, exact: true }).first().click();
}

export function awaitText(within: Page | Locator, text: string | RegExp): Promise<void> {
  return within.getByText(text).filter({ visible: true }).first().waitFor();
}

/** Confirms the open dialog, after it has shown the command that does the same. */
export async function confirm(page: Page, command: string): Promise<void> {
  const dialog = page.getByRole("dialog");
  await awaitText(dialog, command);
  await dialog.locator("[type=submit]").click();
  await dialog.locator("form").waitFor({ state: "detached" });
  await closeNote(page);
  await dialog.waitFor({ state: "detached" });
}

export async function useShell(page: Page): Promise<void> {
  await follow(page, "Shell");
  await press(page, "Connect");
  await awaitText(page, "/ #");
  await page.keyboard.type("echo $((6 * 7)) apples\n");
  await awaitText(page, "42 apples");
}

export async function checkAccessibility(page: Page): Promise<void> {
  if (!(await page.evaluate("!!window.axe"))) await page.evaluate(axe.source);
  const violations: axe.Result[] = await page.evaluate("axe.run({ preload: false }).then((all) => all.violations)");
  const serious = violations.filter(({ impact }) => impact === "serious" || impact === "critical");
  assert.deepEqual(
    serious.map(({ id, nodes }) => `${id}: ${nodes[0]?.html} ${nodes[0]?.failureSummary}`),
    [],
  );
}

const looks = [
  [390, "light"],
  [1440, "dark"],
  [390, "dark"],
  [1440, "light"],
] as const;

/** Checks a screen on a phone and on a desktop, and saves both in out/screenshots. ORC_LOOKS=all adds both themes. */
export async function inspect(page: Page, name: string, text: string | RegExp): Promise<void> {
  await awaitText(page.getByRole("main"), text);
  await page.waitForFunction(() => !document.querySelector(".loading"));
  for (const [width, colorScheme] of looks.slice(process.env.ORC_LOOKS === "all" ? 0 : 2)) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 900 });
    await checkAccessibility(page);
    await page.screenshot({ path: `out/screenshots/${name}-${width}-${colorScheme}.png`, fullPage: true });
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), width, `${name} is too wide`);
  }
}

/** Collects errors of scripts, and requests that leave the dashboard's own address. */
export function collectFaults(page: Page, url: string): string[] {
  const faults: string[] = [];
  page.on("pageerror", (error) => faults.push(`${error.stack}`));
  page.on("request", (request) => request.url().startsWith(url) || faults.push(request.url()));
  page.on("console", (message) => /Content Security Policy/.test(message.text()) && faults.push(message.text()));
  return faults;
}
