import { callApi, nowMs } from "../api/client";
import { usePoll } from "../api/useCall";
import { QueryTime, useQueryTime } from "../ui/filters";
import { formatBytes, formatLatency, formatNumber, formatPercent } from "../ui/format";
import { Empty, Loaded, Warnings } from "../ui/Loaded";
import { Card } from "../ui/layout";
import { routeStore, setQuery } from "../ui/route";
import { Chart, type ChartKind } from "./Chart";

const kinds = {
  cpu: { title: "CPU", lines: [["cpu", "cores"]], format: formatNumber, least: 0.01 },
  memory: { title: "Memory", lines: [["memory", "used"]], format: formatBytes, least: 1 << 20 },
  network: {
    title: "Network per second",
    lines: [
      ["received", "in"],
      ["sent", "out"],
    ],
    format: formatBytes,
    least: 1024,
  },
  disk: {
    title: "Disk per second",
    lines: [
      ["read", "read"],
      ["written", "written"],
    ],
    format: formatBytes,
    least: 1024,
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
  },
  latency: {
    title: "Latency",
    lines: [
      ["median", "median"],
      ["p99", "p99"],
    ],
    format: formatLatency,
    least: 0.001,
  },
  restarts: {
    title: "Restarts",
    lines: [
      ["restarts", "all"],
      ["oomKills", "out of memory"],
    ],
    format: formatNumber,
    least: 2,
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

export function Charts({
  subject,
  shown,
  title = "History",
}: {
  subject: string;
  shown: (keyof typeof kinds)[];
  title?: string;
}) {
  const { range = "15m" } = routeStore.use().query;
  const until = useQueryTime("until");
  const result = usePoll(`${subject} ${range} ${until}`, 7500, async (signal) => {
    const untilMs = until || nowMs();
    const sinceMs = untilMs - (minutes.get(range) ?? 15) * 60_000;
    return {
      ...(await callApi("Histories/ReadMetrics", { subject, sinceMs: `${sinceMs}`, untilMs: `${until}` }, signal)),
      sinceMs,
      untilMs,
    };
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
              <div class="charts">
                {shown.map((name) => (
                  <Chart key={name} kind={kinds[name]} period={period} />
                ))}
              </div>
            )}
          </>
        )}
      </Loaded>
    </Card>
  );
}
