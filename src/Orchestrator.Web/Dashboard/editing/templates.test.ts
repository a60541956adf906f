import assert from "node:assert/strict";
import { existsSync, readdirSync } from "node:fs";
import { test } from "node:test";
import { describeTemplate, templates, variablesOf } from "./templates";

test("each example without a build is a template, with all its files", () => {
  const examples = readdirSync("manifests").filter(
    (name) => existsSync(`manifests/${name}/compose.yaml`) && !existsSync(`manifests/${name}/Dockerfile`),
  );
  assert.deepEqual(templates.map(({ name }) => name).sort(), examples.sort());
  for (const { name, files = {} } of templates)
    assert.deepEqual(["compose.yaml", ...Object.keys(files)].sort(), readdirSync(`manifests/${name}`).sort());
});

test("a template asks for each variable that its file names", () => {
  for (const template of templates) {
    const named = [...template.compose.matchAll(/(?:(?<!\$)\$\{|environment: )([A-Z_]+)/g)].map(([, name]) => name);
    assert.deepEqual(new Set(variablesOf(template).map(({ name }) => name)), new Set(named));
  }
});

test("the description and the kinds of variables come from the file", () => {
  const blog = templates.find(({ name }) => name === "blog") ?? assert.fail();
  assert.match(describeTemplate(blog), /^WordPress behind HTTPS\. .* its nodes\.$/);
  assert.deepEqual(
    variablesOf(blog).map(({ name, kind }) => `${name} ${kind}`),
    ["BLOG_HOST required", "BLOG_PASSWORD generated", "REGISTRY optional"],
  );
});
