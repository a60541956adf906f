import { diffArrays, structuredPatch } from "diff";

/** These lines replace the lines of the base from `start` to before `end`. */
interface Edit {
  start: number;
  end: number;
  lines: string[];
}

// Two large files without common lines would block the page.
const patience = { maxEditLength: 2000 };

/** Joins two edits of one text. Where both have changed the same lines differently, mine stay and count as a clash. */
export function mergeTexts(
  base: string,
  mine: string,
  theirs: string,
  isWanted = (_old: string[], _next: string[]) => true,
): { text: string; clashes: number } {
  const lines = base.split("\n");
  const own = editsOf(lines, mine.split("\n"));
  const others = editsOf(lines, theirs.split("\n"))
    .filter((other) => isWanted(lines.slice(other.start, other.end), other.lines))
    .filter((other) => !own.some((edit) => isSame(edit, other)));
  const taken = others.filter((other) => !own.some((edit) => other.start < edit.end && edit.start < other.end));
  let [merged, next]: [string[], number] = [[], 0];
  for (const edit of [...taken, ...own].sort((a, b) => a.start - b.start || a.end - b.end)) {
    merged = merged.concat(lines.slice(next, edit.start), edit.lines);
    next = edit.end;
  }
  return { text: merged.concat(lines.slice(next)).join("\n"), clashes: others.length - taken.length };
}

/** Returns the changed lines with "+" or "-" before them, and some lines around them. */
export function compareTexts(before: string, after: string): string[] {
  const patch = structuredPatch("", "", before, after, "", "", { context: 2, ...patience });
  if (!patch) return [" The files differ in too many lines to list them."];
  return patch.hunks.flatMap(({ newStart, lines }) => [
    `@line ${newStart}`,
    ...lines.filter((line) => !line.startsWith("\\")),
  ]);
}

function editsOf(base: string[], changed: string[]): Edit[] {
  const parts = diffArrays(base, changed, patience);
  if (!parts) return [{ start: 0, end: base.length, lines: changed }];
  const edits: Edit[] = [];
  let at = 0;
  for (const { added, removed, value } of parts) {
    const [start, last] = [at, edits.at(-1)];
    if (!added) at += value.length;
    if (!added && !removed) continue;
    const lines = added ? value : [];
    if (last?.end === start) Object.assign(last, { end: at, lines: last.lines.concat(lines) });
    else edits.push({ start, end: at, lines });
  }
  return edits.flatMap((edit) => splitByLine(edit, base));
}

// New values for neighbouring keys are separate edits, so that only the same key can clash.
function splitByLine(edit: Edit, base: string[]): Edit[] {
  const keyOf = (line = "") => line.split(/[:=]/)[0];
  const { start, end, lines } = edit;
  if (lines.length !== end - start || lines.some((line, at) => keyOf(line) !== keyOf(base[start + at]))) return [edit];
  return lines.map((line, at) => ({ start: start + at, end: start + at + 1, lines: [line] }));
}

function isSame(a: Edit, b: Edit): boolean {
  return a.start === b.start && a.end === b.end && a.lines.join("\n") === b.lines.join("\n");
}
