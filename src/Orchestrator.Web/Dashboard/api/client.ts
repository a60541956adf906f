import { createParser } from "eventsource-parser";
import { Risky, withConsent } from "./risks";
import { endSession, tokenStore } from "./session";
import type { AnswerOf, Method, RequestOf } from "./types";
import { noteWarnings } from "./warnings";

// The server sends a comment more often than this on a quiet stream.
const silenceMs = 12_000;
let clockShiftMs = 0;

/** The user's roles do not allow the call. Each repeat would add a record to the audit trail. */
export class Forbidden extends Error {}

/** Returns the time of the servers, because the clock of a laptop may be wrong. */
export function nowMs(): number {
  return Date.now() + clockShiftMs;
}

export function describeError(error: unknown): string {
  if (error instanceof TypeError || error instanceof DOMException) return "The server does not answer.";
  const text = error instanceof Error ? error.message : String(error);
  return text.replace(/^[a-z]+ /, (word) => word.charAt(0).toUpperCase() + word.slice(1)).replace(/[^.?]$/, "$&.");
}

/** Only the reads of a page have a signal. They never ask the user, and show their warnings themselves. */
export async function callApi<M extends Method>(
  method: M,
  request: RequestOf<M>,
  signal?: AbortSignal,
): Promise<AnswerOf<M>> {
  const send = async (sent: RequestOf<M>) => (await post(method, sent, signal)).json();
  if (signal) return send(request);
  const answer = await withConsent(request, send);
  noteWarnings(answer);
  return answer;
}

/** Reads a stream to its end. EventSource is of no use here, because it cannot send a token. */
export async function streamApi<M extends Method>(
  method: M,
  request: RequestOf<M>,
  signal: AbortSignal,
  take: (answer: AnswerOf<M>) => void,
  onAlive?: () => void,
): Promise<void> {
  const silent = new AbortController();
  let timer = setTimeout(() => silent.abort(), silenceMs);
  let hasEnded = false;
  const parser = createParser({
    onEvent: ({ event, data }) => {
      if (event === "error") throw toError(JSON.parse(data));
      if (event === "end") hasEnded = true;
      else take(JSON.parse(data));
    },
  });
  const response = await post(method, request, AbortSignal.any([signal, silent.signal]));
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  while (!hasEnded) {
    const part = await reader?.read();
    if (!part || part.done) throw new Error("the connection has ended");
    clearTimeout(timer);
    timer = setTimeout(() => silent.abort(), silenceMs);
    parser.feed(part.value);
    onAlive?.();
  }
}

async function post(method: Method, request: unknown, signal?: AbortSignal): Promise<Response> {
  const isPublic = method.startsWith("Auth/") && method !== "Auth/WhoAmI" && method !== "Auth/LogOut";
  const token = isPublic ? "" : tokenStore.value;
  const headers = { "content-type": "application/json", ...(token && { authorization: `Bearer ${token}` }) };
  const body = JSON.stringify(request);
  const response = await fetch(`v1/${method}`, { method: "POST", headers, body, signal });
  const shiftMs = Date.parse(response.headers.get("date") ?? "") - Date.now();
  clockShiftMs = Math.abs(shiftMs) > 5000 ? shiftMs : 0;
  if (response.ok) return response;
  if (response.status === 401 && token && token === tokenStore.value) endSession(nowMs());
  const refusal = await response.json().catch(() => ({}));
  const message = refusal.message ?? `a proxy has answered with the status ${response.status}`;
  throw response.status === 403 ? new Forbidden(message) : toError({ ...refusal, message });
}

function toError({ message, risks }: { message: string; risks?: string[] }): Error {
  return risks ? new Risky(message, risks) : new Error(message);
}
