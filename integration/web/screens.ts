// Visits every screen through nginx under a path, and saves screenshots in out/screenshots.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import type { Page } from "playwright-core";
import { finish, send } from "./dialogs";
import { applyExamples, serviceOf, shopWith } from "./example-stacks";
import { directory, orc, withBrowser } from "./lab";
import { apply, awaitText, collectFaults, confirm, follow, inspect, press, useShell } from "./pages";

const [server = "", , port] = process.argv.slice(2);
const url = `http://127.0.0.1:${port}/orc/`;

function startProxy() {
  const location = /```nginx\n(.*?)```/s
    .exec(readFileSync("docs/guides/dashboard.md", "utf8"))?.[1]
    ?.replace("https://10.0.0.1:4603/", server)
    .replace("/etc/nginx/orc-ca.pem", process.env.NODE_EXTRA_CA_CERTS ?? "");
  writeFileSync(
    `${directory}/nginx.conf`,
    `daemon off; master_process off; pid nginx.pid; events {}
    http { access_log off; server { listen 127.0.0.1:${port}; ${location} } }`,
  );
  return spawn("nginx", ["-p", directory, "-c", "nginx.conf", "-e", "stderr"], { stdio: "inherit" });
}

async function visitAll(page: Page): Promise<void> {
  const screens = [
    ["logs", "logs?text=queue", "unknown host"],
    ["volumes", "volumes?volume=shop_data", "MiB"],
    ["standby", "volumes", "s behind"],
    ["timeline", "timeline", "QUEUE"],
    ["machines", "machines", /\d KiB/],
    ["machine", "machine/agent1", "Disk space"],
    ["routes", "routes?route=shop/web+shop.example.com/", /median [1-9.\d]{2,} ms/],
    ["overview", "", "Remedy"],
    ["failing", "services/shop/worker", "unknown host"],
    ["service", "services/shop/web", "Latency"],
  ] as const;
  for (const [name, path, text] of screens) {
    await page.goto(`${url}#/${path}`);
    await inspect(page, name, text);
  }
  await follow(page, "shop/web.1");
  await inspect(page, "replica", "Placed here");
  await useShell(page);
  await inspect(page, "shell", "Connected");
  await follow(page, "Apply");
  await page.getByLabel("Stack").fill("shop");
  await page.getByLabel("compose.yaml").fill(JSON.stringify(shopWith("db"), null, 2));
  await press(page, "Show the plan");
  await inspect(page, "apply", "Replace service worker");
  await press(page, "Discard");
}

async function operate(page: Page): Promise<void> {
  await page.goto(`${url}#/timeline?stack=shop&kind=Apply`);
  await press(page, "Revert");
  await awaitText(page.getByRole("dialog"), "Return shop to apply 1");
  await inspect(page, "dialog", "QUEUE");
  await page.getByRole("dialog").getByRole("textbox").fill("shop");
  await confirm(page, "orc stack rollback shop --to 1");
  await page.goto(`${url}#/services/shop/worker`);
  await awaitText(page, /^completed /);
  for (const key of ["Tab", "Tab", "Tab", "Enter"]) await page.keyboard.press(key);
  await page.locator("dialog [name=count]:focus").waitFor();
  for (const key of ["ArrowUp", "Enter"]) await page.keyboard.press(key);
  await awaitText(page, "2 of 2");
  await page.goto(`${url}#/machine/agent3`);
  for (const verb of ["Drain", "Activate"]) {
    await press(page, verb);
    await confirm(page, `orc node ${verb.toLowerCase()} agent3`);
  }
}

async function foresee(page: Page): Promise<void> {
  const deploy = { placement: { constraints: ["node.hostname==agent3"] } };
  await apply("bound", { services: { app: serviceOf("sleep 9999", { deploy }) } });
  await page.goto(`${url}#/`);
  await awaitText(page, /Forecast: without \w+, .* would/);
  await page.goto(`${url}#/machine/agent3`);
  await press(page, "Drain");
  await awaitText(page.getByRole("dialog"), "bound/app stops, because");
  await page.keyboard.press("Escape");
  await orc("stack", "rm", "bound");
}

async function watchFlood(page: Page): Promise<void> {
  await apply("flood", { services: { loud: serviceOf("while sleep 0.1; do seq 12000; done") } });
  await page.goto(`${url}#/services/flood/loud`);
  await awaitText(page, "100 lines");
  await awaitText(page, /cores 0\.\d/);
  await press(page, "Scale");
  await page.getByRole("spinbutton").fill("0");
  await confirm(page, "orc service scale flood/loud 0");
  await orc("stack", "rm", "flood");
  await page.goto(`${url}#/logs?stack=flood&text=11999`);
  await awaitText(page.getByRole("log"), "11999");
}

async function becomeViewer(page: Page): Promise<void> {
  await follow(page, "Access");
  await press(page, "Create token");
  await page.getByLabel("Name", { exact: true }).fill("wall");
  await page.getByLabel("Stack").selectOption("shop");
  await send(page, {}, "orc token create wall --role shop=viewer");
  const [token = ""] = await finish(page, "shown only now");
  await inspect(page, "access", "shop=viewer");
  await press(page, "Log out");
  await inspect(page, "login", "Password");
  await press(page, "Token");
  await page.getByLabel("Token").fill(token);
  await press(page, "Log in");
  await follow(page, "Overview");
  await awaitText(page, "worker");
  assert.doesNotMatch(await page.locator("body").innerText(), /blog|Drain|Apply|Logs|denied/);
  await follow(page, "web");
  await awaitText(page, "Latency");
  assert.doesNotMatch(await page.getByRole("main").innerText(), /Scale|Restart\b|Shell|Log|denied/);
}

await orc("api", "enable", "--host", "orc.example.com");
const proxy = startProxy();
await withBrowser(async (page) => {
  const faults = collectFaults(page, url);
  await page.goto(await orc("dashboard", "--url", url));
  await inspect(page, "empty", "No stack runs yet");
  await applyExamples();
  for (const step of [visitAll, operate, foresee, watchFlood, becomeViewer]) await step(page);
  proxy.kill("SIGSTOP");
  await inspect(page, "stale", "This page is stale");
  proxy.kill("SIGCONT");
  await awaitText(page, /^Live$/);
  await orc("volume", "backup", "schedule", "shop_data", "--off");
  await orc("token", "rm", "wall");
  await page.getByLabel("Password").waitFor();
  assert.deepEqual(faults, []);
}).finally(() => proxy.kill("SIGKILL"));
