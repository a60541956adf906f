import assert from "node:assert/strict";
import { test } from "node:test";
import { partOf } from "../test-browser";
import { readSource, showSettings, toSourceCommand } from "./settings";
import type { Source } from "./states";

const first = { url: "git@host:team/My.Shop.git", directory: "./apps/web/", approve: "on", file: "a.yaml, b c.yaml" };
const added = readSource(first);
const known = partOf<Source>({ name: "myshop", settingsRevision: "7", settings: added.settings });

test("names come from the repository and the directory", () => {
  assert.deepEqual([added.name, added.settings?.directory, added.settings?.stack], ["myshop", "apps/web", "web"]);
  assert.equal(readSource({ url: "ssh://git@host:22/shop/" }).settings?.stack, "shop");
});

test("an untouched form keeps the settings and the token", () => {
  const values = showSettings(known.settings);
  const { settings, token, settingsRevision } = readSource(values, known);
  assert.deepEqual([settings, token, settingsRevision], [added.settings, undefined, "7"]);
  assert.deepEqual(toSourceCommand(values, known), ["git", "set", "myshop"]);
});

test("a pattern does not get the name of a single stack as its prefix", () => {
  const values = { ...showSettings(known.settings), directory: "apps/*", approve: "" };
  assert.equal(readSource(values, known).settings?.stack, "");
  assert.equal(toSourceCommand(values, known).join(" "), "git set myshop --directory apps/* --approve=false");
});

test("a credential is in no command, and is refused in the address", () => {
  for (const url of ["https://SECRET@host/a", "ssh://me:SECRET@host/a", "me:SECRET@host:a"]) {
    assert.equal(toSourceCommand({ url, token: "SECRET" }).join(" "), "git add URL --token-file -");
    assert.throws(() => readSource({ url }), /no password/);
  }
});
