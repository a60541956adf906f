import type { ComponentChildren } from "preact";
import { Command } from "./marks";

/** A row for work that has no button: its state, and the command that changes it. */
export function RareWork({ title, words, children }: { title: string; words: string[]; children: ComponentChildren }) {
  return (
    <li class="rare">
      <strong>{title}</strong>
      <span>{children}</span>
      <Command words={words} />
    </li>
  );
}
