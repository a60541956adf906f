const assignment =
  /^([ \t]*(?:export[ \t]+)?([^\s=:#]+)[ \t]*[=:][ \t]*)("(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|(?:(?! +#)[^\r\n])*)/gms;
const escapes: Record<string, string> = { n: "\n", r: "\r", t: "\t" };

/** Reads the text of a .env. The references of one variable to another stay as they are written. */
export function readVariables(text: string): Map<string, string> {
  return new Map([...text.matchAll(assignment)].map(([, , name = "", value = ""]) => [name, unquote(value)]));
}

/** Changes the assignment that counts, which is the last one, or adds a line. */
export function putVariable(text: string, name: string, value: string): string {
  const found = findAssignment(text, name);
  if (!found) return `${text}${/[^\n]$/.test(text) ? "\n" : ""}${name}=${quote(value)}\n`;
  return text.slice(0, found.index) + found[1] + quote(value) + text.slice(found.index + found[0].length);
}

/** Replaces the assignment that counts by that of another text, as it is written there. */
export function copyVariable(text: string, name: string, source: string): string {
  const [found, wanted] = [findAssignment(text, name), findAssignment(source, name)];
  return found && wanted ? text.slice(0, found.index) + wanted[0] + text.slice(found.index + found[0].length) : text;
}

function findAssignment(text: string, name: string): RegExpExecArray | undefined {
  return [...text.matchAll(assignment)].findLast((match) => match[2] === name);
}

function unquote(written: string): string {
  if (/^'.*'$/s.test(written)) return written.slice(1, -1).replaceAll("\\'", "'");
  if (!/^".*"$/s.test(written)) return written.trimEnd().replaceAll("$$", "$");
  return written.slice(1, -1).replace(/\\([nrt"\\$])|\$\$/g, (_, letter = "$") => escapes[letter] ?? letter);
}

function quote(value: string): string {
  if (/^[\w@%+=:,./()-]+$/.test(value)) return value;
  return `"${value
    .replace(/["\\$]/g, "\\$&")
    .replaceAll("\n", "\\n")
    .replaceAll("\r", "\\r")}"`;
}
