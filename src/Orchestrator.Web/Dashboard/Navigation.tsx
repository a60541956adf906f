import { useEffect, useState } from "preact/hooks";
import { callApi } from "./api/client";
import { clusterStore } from "./api/cluster";
import { endStore, loginStore, setToken, tokenStore } from "./api/session";
import { discardDrafts, draftChanges, listDrafts } from "./editing/drafts";
import { maySee, screens } from "./screens";
import { Search } from "./search/Search";
import { Action } from "./ui/Action";
import { formatCount, formatGrants } from "./ui/format";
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
      <Search pages={listPages()} />
      <button type="button" class="menu" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        Menu
      </button>
      <Entries path={route.parts[0] ?? ""} />
      <div class="account">
        <div class="row spread">
          <strong>{login?.name}</strong>
          {heardMs > 0 && <Badge tone={error ? "warn" : "good"}>{error ? "Stale" : "Live"}</Badge>}
        </div>
        <small>{login && formatGrants(login.grants)}</small>
        <div class="row spread">
          <LogOut />
          <a href="licenses.txt">
            <small>Licenses</small>
          </a>
        </div>
      </div>
    </header>
  );
}

/** Rarely used pages are listed only while the user is in their section. */
function Entries({ path: current }: { path: string }) {
  const visible = screens.filter(maySee);
  const [parent, ownLabel] = screens.find(({ path }) => path === current)?.under ?? [current];
  const below = visible.filter(({ under }) => under?.[0] === parent && under[1]);
  const markOf = (path: string) => (path === current ? "page" : path === parent && !ownLabel ? "true" : undefined);
  return (
    <nav aria-label="Pages">
      {visible.map(
        ({ path, menu }) =>
          menu && [
            <a key={path} href={linkTo(path)} aria-current={markOf(path)}>
              <svg viewBox="0 0 24 24" aria-hidden="true">
                <path d={menu[1]} />
              </svg>
              {menu[0]}
            </a>,
            ...(path === parent ? below : []).map(({ path, under }) => (
              <a key={path} class="below" href={linkTo(path)} aria-current={markOf(path)}>
                {under?.[1]}
              </a>
            )),
          ],
      )}
    </nav>
  );
}

function listPages() {
  return screens.filter(maySee).flatMap(({ path, menu, under }) => {
    const title = menu?.[0] ?? under?.[1];
    return title ? [{ kind: "page", title, link: linkTo(path) }] : [];
  });
}

function LogOut() {
  draftChanges.use();
  const drafts = listDrafts();
  const discard = () => {
    discardDrafts();
    return logOut();
  };
  if (drafts.length === 0)
    return (
      <button type="button" title="orc auth logout" onClick={discard}>
        Log out
      </button>
    );
  return (
    <Action
      label="Log out"
      title={`Log out, and discard ${formatCount(drafts.length, "draft")}?`}
      command={() => ["auth", "logout"]}
      run={discard}
    >
      <p>Drafts can contain passwords, so they do not stay for the next user of this browser.</p>
      <p class="row">
        {drafts.map(({ page, stack }) => (
          <a key={page} href={linkTo(page)}>
            {stack || "A new file"}
          </a>
        ))}
      </p>
    </Action>
  );
}

// A pasted token is only forgotten, because a program may still need it.
async function logOut(): Promise<void> {
  const isSession = loginStore.value && loginStore.value.kind !== "LOGIN_KIND_TOKEN";
  const ending = isSession ? callApi("Auth/LogOut", {}, AbortSignal.timeout(3000)) : Promise.resolve();
  const livesOn = await ending.then(
    () => false,
    () => tokenStore.value !== "",
  );
  setToken("");
  if (livesOn)
    endStore.set(
      "This browser has forgotten your session, but the server did not answer. " +
        "The session lives until it expires, or until you revoke it on the page Access.",
    );
}
