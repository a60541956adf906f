import { putVariable, readVariables } from "./envFile";
import { addItem, entriesOf, type Path, putValue, readValue, type Value, valueAt } from "./yamlEdits";

/** The compose file and its .env. The forms read and write nothing else. */
export interface Texts {
  compose: string;
  env: string;
}

export interface Setting {
  value: string;
  /** The variable of .env that holds the value, if the file only refers to one. */
  from?: string;
  /** Returns the texts with another value. Without one, it removes the setting. */
  put: (value?: string) => Texts;
}

export interface Settings {
  /** The image without its tag and digest. */
  repository: string;
  tag: Setting;
  memory: Setting;
  cpus: Setting;
  variables: string[];
  variable: (name: string) => Setting;
  /** The port in the container to which a new domain probably leads. */
  port: string;
  addDomain: (host: string, port: string) => Texts;
}

interface Service {
  texts: Texts;
  path: Path;
  keys: Value;
}

const hidden = "(hidden)";
const units = ["", "K", "M", "G", "T"];

/** Returns the services by name, or nothing while the text is no valid YAML. */
export function readSettings(texts: Texts): Map<string, Settings> {
  const services = entriesOf(valueAt(readValue(texts.compose), ["services"]));
  return new Map(services.map(([name, keys]) => [name, settingsOf({ texts, path: ["services", name], keys })]));
}

function settingsOf(service: Service): Settings {
  const image = textAt(service, ["image"]);
  const [, repository = "", tag = ""] =
    /^((?:\$\{[^}]*\}|\$(?!\{)|[^$])*?)(?::((?:\$\{[^}]*\}|[\w$.-])+))?(?:@.*)?$/.exec(image) ?? [];
  const putTag = (written?: string) => put(service, ["image"], written ? `${repository}:${written}` : repository);
  const cpus = limitPath(service, "cpus", "cpus");
  const ports = [
    ["x-orc-http", 0, "port"],
    ["x-orc-http", "port"],
    ["expose", 0],
    ["ports", 0, "target"],
    ["ports", 0],
  ];
  return {
    // A variable in place of the whole name may have a tag already.
    repository: !tag && /\}$|\$\w+$/.test(repository) ? "" : repository,
    tag: guard(
      settingOf(service, tag, putTag),
      /^\w[\w.-]{0,127}$/,
      "a tag has only letters, digits, _, . and -, such as 1.27",
    ),
    memory: guard(memoryOf(service), /^\d+\.?\d*([kmgt]i?)?b?$/i, "a memory limit is a size, such as 512M"),
    cpus: guard(
      settingOf(service, textAt(service, cpus), (written) => put(service, cpus, written)),
      /^[\d.]+$/,
      "a CPU limit is a number, such as 0.5",
    ),
    variables: [...new Set(variablesOf(service).map(([name]) => name))],
    variable: (name) => variableOf(service, name),
    port: ports.map((path) => /(\d+)(\/tcp)?$/.exec(textAt(service, path))?.[1]).find(Boolean) ?? "80",
    addDomain: (host, port) => addDomain(service, host, port),
  };
}

function settingOf({ texts }: Service, written: string, write: (written?: string) => string): Setting {
  const [, short, from = short, fallback = ""] =
    /^\$(?:(\w+)|\{(\w+)(?::?-([^$}]*)|:?\?[^$}]*)?\})$/.exec(written) ?? [];
  // Compose reads a single dollar sign as the beginning of a variable. A value that has one is edited as it is written.
  const isLiteral = !written.replaceAll("$$", "").includes("$");
  const put = (value?: string): Texts => {
    if (value === hidden) throw new Error(`${hidden} only stands for a value that is not shown; type the real value`);
    if (from && value !== undefined) return { ...texts, env: putVariable(texts.env, from, value) };
    return { ...texts, compose: write(isLiteral ? value?.split("$").join("$$") : value) };
  };
  if (from) return { value: readVariables(texts.env).get(from) ?? fallback, from, put };
  return { value: isLiteral ? written.replaceAll("$$", "$") : written, put };
}

function guard(setting: Setting, accepted: RegExp, refusal: string): Setting {
  const put = (value?: string) => {
    if (value && !accepted.test(value) && !setting.value.includes("$")) throw new Error(refusal);
    return setting.put(value || undefined);
  };
  return { ...setting, put };
}

// The swap limit counts the memory, too. It moves along, so that the service keeps its amount of swap.
function memoryOf(service: Service): Setting {
  const path = limitPath(service, "memory", "mem_limit");
  const memory = settingOf(service, textAt(service, path), (written) => put(service, path, written));
  const swap = bytesOf(textAt(service, ["memswap_limit"])) - bytesOf(memory.value);
  const putBoth = (value?: string) => {
    const texts = memory.put(value);
    return { ...texts, compose: put({ ...service, texts }, ["memswap_limit"], value && sizeOf(bytesOf(value) + swap)) };
  };
  return swap >= 0 ? { ...memory, put: putBoth } : memory;
}

function variablesOf({ keys }: Service): [name: string, written: Value][] {
  const environment = valueAt(keys, ["environment"]);
  if (!Array.isArray(environment)) return entriesOf(environment);
  return environment.map((entry) => `${entry}`.split(/=(.*)/s)).map(([name = "", value]) => [name, value]);
}

function variableOf(service: Service, name: string): Setting {
  const variables = variablesOf(service);
  const index = variables.findLastIndex(([known]) => known === name);
  const write = (written?: string) => {
    if (!/^[^\s=]+$/.test(name)) throw new Error("the name of a variable has no space and no =");
    if (!Array.isArray(valueAt(service.keys, ["environment"]))) return put(service, ["environment", name], written);
    return put(
      service,
      ["environment", index < 0 ? variables.length : index],
      written === undefined ? written : `${name}=${written}`,
    );
  };
  // A name without a value gets that of .env.
  return settingOf(service, index < 0 ? "" : `${variables[index]?.[1] ?? `\${${name}}`}`, write);
}

function addDomain({ texts, path, keys }: Service, typed: string, port: string): Texts {
  const host = typed
    .trim()
    .toLowerCase()
    .replace(/^https?:\/\/|\/$/g, "");
  const routes = JSON.stringify(valueAt(keys, ["x-orc-http"]) ?? null);
  if (!/^(\*\.)?([a-z\d-]+\.)+[a-z\d-]+$/.test(host)) throw new Error("a domain is a name such as shop.example.com");
  if (routes.includes(`"${host}"`)) throw new Error(`the service has a route for ${host} already`);
  const hasLabels = JSON.stringify(keys).includes("traefik.http.routers");
  if (routes === "null" && hasLabels && valueAt(readValue(texts.compose), ["x-orc-traefik"]) === "routes")
    throw new Error("the routes of this service come from its Traefik labels; add the domain there");
  return { ...texts, compose: addItem(texts.compose, [...path, "x-orc-http"], { host, port, tls: "auto" }) };
}

function put(service: Service, path: Path, written?: string): string {
  return putValue(service.texts.compose, [...service.path, ...path], written);
}

function limitPath({ keys }: Service, name: string, short: string): Path {
  return valueAt(keys, [short]) === undefined ? ["deploy", "resources", "limits", name] : [short];
}

function textAt({ keys }: Service, path: Path): string {
  const value = valueAt(keys, path);
  return typeof value === "string" ? value : "";
}

function bytesOf(size: string): number {
  const [, number, unit = ""] = /^([\d.]+) ?([KMGT]?)I?B?$/.exec(size.toUpperCase()) ?? [];
  return Math.ceil(Number(number) * 1024 ** units.indexOf(unit));
}

function sizeOf(bytes: number): string {
  const power = Math.max(
    0,
    units.findLastIndex((_, index) => bytes % 1024 ** index === 0),
  );
  return `${bytes / 1024 ** power}${units[power]}`;
}
