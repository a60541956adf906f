import assert from "node:assert/strict";
import { test } from "node:test";
import { rank } from "./rank";

const entries = [
  ["action", "Restart shop/web"],
  ["action", "Restart shop/webhooks"],
  ["replica", "shop/web.1"],
  ["service", "shop/webhooks"],
  ["service", "shop/web", "nginx:1.27"],
  ["stack", "shop"],
  ["page", "Routes"],
].map(([kind = "", title = "", detail]) => ({ kind, title, detail, link: "" }));
const find = (query: string) => rank(entries, query).map(({ title }) => title);

test("objects come before their replicas and actions", () => {
  assert.deepEqual(find("web").slice(0, 3), ["shop/web", "shop/webhooks", "shop/web.1"]);
  assert.equal(find("SHOP")[0], "shop");
});

test("all words must match, in any order", () => {
  assert.deepEqual(find(" web  rest"), ["Restart shop/web", "Restart shop/webhooks"]);
  assert.deepEqual(find("restart db"), []);
});

test("the kind and the detail find an entry, and no character has a special meaning", () => {
  assert.deepEqual([find("nginx"), find("stack"), find(".*"), find("(")], [["shop/web"], ["shop"], [], []]);
});

test("an empty query lists the pages", () => {
  assert.deepEqual(find(" "), ["Routes"]);
});
