import type { Message } from "../api/types";
import { useCall } from "../api/useCall";
import { Advice } from "../ui/Advice";
import { Loaded, Notice, Warnings } from "../ui/Loaded";
import { Card } from "../ui/layout";
import { Badge, Command, Prose, type Tone } from "../ui/marks";
import { linkTo } from "../ui/route";
import { actionColumn, type Column, Table, textColumn } from "../ui/Table";
import { AddStandby } from "../volumes/CopyActions";

type Fate = Message<"ServiceFate">;

const fates: Record<Fate["fate"], [Tone, string]> = {
  FATE_STAYS: ["good", "Stays"],
  FATE_MOVES: ["good", "Moves"],
  FATE_FAILS_OVER: ["info", "Fails over"],
  FATE_WAITS: ["warn", "Lacks replicas"],
};

/** Tells what the loss of a machine would do to each service, and what would prevent that. */
export function LossForecast({ hostname }: { hostname: string }) {
  const result = useCall("Api/ForecastLoss", { machines: [hostname] }, 15_000);
  const volumes = useCall("Api/ListVolumes", {}, 15_000).data?.volumes ?? [];
  const tying = ({ service, fate }: Fate) =>
    volumes.filter((one) => fate === "FATE_WAITS" && one.hostname === hostname && one.services.includes(service));
  const columns: Column<Fate>[] = [
    textColumn(
      "Service",
      ({ service }) => service,
      ({ service }) => linkTo(`services/${service}`),
    ),
    { title: "Result", sort: ({ remaining }) => remaining, cell: (fate) => <Outlook fate={fate} /> },
    { title: "Remedy", cell: ({ remedy }) => (remedy ? <Advice text={remedy} /> : "–") },
    actionColumn((fate) => tying(fate).map((volume) => <AddStandby key={volume.name} volume={volume} isNamed />)),
  ];
  return (
    <Card title="If this machine were lost" actions={<Command words={["doctor", "--without", hostname]} />}>
      <Loaded result={result}>
        {({ survives, summary, services, concerns }) => (
          <>
            <Notice tone={survives ? "good" : "warn"}>
              <Prose text={`Forecast: ${summary}.`} />
            </Notice>
            <Warnings texts={concerns.map(({ problem, remedy }) => [problem, remedy].filter(Boolean).join("; "))} />
            <Table
              rows={services.filter(({ fate }) => fate !== "FATE_STAYS")}
              columns={columns}
              keyOf={({ service }) => service}
              sortBy="Result"
              empty="No service would have to leave it."
            />
          </>
        )}
      </Loaded>
    </Card>
  );
}

function Outlook({ fate: { fate, remaining, nodes, reason } }: { fate: Fate }) {
  const [tone, label] = fate === "FATE_WAITS" && remaining === 0 ? (["bad", "Stops"] as const) : fates[fate];
  return (
    <>
      <Badge tone={tone}>{label}</Badge> {nodes.length > 0 && `to ${nodes.join(", ")}`}
      <small class="detail">
        <Prose text={reason} />
      </small>
    </>
  );
}
