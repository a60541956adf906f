import { useCall } from "../api/useCall";
import { Warnings } from "../ui/Loaded";
import { Prose } from "../ui/marks";
import { linkTo } from "../ui/route";

/** Says whether the cluster survives each single machine. It is a note, so it does not look like a problem. */
export function SurvivalNote() {
  const survival = useCall("Api/Examine", { quick: true }, 15_000).data?.survival;
  return survival ? (
    <p class="muted">
      <Prose text={`Forecast: ${survival.summary.replace(/ \(`orc doctor[^`]*`\)/, "")}.`} />{" "}
      <a href={linkTo("machines")}>Each machine's page</a> has its own.
    </p>
  ) : null;
}

/** Names what the drain of a node would stop, and which data it would move. */
export function DrainStops({ nodeId, leavesVolumes }: { nodeId: string; leavesVolumes: boolean }) {
  const { data } = useCall("Api/ForecastDrain", { nodes: [nodeId], leavesVolumes, checks: true }, 0);
  return <Warnings texts={data ? [...data.refusals, ...data.stops, ...data.warnings] : []} />;
}
