import type { Message } from "../api/types";
import type { Values } from "../ui/Form";
import { formatGrants } from "../ui/format";

export const roles = ["USER_ROLE_VIEWER", "USER_ROLE_OPERATOR", "USER_ROLE_DEPLOYER", "USER_ROLE_OWNER"] as const;
export const wholeCluster = "*";
export const otherStack = "+";

/** A missing choice becomes a name that no stack can have, because an empty one would mean the whole cluster. */
export function readGrants(values: Values): Message<"Grant">[] {
  const rows = Object.keys(values).flatMap((name) => /^stack(\d+)$/.exec(name)?.[1] ?? []);
  return rows.map((row) => {
    const chosen = values[`stack${row}`];
    const named = (chosen === otherStack ? values[`other${row}`]?.trim() : chosen) || "STACK";
    return {
      stack: chosen === wholeCluster ? "" : named,
      role: roles.find((known) => known === values[`role${row}`]) ?? roles[0],
      logs: !!values[`logs${row}`],
      shell: !!values[`shell${row}`],
      secrets: !!values[`secrets${row}`],
    };
  });
}

export function toRoleFlags(values: Values): string[] {
  return readGrants(values).flatMap((grant) => ["--role", formatGrants([grant])]);
}
