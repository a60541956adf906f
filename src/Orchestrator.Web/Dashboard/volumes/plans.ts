import type { Message, RequestOf } from "../api/types";
import type { Values } from "../ui/Form";
import { splitCommand, toFlags } from "../ui/words";

export const usualHours = 6;

/** Empty credentials keep those that the cluster has. */
export function readPlan(values: Values): RequestOf<"Api/ScheduleBackups"> {
  const { place = "", at = "", keep, endpoint, region, password = "", again = "" } = values;
  const [accessKey, secretKey, sessionToken] = [values.accessKey, values.secretKey, values.sessionToken].map((text) =>
    text?.trim(),
  );
  if (password !== again) throw new Error("the two passwords differ");
  if (!accessKey !== !secretKey) throw new Error("the access key needs both its id and its secret");
  if (sessionToken && !secretKey) throw new Error("the session token needs the key that it belongs to");
  const plan = {
    place: place.trim(),
    schedule: at
      .trim()
      .toLowerCase()
      .replace(/^[a-z]/, "@$&"),
    keep: Number(keep),
    keepWeekly: Number(values.keepWeekly ?? 0),
    keepMonthly: Number(values.keepMonthly ?? 0),
    endpoint,
    region,
  };
  return { plan, password, accessKey, secretKey, sessionToken };
}

export function readClusterPlan(values: Values): RequestOf<"Api/ScheduleBackups"> {
  const { plan, ...credentials } = readPlan(values);
  const stateOnly = !!values.stateOnly;
  const incremental = !stateOnly && !!values.incremental;
  return { ...credentials, stateOnly, plan: { ...plan, everything: !stateOnly, incremental } };
}

export function readSchedule(volume: string, node: string, values: Values): RequestOf<"Api/ScheduleVolumeBackups"> {
  const { plan, ...credentials } = readPlan(values);
  const [before, after] = [splitCommand(values.before ?? ""), splitCommand(values.after ?? "")];
  const timeoutMs = `${Math.round((Number(values.hours) || usualHours) * 3_600_000)}`;
  const { service, stop } = values;
  const incremental = !!values.incremental;
  return {
    ...credentials,
    schedule: { volume, node, record: { plan }, before, after, service, stop: !!stop, timeoutMs, incremental },
  };
}

export function deletesBackups(values: Values, plan?: Message<"BackupPlan">): boolean {
  if (!plan || !values.keep) return false;
  return (["keep", "keepWeekly", "keepMonthly"] as const).some((name) => Number(values[name] ?? 0) < (plan[name] ?? 0));
}

/** Returns a text such as "14, 8 weekly, 12 monthly". */
export function describeKept({ keep, keepWeekly, keepMonthly }: Values): string {
  return [keep, Number(keepWeekly) && `${keepWeekly} weekly`, Number(keepMonthly) && `${keepMonthly} monthly`]
    .filter(Boolean)
    .join(", ");
}

export function showPlan(plan?: Message<"BackupPlan">): Values {
  const { place = "", schedule = "daily", keep = 14, endpoint = "", region = "" } = plan ?? {};
  const scope = plan?.everything && { incremental: plan.incremental ? "on" : "" };
  const periods = { keepWeekly: `${plan?.keepWeekly || ""}`, keepMonthly: `${plan?.keepMonthly || ""}` };
  return { place, at: schedule.replace(/^@/, ""), keep: `${keep}`, ...periods, endpoint, region, ...scope };
}

/** The commands before and after a backup often have a password, so they stay out, too. */
export function toPlanWords(values: Values): string[] {
  const { place, at, keep, region, service, stop, hours } = values;
  const hide = (text = "") => text.replace(/\/\/.*@/, "//");
  return [
    hide(place) || "PLACE",
    ...toFlags({
      at: at?.replace(/^@/, ""),
      keep,
      "keep-weekly": values.keepWeekly,
      "keep-monthly": values.keepMonthly,
      endpoint: hide(values.endpoint),
      region,
      "access-key": values.accessKey && "ID",
      "secret-key-file": values.secretKey && "FILE",
      "session-token-file": values.sessionToken && "FILE",
      before: values.before && "COMMAND",
      after: values.after && "COMMAND",
      service,
      stop: !!stop,
      "state-only": !!values.stateOnly,
      incremental: !!values.incremental,
      timeout: Number(hours) && Number(hours) !== usualHours ? `${Math.round(Number(hours) * 60)}m` : "",
    }),
  ];
}

/** A dialog sends the whole plan, so it would replace the one that a colleague has set meanwhile. */
export function refuseChanged(seen?: Message<"BackupPlan">, present?: Message<"BackupPlan">): void {
  if (JSON.stringify(seen) !== JSON.stringify(present))
    throw new Error("the schedule has changed meanwhile; close this dialog, and look again");
}
