// Judges canaries by real requests, and steers rollouts in the browser.
import assert from "node:assert/strict";
import http from "node:http";
import type { Page } from "playwright-core";
import { orc, withBrowser } from "./lab";
import { apply, awaitText, collectFaults, confirm, follow, inspect, press } from "./pages";

const [url = "", stack = "", image] = process.argv.slice(2);
const host = `${stack}.example.com`;
const serviceOf = (script: string, more: object) => ({
  image,
  command: ["sh", "-c", script],
  stop_signal: "SIGKILL",
  ...more,
});
const rowOf = (page: Page, text: string) => page.getByRole("row").filter({ hasText: text });

function deploy(status: number, memory: string, monitor = "1s"): Promise<void> {
  const program = String.raw`printf '#!/bin/sh\nprintf "Status: %s x\\r\\n\\r\\nhello"' $$STATUS >cgi-bin/index.cgi`;
  const web = serviceOf(`mkdir -p /w/cgi-bin; cd /w; ${program}; chmod +x cgi-bin/*; httpd -f`, {
    environment: { STATUS: `${status}` },
    "x-orc-http": { host, port: 80 },
    deploy: { replicas: 3, resources: { limits: { memory } }, update_config: { "x-orc-canary": 1, monitor } },
  });
  const blueGreen = { "x-orc-blue-green": true, "x-orc-promote": "manual" };
  const services = {
    web,
    api: serviceOf("sleep 900", { mem_limit: memory, deploy: { replicas: 2, update_config: blueGreen } }),
    cache: serviceOf("sleep 900", { deploy: { replicas: 2, update_config: { delay: "10m" } } }),
    report: serviceOf("echo report sent; sleep 900", { "x-orc-cron": "0 3 1 1 *" }),
  };
  return apply(stack, { services }, ...(status === 200 && memory === "64M" ? [] : ["--detach"]));
}

function sendRequests(): () => void {
  const visit = () => http.get({ host: "10.99.0.11", headers: { host } }, (answer) => answer.resume());
  const timer = setInterval(() => visit().on("error", () => {}), 50).unref();
  return () => clearInterval(timer);
}

async function abortBadCanary(page: Page): Promise<void> {
  await deploy(500, "64M");
  for (const text of ["Version 2 awaits your decision", "too few requests", "environment.STATUS: changed", "3 of 3"])
    await awaitText(page, text);
  await rowOf(page, "2 (new)").getByRole("cell", { name: "Yes" }).waitFor();
  assert.equal(await rowOf(page, "1 (old)").count(), 2);
  const stop = sendRequests();
  await awaitText(page, "fails more often");
  stop();
  await awaitText(rowOf(page, "New: version 2"), "(100 %)");
  await awaitText(rowOf(page, "Old: version 1"), "0 (0 %)");
  await inspect(page, "canary-bad", "fails more often");
  await press(page, "Abort");
  await confirm(page, `orc rollout abort ${stack}/web`);
  await awaitText(page, /completed .*back from version 2/);
}

async function promoteGoodCanary(page: Page): Promise<void> {
  await deploy(200, "96M");
  await press(page, "Promote");
  const dialog = page.getByRole("dialog");
  await awaitText(dialog, "limits.memory: 64M → 96M");
  await deploy(200, "128M", "2s");
  await awaitText(page, "Version 4 awaits your decision");
  await press(dialog, "Promote");
  await awaitText(dialog, "has changed to version 4 meanwhile");
  await press(dialog, "Cancel");
  const stop = sendRequests();
  await awaitText(page, /not clearly worse|twice as long/);
  stop();
  await press(page, "Promote");
  await inspect(page, "promote", "limits.memory: 64M → 128M");
  await confirm(page, `orc rollout promote ${stack}/web`);
  await awaitText(page, /^completed /);
  await awaitText(page, "limit of 3 replicas 384 MiB");
  await press(page, "Show values");
  await inspect(page, "promoted", "STATUS=200");
  await press(page, "Hide values");
  await press(page, "Show these");
  await press(page, "1h");
}

async function chooseVersion(page: Page): Promise<void> {
  // The remedy of a failed update is this link.
  await page.goto(`${url}#/services/${stack}/web?do=Roll+back`);
  await page.getByRole("dialog").getByLabel("Version").selectOption("3");
  await inspect(page, "rollback", "Version 4");
  await awaitText(page.getByRole("dialog"), "limits.memory: 128M → 96M");
  await confirm(page, `orc rollback ${stack}/web --to 3`);
  await awaitText(page, "back from version 4");
  await follow(page.getByRole("main"), "Timeline");
  await awaitText(page, "web: update_config.monitor: 1s → 2s");
}

async function switchAtOnce(page: Page): Promise<void> {
  await page.goto(`${url}#/services/${stack}/api`);
  await awaitText(page, "awaits your decision");
  await awaitText(rowOf(page, "New: version 3"), "2 replicas without traffic");
  await rowOf(page, "3 (new)").first().getByRole("cell", { name: "No", exact: true }).waitFor();
  await inspect(page, "blue-green", "no HTTP route");
  await press(page, "Promote");
  await confirm(page, `orc rollout promote ${stack}/api`);
  await rowOf(page, "1 (old)").first().getByRole("cell", { name: "No", exact: true }).waitFor();
}

async function steer(page: Page): Promise<void> {
  await page.goto(`${url}#/services/${stack}/cache`);
  for (const verb of ["Restart", "Pause", "Resume"]) {
    await press(page, verb);
    await confirm(page, `orc rollout ${verb.toLowerCase()} ${stack}/cache`);
  }
  await press(page, "Remove");
  await page.getByLabel("to confirm").fill(`${stack}/cache`);
  await confirm(page, `orc service rm ${stack}/cache`);
  await awaitText(page, "no such service now");
  await page.goto(`${url}#/services/${stack}/report`);
  await press(page, "Run now");
  await confirm(page, `orc service run ${stack}/report`);
  await awaitText(page.getByRole("log"), "report sent");
  await press(page, "Stop run");
  await confirm(page, `orc service rm ${stack}/report@`);
  await page.getByRole("button", { name: "Stop run" }).waitFor({ state: "detached" });
}

await deploy(200, "64M");
await withBrowser(async (page) => {
  const faults = collectFaults(page, url);
  await page.goto(await orc("dashboard", "--url", url));
  await awaitText(page, "Running");
  await page.goto(`${url}#/services/${stack}/web`);
  for (const step of [abortBadCanary, promoteGoodCanary, chooseVersion, switchAtOnce, steer]) await step(page);
  assert.deepEqual(faults, []);
});
