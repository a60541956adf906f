import { type Document, isAlias, isMap, isNode, isScalar, isSeq, parseDocument, Scalar } from "yaml";
import { mergeTexts } from "./merge";

/** The settings of a service that the small form can change. */
export interface Settings {
  /** The image without its tag and digest. */
  repository: string;
  tag: string;
  memory: string;
  cpus: string;
  variables: Map<string, string>;
}

/** An empty limit is removed, and so is a variable without a value. */
export interface Change {
  tag?: string;
  memory?: string;
  cpus?: string;
  variable?: { name: string; value?: string };
}

type Path = (string | number)[];

const hidden = "(hidden)";
const layouts = [2, 4].flatMap((indent) => [true, false].map((indentSeq) => ({ indent, indentSeq, lineWidth: 0 })));
const shortKeys = { memory: "mem_limit", cpus: "cpus" };

/** Returns the services by name, or nothing while the text is no valid YAML. */
export function readSettings(text: string): Map<string, Settings> {
  const document = parseDocument(text, { schema: "failsafe" });
  const services = document.get("services");
  if (document.errors.length > 0 || !isMap(services)) return new Map();
  return new Map(services.items.map(({ key }) => [`${key}`, settingsOf(document, `${key}`)]));
}

/** Changes only the lines of the settings, so that comments stay and other edits can still be merged. */
export function changeSettings(text: string, service: string, change: Change): string {
  const [written, meant] = [parseDocument(text, { schema: "failsafe" }), parseDocument(text)];
  const original = written.clone();
  for (const document of [written, meant]) applyChange(document, service, change);
  for (const layout of layouts) {
    const result = mergeTexts(original.toString(layout), written.toString(layout), text).text;
    const check = parseDocument(result);
    if (check.errors.length === 0 && JSON.stringify(check.toJS()) === JSON.stringify(meant.toJS())) return result;
  }
  throw new Error("the form cannot keep the layout of this file; make the change in the editor");
}

/** Returns the text with all that is typed into the small form. The form shows nothing of a removed service. */
export function includeForm(text: string, form?: { service: string; change: Change }): string {
  return form && readSettings(text).has(form.service) ? changeSettings(text, form.service, form.change) : text;
}

function settingsOf(document: Document, service: string): Settings {
  const read = (path: Path) => textOf(document.getIn(path, true));
  const [, repository = "", tag = ""] =
    /^(.*?)(?::([\w.-]+))?(?:@.*)?$/.exec(read(["services", service, "image"])) ?? [];
  const [memory, cpus] = [read(limitPath(document, service, "memory")), read(limitPath(document, service, "cpus"))];
  const environment = document.getIn(["services", service, "environment"]);
  const pairs = isMap(environment) ? environment.items.map(({ key, value }) => [`${key}`, textOf(value)]) : [];
  const entries = isSeq(environment) ? environment.items.map((entry) => textOf(entry).split(/=(.*)/s)) : pairs;
  const variables = new Map(entries.map(([name = "", value = ""]) => [name, value.replaceAll("$$", "$")]));
  return { repository, tag, memory, cpus, variables };
}

function applyChange(document: Document, service: string, { tag, variable, ...limits }: Change): void {
  if (tag !== undefined) {
    if (!/^\w[\w.-]{0,127}$/.test(tag)) throw new Error("a tag has only letters, digits, _, . and -, such as 1.27");
    put(document, ["services", service, "image"], `${settingsOf(document, service).repository}:${tag}`);
  }
  for (const name of ["memory", "cpus"] as const)
    if (limits[name] !== undefined) put(document, limitPath(document, service, name), limits[name] || undefined);
  if (variable) putVariable(document, ["services", service, "environment"], variable.name, variable.value);
}

function putVariable(document: Document, path: Path, name: string, value?: string): void {
  if (!/^[^\s=]+$/.test(name)) throw new Error("the name of a variable has no space and no =");
  if (value === hidden) throw new Error(`${hidden} only stands for a value that is not shown; type the real value`);
  // Compose would read a single dollar sign as the beginning of a variable.
  const literal = value?.split("$").join("$$");
  const list = document.getIn(path);
  if (isSeq(list)) {
    const index = list.items.findLastIndex((entry) => textOf(entry).split("=")[0] === name);
    put(document, [...path, index < 0 ? list.items.length : index], value === undefined ? value : `${name}=${literal}`);
  } else put(document, [...path, name], literal);
}

function put(document: Document, path: Path, value?: string): void {
  for (const at of path.keys()) {
    const node = document.getIn(path.slice(0, at + 1), true);
    const inherits = isMap(node) && node.has("<<") && !node.has(path[at + 1]);
    if (isAlias(node) || inherits || (isNode(node) && node.anchor))
      throw new Error(`${path.slice(0, at + 1).join(".")} shares its text with other places; change it in the editor`);
    if (at < path.length - 1 && isScalar(node) && !node.value) document.deleteIn(path.slice(0, at + 1));
  }
  if (value === undefined) return void (document.hasIn(path) && document.deleteIn(path));
  const old = document.getIn(path, true);
  const scalar = Object.assign(new Scalar(value), { comment: isScalar(old) ? old.comment : undefined });
  // Without quotes, YAML reads texts such as "no" or "1.10" as other types.
  if (!/^(?=.*[:/])[a-z][\w./:-]*\w$|^\d+[KMG]$/i.test(value)) scalar.type = Scalar.QUOTE_DOUBLE;
  document.setIn(path, scalar);
}

function limitPath(document: Document, service: string, name: keyof typeof shortKeys): Path {
  const short = ["services", service, shortKeys[name]];
  return document.hasIn(short) ? short : ["services", service, "deploy", "resources", "limits", name];
}

function textOf(node: unknown): string {
  return isScalar(node) ? `${node.value ?? ""}` : "";
}
