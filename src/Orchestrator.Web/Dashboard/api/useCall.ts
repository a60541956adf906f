import { useEffect, useState } from "preact/hooks";
import { callApi, describeError, Forbidden, nowMs } from "./client";
import { Store } from "./Store";
import type { AnswerOf, Method, RequestOf } from "./types";

export interface Result<T> {
  data?: T;
  error?: string;
  atMs?: number;
}

const patienceMs = 30_000;
const changes = new Store(0);

/** Makes all open views read their data again. */
export function refreshAll(): void {
  changes.set(changes.value + 1);
}

export function useCall<M extends Method>(method: M, request: RequestOf<M>, everyMs = 5000): Result<AnswerOf<M>> {
  return usePoll(method + JSON.stringify(request), everyMs, (signal) => callApi(method, request, signal));
}

/** Reads again and again while the tab is visible, or once if the interval is 0. A failure keeps the last data. */
export function usePoll<T>(
  key: string,
  everyMs: number,
  read: (signal: AbortSignal, last?: T) => Promise<T>,
): Result<T> {
  const [result, setResult] = useState<Result<T> & { key?: string }>({});
  useEffect(() => {
    const stop = new AbortController();
    let last: Result<T> = result.key === key ? result : {};
    let isForbidden = false;
    const poll = async () => {
      if (!document.hidden || !last.data)
        last = await read(AbortSignal.any([stop.signal, AbortSignal.timeout(patienceMs)]), last.data).then(
          (data) => ({ data, atMs: nowMs() }),
          (error) => {
            isForbidden = error instanceof Forbidden;
            return { ...last, error: describeError(error) };
          },
        );
      if (stop.signal.aborted) return;
      setResult({ ...last, key });
      if (!isForbidden && (everyMs || last.error)) setTimeout(poll, everyMs || 5000);
    };
    poll();
    return () => stop.abort();
  }, [key, everyMs, changes.use()]);
  return result.key === key ? result : {};
}
