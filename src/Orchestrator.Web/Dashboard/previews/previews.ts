import type { Message } from "../api/types";
import type { Tone } from "../ui/marks";

export type Preview = Message<"PreviewStatus">;

const tones: Record<string, Tone> = { running: "good", starting: "info", copying: "info", failing: "bad" };

export function stateOfPreview({ state }: Preview): [Tone, string] {
  return [tones[state] ?? "idle", state.replace(/^./, (first) => first.toUpperCase()) || "Unknown"];
}

export function isRemoved({ state }: Preview): boolean {
  return state === "removing";
}

/** Returns the previews of a stack, with the newest first and those that are being removed last. */
export function previewsOf(all: Preview[], parent: string): Preview[] {
  return all
    .filter((preview) => preview.parent === parent)
    .sort((a, b) => Number(isRemoved(a)) - Number(isRemoved(b)) || Number(b.createdMs) - Number(a.createdMs));
}

/** Strangers may write the files of a preview, so only the address of a web page becomes a link. */
export function showAddress(address: string): { text: string; link?: string } {
  const [, text] = /^https?:\/\/([\w.:-]+(?:\/\S*)?)$/.exec(address) ?? [];
  return text ? { text: text.replace(/\/$/, ""), link: address } : { text: address };
}

export function describeData({ hasData, awaited, state }: Preview): string {
  if (state === "removing") return awaited.length ? `waits for ${awaited.join(", ")}` : "its data is being deleted";
  return hasData ? "with a copy of the data" : "without copied data";
}
