import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { diffArrays } from "diff";
import { parse } from "yaml";
import { readSettings, type Setting, type Settings, type Texts } from "./settings";

type Choose = <T>(choices: T[]) => T;

const names = ["A", "b.c", "ON", "NEW", "__proto__"];
const values = [
  "no",
  "1.10",
  "0755",
  "",
  " x ",
  "a: b #c",
  "$HOME $$",
  "two\nlines",
  "<b>'\"\\",
  "*x",
  "a/b:",
  "{a,b]",
  "null",
  "é\u2028",
];
// The forms in which people write each setting. A tab stands for one step of indentation.
const forms = [
  ["image: web", "image:   'hub:5000/web:1'  # pinned", "image: web:1@sha256:abc", `image: "web:\${TAG_@@:-1}"`],
  ["", "command: |\n\tone\n\n\ttwo", "command: [a,   b]\n\n# between", "labels:\n\tempty:"],
  [
    "",
    "mem_limit: 1g # enough\ncpus: 2",
    "deploy: {replicas: 2}",
    "deploy:\n\tresources:\n\t\tlimits:\n\t\t\tcpus: '1'",
  ],
  ["", "x-orc-http: {host: a.test}", "x-orc-http:\n- host: a.test\n  port: 80 # inner"],
  [
    "",
    "environment: # none yet",
    "environment: {}",
    "environment: [A=1,  ON=2]",
    "environment: { A: 1 , b.c: x }",
    "environment:\n- A=1 # one\n# - OLD=0\n- 'b.c=$KEY_@@'",
    'environment:\n\t# first\n\tA: >-\n\t\tlong\n\t"ON": $KEY_@@\n\t# last',
  ],
];

function picker(seed: number): Choose {
  let count = 0;
  return (choices) =>
    choices[createHash("sha256").update(`${seed} ${count++}`).digest().readUInt32BE() % choices.length] ??
    assert.fail();
}

function makeTexts(pick: Choose): Texts {
  const service = (name: string) => {
    const keys = forms.map((choices) => pick(choices).replaceAll("@@", name)).filter(Boolean);
    keys.push(...keys.splice(0, pick([0, 1, 2, 3])));
    return `\t${name}:\n${keys.join("\n").replace(/^(?=.)/gm, "\t\t")}`;
  };
  const text = `# top\nservices:\n${service("a")}\n\n${service("b")}${pick(["", "\n", "\n# end\nvolumes: {v: }\n"])}`;
  return {
    compose: text.replaceAll("\t", pick(["  ", "    "])).replaceAll("\n", pick(["\n", "\r\n"])),
    env: "# keys\nKEY_a='x' # why",
  };
}

function fieldsOf(settings: Settings): [key: string, Setting, choices: (string | undefined)[]][] {
  const fields: ReturnType<typeof fieldsOf> = names.map((name) => [
    `environment ${name}`,
    settings.variable(name),
    [...values, undefined, undefined, undefined],
  ]);
  return [
    ["image", settings.tag, ["2", "1.10", "v3-rc"]],
    ["memory", settings.memory, ["64M", "1.5g", ""]],
    ["cpus", settings.cpus, ["0.5", "2", ""]],
    ...fields,
  ];
}

/** Lists each value by its place. It uses the plain parser, so that the forms do not judge themselves. */
function flatten(value: unknown, place = ""): string[] {
  if (value === null) return [];
  if (Array.isArray(value)) return value.flatMap((item) => flatten(item, place));
  if (value instanceof Map) return [...value].flatMap(([key, inner]) => flatten(inner, `${place} ${key}`));
  return [`${place.replace(" deploy resources limits", "").replace("mem_limit", "memory")} ${value}`];
}

function assertOnly(place: string, before: Texts, after: Texts): void {
  const others = ({ compose }: Texts) =>
    flatten(parse(compose, { mapAsMap: true })).filter((entry) => !entry.startsWith(` services ${place}`));
  assert.deepEqual(others(after), others(before));
  const [old = [], edited = []] = [before, after].map(({ compose, env }) =>
    `${compose}\n${env.trimEnd()}`.split(/\r?\n/),
  );
  const comments = (lines: string[]) => lines.flatMap((line) => /# .*/.exec(line)?.[0] ?? []);
  assert.deepEqual(comments(edited), comments(old));
  const [, key = "", name = key] = place.split(" ");
  const words = {
    memory: "mem|deploy:|resources:|limits:",
    cpus: "cpus|deploy:|resources:|limits:",
    image: "image:|^TAG_",
    environment: `environment:|${name}|^KEY_| long$`,
  };
  const own = new RegExp(`${words[key as keyof typeof words] ?? "x-orc-http|tls: auto"}|^ *# `);
  const touched = diffArrays(old, edited).flatMap(({ added, removed, value }) => (added || removed ? value : []));
  assert.deepEqual(
    touched.filter((line) => !own.test(line)),
    [],
  );
}

test("each random edit by a form changes one setting, and leaves all other lines as they were", () => {
  for (let seed = 0; seed < 100; seed++) {
    const pick = picker(seed);
    let texts = makeTexts(pick);
    const read = (service: string) => readSettings(texts).get(service) ?? assert.fail(texts.compose);
    for (let step = 0; step < 10; step++) {
      const [service, before] = [pick(["a", "b"]), texts];
      const [key, setting, choices] = pick(fieldsOf(read(service)));
      const value = choices[pick([...choices.keys()])];
      const isDomain = step === seed % 10;
      texts = isDomain ? read(service).addDomain("new.test", "80") : setting.put(value);
      assertOnly(`${service} ${isDomain ? "x-orc-http" : key}`, before, texts);
      if (isDomain) assert.match(texts.compose, /host: new.test, port: 80, tls: auto/);
      else assert.equal(fieldsOf(read(service)).find(([other]) => other === key)?.[1].value, value ?? "");
    }
  }
});
