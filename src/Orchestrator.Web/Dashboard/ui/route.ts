import { Store } from "../api/Store";

type Query = Record<string, string | number | undefined>;

// The route is in the fragment, so that all other URLs are relative and work under any path of a proxy.
export const routeStore = new Store(parse());
addEventListener("hashchange", () => routeStore.set(parse()));

export function linkTo(path: string, query: Query = {}): string {
  const set = Object.entries(query).flatMap(([name, value]) => (value ? [[name, `${value}`]] : []));
  return `#/${path.split("/").map(encodeURIComponent).join("/")}${set.length ? `?${new URLSearchParams(set)}` : ""}`;
}

export function setQuery(changes: Query): void {
  location.hash = linkTo(routeStore.value.parts.join("/"), { ...routeStore.value.query, ...changes });
}

/** Takes a value out of the address, and leaves no entry with it in the browser's history. */
export function dropQuery(name: string): void {
  const { parts, query } = routeStore.value;
  history.replaceState(null, "", linkTo(parts.join("/"), { ...query, [name]: undefined }));
  routeStore.set(parse());
}

function parse(): { parts: string[]; query: Record<string, string> } {
  const [path = "", query] = location.hash.slice(2).split("?");
  // Unlike decodeURIComponent, this accepts a malformed address.
  const decoded = new URLSearchParams(`path=${path}`).get("path") ?? "";
  return { parts: decoded.split("/"), query: Object.fromEntries(new URLSearchParams(query)) };
}
