import { useEffect, useErrorBoundary } from "preact/hooks";
import { clusterStore, watchCluster } from "./api/cluster";
import { loginStore } from "./api/session";
import { useCall } from "./api/useCall";
import { tidyDrafts } from "./editing/drafts";
import { Navigation } from "./Navigation";
import { maySee, screens } from "./screens";
import { Empty, Loading, Notice } from "./ui/Loaded";
import { Page } from "./ui/layout";
import { Ago } from "./ui/marks";
import { routeStore } from "./ui/route";

/** The navigation around the page of a user who has logged in. */
export function Frame() {
  const me = useCall("Auth/WhoAmI", {}, 10_000);
  const cluster = clusterStore.use();
  const login = loginStore.use();
  useEffect(() => loginStore.set(me.data), [me.data]);
  useEffect(watchCluster, []);
  useEffect(() => login && tidyDrafts(), [login?.id]);
  useEffect(() => (cluster.heardMs ? preloadPages() : undefined), [cluster.heardMs > 0]);
  const { parts } = routeStore.use();
  return (
    <div class="frame">
      <button type="button" class="skip" onClick={() => document.querySelector("h1")?.focus()}>
        Skip to the page
      </button>
      <Navigation />
      <main>
        {me.data?.isInDrill && (
          <Notice tone="warn">
            This cluster is a drill. It makes no backups, sends no alerts and runs no schedules.
          </Notice>
        )}
        {cluster.error && (
          <p class="notice warn stale" role="alert">
            <strong>
              {cluster.heardMs ? (
                <>
                  This page is stale. Its data is from <Ago ms={cluster.heardMs} />.
                </>
              ) : (
                "The cluster cannot be read."
              )}
            </strong>{" "}
            {cluster.error} Trying again…
          </p>
        )}
        {login && cluster.heardMs ? <CurrentScreen key={parts.join("/")} /> : <Loading />}
      </main>
    </div>
  );
}

// The pages are then there when the server is lost, or has been upgraded.
function preloadPages(): () => void {
  const timer = setTimeout(() => import("./pages").catch(() => {}), 2000);
  return () => clearTimeout(timer);
}

function CurrentScreen() {
  const [failure] = useErrorBoundary();
  const [path = "", ...rest] = routeStore.use().parts;
  clusterStore.use();
  loginStore.use();
  const screen = screens.find((known) => known.path === path);
  if (failure)
    return (
      <Page title="This page has failed">
        <Notice tone="bad">{String(failure)}</Notice>
      </Page>
    );
  if (screen && maySee(screen)) return <screen.Body id={rest.join("/")} />;
  return (
    <Page title={screen ? "Not allowed" : "Not found"}>
      <Empty>{screen ? "Your roles do not include this page." : "The dashboard has no page at this address."}</Empty>
    </Page>
  );
}
