import {
  isAlias,
  isCollection,
  isMap,
  isNode,
  isPair,
  isSeq,
  type Node,
  type Pair,
  parseDocument,
  type YAMLMap,
  type YAMLSeq,
} from "yaml";

export type Path = (string | number)[];
export type Value = string | null | undefined | Value[] | { [key: string]: Value };
type Collection = YAMLMap | YAMLSeq;

// A service stays, also when it loses its last key.
const serviceDepth = 2;

/** Returns the content with all scalars as text and all aliases resolved, or nothing if the text is no valid YAML. */
export function readValue(text: string): Value {
  const document = parse(text);
  try {
    return document.errors.length > 0 ? undefined : JSON.parse(JSON.stringify(document.toJS()));
  } catch {
    // An alias has no anchor, or contains itself.
    return undefined;
  }
}

export function valueAt(root: Value, path: Path): Value {
  return path.reduce((value, key) => entriesOf(value).find(([name]) => name === `${key}`)?.[1], root);
}

export function entriesOf(value: Value): [string, Value][] {
  return value && typeof value === "object" ? Object.entries(value) : [];
}

/** Sets or removes one value. Only its own characters change, so that comments and layout stay. */
export function putValue(text: string, path: Path, value: Value): string {
  const before = readValue(text);
  if (isSame(valueAt(before, path), value)) return text;
  const edited = value === undefined ? remove(text, path) : write(text, parse(text).contents, path, value);
  const meant = withValue(before, path, value);
  if (value !== undefined) return checked(edited, meant, path);
  const parent = path.slice(0, -1);
  if (entriesOf(valueAt(meant, parent)).length > 0 || parent.length <= serviceDepth)
    return checked(edited, meant, path);
  const emptied = valueAt(readValue(edited), parent);
  checked(edited, entriesOf(emptied).length > 0 ? meant : withValue(meant, parent, emptied), path);
  return putValue(edited, parent, undefined);
}

/** Adds an item to a setting that is missing, a single mapping, or a list. */
export function addItem(text: string, path: Path, item: Value): string {
  const before = readValue(text);
  const present = valueAt(before, path);
  if (!present) return putValue(text, path, [item]);
  if (Array.isArray(present)) return putValue(text, [...path, present.length], item);
  const node = parse(text).getIn(path, true);
  const [start, end] = spanOf(text, node);
  const own = text.slice(start, end);
  const list = isMap(node) && !node.flow ? `- ${own.replaceAll("\n", "\n  ")}` : `[${own}]`;
  return addItem(checked(splice(text, start, end, list), withValue(before, path, [present]), path), path, item);
}

function checked(text: string, meant: Value, path: Path): string {
  if (isSame(readValue(text), meant)) return text;
  throw new Error(`${path.join(".")} shares its text with other places; change it in the editor`);
}

function write(text: string, node: unknown, path: Path, value: Value): string {
  const [key, ...rest] = path;
  if (key === undefined || !isCollection(node)) return replace(text, node, withValue(undefined, path, value));
  const item = findItem(node, key);
  const nested = withValue(undefined, rest, value);
  if (!item) return append(text, node, isSeq(node) ? [nested] : { [key]: nested });
  if (!isPair(item) || item.value) return write(text, isPair(item) ? item.value : item, rest, value);
  const [, end] = spanOf(text, item);
  return splice(text, end, end, `: ${inline(nested)}`);
}

function replace(text: string, node: unknown, value: Value): string {
  const [start, end] = spanOf(text, node);
  if (isAlias(node) && typeof value !== "string")
    return splice(text, start, end, `{ <<: *${node.source}, ${inline(value).slice(2)}`);
  if (start < end) return splice(text, start, end, inline(value));
  return splice(
    text,
    start,
    end,
    `${text[start - 1] === " " ? "" : " "}${inline(value)}${text[end] === "#" ? " " : ""}`,
  );
}

function append(text: string, node: Collection, added: Value): string {
  const [[start], last] = [spanOf(text, node), node.items.at(-1)];
  const end = last ? spanOf(text, last)[1] : start + 1;
  if (node.flow) return splice(text, end, end, (last ? ", " : "") + inline(added).slice(1, -1).trim());
  const lead = (text.includes("\r\n") ? "\r\n" : "\n") + " ".repeat(start - startOfLine(text, start));
  const at = endOfLine(text, end);
  const step = /^services:.*\s*?^( +)\S/m.exec(text)?.[1] ?? "  ";
  return splice(text, at, at, lead + linesOf(added, step).join(lead));
}

function remove(text: string, path: Path): string {
  const node = parse(text).getIn(path.slice(0, -1), true);
  const item = isCollection(node) && findItem(node, path.at(-1) ?? "");
  if (!item) return text;
  const [start, end] = spanOf(text, item);
  const [before, after] = [text.slice(0, start), text.slice(end)];
  if (node.flow) return /^ *,/.test(after) ? before + after.replace(/^ *, ?/, "") : before.replace(/, *$/, "") + after;
  const [first, last] = [startOfLine(text, start), endOfLine(text, end)];
  const comment = /#.*/.exec(text.slice(end, last))?.[0];
  if (comment) return splice(text, first + text.slice(first).search(/\S/), last, comment);
  return text.slice(0, first).replace(/\r?\n$/, "") + text.slice(last);
}

function findItem(node: Collection, key: string | number): Pair | Node | undefined {
  return isMap(node) ? node.items.find((pair) => `${pair.key}` === key) : (node.items[Number(key)] as Node | undefined);
}

// The range of a block also has the comments and empty lines that follow its last value.
function spanOf(text: string, node: unknown): [number, number] {
  if (isPair(node)) return [spanOf(text, node.key)[0], spanOf(text, node.value ?? node.key)[1]];
  const [start = 0, end = 0] = (isNode(node) && node.range) || [];
  if (isCollection(node) && !node.flow) return [start, spanOf(text, node.items.at(-1))[1]];
  return [start, start + text.slice(start, end).replace(/(\r?\n *)+$/, "").length];
}

function linesOf(value: Value, step: string): string[] {
  if (Array.isArray(value)) return value.map((item) => `- ${inline(item)}`);
  return entriesOf(value).flatMap(([key, inner]) =>
    typeof inner === "string"
      ? `${inline(key)}: ${inline(inner)}`
      : [`${inline(key)}:`, ...linesOf(inner, step).map((line) => step + line)],
  );
}

function inline(value: Value): string {
  if (Array.isArray(value)) return `[${value.map(inline).join(", ")}]`;
  if (typeof value !== "string")
    return `{ ${entriesOf(value)
      .map((entry) => entry.map(inline).join(": "))
      .join(", ")} }`;
  // Without quotes, YAML reads texts such as "no" or "1.10" as other types.
  const isPlain =
    /^[a-z_]([\w./:=-]*\w)?$|^[1-9]\d{0,8}[kmg]?$/i.test(value) &&
    !/^(y|n|yes|no|on|off|true|false|null)$/i.test(value);
  const toEscape = (letter: string) => `\\u${letter.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return isPlain ? value : JSON.stringify(value).replace(/[\x7f-\x9f\u2028\u2029\ufeff]/g, toEscape);
}

function withValue(root: Value, [key, ...rest]: Path, value: Value): Value {
  if (key === undefined) return value;
  const entries = new Map(entriesOf(root)).set(`${key}`, withValue(valueAt(root, [key]), rest, value));
  const kept = [...entries].filter(([, inner]) => inner !== undefined);
  return typeof key === "number" ? kept.map(([, inner]) => inner) : Object.fromEntries(kept);
}

function isSame(a: Value, b: Value): boolean {
  if (!a || !b || typeof a === "string" || typeof b === "string") return a === b;
  const others = new Map(entriesOf(b));
  return entriesOf(a).length === others.size && entriesOf(a).every(([key, inner]) => isSame(inner, others.get(key)));
}

function parse(text: string) {
  return parseDocument(text, { schema: "failsafe", customTags: ["null"], merge: true, logLevel: "error" });
}

function startOfLine(text: string, at: number): number {
  return text.lastIndexOf("\n", at - 1) + 1;
}

function endOfLine(text: string, at: number): number {
  return at + text.slice(at).search(/\r?\n|$/);
}

function splice(text: string, start: number, end: number, inserted: string): string {
  return text.slice(0, start) + inserted + text.slice(end);
}
