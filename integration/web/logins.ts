// Logs in with a password and a code, and at a real OpenID Connect provider.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import https from "node:https";
import Provider from "oidc-provider";
import type { Page } from "playwright-core";
import { computeCode, directory, orc, startOrcAs, withBrowser } from "./lab";
import { awaitText, checkAccessibility, press } from "./pages";

const [url = "", providerPort, localPort = ""] = process.argv.slice(2);
const [address, servers] = ["10.99.0.254", new URL(url).hostname];
const issuer = `https://${address}:${providerPort}`;
const [certificate, key, secretFile] = [
  `${directory}/laptop/idp.pem`,
  `${directory}/idp.key`,
  `${directory}/laptop/idp`,
];
const [password, secret] = ["correct horse battery", "a secret: with+signs"];

function startProvider(): https.Server {
  const names = ["-subj", "/CN=idp", "-addext", `subjectAltName=IP:${address}`];
  execFileSync("openssl", ["req", "-x509", "-nodes", ...names, "-keyout", key, "-out", certificate], { stdio: "pipe" });
  const provider = new Provider(issuer, {
    clients: [
      { client_id: "orc", client_secret: secret, redirect_uris: [url, `http://127.0.0.1:${localPort}/callback`] },
    ],
    claims: { email: ["email", "email_verified"], profile: ["groups"] },
    findAccount: (_, sub) => ({
      accountId: sub,
      claims: () => ({ sub, email: `${sub}@example.com`, email_verified: true, groups: ["all", `team ${sub}`] }),
    }),
  });
  const tls = { cert: readFileSync(certificate), key: readFileSync(key) };
  return https.createServer(tls, provider.callback()).listen(Number(providerPort), address).unref();
}

async function confirmAtProvider(page: Page, person: string): Promise<void> {
  await page.fill("[name=login]", person);
  await page.fill("[name=password]", password);
  await page.getByRole("button", { name: "Sign-in" }).click();
  await page.getByRole("button", { name: "Continue" }).click();
}

async function logInByProvider(page: Page, person: string, command: string[]): Promise<string> {
  const login = startOrcAs(person, ...command, "--port", localPort);
  const link = await login.awaitPrinted(/Log in at: (\S+)\n/);
  assert.equal((await fetch(`http://127.0.0.1:${localPort}/callback?code=a&state=forged`)).status, 400);
  await page.goto(link);
  await confirmAtProvider(page, person);
  return login.ended.finally(() => page.context().clearCookies());
}

async function usePassword(): Promise<void> {
  const invitation = await orc("user", "add", "alice", "--role", "shop=operator", "--accept", "used-name");
  const accept = startOrcAs("alice", "auth", "accept", "--servers", servers);
  accept.input.write(`${invitation}\n${password}\n${password}\n`);
  const totp = await accept.awaitPrinted(/app: (\w+)\n/);
  accept.input.end(`${computeCode(totp)}\n`);
  assert.match(await accept.ended, /logged in as alice \(shop=operator\)/);
  await startOrcAs("alice", "auth", "logout").ended;
  assert.match(await startOrcAs("alice", "ps").ended, /orc auth login/);
  const again = startOrcAs("alice", "auth", "login");
  again.input.end(`${password}\n${computeCode(totp, 30)}\n`);
  assert.match(await again.ended, /logged in as alice/);
  await orc("user", "rm", "alice");
}

async function usePasswordInBrowser(page: Page): Promise<void> {
  await page.goto(url);
  await press(page, "Invitation");
  await page.getByLabel("Invitation").fill(await orc("user", "add", "carol", "--role", "viewer"));
  await press(page, "Continue");
  const totp = await page.locator("form code").innerText();
  await checkAccessibility(page);
  const logIn = async (fields: Record<string, string>) => {
    for (const [name, value] of Object.entries(fields)) await page.fill(`[name=${name}]`, value);
    await press(page, "Log in");
  };
  await logIn({ password, again: password, code: computeCode(totp) });
  await press(page, "Log out");
  await logIn({ user: "carol", password: "not the password", code: computeCode(totp, 30) });
  await awaitText(page.getByRole("alert"), "wrong");
  await logIn({ password });
  await awaitText(page, "carol");
  await orc("user", "rm", "carol");
  await page.getByLabel("Password").waitFor();
}

async function useProvider(page: Page): Promise<void> {
  // The provider's own pages ask for a font on the internet.
  await page.route(/googleapis/, (route) => route.abort());
  writeFileSync(secretFile, `${secret}\r\n`);
  const settings = ["auth", "oidc", "set", issuer, "--client-id", "orc", "--client-secret-file", secretFile];
  await assert.rejects(orc(...settings), /certificate/);
  const command = (await orc(...settings, "--ca", certificate)).replace(/.*: orc /, "").split(" ");
  await orc("user", "group", "set", "team bob", "--role", "shop=deployer", "--accept", "used-name");
  assert.match(await logInByProvider(page, "eve", command), /eve@example.com is in no group with a role/);
  assert.match(await logInByProvider(page, "bob", command), /as oidc:bob@example.com \(shop=deployer\)/);
  await page.goto(`${url}?code=a&state=forged`);
  await awaitText(page, "did not begin in this tab");
  await press(page, `Continue with ${address}`);
  await confirmAtProvider(page, "bob");
  await awaitText(page, "shop=deployer");
  await orc("user", "group", "rm", "team bob");
  assert.match(await startOrcAs("bob", "ps").ended, /permission denied/);
  await orc("auth", "oidc", "rm");
}

await usePassword();
await withBrowser(usePasswordInBrowser);
const provider = startProvider();
await withBrowser(useProvider).finally(() => provider.closeAllConnections());
