import { useState } from "preact/hooks";
import type { Service } from "../api/cluster";
import { may } from "../api/session";
import { showControls } from "../ui/format";
import { Card } from "../ui/layout";
import { linkTo } from "../ui/route";
import { ShowValues } from "../ui/ShowValues";
import { settingsOf } from "./settings";

export function SettingsCard({ service: { spec, stack, name, run } }: { service: Service }) {
  const [showsValues, setShowsValues] = useState(false);
  if (!spec) return null;
  const actions = (
    <>
      {Object.keys(spec.container?.environment ?? {}).length > 0 && (
        <ShowValues isShown={showsValues} onChange={setShowsValues} />
      )}
      {may("deploy", stack) && !run && <a href={linkTo(`edit/${stack}`, { service: name })}>Change</a>}
      <a href={linkTo(`stacks/${stack}`)}>Whole file</a>
    </>
  );
  return (
    <Card title="Settings" actions={actions}>
      <dl class="settings">
        {settingsOf(spec, showsValues).map(([label, values]) => (
          <div key={label}>
            <dt>{label}</dt>
            {values.map((value) => (
              <dd key={value}>{showControls(value)}</dd>
            ))}
          </div>
        ))}
      </dl>
    </Card>
  );
}
