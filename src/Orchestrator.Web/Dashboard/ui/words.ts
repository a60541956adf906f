/** Makes the options of a command. Empty values are left out, `true` is a switch, and a list repeats its option. */
export function toFlags(options: Record<string, string | boolean | string[] | undefined>): string[] {
  return Object.entries(options).flatMap(([name, value]) => {
    if (Array.isArray(value)) return value.flatMap((item) => [`--${name}`, item]);
    if (value === true) return [`--${name}`];
    return value ? [`--${name}`, value] : [];
  });
}

export function splitList(text = ""): string[] {
  return text.split(/[\s,]+/).filter(Boolean);
}

/** Splits a command line by the rules of `orc`: with quotes and backslashes, and without a shell. */
export function splitCommand(text: string): string[] {
  const word = /(?:[^\s'"\\]|\\.|'[^']*'|"(?:[^"\\]|\\.)*")+/gs;
  const quoted = /\\(.)|'([^']*)'|"((?:[^"\\]|\\.)*)"/gs;
  if (text.replace(word, "").trim()) throw new Error("a quote is not closed");
  const operator = /[;&|<>]/.exec(text.replace(quoted, ""))?.[0];
  if (operator) throw new Error(`the command runs without a shell, so '${operator}' has no effect; write sh -c '...'`);
  const plain = (escaped: string) => ({ n: "\n", t: "\t" })[escaped] ?? escaped;
  const unquote = (_: string, escaped?: string, single?: string, double?: string) =>
    single ?? double?.replace(/\\(.)/gs, (_, inner) => plain(inner)) ?? plain(escaped ?? "");
  return (text.match(word) ?? []).map((found) => found.replace(quoted, unquote));
}

export function encodeBase64(bytes: Uint8Array): string {
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
}
