import { useEffect, useErrorBoundary } from "preact/hooks";
import { clusterStore, watchCluster } from "./api/cluster";
import { loginStore, mayAnywhere } from "./api/session";
import { useCall } from "./api/useCall";
import { Navigation } from "./Navigation";
import { screens } from "./screens";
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
  const { parts } = routeStore.use();
  return (
    <div class="frame">
      <button type="button" class="skip" onClick={() => document.querySelector("h1")?.focus()}>
        Skip to the page
      </button>
      <Navigation />
      <main>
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
  if (screen && mayAnywhere(screen.right)) return <screen.Body id={rest.join("/")} />;
  return (
    <Page title={screen ? "Not allowed" : "Not found"}>
      <Empty>{screen ? "Your roles do not include this page." : "The dashboard has no page at this address."}</Empty>
    </Page>
  );
}
