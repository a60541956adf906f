// The tools of all programs here. WebPrograms.cs starts them in the network of the lab's laptop.
import { execFile, execFileSync, spawn } from "node:child_process";
import { promisify } from "node:util";
import { chromium, type Page } from "playwright-core";

export const directory = process.env.LAB_DIRECTORY ?? "";
const script = process.env.LAB_SCRIPT ?? "";

/** Runs orc with all rights. */
export async function orc(...words: string[]): Promise<string> {
  return (await promisify(execFile)(script, ["orc", directory, ...words])).stdout.trim();
}

/** Runs a command of lab.sh. */
export async function lab(verb: string, ...words: string[]): Promise<void> {
  await promisify(execFile)(script, [verb, directory, ...words]);
}

/** Starts orc for a person who has no context file. */
export function startOrcAs(person: string, ...words: string[]) {
  const user = ["env", "-u", "ORC_CONTEXT", `XDG_CONFIG_HOME=/tmp/${person}`, process.env.ORC ?? ""];
  const child = spawn(script, ["run", directory, "laptop", ...user, ...words]);
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (output += text));
  const ended = new Promise<string>((resolve) => child.on("close", () => resolve(output)));
  const awaitPrinted = (pattern: RegExp) =>
    new Promise<string>((resolve, reject) => {
      child.stderr.on("data", () => pattern.test(output) && resolve(pattern.exec(output)?.[1] ?? ""));
      ended.then(reject);
    });
  return { input: child.stdin, ended, awaitPrinted };
}

export function computeCode(key: string, laterSeconds = 0): string {
  return `${execFileSync("oathtool", ["--totp", "--base32", `--now=+${laterSeconds} seconds`, key])}`.trim();
}

export async function withBrowser(use: (page: Page) => Promise<void>, ...flags: string[]): Promise<void> {
  const executablePath = `${execFileSync("which", ["chromium-headless-shell"])}`.trim();
  const browser = await chromium.launch({ executablePath, args: ["--no-proxy-server", ...flags] });
  const context = await browser.newContext({ ignoreHTTPSErrors: true, viewport: { width: 1440, height: 900 } });
  const page = await context.newPage();
  page.setDefaultTimeout(60_000);
  try {
    await use(page);
  } catch (failure) {
    console.error(page.url(), await page.locator("body").innerText());
    throw failure;
  } finally {
    await browser.close();
  }
}
