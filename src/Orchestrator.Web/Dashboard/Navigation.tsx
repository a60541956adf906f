import { useEffect, useState } from "preact/hooks";
import { callApi } from "./api/client";
import { clusterStore } from "./api/cluster";
import { loginStore, mayAnywhere, setToken } from "./api/session";
import { screens } from "./screens";
import { formatGrants } from "./ui/format";
import { Badge } from "./ui/marks";
import { linkTo, routeStore } from "./ui/route";

export function Navigation() {
  const [isOpen, setOpen] = useState(false);
  const route = routeStore.use();
  const login = loginStore.use();
  const { error, heardMs } = clusterStore.use();
  useEffect(() => setOpen(false), [route]);
  return (
    <header class={isOpen ? "side open" : "side"}>
      <a class="brand" href="#/">
        <img src="icon.svg" alt="" /> Orchestrator
      </a>
      <button type="button" class="menu" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        Menu
      </button>
      <nav aria-label="Pages">
        {screens.map(
          ({ path, menu, right }) =>
            menu &&
            mayAnywhere(right) && (
              <a key={path} href={linkTo(path)} aria-current={path === (route.parts[0] ?? "") ? "page" : undefined}>
                <svg viewBox="0 0 24 24" aria-hidden="true">
                  <path d={menu[1]} />
                </svg>
                {menu[0]}
              </a>
            ),
        )}
      </nav>
      <div class="account">
        <div class="row spread">
          <strong>{login?.name}</strong>
          {heardMs > 0 && <Badge tone={error ? "warn" : "good"}>{error ? "Stale" : "Live"}</Badge>}
        </div>
        <small>{login && formatGrants(login.grants)}</small>
        <div class="row spread">
          <button type="button" title="orc auth logout" onClick={logOut}>
            Log out
          </button>
          <a href="licenses.txt">
            <small>Licenses</small>
          </a>
        </div>
      </div>
    </header>
  );
}

// A pasted token is only forgotten, because a program may still need it.
async function logOut(): Promise<void> {
  if (loginStore.value && loginStore.value.kind !== "LOGIN_KIND_TOKEN")
    await callApi("Auth/LogOut", {}, AbortSignal.timeout(3000)).catch(() => {});
  setToken("");
}
