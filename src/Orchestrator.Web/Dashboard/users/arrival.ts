import { callApi, describeError } from "../api/client";
import { Store } from "../api/Store";
import { setToken } from "../api/session";
import type { Message } from "../api/types";
import { dropQuery, routeStore } from "../ui/route";

const pendingKey = "orc-oidc";
const redirectUri = location.origin + location.pathname;

/** The state of a login that has begun elsewhere: in `orc dashboard`, or at a provider. */
export const arrivalStore = new Store({ isBusy: false, error: "" });

/** The invitation of the link that has opened the page. */
export const invitationStore = new Store<string>(history.state?.invitation ?? "");

/** The entry of the history keeps an invitation until it is used or refused, so that a reload does not lose it. */
export function keepInvitation(invitation: string): void {
  history.replaceState({ invitation }, "");
  invitationStore.set(invitation);
}

export function forgetInvitation(): void {
  history.replaceState(null, "");
}

/** Browsers send no fragment to servers, so no proxy can log the invitation. */
export function linkToInvitation(invitation: string): string {
  return `${redirectUri}#/?${new URLSearchParams({ invitation })}`;
}

export function enter({ token }: { token: string }): void {
  setToken(token);
  forgetInvitation();
  invitationStore.set("");
  arrivalStore.set({ isBusy: false, error: "" });
}

export async function visitProvider(): Promise<void> {
  const { url, state, verifier } = await callApi("Auth/BeginOidc", { redirectUri });
  sessionStorage.setItem(pendingKey, JSON.stringify({ state, verifier, page: location.hash }));
  location.assign(url);
}

export function finishArrival(): void {
  const { invitation } = routeStore.value.query;
  if (invitation) {
    dropQuery("invitation");
    keepInvitation(invitation);
  }
  const [{ link }, answer] = [routeStore.value.query, new URLSearchParams(location.search)];
  if (!link && !answer.has("state")) return;
  // The code must not stay in the browser's history.
  history.replaceState(null, "", redirectUri);
  routeStore.set({ parts: [""], query: {} });
  arrivalStore.set({ isBusy: true, error: "" });
  (link ? callApi("Auth/RedeemLink", { code: link }) : finishAtProvider(answer)).then(enter, (error) =>
    arrivalStore.set({ isBusy: false, error: describeError(error) }),
  );
}

async function finishAtProvider(answer: URLSearchParams): Promise<Message<"IssuedLogin">> {
  const { state, verifier, page } = JSON.parse(sessionStorage.getItem(pendingKey) ?? "{}");
  sessionStorage.removeItem(pendingKey);
  if (state !== answer.get("state")) throw new Error("this login did not begin in this tab; try again");
  if (answer.has("error"))
    throw new Error(`the provider has refused the login: ${answer.get("error_description") ?? answer.get("error")}`);
  location.hash = page;
  return callApi("Auth/FinishOidc", { redirectUri, verifier, code: answer.get("code") ?? "" });
}
