/** A service with all that is drawn in its row. */
export interface Row<Part> {
  name: string;
  service: Part;
  entrances: Part[];
  volumes: Part[];
  /** The names of the services on which it depends. */
  needs: string[];
}

export interface Box<Part> {
  part: Part;
  x: number;
  y: number;
  width: number;
  height: number;
}

export type Point = [x: number, y: number];

export interface Line<Part> {
  kind: "entrance" | "volume" | "dependency";
  from: Part;
  to: Part;
  points: Point[];
}

export interface Layout<Part> {
  boxes: Box<Part>[];
  lines: Line<Part>[];
  width: number;
  height: number;
}

const boxHeight = 56;
const pitch = boxHeight + 8;
const rowGap = 14;
const columnGap = 52;
const indent = 30;
const laneWidth = 14;
const widest = 320;
const narrowBelow = 640;

/**
 * Gives each service a row, and each dependency a lane beside the services. So the drawing grows only downwards, and
 * no line passes behind a box.
 */
export function layOut<Part>(unordered: Row<Part>[], room: number): Layout<Part> {
  const rows = callersFirst(unordered);
  const lanes = chooseLanes(rows);
  const laneCount = new Set(lanes.values()).size;
  const gutter = laneCount && Math.min((laneCount + 1) * laneWidth, room / 5);
  const { boxes, lines } = room < narrowBelow ? inOneColumn(rows, room - gutter) : inColumns(rows, room, gutter);
  const boxOf = new Map(rows.map((row) => [row.name, boxes.find((box) => box.part === row.service)]));
  for (const row of rows)
    for (const name of row.needs) {
      const [from, to, lane] = [boxOf.get(row.name), boxOf.get(name), lanes.get(name)];
      if (from && to && from !== to && lane !== undefined)
        lines.push(dependencyLine(from, to, (gutter * (lane + 2)) / (laneCount + 1) - 1));
    }
  const right = Math.max(
    0,
    ...boxes.map((box) => box.x + box.width),
    ...lines.map(({ points }) => points[1]?.[0] ?? 0),
  );
  return { boxes, lines, width: right, height: Math.max(0, ...boxes.map((box) => box.y + box.height)) };
}

/** Follows requests from the entrances inwards. A service comes as soon as all its callers have come. */
function callersFirst<Part>(rows: Row<Part>[]): Row<Part>[] {
  const waiting = rows.toSorted((a, b) => Number(b.entrances.length > 0) - Number(a.entrances.length > 0));
  const ordered: Row<Part>[] = [];
  const isFree = (row: Row<Part>) => !waiting.some((other) => other !== row && other.needs.includes(row.name));
  while (waiting.length > 0) {
    const free = waiting.filter(isFree);
    const awaited = new Set(ordered.flatMap((placed) => placed.needs));
    const called = free.find((row) => awaited.has(row.name));
    const related = free.find((row) => row.needs.some((name) => awaited.has(name)));
    const next = called ?? related ?? free[0];
    // In a circle, no service is free.
    ordered.push(...waiting.splice(next ? waiting.indexOf(next) : 0, 1));
  }
  return ordered;
}

/** All lines to one service share a lane. Short lines get the inner lanes, so that they cross few others. */
function chooseLanes<Part>(rows: Row<Part>[]): Map<string, number> {
  const spans = rows.flatMap(({ name }, own) => {
    const callers = rows.flatMap((row, index) => (index !== own && row.needs.includes(name) ? [index] : []));
    return callers.length
      ? [{ name, first: Math.min(own, ...callers), last: Math.max(own, ...callers), lane: -1 }]
      : [];
  });
  for (const span of spans.sort((a, b) => a.last - a.first - (b.last - b.first))) {
    const taken = spans.filter(({ first, last }) => first <= span.last && span.first <= last).map(({ lane }) => lane);
    while (taken.includes(span.lane)) span.lane++;
  }
  return new Map(spans.map(({ name, lane }) => [name, lane]));
}

function inColumns<Part>(rows: Row<Part>[], room: number, gutter: number): Pick<Layout<Part>, "boxes" | "lines"> {
  const before = Number(rows.some((row) => row.entrances.length > 0));
  const sides = before + Number(rows.some((row) => row.volumes.length > 0));
  const width = Math.min(widest, Math.floor((room - gutter - sides * columnGap) / (sides + 1)));
  const x = before * (width + columnGap);
  const [boxes, lines]: [Box<Part>[], Line<Part>[]] = [[], []];
  let top = 0;
  for (const { service, entrances, volumes } of rows) {
    const count = Math.max(1, entrances.length, volumes.length);
    const column = (parts: Part[], left: number) =>
      parts.map((part, index) => boxAt(part, left, top + (index + (count - parts.length) / 2) * pitch, width));
    const [ins, outs] = [column(entrances, 0), column(volumes, x + width + gutter + columnGap)];
    const own = boxAt(service, x, top + ((count - 1) / 2) * pitch, width);
    boxes.push(...ins, own, ...outs);
    lines.push(...ins.map((box) => across("entrance", box, own)), ...outs.map((box) => across("volume", own, box)));
    top += count * pitch + rowGap;
  }
  return { boxes, lines };
}

function inOneColumn<Part>(rows: Row<Part>[], width: number): Pick<Layout<Part>, "boxes" | "lines"> {
  const [boxes, lines]: [Box<Part>[], Line<Part>[]] = [[], []];
  let top = 0;
  for (const { service, entrances, volumes } of rows) {
    const side = (parts: Part[], first: number) =>
      parts.map((part, index) => boxAt(part, indent, top + (first + index) * pitch, width - indent));
    const [ins, outs] = [side(entrances, 0), side(volumes, entrances.length + 1)];
    const own = boxAt(service, 0, top + entrances.length * pitch, width);
    const corner = (box: Box<Part>, y: number): Point[] => [
      [box.x, middleOf(box)],
      [indent / 2, middleOf(box)],
      [indent / 2, y],
    ];
    boxes.push(...ins, own, ...outs);
    for (const box of ins) lines.push({ kind: "entrance", from: box.part, to: service, points: corner(box, own.y) });
    for (const box of outs)
      lines.push({ kind: "volume", from: service, to: box.part, points: corner(box, own.y + boxHeight).reverse() });
    top += (ins.length + 1 + outs.length) * pitch + rowGap;
  }
  return { boxes, lines };
}

function across<Part>(kind: Line<Part>["kind"], from: Box<Part>, to: Box<Part>): Line<Part> {
  const bend = to.x - columnGap / 2;
  const points: Point[] = [
    [from.x + from.width, middleOf(from)],
    [bend, middleOf(from)],
    [bend, middleOf(to)],
    [to.x, middleOf(to)],
  ];
  return { kind, from: from.part, to: to.part, points };
}

function dependencyLine<Part>(from: Box<Part>, to: Box<Part>, distance: number): Line<Part> {
  const [edge, start, end] = [from.x + from.width, from.y + boxHeight - 12, to.y + 12];
  const points: Point[] = [
    [edge, start],
    [edge + distance, start],
    [edge + distance, end],
    [edge, end],
  ];
  return { kind: "dependency", from: from.part, to: to.part, points };
}

function boxAt<Part>(part: Part, x: number, y: number, width: number): Box<Part> {
  return { part, x, y, width, height: boxHeight };
}

function middleOf(box: Box<unknown>): number {
  return box.y + box.height / 2;
}

/** Returns the SVG path of a line, with round corners. */
export function pathOf(points: Point[]): string {
  const towards = ([x, y]: Point, [toX, toY]: Point) => {
    const share = Math.min(0.5, 8 / Math.hypot(toX - x, toY - y));
    return `${x + (toX - x) * share} ${y + (toY - y) * share}`;
  };
  return points
    .map((point, index) => {
      const [last, next] = [points[index - 1], points[index + 1]];
      if (last && next) return `L${towards(point, last)}Q${point.join(" ")} ${towards(point, next)}`;
      return `${last ? "L" : "M"}${point.join(" ")}`;
    })
    .join("");
}
