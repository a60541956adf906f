// Applies the template of a database, removes its stack, and applies the template again. The volume has stayed, and a
// database reads its password only at its first start. So the password must be the same.
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { orc, withBrowser } from "./lab";
import { follow, press } from "./pages";

interface Secret {
  stack: string;
  version: string;
}

const [url = "", registry = ""] = process.argv.slice(2);

/** Returns the versions of the stack's secrets, which are equal for equal contents. */
async function applyAndRemove(page: Page): Promise<string[]> {
  await page.goto(`${url}#/templates/database`);
  await page.reload();
  await page.getByLabel("REGISTRY").fill(registry);
  await press(page, "Show the plan");
  await press(page, "Apply");
  await follow(page, "Open database");
  const listed: { secret: Secret }[] = JSON.parse(await orc("secret", "ls", "-o", "json"));
  await orc("stack", "rm", "database");
  return listed.filter(({ secret }) => secret.stack === "database").map(({ secret }) => secret.version);
}

await withBrowser(async (page) => {
  await page.goto(await orc("dashboard", "--url", url));
  await page.getByRole("link", { name: "Overview", exact: true }).waitFor();
  const first = await applyAndRemove(page);
  assert.equal(first.length, 1);
  assert.deepEqual(await applyAndRemove(page), first);
});
