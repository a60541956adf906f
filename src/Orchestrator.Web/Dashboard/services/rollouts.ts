import type { Service } from "../api/cluster";
import type { Message } from "../api/types";
import { formatCount, formatPercent } from "../ui/format";
import type { Tone } from "../ui/marks";

export type Report = Message<"RolloutReport">;
export type Traffic = Message<"VersionTraffic">;

export function describeRollout({ rollout, version }: Service): string {
  if (rollout?.state === "ROLLOUT_CANARY") return `Version ${version} awaits your decision`;
  if (rollout?.state === "ROLLOUT_PAUSED" || rollout?.held) return `The rollout of version ${version} is paused`;
  return rollout?.rolledBack ? `The service returns to version ${version}` : `Version ${version} is being rolled out`;
}

/** Puts the server's verdict on the requests into words. */
export function describeVerdict({ verdict, requestsLeast }: Report): [Tone, string] {
  switch (verdict) {
    case "TRAFFIC_VERDICT_NO_ROUTE":
      return ["idle", "This service has no HTTP route, so its errors and its latency are not measured."];
    case "TRAFFIC_VERDICT_NO_TRAFFIC":
      return ["idle", "The new version gets no requests before it takes over, so there is nothing to compare."];
    case "TRAFFIC_VERDICT_MORE_ERRORS":
      return ["bad", "The new version fails more often than the old one."];
    case "TRAFFIC_VERDICT_SLOWER":
      return ["warn", "The new version takes more than twice as long as the old one."];
    case "TRAFFIC_VERDICT_ALIKE":
      return ["good", "The new version is not clearly worse than the old one."];
    default:
      return ["idle", `There are too few requests to judge. Each version needs ${requestsLeast}.`];
  }
}

export function describeReplicas({ ready, serving }: Traffic): string {
  if (ready === 0) return "none ready";
  return `${formatCount(serving || ready, "replica")} ${serving ? "with" : "without"} traffic`;
}

export function describeErrors({ errors, requests }: Traffic): string {
  return Number(requests) ? `${errors} (${formatPercent(Number(errors) / Number(requests))})` : "–";
}

/** A higher number than the present one belongs to a version that was aborted or undone, so it is never proposed. */
export function proposeVersion({ earlier, present }: Report): Message<"EarlierVersion"> | undefined {
  const older = earlier.filter(({ version }) => version < (present?.version ?? 0));
  return older.find(({ good, usual }) => good || usual);
}
