import { useState } from "preact/hooks";
import type { Message } from "../api/types";
import { formatCount } from "../ui/format";
import { Card } from "../ui/layout";
import { countShown, type Group, groupAlerts, splitEffects } from "./groups";
import { Problem, toneOf } from "./Problem";

export { Silences } from "./Silences";

export function Problems({ alerts }: { alerts: Message<"Alert">[] }) {
  const [showsAll, setShowsAll] = useState(false);
  const groups = groupAlerts(alerts);
  if (groups.length === 0) return null;
  const shown = showsAll ? groups : groups.slice(0, countShown(groups));
  return (
    <Card
      title={formatCount(groups.length, "problem")}
      actions={
        shown.length < groups.length && <small>{formatCount(groups.length - shown.length, "warning")} not shown</small>
      }
    >
      <ul class="problems">
        {shown.map((group, index) => (
          <li key={group.cause.key || index} class={toneOf(group.cause)}>
            <Problem alert={group.cause} />
            {group.effects.length > 0 && <Effects {...group} />}
          </li>
        ))}
      </ul>
      {shown.length < groups.length && (
        <button type="button" class="more" onClick={() => setShowsAll(true)}>
          Show all
        </button>
      )}
    </Card>
  );
}

function Effects({ cause, effects }: Group) {
  const { shown, folded, summary } = splitEffects(effects);
  const list = (some: typeof effects) => some.map((one) => <Problem key={one.key} alert={one} cause={cause} />);
  return (
    <div class="effects">
      {list(shown)}
      {folded.length > 0 && (
        <details>
          <summary>{summary}</summary>
          {list(folded)}
        </details>
      )}
    </div>
  );
}
