import { useEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import { type Metric, pickMetric } from "../api/usage";
import { formatBytes, formatCount, formatTime } from "../ui/format";
import { type ChartKind, type Limits, type Marks, marksOf, type Period } from "./plots";

const colours = ["#5577ee", "#e0772c"];
const [danger, neutral] = ["#e0484d", "#8891a5"];
const height = 150;
const byteSteps = Array.from({ length: 50 }, (_, power) => 2 ** power);

export function Chart({ kind, period, limits }: { kind: ChartKind; period: Period; limits?: Limits }) {
  const marks = marksOf(kind, period, limits);
  const drawn = useRef(marks);
  drawn.current = marks;
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(null);
  const [pointedMs, setPointedMs] = useState(0);
  useEffect(() => {
    const element = box.current;
    if (!element) return;
    const created = new uPlot(
      optionsOf(kind, element, setPointedMs, () => drawn.current),
      [],
      element,
    );
    const sizes = new ResizeObserver(() => created.setSize({ width: element.clientWidth, height }));
    sizes.observe(element);
    plot.current = created;
    return () => {
      sizes.disconnect();
      created.destroy();
    };
  }, [kind]);
  useEffect(() => plot.current?.setData(dataOf(kind, period)), [kind, period, marks.limit]);
  const point = pointedMs ? period.points.find((known) => Number(known.atMs) === pointedMs) : period.points.at(-1);
  const shownValue = (metric: Metric) =>
    kind.isCount && !pointedMs
      ? period.points.reduce((sum, { values }) => sum + pickMetric(values, metric), 0)
      : point && pickMetric(point.values, metric);
  const isPast = point && (pointedMs > 0 || period.untilMs - Number(point.atMs) > 4 * Number(period.stepMs));
  return (
    <figure class="chart">
      <figcaption>
        <div class="row spread">
          <strong>{kind.title}</strong>
          <small>{isPast && formatTime(Number(point.atMs))}</small>
        </div>
        <div class="row">
          {kind.lines.map(([metric, label], index) => (
            <small key={metric}>
              <i style={{ background: colours[index] }} /> {label} <b>{kind.format(shownValue(metric))}</b>
            </small>
          ))}
          {marks.limit > 0 && (
            <small>
              <i class="limit" /> {limits?.label} <b>{kind.format(marks.limit)}</b>
            </small>
          )}
          {marks.kills > 0 && (
            <small>
              <i class="kill" /> <b>{formatCount(marks.kills, "kill")}</b>
            </small>
          )}
        </div>
      </figcaption>
      <div ref={box} style={{ height: `${height}px` }} aria-hidden="true" />
    </figure>
  );
}

// Every step gets a value or a gap, so that no line crosses a time without measurements.
function dataOf(kind: ChartKind, { points, stepMs, sinceMs, untilMs }: Period): uPlot.AlignedData {
  const step = Number(stepMs);
  const byTime = new Map(points.map((point) => [Number(point.atMs), point]));
  const first = Math.floor(sinceMs / step);
  const times = Array.from({ length: Math.floor(untilMs / step) - first + 1 }, (_, index) => (first + index) * step);
  const zero = kind.isCount ? null : 0;
  const line = (metric: Metric, part: "values" | "peaks") =>
    times.map((ms) => byTime.get(ms)).map((point) => (point ? pickMetric(point[part], metric) || zero : null));
  return [times, ...kind.lines.flatMap(([metric]) => [line(metric, "peaks"), line(metric, "values")])];
}

// A value between two gaps has no line, so it gets a dot.
function findSingles(plot: uPlot, series: number): number[] {
  const values = [...(plot.data[series] ?? [])];
  return [...values.keys()].filter((at) => values[at] != null && values[at - 1] == null && values[at + 1] == null);
}

function drawMarks(plot: uPlot, { limit, killsMs, appliesMs }: Marks): void {
  const { ctx: canvas, bbox: box } = plot;
  const unit = devicePixelRatio;
  // The axis ends at the beginning of the last step, and an apply may be later.
  const xOf = (ms: number) => Math.min(plot.valToPos(ms, "x", true), box.left + box.width);
  const dash = (colour: string, [x1, y1]: [number, number], [x2, y2]: [number, number]) => {
    canvas.strokeStyle = colour;
    canvas.stroke(new Path2D(`M${x1} ${y1}L${x2} ${y2}`));
  };
  const limitY = limit ? plot.valToPos(limit, "y", true) : box.top + 4 * unit;
  canvas.save();
  canvas.lineWidth = unit;
  canvas.setLineDash([4 * unit, 3 * unit]);
  for (const x of appliesMs.map(xOf)) dash(neutral, [x, box.top], [x, box.top + box.height]);
  if (limit) dash(danger, [box.left, limitY], [box.left + box.width, limitY]);
  canvas.fillStyle = danger;
  for (const x of killsMs.map(xOf))
    canvas.fill(new Path2D(`M${x} ${limitY + 4 * unit}l${-4 * unit} ${-8 * unit}h${8 * unit}z`));
  canvas.restore();
}

function optionsOf(
  kind: ChartKind,
  element: HTMLElement,
  onPoint: (ms: number) => void,
  marks: () => Marks,
): uPlot.Options {
  const axis = {
    stroke: () => getComputedStyle(element).color,
    ticks: { show: false },
    font: "11px Inter, system-ui, sans-serif",
  };
  const paths = kind.isCount ? { paths: uPlot.paths.bars?.({ size: [0.6, 8] }), points: { show: false } } : {};
  const series = colours.slice(0, kind.lines.length).flatMap((colour) => [
    { fill: `${colour}22`, width: 0, points: { show: false }, show: !kind.isCount },
    {
      stroke: colour,
      width: 1.5,
      fill: kind.isCount ? colour : undefined,
      points: { show: false, size: 4, fill: colour, filter: findSingles },
      ...paths,
    },
  ]);
  const labelTime = (ms: number, step: number) => formatTime(ms).slice(...(step >= 86_400_000 ? [5, 10] : [11, 16]));
  return {
    width: element.clientWidth,
    height,
    ms: 1,
    legend: { show: false },
    series: [{}, ...series],
    padding: [8, 18, 0, 0],
    cursor: { y: false, drag: { x: false }, sync: { key: "page" }, points: { show: false } },
    scales: { y: { range: (_, __, most) => [0, Math.max(kind.least, most * 1.1 || 0, marks().limit * 1.1)] } },
    axes: [
      {
        ...axis,
        size: 28,
        gap: 9,
        grid: { show: false },
        values: (_, ticks, __, ___, step) => ticks.map((ms) => labelTime(ms, step)),
      },
      {
        ...axis,
        size: 60,
        grid: { stroke: "#8882", width: 1 },
        values: (_, ticks) => ticks.map(kind.format),
        ...((kind.format === formatBytes || kind.isCount) && { incrs: byteSteps }),
      },
    ],
    hooks: {
      draw: [(plot) => drawMarks(plot, marks())],
      setCursor: [({ cursor, data }) => onPoint(data[0]?.[cursor.idx ?? -1] ?? 0)],
    },
  };
}
