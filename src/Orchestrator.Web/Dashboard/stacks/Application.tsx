import type { Service } from "../api/cluster";
import { may } from "../api/session";
import { Icon } from "../ui/Icon";
import { Card } from "../ui/layout";
import { linkTo } from "../ui/route";
import { addressOfPort, addressOfRoute, outward } from "./addresses";

const maxLinks = 12;

/** The links that open the application of a stack. The drawing has all of them. */
export function Application({ stack, services }: { stack: string; services: Service[] }) {
  const links = [
    ...services.flatMap(({ name, spec }) =>
      (spec?.http ?? []).map((route) => ({ name, icon: "route" as const, address: addressOfRoute(route) })),
    ),
    ...services.flatMap(({ id, name, spec }) =>
      (spec?.ports ?? []).map((port) => ({ name, icon: "port" as const, address: addressOfPort(id, port) })),
    ),
  ].filter(({ address }) => address);
  const edit = linkTo(`edit/${stack}`, links[0] ? { service: links[0].name } : {});
  return (
    <Card title="Application" actions={may("deploy", stack) && <a href={edit}>Domains and variables</a>}>
      <div class="row application">
        {links.slice(0, maxLinks).map(({ name, icon, address }) => (
          <a key={address} class="step" href={address} {...outward}>
            <Icon name={icon} />
            <strong>{address?.replace(/\/$/, "")}</strong>
            <small>{name}</small>
          </a>
        ))}
        {links.length === 0 && <span class="muted">It has no route or port that a browser can open.</span>}
      </div>
    </Card>
  );
}
