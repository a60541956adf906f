import { parentOf } from "./names";
import { Store } from "./Store";
import type { Message } from "./types";

// A proxy may offer several clusters under one host name.
const key = `orc-token:${location.pathname}`;
const roles = ["USER_ROLE_VIEWER", "USER_ROLE_OPERATOR", "USER_ROLE_DEPLOYER", "USER_ROLE_OWNER"];
const ranks = { view: 0, operate: 1, deploy: 2, own: 3, logs: 3, shell: 3, secrets: 3 };

export type Right = keyof typeof ranks;
export const tokenStore = new Store(localStorage.getItem(key) ?? "");
export const loginStore = new Store<Message<"Login"> | undefined>(undefined);

/** Tells why the last session has ended. It is empty if the user has logged out. */
export const endStore = new Store("");

addEventListener("storage", () => {
  const token = localStorage.getItem(key) ?? "";
  if (!token && tokenStore.value) endStore.set("The session has ended in another tab.");
  tokenStore.set(token);
});

export function endSession(nowMs: number): void {
  const reason = explainEnd(loginStore.value, nowMs);
  setToken("");
  endStore.set(reason);
}

function explainEnd(login: Message<"Login"> | undefined, nowMs: number): string {
  if (!login) return "Your last session has expired, or was revoked.";
  const noun = login.kind === "LOGIN_KIND_TOKEN" ? "token" : "session";
  if (Number(login.expiresMs) <= nowMs) return `Your ${noun} has expired.`;
  return login.kind === "LOGIN_KIND_PASSWORD"
    ? "Your session was revoked, your password was changed, or your user was removed."
    : `Your ${noun} was revoked.`;
}

export function setToken(token: string): void {
  localStorage.setItem(key, token);
  endStore.set("");
  loginStore.set(undefined);
  tokenStore.set(token);
}

/** Decides only which buttons are shown, because the servers check each call. Without a stack, it means the cluster. */
export function may(right: Right, stack = ""): boolean {
  return grantsWith(right).some((grant) => ["", stack, parentOf(stack)].includes(grant.stack));
}

export function mayAnywhere(right: Right): boolean {
  return grantsWith(right).length > 0;
}

function grantsWith(right: Right): Message<"Grant">[] {
  return (loginStore.value?.grants ?? []).filter(
    (grant) =>
      roles.indexOf(grant.role) >= ranks[right] ||
      ((right === "logs" || right === "shell" || right === "secrets") && grant[right]),
  );
}
