import { callApi, nowMs } from "../api/client";
import { usePoll } from "../api/useCall";
import { QueryTime, useQueryTime } from "../ui/filters";
import { formatBytes, formatLatency, formatNumber, formatPercent } from "../ui/format";
import { Empty, Loaded, Warnings } from "../ui/Loaded";
import { Card } from "../ui/layout";
import { routeStore, setQuery } from "../ui/route";
import { Chart } from "./Chart";
import { type ChartKind, isFlat, type Limits, type Period } from "./plots";

const kinds = {
  cpu: { title: "CPU", lines: [["cpu", "cores"]], format: formatNumber, least: 0.01, quiet: 0.005 },
  memory: { title: "Memory", lines: [["memory", "used"]], format: formatBytes, least: 1 << 20 },
  network: {
    title: "Network per second",
    lines: [
      ["received", "in"],
      ["sent", "out"],
    ],
    format: formatBytes,
    least: 1024,
    quiet: 1024,
  },
  disk: {
    title: "Disk per second",
    lines: [
      ["read", "read"],
      ["written", "written"],
    ],
    format: formatBytes,
    least: 1024,
    quiet: 1024,
  },
  space: { title: "Disk space", lines: [["disk", "used"]], format: formatPercent, least: 1 },
  requests: {
    title: "Requests per second",
    lines: [
      ["requests", "all"],
      ["errors", "errors"],
    ],
    format: formatNumber,
    least: 1,
    quiet: 0,
  },
  latency: {
    title: "Latency",
    lines: [
      ["median", "median"],
      ["p99", "p99"],
    ],
    format: formatLatency,
    least: 0.001,
    quiet: 0,
  },
  restarts: {
    title: "Restarts",
    lines: [
      ["restarts", "all"],
      ["oomKills", "out of memory"],
    ],
    format: formatNumber,
    least: 2,
    quiet: 0,
    isCount: true,
  },
} satisfies Record<string, ChartKind>;
const minutes = new Map([
  ["15m", 15],
  ["1h", 60],
  ["6h", 360],
  ["24h", 1440],
  ["7d", 10_080],
  ["14d", 20_160],
]);

interface Props {
  subject: string;
  shown: (keyof typeof kinds)[];
  title?: string;
  limits?: Limits;
  /** The applies of this stack are marked. */
  stack?: string;
}

export function Charts({ subject, shown, title = "History", limits, stack }: Props) {
  const { range = "15m" } = routeStore.use().query;
  const until = useQueryTime("until");
  const result = usePoll(`${subject} ${range} ${until}`, 7500, async (signal) => {
    const untilMs = until || nowMs();
    const sinceMs = untilMs - (minutes.get(range) ?? 15) * 60_000;
    const [series, appliesMs] = await Promise.all([
      callApi("Histories/ReadMetrics", { subject, sinceMs: `${sinceMs}`, untilMs: `${until}` }, signal),
      stack ? readApplies(stack, until, signal) : [],
    ]);
    return { ...series, sinceMs, untilMs, appliesMs };
  });
  const ranges = [...minutes.keys()].map((name) => (
    <button type="button" key={name} aria-pressed={name === range} onClick={() => setQuery({ range: name })}>
      {name}
    </button>
  ));
  return (
    <Card
      title={title}
      actions={
        <>
          <QueryTime label="Until" name="until" />
          <div class="segments">{ranges}</div>
        </>
      }
    >
      <Loaded result={result}>
        {(period) => (
          <>
            <Warnings texts={period.warnings} />
            {period.points.length === 0 ? (
              <Empty>Nothing was measured in this time. New values arrive every 15 seconds.</Empty>
            ) : (
              <Plots shown={shown.map((name) => kinds[name])} period={period} limits={limits} />
            )}
          </>
        )}
      </Loaded>
    </Card>
  );
}

function Plots({ shown, period, limits }: { shown: ChartKind[]; period: Period; limits?: Limits }) {
  const showsFlat = !!routeStore.use().query.flat;
  const flat = showsFlat ? [] : shown.filter((kind) => isFlat(kind, period));
  const hasApplies = period.appliesMs.some((ms) => ms >= period.sinceMs);
  return (
    <>
      <div class="charts">
        {shown
          .filter((kind) => !flat.includes(kind))
          .map((kind) => (
            <Chart key={kind.title} kind={kind} period={period} limits={limits} />
          ))}
      </div>
      {(flat.length > 0 || hasApplies) && (
        <div class="row spread foot">
          <small>{hasApplies && "Dashed upright lines mark applies of the stack."}</small>
          {flat.length > 0 && (
            <small class="row">
              Near zero: {flat.map((kind) => kind.title).join(", ")}
              <button type="button" class="quiet" onClick={() => setQuery({ flat: 1 })}>
                Show these
              </button>
            </small>
          )}
        </div>
      )}
    </>
  );
}

async function readApplies(stack: string, untilMs: number, signal: AbortSignal): Promise<number[]> {
  const request = { stacks: [stack], kinds: ["EVENT_KIND_APPLY" as const], untilMs: `${untilMs}`, limit: 50 };
  return (await callApi("Histories/ListEvents", request, signal)).events.map(({ atMs }) => Number(atMs));
}
