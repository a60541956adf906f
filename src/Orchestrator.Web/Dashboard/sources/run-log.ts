import { showControls } from "../ui/format";

export const linesMost = 5000;
const lineLength = 2000;

/** The newest lines of a log. The limits keep a noisy build from slowing the page down. */
export interface RunLog {
  lines: string[];
  /** The beginning of a line whose end has not come yet. */
  rest: string;
  dropped: number;
}

export const emptyLog: RunLog = { lines: [], rest: "", dropped: 0 };

export function append(log: RunLog, text: string): RunLog {
  const added = (log.rest + text).split("\n");
  const rest = added.pop()?.slice(0, lineLength + 1) ?? "";
  const lines = [...log.lines, ...added.map(formatLine)];
  return { lines: lines.slice(-linesMost), rest, dropped: log.dropped + Math.max(0, lines.length - linesMost) };
}

export function linesOf(log: RunLog): string[] {
  return log.rest ? [...log.lines, formatLine(log.rest)] : log.lines;
}

function formatLine(line: string): string {
  return showControls(line.slice(0, lineLength)) + (line.length > lineLength ? "…" : "");
}
