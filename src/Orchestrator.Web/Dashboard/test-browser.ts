// Gives the unit tests the few parts of a browser that modules use while they load.
const repeat = setInterval;

for (const name of ["localStorage", "sessionStorage"]) {
  const stored = new Map<string, string>();
  const value = {
    get length() {
      return stored.size;
    },
    key: (index: number) => [...stored.keys()][index] ?? null,
    getItem: (key: string) => stored.get(key) ?? null,
    setItem: stored.set.bind(stored),
    removeItem: stored.delete.bind(stored),
  };
  Object.defineProperty(globalThis, name, { value });
}
Object.assign(globalThis, {
  location: { pathname: "/", hash: "" },
  addEventListener: () => {},
  // A timer of a page must not keep the tests from ending.
  setInterval: (work: () => void, ms: number) => repeat(work, ms).unref(),
});

// Node.js has this function only from version 21.
Map.groupBy ??= <Key, Item>(items: Iterable<Item>, keyOf: (item: Item, index: number) => Key) => {
  const groups = new Map<Key, Item[]>();
  for (const [index, item] of [...items].entries()) {
    const key = keyOf(item, index);
    groups.set(key, [...(groups.get(key) ?? []), item]);
  }
  return groups;
};

/** Makes a message of the API from the fields that a test needs. */
export function partOf<Whole>(fields: Fields<Whole>): Whole {
  return fields as Whole;
}

type Fields<Whole> = { [Key in keyof Whole]?: Fields<Whole[Key]> };
