import { useState } from "preact/hooks";
import { clusterStore } from "../api/cluster";
import { Advice } from "../ui/Advice";
import { Ago, Badge, Prose } from "../ui/marks";
import { linkTo, routeStore } from "../ui/route";
import { type Alert, isOutage } from "./groups";
import { linkToMachine, remediesOf } from "./remedies";
import { SilenceAction } from "./Silences";

/** One problem with the ways to its remedy. An effect leaves out what its cause has said already. */
export function Problem({ alert, cause }: { alert: Alert; cause?: Alert }) {
  const [showsRemedy, setShowsRemedy] = useState(false);
  const { parts, query } = routeStore.use();
  const known = [linkTo(parts.join("/"), query), ...(cause ? remediesOf(cause).map(([, address]) => address) : [])];
  const remedies = remediesOf(alert).filter(([, address]) => !known.includes(address));
  return (
    <div class="problem">
      <div>
        <p>
          <Badge tone={toneOf(alert)}>{isOutage(alert) ? "Outage" : "Warning"}</Badge> <Sentence alert={alert} />{" "}
          <small>
            · <Ago ms={alert.sinceMs} />
            {alert.causedBy &&
              !cause &&
              `, after the ${isDrained(alert.causedBy) ? "drain" : "loss"} of ${alert.causedBy}`}
            {alert.silenced && ", silenced"}
          </small>
        </p>
        <p class={showsRemedy ? "remedy open" : "remedy"}>
          Remedy: <Advice text={alert.finding.remedy} />
        </p>
      </div>
      <div class="row">
        {remedies.map(([label, address], index) => (
          <a key={label} class={index === 0 ? "step first" : "step"} href={address}>
            {label}
          </a>
        ))}
        <span class="ending">
          <button
            type="button"
            class="quiet how"
            aria-expanded={showsRemedy}
            onClick={() => setShowsRemedy(!showsRemedy)}
          >
            More
          </button>
          {!cause && <SilenceAction alert={alert} />}
        </span>
      </div>
    </div>
  );
}

function isDrained(hostname: string): boolean {
  return [...clusterStore.value.nodes.values()].some(
    (node) => node.hostname === hostname && node.availability === "DRAIN" && node.status === "NODE_READY",
  );
}

export function toneOf(alert: Alert): "idle" | "bad" | "warn" {
  if (alert.silenced) return "idle";
  return isOutage(alert) ? "bad" : "warn";
}

// Most sentences name their service, so the name becomes a link in its place.
function Sentence({ alert: { finding } }: { alert: Alert }) {
  const { about, machine, problem } = finding;
  const isService = clusterStore.value.services.has(about);
  const name = isService ? about : machine;
  if (!name) return <Prose text={problem} />;
  const at = isService ? problem.indexOf(name) : -1;
  const isInside = at >= 0 && !problem.slice(0, at).includes("`");
  return (
    <>
      {isInside && <Prose text={problem.slice(0, at)} />}
      <a href={isService ? linkTo(`services/${name}`) : linkToMachine(name)}>{name}</a>
      <Prose text={isInside ? problem.slice(at + name.length) : `: ${problem}`} />
    </>
  );
}
