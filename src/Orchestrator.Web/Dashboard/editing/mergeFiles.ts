import { type Document, parseDocument } from "yaml";
import { mergeTexts } from "./merge";

type Path = string[];
type Mapping = Map<string, unknown>;

interface Outcome {
  taken: Path[];
  clashes: Path[];
}

/**
 * Joins two edits of a compose file by its keys, because a merge of lines can move a setting to another service.
 * Where both have changed a key differently, mine stays. It returns nothing if my text cannot take their changes.
 */
export function mergeFiles(
  base: string,
  mine: string,
  theirs: string,
): { text: string; clashes: string[] } | undefined {
  const [old, own, other] = [base, mine, theirs].map(readValue);
  if (!isMapping(own) || !isMapping(other)) return undefined;
  const outcome: Outcome = { taken: [], clashes: [] };
  const meant = mergeValues([], old, own, other, outcome);
  const commented = mergeTexts(base, mine, theirs, (old, next) => withoutComments(old) === withoutComments(next)).text;
  const byKeys = [commented, mine].map((start) => copyKeys(start, theirs, outcome.taken));
  // The merge of lines keeps my layout, so it comes first.
  const text = [mergeTexts(base, mine, theirs).text, ...byKeys].find((candidate) =>
    isSame(readValue(candidate), meant),
  );
  return text === undefined ? undefined : { text, clashes: outcome.clashes.map((path) => path.join(".")) };
}

function withoutComments(lines: string[]): string {
  return lines
    .map((line) => line.replace(/(^|\s)#.*/, "").trimEnd())
    .filter(Boolean)
    .join("\n");
}

function mergeValues(path: Path, old: unknown, own: unknown, other: unknown, outcome: Outcome): unknown {
  if (isSame(old, other) || isSame(own, other)) return own;
  if (isMapping(own) && isMapping(other))
    return mergeMappings(path, isMapping(old) ? old : new Map(), own, other, outcome);
  const isUntouched = isSame(old, own);
  (isUntouched ? outcome.taken : outcome.clashes).push(path);
  return isUntouched ? other : own;
}

function mergeMappings(path: Path, old: Mapping, own: Mapping, other: Mapping, outcome: Outcome): Mapping {
  const merged: Mapping = new Map();
  for (const key of new Set([...own.keys(), ...other.keys()])) {
    const value = mergeValues([...path, key], old.get(key), own.get(key), other.get(key), outcome);
    if (value !== undefined) merged.set(key, value);
  }
  return merged;
}

function copyKeys(mine: string, theirs: string, paths: Path[]): string {
  const [target, source] = [parse(mine), parse(theirs)];
  try {
    for (const path of paths)
      if (source.hasIn(path)) target.setIn(path, source.getIn(path, true));
      else target.deleteIn(path);
    return target.toString({ lineWidth: 0, flowCollectionPadding: /: [[{] /.test(mine) });
  } catch {
    // The path leads through an alias, or to its anchor.
    return "";
  }
}

function readValue(text: string): unknown {
  const document = parse(text);
  try {
    JSON.stringify(document.toJS());
    return document.errors.length > 0 ? undefined : document.toJS({ mapAsMap: true });
  } catch {
    // An alias has no anchor, or contains itself.
    return undefined;
  }
}

function parse(text: string): Document {
  return parseDocument(text, { schema: "failsafe" });
}

function isMapping(value: unknown): value is Mapping {
  return value instanceof Map;
}

function isSame(a: unknown, b: unknown): boolean {
  if (isMapping(a) && isMapping(b)) return a.size === b.size && [...a].every(([key, own]) => isSame(own, b.get(key)));
  if (Array.isArray(a) && Array.isArray(b)) return a.length === b.length && a.every((own, at) => isSame(own, b[at]));
  return a === b;
}
