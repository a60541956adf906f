import assert from "node:assert/strict";
import { test } from "node:test";
import { parse } from "yaml";
import { type Change, changeSettings, includeForm, readSettings } from "./settings";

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
const change = (service: string, wish: Change) => changeSettings(file, service, wish);

test("the form reads values as they are written", () => {
  const [web, db] = readSettings(file).values();
  const variables = new Map(Object.entries({ PRICE: "5$", MODE: "0755" }));
  assert.deepEqual(web, { repository: "registry:5000/web", tag: "1.10", memory: "64M", cpus: "", variables });
  assert.deepEqual([db?.repository, db?.tag, db?.memory, db?.variables.get("USER")], ["db", "", "1G", "a=b"]);
  for (const text of ["services: [", "", "text", "services: 3"]) assert.equal(readSettings(text).size, 0);
});

test("a change touches only its own line, and a tag replaces a digest", () => {
  assert.equal(change("web", { tag: "1.20" }), file.replace("1.10", "1.20"));
  assert.equal(change("db", { tag: "2", memory: "2G" }), file.replace("@sha256:abc", ":2").replace("1G", "2G"));
  assert.equal(change("web", { variable: { name: "PRICE" } }), file.replace("      PRICE: 5$$\n", ""));
});

test("limits are added and removed", () => {
  assert.deepEqual(parse(change("web", { memory: "", cpus: "0.5" })).services.web.deploy.resources.limits, {
    cpus: "0.5",
  });
  assert.equal(readSettings(change("db", { cpus: "2" })).get("db")?.cpus, "2");
});

test("the value of a variable stays text, in a mapping and in a list", () => {
  for (const value of ["no", "1.10", "", "a: b #c", "$HOME $$", "two\nlines", "<b>'\"", "*x", "a/b:"])
    for (const service of ["web", "db"]) {
      const text = change(service, { variable: { name: "NEW", value } });
      assert.equal(readSettings(text).get(service)?.variables.get("NEW"), value);
      assert.match(text, /MODE: 0755/);
    }
  assert.match(change("web", { variable: { name: "NEW", value: "$HOME" } }), /NEW: "\$\$HOME"/);
});

test("a service without variables gets its first one", () => {
  for (const text of ["services:\n  a:\n    image: a\n", "services:\n  a:\n    environment:\n", "services: {a: {}}"]) {
    const changed = changeSettings(text, "a", { variable: { name: "A", value: "1" } });
    assert.deepEqual(parse(changed).services.a.environment, { A: "1" });
  }
});

test("the placeholder of a hidden value, a bad tag and shared text are refused", () => {
  assert.throws(() => change("web", { variable: { name: "PRICE", value: "(hidden)" } }), /real value/);
  assert.throws(() => change("web", { tag: "1\nprivileged: true" }), /a tag has only/);
  const shared = "services:\n  a: &a {image: a, environment: {A: b}}\n  b: *a\n  c: {<<: *a}\n";
  for (const service of ["a", "b", "c"])
    assert.throws(() => changeSettings(shared, service, { variable: { name: "B", value: "c" } }), /shares its text/);
});

test("a plan includes the filled-in form, and its errors", () => {
  assert.match(includeForm(file, { service: "web", change: { tag: "2" } }), /web:2 # pinned/);
  assert.throws(() => includeForm(file, { service: "web", change: { tag: "a b" } }), /a tag has only/);
  assert.equal(includeForm(file, { service: "gone", change: { tag: "2" } }), file);
  assert.equal(includeForm(file), file);
});
