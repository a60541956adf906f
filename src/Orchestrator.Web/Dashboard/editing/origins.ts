import type { Message } from "../api/types";

type Present = Pick<Message<"ExportStackResponse">, "source" | "origins">;

const replacedByGit =
  "The next apply from there replaces your edit, so commit it, too. With `--repair`, that apply comes at once.";

/** Says which other place has the original of a stack, and will replace an edit. It is empty if there is none. */
export function describeOrigin({ source, origins }: Present): string {
  if (source) return `This stack follows the Git source ${source}. ${replacedByGit}`;
  const origin = origins.find(({ isEdit }) => !isEdit);
  if (!origin) return "";
  const places: Record<Message<"ApplyWay">, string> = {
    APPLY_WAY_UNKNOWN: "a file elsewhere",
    APPLY_WAY_CLI: "a file on another machine, with `orc apply`",
    APPLY_WAY_DOCKER: "a client of Docker",
    APPLY_WAY_TEXT: "",
    APPLY_WAY_SOURCE: "",
  };
  const place = places[origin.way];
  if (!place) return "";
  const first = origin.user ? `${nameUser(origin.user)} has applied this stack` : "This stack was applied";
  return `${first} from ${place}. The next apply from there replaces your edit, so change that file, too.`;
}

/** Returns whether the kept text is the stack's file. It no longer is once a laptop or a source has taken over. */
export function hasOwnFile(present: Message<"ExportStackResponse">): boolean {
  return Number(present.textRevision) > 0 && (present.textRevision === present.revision || !describeOrigin(present));
}

/** Turns a user of the API, such as "token:ci", into the subject of a sentence. */
export function nameUser(user: string): string {
  return user.replace(/^(token|context):/, "The $1 ");
}
