import assert from "node:assert/strict";
import { test } from "node:test";
import { parse } from "yaml";
import { readSettings } from "./settings";

const file = `# The shop
services:
  web:
    image: registry:5000/web:1.10 # pinned
    command: [a,   b]
    environment:
      PRICE: 5$$
      MODE: 0755
    deploy:
      resources:
        limits:
          memory: 64M
  db:
    image: db@sha256:abc
    mem_limit: 1G
    environment:
    - USER=a=b
volumes:
  data:
`;
const read = (service: string, compose = file, env = "") =>
  readSettings({ compose, env }).get(service) ?? assert.fail();

test("the form reads values as they are written", () => {
  const [web, db] = [read("web"), read("db")];
  assert.deepEqual(
    [web.repository, web.tag.value, web.memory.value, web.cpus.value],
    ["registry:5000/web", "1.10", "64M", ""],
  );
  assert.deepEqual(
    web.variables.map((name) => web.variable(name).value),
    ["5$", "0755"],
  );
  assert.deepEqual([db.repository, db.tag.value, db.memory.value, db.variable("USER").value], ["db", "", "1G", "a=b"]);
  for (const compose of ["services: [", "", "text", "services: 3"])
    assert.equal(readSettings({ compose, env: "" }).size, 0);
});

test("a change touches only its own line, and a tag replaces a digest", () => {
  assert.equal(read("web").tag.put("1.20").compose, file.replace("1.10", "1.20"));
  assert.equal(read("db").tag.put("2").compose, file.replace("@sha256:abc", ":2"));
  assert.equal(read("web").variable("PRICE").put().compose, file.replace("      PRICE: 5$$\n", ""));
  assert.match(read("web").variable("NEW").put("$HOME").compose, /NEW: "\$\$HOME"/);
});

test("a limit that is added and removed leaves nothing behind", () => {
  assert.equal(read("db", read("db").cpus.put("2").compose).cpus.put("").compose, file);
});

test("the swap limit follows each key of a memory limit", () => {
  let compose = "services: {a: {mem_limit: 64m, memswap_limit: 128m}}";
  for (const typed of ["1", "1.", "1.5", "1.5G"]) compose = read("a", compose).memory.put(typed).compose;
  assert.deepEqual(parse(compose).services.a, { mem_limit: "1.5G", memswap_limit: "1600M" });
  assert.deepEqual(parse(read("a", compose).memory.put("").compose).services.a, {});
});

test("a setting that only names a variable is changed in .env", () => {
  const compose = `services: {a: {image: "\${HUB:-x:5/y}/a:\${TAG:-1}", environment: [KEY, "URL=db:$KEY"]}}`;
  const a = read("a", compose, "KEY='old' # why");
  assert.deepEqual([a.tag.value, a.variable("KEY").value, a.variable("URL").value], ["1", "old", "db:$KEY"]);
  assert.deepEqual(a.tag.put("2"), { compose, env: "KEY='old' # why\nTAG=2\n" });
  assert.deepEqual(a.variable("KEY").put("a$b"), { compose, env: 'KEY="a\\$b" # why' });
  assert.equal(a.variable("URL").put("pg:$KEY").compose, compose.replace("db:", "pg:"));
});

test("a domain joins the routes in each of their forms", () => {
  const old = { host: "a.test", port: 81 };
  for (const routes of [
    "{host: a.test, port: 81}",
    "[{host: a.test, port: 81}]",
    "\n      host: a.test # why\n      port: 81",
  ]) {
    const a = read("a", `services:\n  a:\n    x-orc-http: ${routes}\n    image: a`);
    const { compose } = a.addDomain("https://B.test/", a.port);
    assert.deepEqual(parse(compose).services.a["x-orc-http"], [old, { host: "b.test", port: 81, tls: "auto" }]);
    assert.throws(() => a.addDomain("a.test", "80"), /already/);
  }
});

test("the placeholder of a hidden value, a bad tag and shared text are refused", () => {
  assert.throws(() => read("web").variable("PRICE").put("(hidden)"), /real value/);
  assert.throws(() => read("web").tag.put("1\nprivileged: true"), /a tag has only/);
  const shared = "services:\n  a: &a {image: a, environment: {A: b}}\n  b: *a\n  c: {<<: *a}\n";
  for (const service of ["a", "b", "c"]) {
    assert.throws(() => read(service, shared).variable("B").put("c"), /shares its text/);
    assert.throws(() => read(service, shared).variable("A").put(), /shares its text/);
  }
  assert.equal(read("c", shared).tag.put("2").compose, shared.replace("*a}", "*a, image: a:2}"));
});
