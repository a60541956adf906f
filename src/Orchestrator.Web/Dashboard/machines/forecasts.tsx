import { useCall } from "../api/useCall";
import { Warnings } from "../ui/Loaded";
import { Prose } from "../ui/marks";

/** Says whether the cluster survives each single machine. It is a note, so it does not look like a problem. */
export function SurvivalNote() {
  const survival = useCall("Api/Examine", { quick: true }, 15_000).data?.survival;
  return survival ? (
    <p class="muted">
      <Prose text={`Forecast: ${survival.summary}.`} />
    </p>
  ) : null;
}

/** Names what the drain of a node would stop. */
export function DrainStops({ nodeId }: { nodeId: string }) {
  return <Warnings texts={useCall("Api/ForecastDrain", { nodes: [nodeId] }, 0).data?.stops ?? []} />;
}
