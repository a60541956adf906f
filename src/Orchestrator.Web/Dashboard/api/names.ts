/** The stack of a preview is called PARENT.LABEL, and no other stack has a dot in its name. */
export function parentOf(stack: string): string | undefined {
  return /^([^.]+)\../.exec(stack)?.[1];
}
