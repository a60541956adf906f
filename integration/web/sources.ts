// Follows the link of a red commit status, and steers its source. The given stack is another one, which runs.
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { orc, withBrowser } from "./lab";
import { awaitText, collectFaults, confirm, follow, inspect, press } from "./pages";

const [url = "", link = "", source = "", stack = ""] = process.argv.slice(2);
const subject = "<img src=x onerror=alert(1)>";

async function readFailure(page: Page): Promise<void> {
  await page.goto(url + new URL(link).hash);
  await awaitText(page, subject);
  await inspect(page, "run", "deploying stack");
  await orc("service", "scale", `${stack}/web`, "2");
  await follow(page, `Source ${source}`);
  await awaitText(page, "Remedy");
  await inspect(page, "source", "Drifted");
  assert.equal(await page.locator("main img").count(), 0);
}

async function steer(page: Page): Promise<void> {
  await follow(page, "Sources");
  for (const verb of ["Pause", "Resume", "Sync"]) {
    await press(page, verb);
    await confirm(page, `orc git ${verb.toLowerCase()} ${source}`);
  }
  await orc("git", "set", source, "--approve");
  // New settings would replace a run that is queued before they are read. The other stack makes the command fail.
  await orc("git", "sync", source).catch(() => {});
  await press(page.getByRole("row").filter({ hasText: "Drifted" }), "Repair");
  await confirm(page, `orc git repair ${stack}`);
  await awaitText(page.getByRole("log"), "replicas");
  await inspect(page, "approval", "Awaits approval");
  await follow(page, `Source ${source}`);
  await follow(page, "Review the plan");
  await press(page, "Approve");
  await confirm(page, `orc git approve ${source}`);
  await awaitText(page.getByRole("log"), "all services are up");
  await press(page, "Deploy again");
  await confirm(page, `orc git deploy ${stack}`);
  await awaitText(page.getByRole("log"), "built after the approval");
  await follow(page, "Timeline");
  await inspect(page, "timeline-of-source", subject);
  await follow(page, "Access");
  await follow(page, "Audit trail");
  await inspect(page, "audit-of-source", subject);
}

await withBrowser(async (page) => {
  const faults = collectFaults(page, url);
  await page.goto(await orc("dashboard", "--url", url));
  await awaitText(page, /^Live$/);
  await readFailure(page);
  await steer(page);
  assert.deepEqual(faults, []);
});
