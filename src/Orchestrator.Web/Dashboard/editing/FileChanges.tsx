import { useMemo } from "preact/hooks";
import { showControls } from "../ui/format";
import { compareTexts } from "./merge";
import { type Files, listChanged } from "./project";

const marks: Record<string, string> = { "+": "good", "-": "bad", "@": "muted" };

export function FileChanges({ before, after }: { before: Files; after: Files }) {
  const compare = (name: string) => [`@${name}`, ...compareTexts(before[name] ?? "", after[name] ?? "")];
  const lines = useMemo(() => listChanged(before, after).flatMap(compare), [JSON.stringify([before, after])]);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
    <pre class="source-text changes" tabIndex={0}>
      {lines.map((line, index) => (
        <span key={index} class={marks[line.charAt(0)]}>
          {showControls(line.replace(/^@/, ""))}
        </span>
      ))}
      {lines.length === 0 && "The files are equal."}
    </pre>
  );
}
