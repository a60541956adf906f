/** Something that the search can find. Choosing it only follows its link. */
export interface Entry {
  kind: string;
  title: string;
  link: string;
  /** Further words that find it. */
  detail?: string;
}

/** Returns the entries that have all words of the query, best first. An empty query gives the pages. */
export function rank(entries: Entry[], query: string): Entry[] {
  const words = query.toLowerCase().split(/\s+/).filter(Boolean);
  if (words.length === 0) return entries.filter(({ kind }) => kind === "page");
  return entries
    .map((entry) => ({ entry, cost: costOf(entry, words) }))
    .filter(({ cost }) => cost < Infinity)
    .sort((a, b) => a.cost - b.cost || compareTitles(a.entry.title, b.entry.title))
    .map(({ entry }) => entry);
}

function compareTitles(a: string, b: string): number {
  return a.length - b.length || a.localeCompare(b);
}

function costOf({ kind, title, detail = "" }: Entry, words: string[]): number {
  const name = title.toLowerCase();
  if (name === words.join(" ")) return 0;
  const parts = name.split(/[^\p{L}\p{N}]+/u);
  const costOfWord = (word: string) => {
    if (parts.includes(word)) return 1;
    if (parts.some((part) => part.startsWith(word))) return 2;
    if (name.includes(word)) return 3;
    return `${kind} ${detail}`.toLowerCase().includes(word) ? 4 : Infinity;
  };
  // Each object has several actions and replicas, which must not push other objects out of sight.
  const crowd = { replica: 3.2, action: 3.4 }[kind] ?? 0;
  return words.reduce((sum, word) => sum + costOfWord(word), crowd);
}
