import type { Service } from "../api/cluster";
import { useCall } from "../api/useCall";
import { Loaded } from "../ui/Loaded";
import { Card } from "../ui/layout";

export function EgressCard({ service: { id, stack } }: { service: Service }) {
  return (
    <Card title="Refused egress">
      <Loaded result={useCall("Api/ListServices", { stack })}>
        {({ services }) => {
          const refused = services.find(({ service }) => service?.id === id)?.egressRefusals;
          return (
            <dl class="settings">
              <div>
                <dt>Packets</dt>
                <dd>{refused?.packets ?? 0}</dd>
              </div>
              <div>
                <dt>DNS questions</dt>
                <dd>{refused?.questions ?? 0}</dd>
              </div>
              <div>
                <dt>Lately</dt>
                {(refused?.targets.length ? refused.targets : [refused ? "(hidden)" : "nothing"]).map((target) => (
                  <dd key={target}>{target}</dd>
                ))}
              </div>
            </dl>
          );
        }}
      </Loaded>
    </Card>
  );
}
