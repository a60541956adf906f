import type { Message } from "../api/types";

export type Alert = Message<"Alert"> & { finding: Message<"Finding"> };

export interface Group {
  cause: Alert;
  effects: Alert[];
  /** Further outages of the same stack, if they are too many for a row each. */
  alike?: Group[];
}

const weights: Message<"AlertWeight">[] = ["ALERT_WEIGHT_OUTAGE", "ALERT_WEIGHT_FAULT", "ALERT_WEIGHT_RISK"];
const causesAtFirst = 4;
const effectsAtFirst = 3;
const maxOutagesOfStack = 3;

export function isOutage(alert: Alert): boolean {
  return alert.weight === "ALERT_WEIGHT_OUTAGE";
}

/** Puts effects under their causes. A page may have left a cause out, and then its effects stand by their own weight. */
export function groupAlerts(all: Message<"Alert">[]): Group[] {
  const alerts = all.filter((alert): alert is Alert => !!alert.finding);
  const keys = new Set(alerts.map((alert) => alert.key).filter(Boolean));
  const byCause = Map.groupBy(alerts, (alert) => (keys.has(alert.causeKey) ? alert.causeKey : undefined));
  return (byCause.get(undefined) ?? [])
    .map((cause) => ({ cause, effects: byCause.get(cause.key) ?? [] }))
    .sort((a, b) => weights.indexOf(a.cause.weight) - weights.indexOf(b.cause.weight));
}

/** Gives many outages of one stack a single row, in the place of the first. */
export function foldOutages(groups: Group[]): Group[] {
  const stackOf = ({ cause }: Group) => (isOutage(cause) && !cause.silenced && cause.finding.stack) || "";
  const byStack = Map.groupBy(groups, stackOf);
  return groups.flatMap((group) => {
    const [first, ...alike] = byStack.get(stackOf(group)) ?? [];
    if (!stackOf(group) || alike.length < maxOutagesOfStack) return [group];
    return group === first ? [{ ...group, alike }] : [];
  });
}

/** Returns the number of groups that are shown before the user asks for all. */
export function countShown(groups: Group[]): number {
  return Math.max(causesAtFirst, groups.filter(({ cause }) => isOutage(cause)).length);
}

/** Splits the effects of one cause. The summary of the folded ones still names each outage. */
export function splitEffects(effects: Alert[]): { shown: Alert[]; folded: Alert[]; summary: string } {
  const shown = effects.filter(isOutage).slice(0, effectsAtFirst);
  const folded = effects.filter((effect) => !shown.includes(effect));
  const down = [...new Set(folded.filter(isOutage).map(({ finding }) => finding.about))];
  const count = `${folded.length}${shown.length ? " more" : ""} effect${folded.length === 1 ? "" : "s"}`;
  return { shown, folded, summary: down.length ? `${count}, with outages of ${down.join(", ")}` : count };
}
