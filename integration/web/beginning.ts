// Takes the first steps on an empty cluster, applies each template, and uses the search.
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { orc, withBrowser } from "./lab";
import { awaitText, collectFaults, confirm, follow, inspect, press } from "./pages";

const [url = "", registry = ""] = process.argv.slice(2);

async function planTemplate(page: Page, name: string): Promise<void> {
  await page.locator(`a[href$="templates/${name}"]`).click();
  await page.getByLabel("REGISTRY").fill(registry);
  if (name === "blog") await page.getByLabel("BLOG_HOST").fill("blog.example.com");
  await press(page, "Show the plan");
  await awaitText(page, "Create service");
}

async function takeFirstStep(page: Page): Promise<void> {
  await inspect(page, "next-steps", "Schedule backups");
  await follow(page, "Invite somebody");
  await press(page.getByRole("dialog"), "Cancel");
  await follow(page, "Overview");
  await follow(page, "Apply a template");
  await inspect(page, "templates", "PostgreSQL");
  await planTemplate(page, "web");
  await press(page, "Apply");
  await awaitText(page, "The stack is up.");
  await follow(page, "Overview");
  await page.getByText("Next steps").click();
  await awaitText(page.getByRole("listitem").filter({ hasText: "Apply a template" }), "Done");
}

// The lab has only stand-ins for these images, so their services cannot run.
async function applyOtherTemplates(page: Page): Promise<void> {
  for (const name of ["jobs", "database", "monitoring", "blog"]) {
    await page.goto(`${url}#/templates`);
    await planTemplate(page, name);
    if (name === "blog") await dropCertificate(page);
    if (name === "monitoring") await keepPassword(page);
    await press(page, "Apply");
    await follow(page, `Open ${name}`);
    await page
      .getByRole("link", { name: /^service / })
      .first()
      .waitFor();
    if (name === "monitoring") await inspect(page, "stack-broken", /\d problems?/);
    await orc("stack", "rm", name);
  }
}

async function keepPassword(page: Page): Promise<void> {
  const password = await page.getByLabel("GRAFANA_PASSWORD").inputValue();
  await page.reload();
  assert.match(password, /^\w{24}$/);
  assert.equal(await page.getByLabel("GRAFANA_PASSWORD").inputValue(), password);
  await press(page, "Show the plan");
}

// The cluster would order it on the internet.
async function dropCertificate(page: Page): Promise<void> {
  await inspect(page, "template", "Create secret password");
  assert.equal(await page.getByLabel("BLOG_PASSWORD").inputValue(), "");
  await page.reload();
  await press(page, "Plain text");
  const editor = page.getByLabel("compose.yaml");
  await editor.fill((await editor.inputValue()).replace(", tls: auto", ""));
  await press(page, "Show the plan");
}

async function search(page: Page, key: string, query: string, title: string): Promise<void> {
  await page.keyboard.press(key);
  await page.getByRole("combobox", { name: "Object or action" }).fill(query);
  await awaitText(page.getByRole("option", { selected: true }), title);
  await page.keyboard.press("Enter");
}

async function useSearch(page: Page): Promise<void> {
  await press(page, "Search everything");
  await page.keyboard.type("web");
  await page.keyboard.press("ArrowDown");
  await awaitText(page.getByRole("dialog"), /\d+ results/);
  await inspect(page, "search", /./);
  await press(page, "Close");
  await search(page, "/", "config page", "web/page");
  await page.getByRole("heading", { name: "Compose file" }).waitFor();
  await search(page, "Control+k", "drain agent1", "Drain agent1");
  await awaitText(page.getByRole("dialog"), "orc node drain agent1");
  await page.keyboard.press("Enter");
  await press(page, "Cancel");
  assert.doesNotMatch(await orc("node", "ls"), /drain/i);
  await search(page, "Meta+k", "scale web", "Scale web/web");
  await page.getByRole("spinbutton").fill("1");
  await confirm(page, "orc service scale web/web 1");
}

async function openEachAction(page: Page): Promise<void> {
  const links = new Set<string>();
  for (const query of [
    "action web",
    "action agent1",
    "action jobs_data",
    "action a user",
    "action add",
    "create",
    "schedule",
  ]) {
    await page.keyboard.press("/");
    await page.getByRole("combobox", { name: "Object or action" }).fill(query);
    await awaitText(page.getByRole("dialog"), /\d+ results?/);
    for (const option of await page.getByRole("option").all()) links.add((await option.getAttribute("href")) ?? "");
    await page.keyboard.press("Escape");
  }
  const asking = [...links].filter((link) => link.includes("do="));
  assert.ok(asking.length >= 15, `only these actions are found: ${asking}`);
  for (const link of asking) {
    await page.goto(url + link);
    await press(page.getByRole("dialog"), "Cancel");
  }
}

async function useSmallScreen(page: Page): Promise<void> {
  await page.getByRole("button", { name: "Skip to the page" }).press("Enter");
  await page.locator("h1:focus").waitFor();
  await page.setViewportSize({ width: 390, height: 900 });
  await press(page, "Menu");
  await follow(page, "Routes");
  await page.getByRole("navigation").waitFor({ state: "hidden" });
}

async function missModule(page: Page): Promise<void> {
  await page.route("**/pages-*.js", (route) => route.abort(), { times: 1 });
  await page.reload();
  await press(page, "Reload");
  await page.getByRole("heading", { name: "web/web" }).waitFor();
}

await withBrowser(async (page) => {
  const faults = collectFaults(page, url);
  await page.goto(await orc("dashboard", "--url", url));
  for (const step of [takeFirstStep, applyOtherTemplates, useSearch, missModule, openEachAction, useSmallScreen])
    await step(page);
  await orc("stack", "rm", "web");
  assert.deepEqual(faults, []);
});
