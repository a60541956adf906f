import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Service } from "../api/cluster";
import { useCall } from "../api/useCall";
import { outward } from "../stacks/addresses";
import { showControls } from "../ui/format";
import { Icon } from "../ui/Icon";
import { Badge } from "../ui/marks";
import { type Box, type Line, layOut, pathOf } from "./layout";
import { type Part, rowsOf } from "./parts";

/** The boxes are ordinary links in the order of reading. The lines lie behind them. */
export function Drawing({ stack, services }: { stack: string; services: Service[] }) {
  const endpoints = useCall("Api/ListEndpoints", { stack }, 3000).data?.endpoints;
  const volumes = useCall("Api/ListVolumes", {}).data?.volumes;
  const frame = useRef<HTMLDivElement>(null);
  const [room, setRoom] = useState(1000);
  const [chosen, choose] = useState("");
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([entry]) => entry && setRoom(entry.contentRect.width));
    if (frame.current) observer.observe(frame.current);
    return () => observer.disconnect();
  }, []);
  const { boxes, lines, width, height } = layOut(rowsOf(services, endpoints, volumes), room);
  const isChosen = ({ from, to }: Line<Part>) => from.id === chosen || to.id === chosen;
  return (
    <>
      <div ref={frame} class="drawing">
        <div style={{ width: `${width}px`, height: `${height}px` }}>
          <svg width={width} height={height} aria-hidden="true">
            <marker
              id="arrow"
              viewBox="0 0 8 8"
              refX="8"
              refY="4"
              markerWidth="5"
              markerHeight="5"
              orient="auto-start-reverse"
            >
              <path d="M0 0l8 4l-8 4z" />
            </marker>
            {/* Lines begin at their arrows, so that the dashes of those in one lane coincide. */}
            {[...lines.filter((line) => !isChosen(line)), ...lines.filter(isChosen)].map((line) => (
              <path
                key={`${line.from.id} ${line.to.id}`}
                class={`line ${line.kind} ${line.to.state[0]} ${isChosen(line) ? "chosen" : ""}`}
                d={pathOf(line.points.toReversed())}
              />
            ))}
          </svg>
          {boxes.map((box) => (
            <PartLink key={box.part.id} box={box} choose={choose} />
          ))}
        </div>
      </div>
      {lines.some(({ kind }) => kind === "dependency") && (
        <p class="foot muted">A dashed arrow leads to a service on which another one depends.</p>
      )}
    </>
  );
}

function PartLink({ box: { part, x, y, width, height }, choose }: { box: Box<Part>; choose: (id: string) => void }) {
  const [tone, label] = part.state;
  const [title, detail] = [showControls(part.title), showControls(part.detail)];
  const whole = [`${part.kind} ${title}`, label, detail, part.relation].filter(Boolean).join(", ");
  return (
    <a
      class={`part is-${part.kind} ${tone}`}
      href={part.link}
      {...(part.link.startsWith("http") ? outward : {})}
      title={whole}
      style={{ left: `${x}px`, top: `${y}px`, width: `${width}px`, height: `${height}px` }}
      onPointerEnter={() => choose(part.id)}
      onPointerLeave={() => choose("")}
      onFocus={() => choose(part.id)}
      onBlur={() => choose("")}
    >
      <Icon name={part.kind} />
      <span class="spoken">{part.kind}</span>
      <strong>{title}</strong>
      <Badge tone={tone}>{label}</Badge>
      <small>{detail}</small>
      <span class="spoken">{part.relation}</span>
    </a>
  );
}
