import Anser from "anser";
import { escapeControls } from "../ui/format";

export interface Piece {
  text: string;
  /** Classes of styles/work.css. */
  look: string;
  isMarked?: boolean;
}

const lineLength = 2000;
const codesMost = 200;
const hues = ["red", "yellow", "green", "cyan", "blue", "magenta"];
// Text must not hide itself or blink, so the other decorations are dropped.
const decorations = ["bold", "dim", "italic", "underline"];
const colourCode = /(\p{Cc}\[[\d;]*m)/u;

/** Splits a line by its colours. Other control characters become text. The first match of `marked` is marked. */
export function paint(line: string, marked = ""): Piece[] {
  // Each piece becomes an element, so a line must not have any number of them.
  const safe = line
    .slice(0, 20 * lineLength)
    .replace(/\r$/, "")
    .split(colourCode)
    .map((part, index) => {
      if (index % 2 === 0 || !part.startsWith("\x1b")) return escapeControls(part);
      return index < 2 * codesMost ? part : "";
    });
  const entries = Anser.ansiToJson(safe.join(""), { remove_empty: true });
  const pieces = shorten(entries.map((entry) => ({ text: entry.content, look: lookOf(entry) })));
  const whole = pieces.map((piece) => piece.text).join("");
  const at = marked ? whole.toLowerCase().indexOf(marked.toLowerCase()) : -1;
  if (at < 0) return pieces;
  const found = cut(pieces, at, at + marked.length).map((piece) => ({ ...piece, isMarked: true }));
  return [...cut(pieces, 0, at), ...found, ...cut(pieces, at + marked.length, whole.length)];
}

function shorten(pieces: Piece[]): Piece[] {
  const isLong = pieces.reduce((sum, piece) => sum + piece.text.length, 0) > lineLength;
  return isLong ? [...cut(pieces, 0, lineLength), { text: "…", look: "" }] : pieces;
}

function cut(pieces: Piece[], from: number, to: number): Piece[] {
  let end = 0;
  return pieces.flatMap((piece) => {
    const start = end;
    end += piece.text.length;
    const text = piece.text.slice(Math.max(0, from - start), Math.max(0, to - start));
    return text ? [{ ...piece, text }] : [];
  });
}

// A program cannot know the page's theme. So only its hue counts, and the theme has a readable colour for each.
function lookOf(entry: Anser.AnserJsonEntry): string {
  const hue = hueOf(entry.bg) ?? hueOf(entry.fg);
  const names = [hue, entry.bg && "filled", ...entry.decorations.filter((name) => decorations.includes(name))];
  return names.flatMap((name) => (name ? `ansi-${name}` : [])).join(" ");
}

function hueOf(colour: string | null): string | undefined {
  const [red = 0, green = 0, blue = 0] = colour?.split(",").map(Number) ?? [];
  if (Math.max(red, green, blue) - Math.min(red, green, blue) < 40) return undefined;
  const angle = Math.atan2(Math.sqrt(3) * (green - blue), 2 * red - green - blue);
  return hues[(Math.round((angle * 3) / Math.PI) + 6) % 6];
}
