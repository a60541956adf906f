// Logs in at the page of a preview, which then calls its API on a second host.
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { orc, withBrowser } from "./lab";
import { apply } from "./pages";

const [stack = "", image, node, domain] = process.argv.slice(2);

const program = `#!/bin/sh
echo "Access-Control-Allow-Origin: $$ORIGIN"
echo "Access-Control-Allow-Credentials: true"
echo
echo "$$REQUEST_METHOD $$(head -c "$$CONTENT_LENGTH") cookies: $$HTTP_COOKIE"`;

function service(name: string) {
  return {
    image,
    command: ["sh", "-c", "echo page >/www/index.html; exec httpd -f -h /www"],
    stop_signal: "SIGKILL",
    environment: { ORIGIN: "http://shop.example.test" },
    configs: [{ source: "orders", target: "/www/cgi-bin/orders", mode: 0o555 }],
    "x-orc-http": { host: `${name}.example.test`, port: 80 },
  };
}

const compose = {
  "x-orc-preview": domain ? { domain } : {},
  services: { web: service("shop"), api: service("api") },
  configs: { orders: { content: program } },
};

async function deploy(name: string): Promise<string[]> {
  await apply(stack, compose, "--preview", name);
  const all: { name: string; addresses: string[] }[] = JSON.parse(await orc("preview", "ls", stack, "-o", "json"));
  return all.find((preview) => preview.name === name)?.addresses ?? [];
}

function order(page: Page, api: string, credentials: RequestCredentials): Promise<string> {
  const request = { method: "POST", body: "{}", headers: { "content-type": "application/json" }, credentials };
  return page.evaluate(async (call) => (await (await fetch(call.url, call.request)).text()).trim(), {
    url: `${api}/cgi-bin/orders`,
    request,
  });
}

await apply(stack, compose);
const [web = "", api = ""] = await deploy("pr-1");
const [other = ""] = await deploy("pr-2");
const login = await orc("preview", "password", `${stack}.pr-1`);

await withBrowser(async (page) => {
  await page.goto(web.replace("//", `//${login}@`));
  assert.equal((await page.goto(web))?.status(), 200);
  assert.equal(await order(page, api, "include"), "POST {} cookies:");
  await assert.rejects(order(page, api, "omit"));
  assert.equal((await page.goto(api))?.status(), 200);
  assert.equal((await page.goto(other))?.status(), 401);
}, `--host-resolver-rules=MAP * ${node}`);
