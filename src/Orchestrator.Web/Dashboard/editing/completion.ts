/** The part of JSON Schema that completion needs. */
export interface Schema {
  $ref?: string;
  description?: string;
  enum?: unknown[];
  type?: string | string[];
  anyOf?: Schema[];
  items?: Schema;
  properties?: Record<string, Schema>;
  patternProperties?: Record<string, Schema>;
  additionalProperties?: Schema | boolean;
  definitions?: Record<string, Schema>;
}

export interface Proposal {
  label: string;
  /** The text to insert. */
  apply: string;
  info?: string;
}

const item = Symbol("item");
type Step = string | typeof item;
type Level = { column: number; step: Step };

const keyPattern = /^("[^"]*"|'[^']*'|[^\s#{["'][^#]*?):(?:\s+|$)/;

/** Returns the keys or values that can follow the text. It reads indentation, because half-typed YAML does not parse. */
export function propose(root: Schema, before: string): Proposal[] {
  const lines = before.replace(/[\w.-]*$/, "").split("\n");
  const last = lines.pop() ?? "";
  const levels: Level[] = [];
  for (const line of lines) if (!/^\s*(#|$)/.test(line)) enter(levels, line);
  const { rest, hasKey } = enter(levels, last);
  const flow = followFlow(rest);
  if (!flow || last.endsWith(":")) return [];
  const schemas = [...levels.map(({ step }) => step), ...flow.steps].reduce(
    (found: Schema[], step) => found.flatMap((schema) => childrenOf(schema, step)).flatMap((one) => expand(root, one)),
    expand(root, root),
  );
  const wantsKey = flow.wantsKey ?? !hasKey;
  const all = schemas.flatMap((schema) => [...(wantsKey ? keysOf(root, schema) : []), ...valuesOf(schema)]);
  return [...new Map(all.map((proposal) => [proposal.label, proposal])).values()];
}

function enter(levels: Level[], line: string): { rest: string; hasKey: boolean } {
  const lead = /^ *(?:- +|-$)*/.exec(line)?.[0] ?? "";
  const leave = (isOver: (level: Level) => boolean) => {
    while (levels.length > 0 && isOver(levels.at(-1) as Level)) levels.pop();
  };
  for (const { index } of lead.matchAll(/-/g)) {
    // A list may stand in the column of its key.
    leave(({ column, step }) => column > index || (column === index && step === item));
    levels.push({ column: index, step: item });
  }
  leave(({ column }) => column >= lead.length);
  const [whole = "", key] = keyPattern.exec(line.slice(lead.length)) ?? [];
  if (key) levels.push({ column: lead.length, step: key.replace(/^["']|["']$/g, "") });
  return { rest: line.slice(lead.length + whole.length), hasKey: !!key };
}

/** Follows braces and brackets on one line. It returns nothing inside a comment, a quotation or a plain text. */
function followFlow(text: string): { steps: Step[]; wantsKey?: boolean } | undefined {
  if (text.trim() === "") return { steps: [] };
  if (!/^[{[]/.test(text) || !/[{[,:] *$/.test(text)) return undefined;
  const open: (Step | undefined)[] = [];
  for (const [token, key] of text.matchAll(/"[^"]*"|'[^']*'|([\w.-]+): |[{}[\],"'#]/g)) {
    if (["'", '"', "#"].includes(token)) return undefined;
    if (token === "{" || token === "[") open.push(token === "[" ? item : undefined);
    else if (token === "}" || token === "]") open.pop();
    else if ((key || token === ",") && open.at(-1) !== item) open.splice(-1, 1, key);
  }
  return { steps: open.filter((step) => step !== undefined), wantsKey: open.at(-1) === undefined };
}

function expand(root: Schema, schema: Schema): Schema[] {
  const named = schema.$ref ? root.definitions?.[schema.$ref.replace(/.*\//, "")] : undefined;
  return [schema, ...[...(named ? [named] : []), ...(schema.anyOf ?? [])].flatMap((inner) => expand(root, inner))];
}

function childrenOf(schema: Schema, step: Step): Schema[] {
  if (step === item) return schema.items ? [schema.items] : [];
  const { properties = {}, patternProperties = {}, additionalProperties } = schema;
  if (Object.hasOwn(properties, step)) return [properties[step] ?? {}];
  const matching = Object.entries(patternProperties).filter(([pattern]) => new RegExp(pattern).test(step));
  if (matching.length > 0) return matching.map(([, child]) => child);
  return typeof additionalProperties === "object" ? [additionalProperties] : [];
}

function keysOf(root: Schema, schema: Schema): Proposal[] {
  return Object.entries(schema.properties ?? {}).map(([label, child]) => ({
    label,
    apply: `${label}: `,
    info: expand(root, child).find(({ description }) => description)?.description,
  }));
}

function valuesOf(schema: Schema): Proposal[] {
  const types = [schema.type].flat();
  const values = schema.enum ?? (types.includes("boolean") && !types.includes("number") ? [true, false] : []);
  return values.map((value) => ({ label: `${value}`, apply: `${value}` }));
}
