// Changes a stack in the browser, also while a session ends and while somebody else is faster.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import type { Page } from "playwright-core";
import { orc, withBrowser } from "./lab";
import { apply, awaitText, collectFaults, confirm, follow, inspect, press } from "./pages";

const [url = "", stack = "", image = "", port = ""] = process.argv.slice(2);
const service = (more: object = {}) => ({
  image: `${image}:1`,
  command: ["httpd", "-f"],
  stop_signal: "SIGKILL",
  ...more,
});
const shop = {
  services: {
    web: service({
      "x-orc-http": { host: "shop.example.com", port: 80 },
      ports: [`${port}:80`],
      depends_on: ["api"],
      environment: { COLOUR: "red", PASSWORD: "sesame" },
    }),
    api: service({ depends_on: ["db"] }),
    db: service({ volumes: ["data:/data"] }),
  },
  volumes: { data: {} },
};
const editorOf = (page: Page) => page.getByRole("textbox", { name: "compose.yaml" });
const exported = () => orc("stack", "export", stack);

async function logIn(page: Page, token: string): Promise<void> {
  await press(page, "Token");
  await page.getByLabel("Token").fill(token);
  await press(page, "Log in");
  await awaitText(page, /^Live$/);
}

async function applyPlan(page: Page): Promise<void> {
  await press(page, "Apply");
  await awaitText(page, "The stack is up.");
}

async function lookAtStack(page: Page): Promise<void> {
  const scripts: Promise<string>[] = [];
  page.on("response", (response) => response.url().endsWith(".js") && scripts.push(response.text()));
  await page.goto(url);
  await logIn(page, await orc("token", "create", stack, "--role", `${stack}=deployer`));
  await follow(page.getByRole("main"), stack);
  await page.getByRole("link", { name: /^route shop.example.com 1 serving/ }).waitFor();
  await page.getByRole("link", { name: /^volume data In use/ }).waitFor();
  await inspect(page, "stack", "(hidden)");
  assert.doesNotMatch(await page.content(), /sesame/);
  await press(page, "Show values");
  await awaitText(page, "sesame");
  assert.ok(scripts.length > 0 && !/cm-editor|YAMLParseError/.test((await Promise.all(scripts)).join()));
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await press(page, "Copy");
  await awaitText(page, "Copied.");
  const [download] = await Promise.all([page.waitForEvent("download"), press(page, "Download")]);
  const copies = [
    readFileSync(await download.path(), "utf8"),
    await page.evaluate(() => navigator.clipboard.readText()),
  ];
  for (const copy of copies) assert.equal(copy.trim(), await exported());
  await page.getByRole("link", { name: /^service api Running.*depends on db/ }).press("Enter");
  await page.getByRole("heading", { name: `${stack}/api` }).waitFor();
}

async function changeTag(page: Page): Promise<void> {
  await page.goto(`${url}#/edit/${stack}?service=web`);
  await awaitText(page, "The next apply from there replaces your edit");
  const second = await page.context().newPage();
  await second.goto(page.url());
  await awaitText(second, "The next apply from there replaces your edit");
  await page.getByLabel("Image tag").fill("2");
  await awaitText(second, "This browser keeps your draft");
  await second.close();
  await page.getByLabel("Memory limit").fill("48M");
  await page.getByLabel("Variable", { exact: true }).fill("COLOUR");
  await page.getByRole("textbox", { name: "Value" }).fill("<b>$5</b>");
  await press(page, "Change and plan");
  await inspect(page, "edit", "Replace service web");
  await applyPlan(page);
  assert.equal(await orc("exec", `${stack}/web.1`, "sh", "-c", "echo $COLOUR $PASSWORD"), "<b>$5</b> sesame");
  assert.ok((await exported()).includes(`${image}:2`));
}

async function useEditor(page: Page): Promise<void> {
  await editorOf(page)
    .getByText(/^\s*api:$/)
    .first()
    .click();
  await page.keyboard.press("End");
  await page.keyboard.type("\nx-orc-dra");
  await page.getByRole("option", { name: "x-orc-drain" }).click();
  await page.keyboard.type("high");
  await awaitText(page.locator(".cm-line:has(.cm-lintRange-error)"), "high");
  await inspect(page, "edit-error", /services.api.x-orc-drain/);
  await page.getByRole("button", { name: /^Line \d+$/ }).click();
  for (const _ of "high") await page.keyboard.press("Backspace");
  await page.keyboard.type("7s");
  await page.locator(".cm-lintRange-error").waitFor({ state: "detached" });
  await page.keyboard.press("Tab");
  assert.equal(await page.locator(".cm-editor:focus-within").count(), 0);
}

async function loseSession(page: Page): Promise<void> {
  await page.getByLabel(".env").fill("KEY=private");
  await page.getByLabel("CPU limit").fill("0.7");
  await orc("token", "rm", stack);
  await logIn(page, await orc("token", "create", stack, "--role", `${stack}=deployer`));
  assert.equal(await page.getByLabel(".env").inputValue(), "KEY=private");
  assert.equal(await page.getByLabel("CPU limit").inputValue(), "0.7");
  await page.getByLabel("CPU limit").fill("");
  await page.keyboard.press("Tab");
  await orc("token", "rm", stack);
  await logIn(page, await orc("token", "create", `${stack}-other`, "--role", `${stack}=deployer`));
  await awaitText(editorOf(page), "api");
  assert.doesNotMatch(await editorOf(page).innerText(), /x-orc-drain/);
  assert.doesNotMatch(await page.evaluate(() => JSON.stringify([localStorage, sessionStorage])), /private/);
  await orc("token", "rm", `${stack}-other`);
  await logIn(page, await orc("token", "create", stack, "--role", `${stack}=deployer`));
  await page.reload();
  await awaitText(editorOf(page), "x-orc-drain");
  await press(page, "Discard");
  await press(page, "Bring it back");
}

async function loseRace(page: Page): Promise<void> {
  await press(page, "Show the plan");
  await awaitText(page, /(Update|Replace) service api/);
  await orc("service", "scale", `${stack}/db`, "0");
  await press(page, "Apply");
  await page.getByRole("region", { name: "Plan" }).getByRole("alert").waitFor();
  assert.doesNotMatch(await exported(), /x-orc-drain: 7s/);
  await inspect(page, "edit-conflict", /\+ *replicas: 0/);
  await press(page, "Merge into my draft");
  await awaitText(editorOf(page), "replicas");
  await orc("service", "scale", `${stack}/db`, "1");
  await press(page, "Show the plan");
  await press(page, "Keep only my text");
  await press(page, "Show the plan");
  await awaitText(page, "Update service db");
  await orc("service", "scale", `${stack}/web`, "2");
  await press(page, "Merge into my draft");
  await press(page, "Plain text");
  await editorOf(page).fill((await editorOf(page).inputValue()).replace("replicas: 0", "replicas: 1"));
  await press(page, "Show the plan");
  await applyPlan(page);
  assert.match(await exported(), /x-orc-drain: 7s.*replicas: 2|replicas: 2.*x-orc-drain: 7s/s);
}

async function removeAndReturn(page: Page): Promise<void> {
  const { web } = shop.services;
  const hidden = { ...web, depends_on: [], environment: { PASSWORD: "(hidden)" } };
  await editorOf(page).fill(JSON.stringify({ services: { web: hidden } }, null, 2));
  await press(page, "Editor");
  await press(page, "Show the plan");
  await inspect(page, "edit-removal", "Remove service db");
  await page.getByRole("button", { name: /^Apply and remove 2 services/ }).click();
  await page.getByLabel(`Type ${stack} to confirm`).fill(stack);
  await confirm(page, `orc apply -f compose.yaml --name ${stack}`);
  await follow(page, `Open ${stack}`);
  assert.match(await exported(), /PASSWORD: "?sesame/);
  await press(page, "Show all changes");
  await press(page.getByRole("listitem").filter({ hasText: "Apply 1" }), "Return to this");
  await page.getByLabel(`Type ${stack} to confirm`).fill(stack);
  await confirm(page, `orc stack rollback ${stack} --to 1`);
  await page.getByRole("link", { name: /^service db Running/ }).waitFor();
  await page.getByRole("listitem").getByText("Rollback", { exact: true }).waitFor();
}

async function hideData(page: Page): Promise<void> {
  await orc("exec", `${stack}/db.1`, "touch", "/data/row");
  await page.goto(`${url}#/edit/${stack}`);
  await press(page, "Plain text");
  await editorOf(page).fill((await exported()).replace("data:/data", "other:/data").replace(/^( +)data:/m, "$1other:"));
  await press(page, "Show the plan");
  await press(page, "Apply");
  await awaitText(page.getByRole("dialog"), `orc volume rename ${stack}_data ${stack}_other`);
  await press(page, "Change nothing");
  assert.doesNotMatch(await exported(), /other:/);
  await press(page, "Apply");
  await press(page, "Accept and go on");
  await awaitText(page, "The stack is up.");
  assert.match(await exported(), /other:/);
  await press(page, "Editor");
  await follow(page, `Open ${stack}`);
}

async function leaveToViewer(page: Page): Promise<void> {
  await follow(page, "Edit");
  await editorOf(page).pressSequentially("# unfinished\n");
  await press(page, "Log out");
  await confirm(page, "orc auth logout");
  assert.doesNotMatch(await page.evaluate(() => JSON.stringify(localStorage)), /sesame|unfinished/);
  const answers: Promise<string>[] = [];
  page.on("requestfinished", (request) =>
    answers.push(
      request
        .response()
        .then((answer) => answer?.text() ?? "")
        .catch(() => ""),
    ),
  );
  await logIn(page, await orc("token", "create", `${stack}-viewer`, "--role", "viewer"));
  await page.goto(`${url}#/stacks/${stack}`);
  await awaitText(page, "Only deployers see");
  assert.doesNotMatch(await page.getByRole("main").innerText(), /Edit|Return to this/);
  assert.doesNotMatch((await Promise.all(answers)).join(), /sesame/);
  for (const token of [stack, `${stack}-viewer`]) await orc("token", "rm", token);
}

await apply(stack, shop);
await withBrowser(async (page) => {
  const faults = collectFaults(page, url);
  const edits = [changeTag, useEditor, loseSession, loseRace, removeAndReturn, hideData];
  for (const step of [lookAtStack, ...edits, leaveToViewer]) await step(page);
  assert.deepEqual(faults, []);
});
