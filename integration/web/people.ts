// Invites a user who then logs in, and manages roles, tokens and permits. It reads all that in the audit trail.
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { act, asOwner, awaitRefusal, cardOf, checkAbsent, fill, finish, rowOf, send } from "./dialogs";
import { computeCode, lab, orc } from "./lab";
import { apply, awaitText, follow, inspect, press } from "./pages";

const [url = "", stack = "", image] = process.argv.slice(2);
const [user, password] = [`${stack}-ann`, "correct horse battery"];

async function invite(page: Page): Promise<string> {
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await page.goto(`${url}#/access?do=user+add`);
  assert.equal(await page.locator("dialog [name=stack0]").inputValue(), "");
  assert.equal(page.url(), `${url}#/access`);
  await press(page, "Cancel");
  await press(page, "Invite");
  await press(page, "Add a role");
  await fill(page, {
    name: user,
    stack0: stack,
    role0: "USER_ROLE_OPERATOR",
    logs0: true,
    stack1: "+",
    other1: "next",
  });
  await inspect(page, "invite", "Users");
  await send(page, {}, `orc user add ${user} --role ${stack}=operator+logs --role next=viewer`);
  await press(page, "Copy");
  await awaitText(page, "Copied");
  await inspect(page, "invitation", "Invited");
  const [link = ""] = await finish(page, "It works once");
  assert.equal(await page.evaluate(() => navigator.clipboard.readText()), link);
  assert.ok(link.startsWith(`${url}#`));
  await checkAbsent(page, link.split("=")[1] ?? "");
  return link;
}

async function accept(guest: Page, link: string): Promise<void> {
  await guest.goto(link);
  await inspect(guest, "welcome", user);
  await checkAbsent(guest, link.split("=")[1] ?? "");
  const code = computeCode(await guest.locator("form code").innerText());
  for (const [name, value] of Object.entries({ password, again: password, code }))
    await guest.fill(`[name=${name}]`, value);
  await press(guest, "Log in");
  await awaitText(guest, `${stack}=operator+logs`);
}

async function manageUser(page: Page): Promise<void> {
  const guest = await page.context().browser()?.newPage({ ignoreHTTPSErrors: true });
  assert.ok(guest);
  const link = await invite(page);
  await accept(guest, link);
  await guest.goto(`${url}#/policies`);
  await awaitText(guest, "No limit");
  assert.doesNotMatch(await guest.locator("body").innerText(), /Allow|Demand\b|Set quota|Secrets|Audit/);
  const row = cardOf(page, "Users").getByRole("row").filter({ hasText: user });
  await press(row, "Set roles");
  await press(page.getByRole("group").last(), "Drop this role");
  await send(page, { role0: "USER_ROLE_VIEWER" }, `orc user set ${user} --role ${stack}=viewer+logs`);
  await awaitText(guest, new RegExp(`^${stack}=viewer\\+logs$`));
  await act(row, "Reset", { confirmName: user }, `orc user reset ${user}`);
  await finish(page, "It works once");
  await inspect(guest, "session-ended", "your password was changed");
  const token = await createToken(page);
  await press(guest, "Token");
  await guest.getByLabel("Token").fill(token);
  await press(guest, "Log in");
  await guest.getByRole("heading", { name: "Permits and quotas" }).waitFor();
  await manageToken(page);
  await awaitText(guest, "Your token was revoked");
  await guest.goto(link);
  await awaitText(guest.getByRole("status"), "invitation");
  await press(row, "Remove");
  await send(page, { confirmName: "somebody" }, `orc user rm ${user}`);
  await awaitRefusal(page, "to confirm");
  await inspect(page, "removal", "Users");
  await send(page, { confirmName: user }, `orc user rm ${user}`);
  await row.waitFor({ state: "detached" });
}

async function createToken(page: Page): Promise<string> {
  await act(page, "Create token", { name: "wall", stack0: stack }, `orc token create wall --role ${stack}=viewer`);
  const [token = ""] = await finish(page, "shown only now");
  await checkAbsent(page, token);
  await awaitText(rowOf(page, "wall"), "None known");
  return token;
}

async function manageToken(page: Page): Promise<void> {
  const row = cardOf(page, "Tokens").getByRole("row").filter({ hasText: "wall" });
  await awaitText(row, /s ago/);
  await awaitText(row, "admin");
  await act(page, "Add group", { name: "team a", stack0: "*" }, "orc user group set 'team a' --role viewer");
  await inspect(page, "access", "team a");
  await act(rowOf(page, "team a"), "Set roles", { shell0: true }, "--role viewer+shell");
  await awaitText(rowOf(page, "team a"), "viewer+shell");
  await act(rowOf(page, "team a"), "Remove", { confirmName: "team a" }, "orc user group rm 'team a'");
  await act(row, "Rotate", { confirmName: "wall" }, "orc token rotate");
  await finish(page, "shown only now");
  await awaitText(row, "None known");
  await act(row, "Revoke", { confirmName: "wall" }, "orc token rm");
  await row.waitFor({ state: "detached" });
}

async function adopt(page: Page): Promise<void> {
  const maker = await orc("token", "create", "maker", "--role", "owner");
  const asMaker = ["env", "-u", "ORC_CONTEXT", `ORC_SERVERS=${new URL(url).hostname}`, `ORC_API_TOKEN=${maker}`];
  for (const name of ["first", "second"])
    await lab("run", "laptop", ...asMaker, process.env.ORC ?? "", "token", "create", name, "--role", "viewer");
  await orc("token", "rm", "maker");
  await page.goto(`${url}#/access`);
  await page.reload();
  const resting = cardOf(page, "Resting access");
  const first = resting.getByRole("row").filter({ hasText: "first" });
  await inspect(page, "resting", "Resting access");
  await act(first, "Adopt", {}, "orc token adopt");
  await first.waitFor({ state: "detached" });
  await act(resting, "Adopt all", {}, "orc token adopt");
  await resting.waitFor({ state: "detached" });
  for (const name of ["first", "second"]) await orc("token", "rm", name);
}

async function limit(page: Page): Promise<void> {
  await page.goto(`${url}#/policies`);
  const row = rowOf(page, stack);
  await press(row, "Allow");
  await send(page, { permit: "everything" }, `orc stack allow ${stack} everything`);
  await awaitRefusal(page, "expected one of");
  await press(page, "Cancel");
  await act(row, "Allow", { permit: "cap:NET_ADMIN" }, `orc stack allow ${stack} cap:NET_ADMIN`);
  await act(row, "Set quota", { replicas: "4", memory: "512" }, "--replicas 4 --memory 512M");
  await finish(page, "needs deploy.resources.limits.memory");
  await act(page, "Allow for a new stack", { stack: "future", permit: "port:80" }, "orc stack allow future port:80");
  await awaitText(row, "of 512 MiB");
  const future = rowOf(page, "future");
  await act(future, "Demand", { previews: "sandbox", egress: "none" }, "--previews sandbox --egress none");
  await awaitText(future, "previews sandbox; egress none");
  await inspect(page, "policies", "port:80");
  await act(future, "Demand", { previews: "none", egress: "" }, "--previews none --egress any");
  await act(rowOf(page, "future"), "Take back", { permit: "port:80" }, "orc stack deny future port:80");
  await act(row, "Take back", { permit: "cap:NET_ADMIN" }, `orc stack deny ${stack} cap:NET_ADMIN`);
  await act(row, "Set quota", { replicas: "", memory: "" }, "--replicas 0 --memory 0");
}

async function readTrail(page: Page): Promise<void> {
  await follow(page, "Access");
  await follow(page, "Audit trail");
  await inspect(page, "audit", "replicas up to 4; memory up to 512 MiB");
  await page.getByRole("button", { name: "Show more of" }).click();
  await awaitText(page, `add user ${user}`);
  await page.getByRole("combobox").selectOption("future");
  await rowOf(page, "cap:NET_ADMIN").first().waitFor({ state: "detached" });
  await awaitText(page, "change the policy of future: allow port:80");
  await page.getByLabel("Until").fill("2020-01-01T00:00");
  await awaitText(page, "No record matches");
  await page.goto(`${url}#/audit`);
  await page.getByRole("searchbox").fill(user);
  await press(page, "Filter");
  await rowOf(page, "change the policy").first().waitFor({ state: "detached" });
  await awaitText(page, "accept an invitation");
}

async function limitEgress(page: Page): Promise<void> {
  await page.goto(`${url}#/policies`);
  await act(rowOf(page, stack), "Demand", { egress: "a.example:443" }, "--egress a.example:443");
  await awaitText(rowOf(page, stack), "egress a.example:443");
  await page.goto(`${url}#/services/${stack}/web`);
  await awaitText(cardOf(page, "Settings"), "a.example:443");
  await inspect(page, "egress", "DNS questions");
  await page.goto(`${url}#/policies`);
  await act(rowOf(page, stack), "Demand", { egress: "" }, "--egress any");
}

await apply(stack, { services: { web: { image, command: ["sleep", "600"], stop_signal: "SIGKILL" } } });
await asOwner(url, manageUser, limit, readTrail, limitEgress, adopt);
