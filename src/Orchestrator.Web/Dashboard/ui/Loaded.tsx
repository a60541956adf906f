import type { ComponentChildren } from "preact";
import { clusterStore } from "../api/cluster";
import type { Result } from "../api/useCall";
import { Advice } from "./Advice";
import { Ago, Prose, type Tone } from "./marks";

/** Shows the data of a call, or says that it is loading, has failed or is stale. */
export function Loaded<T>({ result, children }: { result: Result<T>; children: (data: T) => ComponentChildren }) {
  if (!result.data)
    return result.error ? (
      <Notice tone="bad">
        <Prose text={result.error} />
      </Notice>
    ) : (
      <Loading />
    );
  return (
    <>
      {result.error && !clusterStore.value.error && (
        <Notice tone="warn">
          This data is from <Ago ms={result.atMs} />. {result.error}
        </Notice>
      )}
      {children(result.data)}
    </>
  );
}

export function Loading() {
  return (
    <div class="loading" role="status" aria-label="Loading">
      <span />
      <span />
      <span />
    </div>
  );
}

export function Empty({ children }: { children: ComponentChildren }) {
  return <p class="empty">{children}</p>;
}

export function Notice({ tone, children }: { tone: Tone; children: ComponentChildren }) {
  return (
    <div class={`notice ${tone}`} role={tone === "bad" ? "alert" : "status"}>
      {children}
    </div>
  );
}

export function Warnings({ texts }: { texts: string[] }) {
  return texts.length ? (
    <Notice tone="warn">
      {texts.map((text) => (
        <p key={text}>
          <Advice text={text} />
        </p>
      ))}
    </Notice>
  ) : null;
}
