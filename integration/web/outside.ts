// Connects the cluster to a real S3 server, mail server and ACME authority through the pages, and reads a forecast.
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import type { Page } from "playwright-core";
import { act, asOwner, awaitRefusal, cardOf, checkAbsent, fill, finish, rowOf, send } from "./dialogs";
import { directory, lab, orc } from "./lab";
import { apply, awaitText, follow, inspect, press } from "./pages";
import { eventually, makeCertificate, outside, startPeer } from "./peers";

const [url = "", stack = "", image, port = ""] = process.argv.slice(2);
const [volume, password, secretKey] = [`${stack}_data`, "a long password", "the secret key"];
const db = { image, command: ["httpd", "-f", "-p", "80"], stop_signal: "SIGKILL", volumes: ["data:/data"] };
const curl = (...words: string[]) => execFileSync("curl", ["-sfk", "--noproxy", "*", ...words]);

async function readForecast(page: Page): Promise<void> {
  await apply(stack, { services: { db }, volumes: { data: {} } });
  await orc("exec", `${stack}/db`, "sh", "-c", "echo precious >/data/file");
  const [machine = ""] = /agent\d/.exec(await orc("ps", stack)) ?? [];
  await page.goto(`${url}#/machines`);
  await follow(cardOf(page, "Servers"), "server2");
  await inspect(page, "server-forecast", "Forecast:");
  await press(page, "Search everything");
  await page.keyboard.type(`forecast ${machine}`);
  await awaitText(page.getByRole("dialog"), "what its loss would cost");
  await page.keyboard.press("Enter");
  const row = cardOf(page, "If this machine were lost").getByRole("row").filter({ hasText: stack });
  await awaitText(row, "Stops");
  await inspect(page, "forecast", "Add a standby");
  await follow(row, `Add a standby for ${volume}`);
  await awaitText(cardOf(page, "Plan"), "standby");
  await inspect(page, "standby-plan", "Try it on a copy");
  await press(page, "Discard");
}

async function backUpToBucket(page: Page): Promise<void> {
  const identity = { name: "orc", credentials: [{ accessKey: "orc", secretKey }], actions: ["Admin"] };
  const home = `${directory}/${stack}-bucket`;
  mkdirSync(home);
  writeFileSync(`${home}.json`, JSON.stringify({ identities: [identity] }));
  const options = `-dir ${home} -ip 127.0.0.1 -ip.bind 0.0.0.0 -filer -s3 -s3.config ${home}.json -s3.port 8333`;
  startPeer(".cache/seaweedfs/bin/weed", ["server", ...options.split(" "), "-master.volumeSizeLimitMB", "256"]);
  const signed = ["--aws-sigv4", "aws:amz:us-east-1:s3", "-u", `orc:${secretKey}`];
  const endpoint = `http://${outside}:8333`;
  await eventually(() => curl("-XPUT", ...signed, "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", `${endpoint}/all`));
  await page.goto(`${url}#/cluster`);
  await press(page, "Schedule");
  await fill(page, { place: "s3://all/orc", endpoint, accessKey: "orc", password, again: password });
  await send(page, { secretKey: "a wrong key" }, "orc cluster backup schedule s3://all/orc");
  await awaitRefusal(page, /./);
  await send(page, { secretKey }, "--secret-key-file FILE");
  await page.locator("dialog form").waitFor({ state: "detached" });
  await act(page, "Back up now", {}, "orc cluster backup now");
  await checkAbsent(page, secretKey);
  await act(page, "Rehearse now", { stack }, `orc cluster backup rehearse ${stack}`);
  await finish(page, "has started from its backups");
  await inspect(page, "proofs", "Passed");
  await orc("cluster", "backup", "schedule", "--off");
  await page.goto(`${url}#/volumes`);
  await awaitText(cardOf(page, "Backups"), "Not running");
}

async function sendMail(page: Page): Promise<void> {
  startPeer("integration/mail-server.py", [outside, port, directory]);
  await eventually(() => curl(`smtp://${outside}:${port}`, "-X", "NOOP", "--ssl-reqd"));
  await page.goto(`${url}#/channels`);
  await press(page, "Add channel");
  await fill(page, { name: stack, kind: "email", host: outside, port, tls: "starttls", user: "orc" });
  await send(page, { password: "letter box", from: "orc@x.test", to: "ops@x.test" }, "orc alert channel email");
  await awaitRefusal(page, 'add "CA of the receiver');
  await inspect(page, "mail-refused", "Alert channels");
  await page.getByText("More settings").click();
  await send(page, { ca: readFileSync(`${directory}/mail.pem`, "utf8") }, "orc alert channel email");
  await finish(page, "has accepted a test message");
  await orc("alert", "channel", "rm", stack);
}

async function orderCertificate(page: Page): Promise<void> {
  const certificate = makeCertificate(outside);
  const settings = { listenAddress: `${outside}:14000`, httpPort: 80, certificate, privateKey: certificate };
  writeFileSync(`${directory}/pebble.json`, JSON.stringify({ pebble: settings }));
  const off = ["-defaultIPv6", "-http01", "-https01", "-tlsalpn01"].flatMap((flag) => [flag, ""]);
  startPeer("pebble-challtestsrv", ["-defaultIPv4", "10.99.0.12", "-dns01", `${outside}:8053`, ...off]);
  startPeer("pebble", ["-config", `${directory}/pebble.json`, "-dnsserver", `${outside}:8053`], {
    PEBBLE_VA_NOSLEEP: "1",
  });
  await eventually(() => curl(`https://${outside}:14000/dir`));
  await orc("cluster", "set", `acme-directory=https://${outside}:14000/dir`, `acme-root=${certificate}`);
  const route = { host: `${stack}.test`, port: 80, tls: "auto" };
  await apply(stack, { services: { db: { ...db, "x-orc-http": route } }, volumes: { data: {} } });
  await page.goto(`${url}#/routes`);
  await awaitText(cardOf(page, "Certificates").getByRole("row").filter({ hasText: route.host }), "Valid");
  await page.goto(`${url}#/secrets`);
  await awaitText(rowOf(page, `acme.${route.host}`), "The ordering of certificates");
  await orc("cluster", "set", "acme-directory=", "acme-root=");
}

async function loseMachine(page: Page): Promise<void> {
  const [machine = ""] = /agent\d/.exec(await orc("ps", stack)) ?? [];
  console.log(machine);
  await lab("power-off", machine);
  await page.goto(`${url}#/volumes`);
  await awaitText(cardOf(page, "All volumes").getByRole("row").filter({ hasText: volume }), "Down");
  await page.goto(`${url}#/machine/${machine}`);
  await press(page, "Remove");
  await send(page, { confirmName: machine }, `orc node rm ${machine}`);
  await awaitRefusal(page, 'use "It is off and stays off');
  await inspect(page, "refused-removal", machine);
}

await asOwner(url, readForecast, backUpToBucket, sendMail, orderCertificate, loseMachine);
