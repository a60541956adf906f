// Stacks that give every screen something to show.
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import http from "node:http";
import { directory, orc } from "./lab";
import { apply } from "./pages";

const image = process.argv[3];
const files = `${directory}/laptop`;

export function serviceOf(script: string, more: object = {}): object {
  return { image, command: ["sh", "-c", script], stop_signal: "SIGKILL", ...more };
}

function site(route: object, replicas: number): object {
  const deploy = { replicas, resources: { limits: { memory: "64M" } } };
  return serviceOf("echo hello >/index.html; httpd -f -vv 2>&1", { "x-orc-http": { port: 80, ...route }, deploy });
}

export function shopWith(queue: string): object {
  const work = 'echo "connecting to $$QUEUE"; [ $$QUEUE = db ] && sleep 9999; echo "error: unknown host $$QUEUE" >&2';
  return {
    services: {
      web: site({ host: "shop.example.com" }, 3),
      worker: serviceOf(`${work}; exit 1`, {
        environment: { QUEUE: queue },
        deploy: { update_config: { failure_action: "pause" } },
      }),
      db: serviceOf("seq 900000 >/data/rows; while sleep 9; do echo checkpoint complete; done", {
        volumes: ["data:/data"],
      }),
    },
    volumes: { data: { "x-orc-standby": true } },
  };
}

export async function applyExamples(): Promise<void> {
  const names = ["-subj", "/CN=blog", "-addext", "subjectAltName=DNS:blog.example.com", "-days", "80"];
  execFileSync("openssl", ["req", "-x509", "-nodes", ...names, "-keyout", "key", "-out", "crt"], {
    cwd: files,
    stdio: "pipe",
  });
  writeFileSync(`${files}/blog.pem`, ["crt", "key"].map((name) => readFileSync(`${files}/${name}`)).join(""));
  const report = serviceOf("echo report sent", { "x-orc-cron": "0 3 * * *" });
  await Promise.all([
    apply("shop", shopWith("db")),
    apply("blog", {
      services: { site: site({ host: "blog.example.com", tls: "tls" }, 2), cache: serviceOf("sleep 9999") },
      secrets: { tls: { file: "blog.pem" } },
    }),
    apply("tools", { services: { wiki: serviceOf("httpd -f", { ports: [`${process.argv[4]}:80`] }), report } }),
  ]);
  writeFileSync(`${files}/password`, "correct horse battery");
  await orc(..."volume backup schedule shop_data /mnt/backups --at daily --password-file password".split(" "));
  await apply("shop", shopWith("queue"), "--detach");
  const visit = () =>
    http.get({ host: "10.99.0.11", headers: { host: "shop.example.com" } }, (answer) => answer.resume());
  setInterval(() => visit().on("error", () => {}), 200).unref();
}
