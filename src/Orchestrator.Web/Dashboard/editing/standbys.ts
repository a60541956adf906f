import { entriesOf, putValue, readValue, valueAt } from "./yamlEdits";

/** Gives a volume a standby that takes over by itself. The volume has the name that it has in the cluster. */
export function addStandby(compose: string, stack: string, volume: string): string {
  const found = entriesOf(valueAt(readValue(compose), ["volumes"])).find(
    ([key, settings]) => (valueAt(settings, ["name"]) ?? `${stack}_${key}`) === volume,
  );
  if (!found) throw new Error(`this file does not declare the volume ${volume}, so add \`x-orc-standby\` by hand`);
  return putValue(compose, ["volumes", found[0], "x-orc-standby"], { max_loss: "1m" });
}
