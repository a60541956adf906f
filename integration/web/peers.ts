// Starts the programs outside the cluster that the pages talk about. They listen in the network of the lab's laptop.
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { chmodSync, readFileSync, writeFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { directory } from "./lab";

export const outside = "10.99.0.254";

const started: ChildProcess[] = [];
process.on("exit", () => {
  for (const peer of started) peer.kill("SIGKILL");
});

export function startPeer(program: string, words: string[], env: Record<string, string> = {}): void {
  const peer = spawn(program, words, { stdio: "ignore", env: { ...process.env, ...env } });
  started.push(peer);
  peer.unref();
}

/** Repeats a step until it throws no error, for up to a minute. */
export async function eventually<T>(step: () => T | Promise<T>): Promise<T> {
  for (const end = Date.now() + 60_000; ; await pause(300))
    try {
      return await step();
    } catch (error) {
      if (Date.now() > end) throw error;
    }
}

/** Returns the path of a file with a certificate and its key, which `orc` can read. */
export function makeCertificate(host: string): string {
  const path = `${directory}/laptop/${host}.pem`;
  const name = `subjectAltName=${/^[\d.]+$/.test(host) ? "IP" : "DNS"}:${host}`;
  const options = "req -x509 -nodes -days 90 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=test".split(" ");
  execFileSync("openssl", [...options, "-addext", name, "-keyout", `${path}.key`, "-out", path], { stdio: "ignore" });
  writeFileSync(path, `${readFileSync(path)}${readFileSync(`${path}.key`)}`);
  chmodSync(path, 0o644);
  return path;
}
