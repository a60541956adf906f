/** Tells whether a link means an action: by its label, or by the first words of its command. */
export function isMeant(wish: string | undefined, label: string, command: string[]): boolean {
  return !!wish && (wish === label || `${command.join(" ")} `.startsWith(`${wish} `));
}
