// Brings about the cases in which a page could show a green mark or a promise that is not true.
import assert from "node:assert/strict";
import { readdirSync, readFileSync, statSync, truncateSync } from "node:fs";
import http from "node:http";
import type { Page } from "playwright-core";
import { act, asOwner, awaitRefusal, cardOf, finish, rowOf, send } from "./dialogs";
import { directory, orc } from "./lab";
import { apply, awaitText, follow, inspect, press } from "./pages";
import { makeCertificate, outside } from "./peers";

const [url = "", stack = "", image, port] = process.argv.slice(2);
const run = (script: string) => ({ image, command: ["sh", "-c", script], stop_signal: "SIGKILL" });
const healthy = run("while echo fine; do sleep 0.02; done");

async function applyInPage(page: Page, web: object): Promise<void> {
  await page.goto(`${url}#/apply`);
  await page.getByLabel("compose.yaml").fill(`name: ${stack}\nservices:\n  web: ${JSON.stringify(web)}\n`);
  await press(page, "Show the plan");
  await press(page, "Apply");
}

async function crashLate(page: Page): Promise<void> {
  await applyInPage(page, healthy);
  await awaitText(page, "The stack is up.");
  await applyInPage(page, run("sleep 8; echo the disk is odd; exit 9"));
  await awaitText(page, "The rollout has failed.");
  await inspect(page, "late-crash", "the disk is odd");
  await follow(page, "Read the log");
  await awaitText(page.getByRole("log"), "the disk is odd");
  assert.doesNotMatch(await page.getByRole("log").innerText(), /fine/);
  await page.goto(`${url}#/services/${stack}/web`);
  await awaitText(page, /\(ended \d+ s ago\)/);
}

async function downloadAfterRollback(page: Page): Promise<void> {
  for (const word of ["good", "broken"]) {
    await applyInPage(page, run(`echo ${word}; sleep 600`));
    await awaitText(page, "The stack is up.");
  }
  await orc("rollback", `${stack}/web`);
  await page.goto(`${url}#/stacks/${stack}`);
  const download = page.waitForEvent("download");
  await press(page, "Download");
  assert.match(readFileSync(await (await download).path(), "utf8"), /echo good/);
}

async function readHistory(page: Page): Promise<void> {
  for (const word of ["one", "two"]) await apply(stack, { services: { web: run(`echo ${word}; sleep 600`) } });
  await orc("scale", `${stack}/web=3`);
  await orc("stack", "rollback", stack);
  await orc("restart", `${stack}/web`);
  await page.goto(`${url}#/timeline?stack=${stack}`);
  await awaitText(page, "admin restarted service web");
  await awaitText(page, "admin rolled back service web");
  const entry = page.getByRole("listitem").filter({ hasText: `admin rolled back stack ${stack}` });
  await inspect(page, "named-events", "admin rolled back stack");
  assert.doesNotMatch(await entry.first().innerText(), /replicas/);
  await act(entry.first(), "Revert", { confirmName: stack }, `orc stack rollback ${stack} --to`);
  assert.match(await orc("service", "ls", stack), /\/3/);
}

async function startOneService(page: Page): Promise<void> {
  await apply(stack, { services: { web: healthy, other: healthy } });
  await orc("compose", "-p", stack, "stop", "web");
  await page.goto(`${url}#/stacks/${stack}`);
  await press(page, "Start");
  await awaitText(page.getByRole("dialog"), "This starts web.");
  await page.goto(`${url}#/services/${stack}/web`);
  await act(page, "Start", {}, `orc compose -p ${stack} start web`);
  await awaitText(page, "Running");
}

async function breakRoutes(page: Page): Promise<void> {
  const web = {
    ...run("httpd -f -p 80"),
    ports: [{ target: 80, published: port, mode: "host" }],
    "x-orc-http": [
      { host: `a.${stack}.test`, port: 80, tls: "other" },
      { host: `b.${stack}.test`, port: 81 },
    ],
  };
  await apply(stack, { services: { web }, secrets: { other: { file: makeCertificate("other.test") } } }, "--detach");
  await page.goto(`${url}#/routes`);
  await awaitText(cardOf(page, "Certificates"), "Wrong host");
  await awaitText(cardOf(page, "Published ports"), `${port}/tcp (only on the machines`);
  await awaitText(rowOf(page, `b.${stack}.test`), "Port closed");
  await inspect(page, "broken-routes", "leads to port 81, but the replicas listen on 80");
  await new Promise((done) => http.get("http://10.99.0.11/cart", { headers: { host: `b.${stack}.test` } }, done));
  await follow(rowOf(page, `b.${stack}.test`), "Requests");
  await page.getByLabel("Show").selectOption("5xx");
  await inspect(page, "requests", /503 \d+ms GET b\.\S+\/cart/);
  await page.getByLabel("Stack").selectOption(stack);
  assert.equal(await page.getByLabel("Service").inputValue(), "");
}

async function failChannel(page: Page): Promise<void> {
  let status = 200;
  const receiver = http.createServer((_, answer) => answer.writeHead(status).end());
  receiver.listen(Number(port), outside).unref();
  await page.goto(`${url}#/channels`);
  const fields = { kind: "webhook", name: stack, url: `http://${outside}:${port}/` };
  await act(page, "Add channel", fields, "orc alert channel webhook");
  await finish(page, "has accepted");
  status = 500;
  await press(rowOf(page, stack), "Test");
  await send(page, {}, "orc alert test");
  await awaitRefusal(page, "500");
  await press(page, "Cancel");
  await awaitText(rowOf(page, stack), "Failing");
  await orc("alert", "channel", "rm", stack);
  receiver.closeAllConnections();
}

async function damageBackup(page: Page): Promise<void> {
  const [volume, password] = [`${stack}_data`, "a long password"];
  await apply(stack, { services: { web: { ...healthy, volumes: ["data:/data"] } }, volumes: { data: {} } });
  await orc("exec", `${stack}/web`, "sh", "-c", "head -c 300000 /dev/urandom >/data/file");
  await page.goto(`${url}#/volumes?volume=${volume}`);
  await press(page, "Schedule");
  await send(page, { place: "/mnt/backups", password, again: password, at: "0 0 31 2 *" }, "backup schedule");
  await awaitRefusal(page, "never comes");
  await send(page, { at: "Daily" }, "backup schedule");
  await page.getByRole("dialog").waitFor({ state: "detached" });
  for (const name of readdirSync(`${directory}/backups`, { recursive: true, encoding: "utf8" }))
    if (name.includes(volume) && statSync(`${directory}/backups/${name}`).isFile())
      truncateSync(`${directory}/backups/${name}`, 100_000);
  await press(page, "Verify");
  await send(page, {}, "backup verify");
  await awaitRefusal(page, /./);
  await press(page, "Cancel");
  await awaitText(cardOf(page, "Backups").getByRole("row"), "Damaged");
  await inspect(page, "damaged", "A stored backup cannot be read");
  await page.goto(`${url}#/`);
  await awaitText(page, `a stored backup of volume ${volume} cannot be read back`);
  await orc("volume", "backup", "schedule", volume, "--off");
}

const parts = {
  applies: [crashLate, downloadAfterRollback, readHistory, startOneService],
  marks: [breakRoutes, failChannel, damageBackup],
};
await asOwner(url, ...parts[process.argv[6] === "marks" ? "marks" : "applies"]);
await orc("stack", "rm", stack, "--wait");
