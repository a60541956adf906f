import type { Message } from "../api/types";
import { entriesOf, type Level, wordOf } from "../services/isolation";
import type { Values } from "../ui/Form";

export type Demands = Message<"Demands">;

/** The name of the policy for all stacks. */
export const allStacks = "*";

export function showDemands(demands?: Demands) {
  const egress = entriesOf(demands?.egress).join(", ");
  return { isolation: wordOf(demands?.isolation), previews: wordOf(demands?.previews), egress };
}

export function describeDemands(demands?: Demands): string[] {
  return Object.entries(showDemands(demands))
    .filter(([name, value]) => value !== (name === "egress" ? "" : "none"))
    .map(([name, value]) => `${name} ${value}`)
    .concat(demands?.exempt ? ["exempt"] : []);
}

/** Returns the request and the flags for the fields that the user has edited. A colleague may change the others. */
export function readDemands(values: Values, shown: Values = {}) {
  const { isolation, previews, egress } = Object.fromEntries(
    Object.entries(values).filter(([name, value]) => value !== shown[name]),
  );
  const levelOf = (word?: string) => (word ? (`ISOLATION_${word.toUpperCase()}` as Level) : undefined);
  const list = egress === undefined ? undefined : (egress.match(/[^\s,]+/g) ?? ["any"]).join(",");
  const allowed = list === "none" ? [] : list?.split(",");
  return {
    flags: Object.entries({ isolation, previews, egress: list }).flatMap(([name, value]) =>
      value ? [`--${name}`, value] : [],
    ),
    change: {
      isolation: levelOf(isolation),
      previews: levelOf(previews),
      ...(list === "any" ? { removesEgress: true } : { egress: allowed && { allowed } }),
    },
  };
}
