// Opens a thousand connections that never complete a request. The server must close them, and answer others meanwhile.
import assert from "node:assert/strict";
import net from "node:net";
import tls from "node:tls";

const url = new URL(process.argv[2] ?? "");
const target = { host: url.hostname, port: Number(url.port) };
const head = "POST /v1/Auth/LogIn HTTP/1.1\r\nHost: a\r\n";
const beginnings = [undefined, "", head, `${head}Content-Length: 9000\r\n\r\n{`];

function stall(beginning: string | undefined): Promise<unknown> {
  const socket = beginning === undefined ? net.connect(target) : tls.connect(target, () => socket.write(beginning));
  socket.on("error", () => socket.destroy()).resume();
  return new Promise((closed) => socket.on("close", closed));
}

const closed = [];
for (let round = 0; round < 10; round++) {
  closed.push(...Array.from({ length: 100 }, (_, i) => stall(beginnings[i % beginnings.length])));
  assert.equal((await fetch(`${url}v1/Auth/GetLoginOptions`, { method: "POST" })).status, 200);
}
await Promise.all(closed);
