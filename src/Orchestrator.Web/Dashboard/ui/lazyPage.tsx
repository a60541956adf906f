import type { ComponentChildren } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { Loading, Notice } from "./Loaded";

type Body = (props: { id: string }) => ComponentChildren;

/** Returns a function that makes a page of the module by its name. The module is loaded with the first such page. */
export function lazyPage<Pages extends Record<keyof Pages, Body>>(load: () => Promise<Pages>) {
  let pages: Pages | undefined;
  return (name: keyof Pages): Body =>
    function LazyPage({ id }) {
      const [state, setState] = useState<"loading" | "loaded" | "failed">("loading");
      useLayoutEffect(() => {
        const show = (loaded: Pages) => {
          pages = loaded;
          setState("loaded");
        };
        if (!pages) load().then(show, () => setState("failed"));
      }, []);
      const Page: Body | undefined = pages?.[name];
      if (Page) return <Page id={id} />;
      if (state !== "failed") return <Loading />;
      // Browsers remember that a module has failed, and an upgrade gives the modules new names.
      return (
        <Notice tone="warn">
          <div class="row spread">
            <span>This page could not be loaded. The server does not answer, or it has been upgraded.</span>
            <button type="button" onClick={() => location.reload()}>
              Reload
            </button>
          </div>
        </Notice>
      );
    };
}
