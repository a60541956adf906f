// Does the daily work around a stack: secrets, logs, labels, channels, a new image, and its stop, start and removal.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import http from "node:http";
import type { Page } from "playwright-core";
import { act, asOwner, awaitRefusal, checkAbsent, fill, finish, rowOf, send } from "./dialogs";
import { directory, lab, orc } from "./lab";
import { apply, awaitText, inspect, press } from "./pages";

const [url = "", stack = "", tar = "", port] = process.argv.slice(2);
const secret = `${stack}-key`;
const colours = [31, 32, 33, 34, 35, 36, 41, 42, 43, 44, 45, 46, 47, 2].map((code) => `\\033[${code}mc${code}\\033[0m`);
const script = `printf '${colours.join(" ")} \\033[8m<b>seen\\033[2J\\n'; sleep 600`;
const web = { image: `10.99.0.254:5000/${stack}:1`, command: ["sh", "-c", script], stop_signal: "SIGKILL" };

async function push(content: string): Promise<void> {
  copyFileSync(tar, `${directory}/daily.tar`);
  writeFileSync(`${directory}/edition`, content);
  execFileSync("tar", ["-rf", "daily.tar", "edition"], { cwd: directory });
  await lab("push", `${stack}:1`, `${directory}/daily.tar`);
}

async function createSecret(page: Page): Promise<void> {
  await page.goto(`${url}#/secrets`);
  await act(page, "Create secret", { name: secret, content: "hunter2\nä" }, `orc secret create ${secret} FILE`);
  await awaitText(rowOf(page, secret), "No service");
  await checkAbsent(page, "hunter2");
  await apply(stack, { services: { web: { ...web, secrets: [secret] } }, secrets: { [secret]: { external: true } } });
  assert.equal(await orc("exec", `${stack}/web`, "cat", `/run/secrets/${secret}`), "hunter2\nä");
  await inspect(page, "secrets", `${stack}/web`);
  await press(rowOf(page, secret), "Remove");
  await send(page, { confirmName: secret }, `orc secret rm ${secret}`);
  await awaitRefusal(page, `${stack}/web`);
  await press(page, "Cancel");
  await press(rowOf(page, secret), "Replace");
  await page
    .getByLabel("Or a file")
    .setInputFiles({ name: "key", mimeType: "text/plain", buffer: Buffer.from([0, 255]) });
  await page.locator("dialog textarea").waitFor({ state: "detached" });
  await send(page, { confirmName: secret }, "--replace");
  await finish(page, "keeps the old content");
}

async function readLog(page: Page): Promise<void> {
  await page.goto(`${url}#/logs?stack=${stack}`);
  await page.getByRole("searchbox").fill("seen");
  await press(page, "Search");
  await page.locator(".log mark").waitFor();
  await inspect(page, "colours", "<b>seen\\u001b[2J");
  assert.equal(await page.locator(".log .ansi-red").first().innerText(), "c31");
  const download = page.waitForEvent("download");
  await act(page, "Download", {}, `orc logs --all --stack ${stack} --grep seen`);
  assert.match(readFileSync(await (await download).path(), "utf8"), /Z \S+web\.1 c31 c32 .*<b>seen\\u001b\[2J\n/);
}

async function label(page: Page): Promise<void> {
  await page.goto(`${url}#/machine/agent1`);
  await act(page, "Set label", { name: "disk", value: "<i>ssd" }, "orc node label agent1 'disk=<i>ssd'");
  await inspect(page, "labels", "<i>ssd");
  await act(rowOf(page, "<i>ssd"), "Unset", {}, "orc node label agent1 disk-");
  await rowOf(page, "<i>ssd").waitFor({ state: "detached" });
}

async function useChannel(page: Page): Promise<void> {
  const keys: unknown[] = [];
  const receiver = http.createServer((request, answer) => {
    keys.push(request.headers["x-key"]);
    answer.writeHead(request.url === "/hunter2" ? 200 : 410).end("channel_is_archived");
  });
  receiver.listen(Number(port), "10.99.0.254").unref();
  await page.goto(`${url}#/channels`);
  await press(page, "Add channel");
  await fill(page, { kind: "email", user: "orc" });
  await inspect(page, "mail-channel", "Alert channels");
  await page.getByText("More settings").click();
  const fields = {
    kind: "webhook",
    name: stack,
    url: `http://10.99.0.254:${port}/old`,
    header: "X-Key",
    headerValue: "v",
  };
  await send(page, fields, `orc alert channel webhook ${stack} --header X-Key`);
  await awaitRefusal(page, "channel_is_archived");
  await send(page, { url: `http://10.99.0.254:${port}/hunter2` }, "orc alert channel webhook");
  await finish(page, "has accepted a test message");
  await inspect(page, "channels", "Working");
  await checkAbsent(page, "hunter2");
  await act(rowOf(page, stack), "Test", {}, `orc alert test ${stack}`);
  await finish(page, "has accepted a test message");
  assert.deepEqual(keys.slice(0, 3), ["v", "v", "v"]);
  await act(rowOf(page, stack), "Remove", { confirmName: stack }, `orc alert channel rm ${stack}`);
  await rowOf(page, stack).waitFor({ state: "detached" });
  receiver.closeAllConnections();
}

async function updateImage(page: Page): Promise<void> {
  await push("second");
  await page.goto(`${url}#/images`);
  await inspect(page, "images", "New digest");
  await act(rowOf(page, `${stack}/web`), "Update", {}, `orc image update ${stack}/web`);
  await finish(page, "is being updated");
  await awaitText(rowOf(page, `${stack}/web`), "Current");
}

async function stopAndStart(page: Page): Promise<void> {
  await orc("service", "scale", `${stack}/web`, "2", "--wait");
  assert.equal(await orc("exec", `${stack}/web.2`, "cat", "/edition"), "second");
  await page.goto(`${url}#/stacks/${stack}`);
  await act(page, "Stop", {}, `orc stack stop ${stack}`);
  await inspect(page, "stopped", "Stopped");
  await orc("stack", "stop", stack, "--wait");
  assert.match(await orc("service", "ls", stack), /0\/0 \(stopped\)/);
  await asOwner(url, async (other) => {
    await other.goto(`${url}#/stacks/${stack}`);
    await act(other, "Start", {}, `orc stack start ${stack}`);
  });
  await page.getByRole("button", { name: "Stop", exact: true }).waitFor();
  await orc("stack", "start", stack);
  assert.match(await orc("service", "ls", stack), /2\/2/);
  await act(page, "Remove", { confirmName: stack }, `orc stack rm ${stack}`);
  // The row shows only the newest content, which has no user even now.
  await orc("stack", "rm", stack, "--wait");
  await page.goto(`${url}#/secrets`);
  await awaitText(rowOf(page, secret), "No service");
  await act(rowOf(page, secret), "Remove", { confirmName: secret }, `orc secret rm ${secret}`);
  await rowOf(page, secret).waitFor({ state: "detached" });
}

await push("first");
await asOwner(url, createSecret, readLog, label, useChannel, updateImage, stopAndStart);
