// Pastes a file with variables and further files, and edits it by the forms, as a deployer without permits.
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { finish } from "./dialogs";
import { orc, withBrowser } from "./lab";
import { awaitText, collectFaults, confirm, follow, inspect, press } from "./pages";

const [url = "", stack = "", image = "", port = ""] = process.argv.slice(2);
const file = `# The shop. The first password was sesame.
services:
  web:
    image: ${image}:\${VERSION} # see .env
    command: [httpd, -f, -h, /www]
    stop_signal: SIGKILL
    user: "1000"
    ports: ["${port}:80"]
    env_file: web.env
    environment:
      COLOUR: red
      PASSWORD: \${PASSWORD}
    volumes: [./data:/data, ./index.html:/www/index.html:ro]
    secrets: [key]
    configs: [motto]
secrets:
  key: { environment: KEY }
configs:
  motto: { content: be kind }
`;
const field = (page: Page, name: string) => page.getByLabel(name, { exact: true });
const run = (script: string) => orc("exec", `${stack}/web.1`, "sh", "-c", script);

async function logIn(page: Page, name: string, role: string): Promise<void> {
  await press(page, "Token");
  await page.getByLabel("Token").fill(await orc("token", "create", `${stack}-${name}`, "--role", role));
  await press(page, "Log in");
  await awaitText(page, /^Live$/);
}

async function applyPlan(page: Page): Promise<void> {
  await press(page, "Apply");
  await awaitText(page, "The stack is up.");
  await follow(page, `Open ${stack}`);
}

async function paste(page: Page): Promise<void> {
  await page.goto(`${url}#/apply`);
  await logIn(page, "deployer", `${stack}=deployer`);
  await page.getByLabel("Stack").fill(stack);
  await field(page, "compose.yaml").fill(file);
  await inspect(page, "paste-missing", "The compose file needs this file.");
  for (const [name, value] of Object.entries({ VERSION: "1", PASSWORD: "sesame $1", KEY: "private" }))
    await field(page, name).pressSequentially(value);
  await press(page, "Leave it empty");
  await field(page, "index.html").fill("<h1>first page</h1>");
  await field(page, "Path of a new file").fill("data/bin/hello");
  await press(page, "Add file");
  await field(page, "data/bin/hello").fill("#!/bin/sh\necho hello");
  await press(page, "Show the plan");
  await applyPlan(page);
  assert.equal(await run("touch /data/row; echo $(/data/bin/hello) $PASSWORD"), "hello sesame $1");
  const [application] = await Promise.all([
    page.context().waitForEvent("page"),
    page.getByRole("region", { name: "Application" }).getByRole("link", { name: port }).click(),
  ]);
  await awaitText(application, "first page");
  await application.close();
}

async function edit(page: Page): Promise<void> {
  await follow(page, "Edit");
  await inspect(page, "own-file", "This is VERSION in .env.");
  await press(page, "Plain text");
  assert.equal(await field(page, "compose.yaml").inputValue(), file);
  assert.match(await field(page, ".env").inputValue(), /KEY=\(hidden\)/);
  await field(page, "Domain with HTTPS").fill("own.example.com");
  await press(page, "Add domain");
  await awaitText(page.getByRole("region", { name: "Plan" }), "own.example.com");
  // The cluster would order the certificate on the internet.
  await press(page, "Discard");
  await field(page, "web.env").fill("COLOUR=green");
  await press(page, "Show the plan");
  await awaitText(page, "Your edit of web.env has no effect");
  await field(page, "Image tag").fill("2");
  await field(page, "Value of COLOUR").fill("blue");
  await field(page, "index.html").fill("second");
  await field(page, "data/bin/hello").fill("#!/bin/sh\necho hi");
  assert.equal(await field(page, "compose.yaml").inputValue(), file.replace(": red", ": blue"));
  await press(page, "Change and plan");
  await awaitText(page, "./index.html: changed");
  await inspect(page, "own-plan", /image: \w+:1 → \w+:2/);
  await applyPlan(page);
  const seen = await run("echo $COLOUR $(cat /www/index.html /run/secrets/key) $(/data/bin/hello) $(ls /data/row)");
  assert.equal(seen, "blue secondprivate hi /data/row");
}

async function compareAndReturn(page: Page): Promise<void> {
  await page.getByText("Compare its files with the newest").click();
  await awaitText(page, "+VERSION=2");
  await press(page, "Show values");
  await inspect(page, "own-history", "# see .env");
  await orc("service", "scale", `${stack}/web`, "0");
  await awaitText(page, "replicas: 0 → 1");
  await awaitText(page, "x-orc-keep");
  await press(page, "Return to this");
  await page.getByLabel(`Type ${stack} to confirm`).fill(stack);
  const dialog = page.getByRole("dialog", { name: `Return ${stack} to apply 1?` });
  await awaitText(dialog, `orc stack rollback ${stack} --to 1`);
  await dialog.locator("[type=submit]").click();
  await finish(page, "starts an earlier image on data");
  await follow(page, "Edit");
  assert.equal(await field(page, "compose.yaml").inputValue(), file);
  await press(page, "Edit the export instead");
  assert.match(await field(page, "compose.yaml").inputValue(), /x-orc-keep/);
  await press(page, "Edit that file instead");
  await press(page, "Log out");
}

async function actAsOwner(page: Page): Promise<void> {
  await logIn(page, "owner", "owner");
  await page.goto(`${url}#/edit/${stack}`);
  await press(page, "Edit the export instead");
  await press(page, "Edit its content");
  assert.equal(await field(page, "configs/motto").inputValue(), "be kind");
  await field(page, "configs/motto").fill("be quick");
  await press(page, "Show the plan");
  await awaitText(page, /(Update|Replace) config motto/);
  await press(page, "Discard");
  const [registry = ""] = image.split("/");
  await page.goto(`${url}#/cluster`);
  await press(page, "Add login");
  for (const [name, value] of Object.entries({ Registry: registry, User: "puller", "Password or token": "sesame" }))
    await field(page, name).fill(value);
  await confirm(page, `orc login ${registry} --username puller`);
  await inspect(page, "registry-logins", "puller");
  await press(page, "Remove");
  await page.getByLabel(`Type ${registry} to confirm`).fill(registry);
  await confirm(page, `orc logout ${registry}`);
  await awaitText(page, "Without a login");
}

await withBrowser(async (page) => {
  const faults = collectFaults(page, url);
  for (const step of [paste, edit, compareAndReturn, actAsOwner]) await step(page);
  assert.deepEqual(faults, []);
});
for (const name of ["deployer", "owner"]) await orc("token", "rm", `${stack}-${name}`);
