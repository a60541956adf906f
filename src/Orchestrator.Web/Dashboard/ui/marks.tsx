import type { ComponentChildren } from "preact";
import { nowMs } from "../api/client";
import { Store } from "../api/Store";
import { formatCommand, formatDuration, formatTime, shortenFiles, shortenImages, showControls } from "./format";

export type Tone = "good" | "warn" | "bad" | "info" | "idle";

const seconds = new Store(0);
setInterval(() => seconds.set(seconds.value + 1), 1000);

export function Badge({ tone, children }: { tone: Tone; children: ComponentChildren }) {
  return <span class={`badge ${tone}`}>{children}</span>;
}

export function Meter({ share, children }: { share: number; children?: ComponentChildren }) {
  return (
    <span class="meter">
      {children}
      <span>
        <span class={share > 0.9 ? "bad" : "info"} style={{ width: `${Math.min(1, share || 0) * 100}%` }} />
      </span>
    </span>
  );
}

export function Ago({ ms }: { ms?: number | string }) {
  seconds.use();
  const age = nowMs() - Number(ms);
  if (!Number(ms)) return <>–</>;
  return (
    <time title={formatTime(Number(ms))}>
      {age < -5000 ? `in ${formatDuration(age)}` : `${formatDuration(age)} ago`}
    </time>
  );
}

/** Shows a sentence of the servers, in which commands stand between backticks. */
export function Prose({ text }: { text: string }) {
  return (
    <>
      {showControls(text)
        .replace(/(?<!\.)\.\.$/, ".")
        .split("`")
        .map((part, index) => (index % 2 ? <code key={index}>{part}</code> : part))}
    </>
  );
}

export function Command({ words }: { words: string[] }) {
  return <code class="command">{formatCommand(words)}</code>;
}

/** Shows changes of the form "field: old -> new". */
export function Diff({ lines }: { lines: string[] }) {
  return (
    <ul class="diff">
      {lines
        .map((line) => shortenFiles(shortenImages(showControls(line))))
        .map((line) => {
          const [, field, before, after] = /^((?:[\w./ -]+: )+)(.*?) -> (.*)$/s.exec(line) ?? [];
          return (
            <li key={line}>
              {field ? (
                <>
                  {field}
                  <del class="bad">{before}</del> → <ins class="good">{after}</ins>
                </>
              ) : (
                line
              )}
            </li>
          );
        })}
    </ul>
  );
}
