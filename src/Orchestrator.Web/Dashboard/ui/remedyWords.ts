import { linkTo } from "./route";

/** A piece of a server's sentence. A link stands for a command that a page can run. */
export type Piece = string | { label: string; address: string };

type Way = [command: RegExp, label: string, page: (name: string) => string];

const ofVolume = (action?: string) => (volume: string) => linkTo("volumes", { volume, do: action });
const ways: Way[] = [
  [/^node rm (.+)/, "Remove", (name) => linkTo(`machine/${name}`, { do: "node rm" })],
  [/^node activate (.+)/, "Activate", (name) => linkTo(`machine/${name}`, { do: "node activate" })],
  [/^volume rm (.+)/, "Remove", ofVolume()],
  [/^volume move (\S+)/, "Move", ofVolume("volume move")],
  [/^volume failover (.+)/, "Fail over", ofVolume("volume failover")],
  [/^volume backup now ([^@]+)/, "Back up", ofVolume("volume backup now")],
  [/^volume backup (?:restore|schedule) ([^@\s]+)/, "Backups of", ofVolume()],
  [/^(?:stack )?rollback ([^/\s]+)/, "Applies of", (name) => linkTo(`stacks/${name}`)],
  [/^stack history (.+)/, "Applies of", (name) => linkTo(`stacks/${name}`)],
  [/^logs (.+)/, "Log of", (source) => linkTo("logs", { source })],
  [/^image update (.+)/, "Update", (name) => linkTo("images", { do: `image update ${name}` })],
  [/^secret rotate (.+)/, "Rotate", (name) => linkTo("secrets", { do: `secret rotate ${name}` })],
  [/^alert channel rm (.+)/, "Remove", (name) => linkTo("channels", { do: `alert channel rm ${name}` })],
  [/^git (?:set|sync) (\S+)/, "Source", (name) => linkTo(`sources/${name}`)],
];
const flag = /--([a-z][a-z-]*)(?: [A-Z]+\b)?/g;
const flagsWithValue = /--(?:node|to|at|accept) \S+/g;

/**
 * Turns the advice of a server into that of a dialog. A flag becomes the name of the dialog's field, and a command
 * becomes a link. Advice that needs another flag or a file of the manual is left out.
 */
export function translate(text: string, labelOf: (flag: string) => string | undefined): Piece[] {
  const commands: string[] = [];
  const plain = text.replace(/`[^`]*`/g, (command) => `\uE000${commands.push(command) - 1}\uE001`);
  const isOfTerminal = (clause: string) =>
    /\bdocs\/\S+\.md/.test(clause) || [...clause.matchAll(flag)].some(([, name = ""]) => !labelOf(name));
  return plain
    .split(/(?=; |, or |\. [A-Z])/)
    .filter((clause, index) => index === 0 || !isOfTerminal(clause))
    .join("")
    .replace(flag, (written, name) => (labelOf(name) ? `"${labelOf(name)}"` : written))
    .split(/((?:[Rr]un )?\uE000\d+\uE001)/)
    .flatMap((part) => {
      const [, verb = "", index] = /^([Rr]un )?\uE000(\d+)/.exec(part) ?? [];
      const command = commands[Number(index)];
      if (!command) return part;
      const link = findLink(command);
      return link ? [verb.replace("run", "use").replace("Run", "Use"), link] : verb + command;
    })
    .filter(Boolean);
}

function findLink(command: string): Piece | undefined {
  const words = command.slice(1, -1).replace(flagsWithValue, "").replace(flag, "").replace(/ +/g, " ").trim();
  for (const [pattern, label, page] of words.startsWith("orc ") ? ways : []) {
    const name = pattern.exec(words.slice("orc ".length))?.[1];
    if (name && !/^[A-Z]+$/.test(name)) return { label: `${label} ${name}`, address: page(name) };
  }
  return undefined;
}
