import { useLayoutEffect, useState } from "preact/hooks";

/** A value that several components show. */
export class Store<T> {
  private readonly listeners = new Set<(value: T) => void>();

  constructor(public value: T) {}

  set(value: T): void {
    this.value = value;
    for (const listener of this.listeners) listener(value);
  }

  /** Returns the value, and renders the calling component again when it changes. */
  use(): T {
    const [, show] = useState(this.value);
    useLayoutEffect(() => {
      this.listeners.add(show);
      show(this.value);
      return () => void this.listeners.delete(show);
    }, []);
    return this.value;
  }
}
