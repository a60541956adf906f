import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { clusterStore } from "../api/cluster";
import { formatCount, showControls } from "../ui/format";
import { Icon } from "../ui/Icon";
import { listEntries } from "./entries";
import { type Entry, rank } from "./rank";
import { useLists } from "./useLists";

const shownMost = 40;

/** The button and the keys that open the search. */
export function Search({ pages }: { pages: Entry[] }) {
  // A dialog reports its end late, so that report must not close a search that was opened meanwhile.
  const [opening, setOpening] = useState<object>();
  const onClose = () => setOpening((now) => (now === opening ? undefined : now));
  useEffect(() => {
    const listen = (event: KeyboardEvent) => {
      if (!opensSearch(event)) return;
      event.preventDefault();
      setOpening({});
    };
    addEventListener("keydown", listen);
    return () => removeEventListener("keydown", listen);
  }, []);
  return (
    <>
      <button
        type="button"
        class="finder"
        aria-label="Search everything"
        aria-keyshortcuts="/ Control+K Meta+K"
        onClick={() => setOpening({})}
      >
        <Icon name="search" />
        <span>Search</span>
        <kbd>/</kbd>
      </button>
      {opening && <Results key={opening} pages={pages} onClose={onClose} />}
    </>
  );
}

// The shell and the editor have their own uses for these keys.
function opensSearch({ key, ctrlKey, metaKey, defaultPrevented, target }: KeyboardEvent): boolean {
  if (defaultPrevented || document.querySelector("dialog[open]")) return false;
  if (ctrlKey || metaKey) return key === "k";
  return key === "/" && !(target instanceof Element && target.closest("input, textarea, select, [contenteditable]"));
}

function Results({ pages, onClose }: { pages: Entry[]; onClose: () => void }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const [query, setQuery] = useState("");
  const [chosenKey, choose] = useState("");
  const { lists, isLoading, failed } = useLists();
  clusterStore.use();
  const found = rank([...pages, ...listEntries(lists)], query);
  const shown = found.slice(0, shownMost);
  // The choice stays with its entry when late answers change the list.
  const index = Math.max(0, shown.map(keyOf).indexOf(chosenKey));
  useLayoutEffect(() => dialog.current?.showModal(), []);
  useLayoutEffect(() => void document.getElementById(`found-${index}`)?.scrollIntoView({ block: "nearest" }), [index]);
  const close = () => dialog.current?.close();
  const steer = (event: KeyboardEvent) => {
    const step = { ArrowDown: 1, ArrowUp: -1, Enter: 0 }[event.key];
    const entry = step === undefined ? undefined : shown.at((index + step) % shown.length);
    if (!entry || event.isComposing) return;
    event.preventDefault();
    if (step) choose(keyOf(entry));
    else document.getElementById(`found-${index}`)?.click();
  };
  return (
    <dialog ref={dialog} class="search" aria-label="Search" onClose={onClose}>
      <div class="row">
        <input
          role="combobox"
          aria-label="Object or action"
          aria-expanded={shown.length > 0}
          aria-controls="found"
          aria-activedescendant={shown.length ? `found-${index}` : undefined}
          placeholder="A name, or an action such as “restart web”"
          autocomplete="off"
          autocapitalize="off"
          spellcheck={false}
          maxLength={200}
          onInput={(event) => [setQuery(event.currentTarget.value), choose("")]}
          onKeyDown={steer}
        />
        <button type="button" onClick={close}>
          Close
        </button>
      </div>
      <div id="found" role="listbox" aria-label="Results" hidden={shown.length === 0}>
        {shown.map((entry, at) => (
          <Result key={keyOf(entry)} id={`found-${at}`} entry={entry} isChosen={at === index} onClick={close} />
        ))}
      </div>
      <p class="foot muted" role="status">
        {isLoading ? "Searching…" : `${formatCount(found.length, "result")}.`} {describeRest(found.length, failed)}
      </p>
    </dialog>
  );
}

function Result(props: { id: string; entry: Entry; isChosen: boolean; onClick: () => void }) {
  const { kind, title, detail = "", link } = props.entry;
  return (
    <a id={props.id} role="option" aria-selected={props.isChosen} tabIndex={-1} href={link} onClick={props.onClick}>
      <span>{showControls(title)}</span>
      <small>{showControls(detail)}</small>
      <small>{kind}</small>
    </a>
  );
}

function describeRest(count: number, failed: string[]): string {
  if (failed.length > 0) return `These lists could not be read: ${failed.join(", ")}.`;
  return count > shownMost ? `The first ${shownMost} are shown.` : "An action asks before it changes anything.";
}

function keyOf({ kind, title, detail, link }: Entry): string {
  return `${kind} ${title} ${detail} ${link}`;
}
