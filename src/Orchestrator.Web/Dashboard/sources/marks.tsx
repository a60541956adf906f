import type { Message } from "../api/types";
import { showControls } from "../ui/format";
import { Badge } from "../ui/marks";
import { linkTo } from "../ui/route";
import type { State } from "./states";

export function StateBadge({ state: [tone, word] }: { state: State }) {
  return <Badge tone={tone}>{word}</Badge>;
}

/** Strangers write these texts, so each is isolated, and cannot reorder the words around it. */
export function Commit({ commit }: { commit?: Message<"GitCommit"> }) {
  if (!commit) return <>–</>;
  return (
    <span class="commit">
      <code title={commit.id}>{showControls(commit.tag) || commit.id.slice(0, 8)}</code>{" "}
      <bdi>{showControls(commit.subject)}</bdi>{" "}
      <small>
        by <bdi title={showControls(commit.author)}>{showControls(commit.author.replace(/(?<=.) <.*$/s, ""))}</bdi>
      </small>
    </span>
  );
}

export function RunLink({ source, run }: { source: string; run: number }) {
  return <a href={linkTo(`runs/${source}/${run}`)}>Run {run}</a>;
}

/** Names the run and the commit for which something was done. */
export function Origin({ origin }: { origin?: Message<"GitOrigin"> }) {
  if (!origin) return null;
  return (
    <p>
      <RunLink source={origin.source} run={origin.run} /> <Commit commit={origin.commit} />
    </p>
  );
}
