import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { showControls } from "./format";
import { Empty } from "./Loaded";
import { Ago } from "./marks";

export interface Column<T> {
  title: string;
  cell: (row: T) => ComponentChildren;
  sort?: (row: T) => string | number;
  /** Numbers are sorted with the largest first. The title of actions is only read aloud. */
  kind?: "number" | "actions";
}

interface Props<T> {
  rows: T[];
  columns: Column<T>[];
  keyOf: (row: T) => string;
  empty: ComponentChildren;
  sortBy?: string;
  pageSize?: number;
}

const names = new Intl.Collator("en", { numeric: true });

export function textColumn<T>(title: string, text: (row: T) => string, link?: (row: T) => string): Column<T> {
  return {
    title,
    sort: text,
    cell: (row) => (link && text(row) ? <a href={link(row)}>{text(row)}</a> : showControls(text(row)) || "–"),
  };
}

export function numberColumn<T>(
  title: string,
  value: (row: T) => number | undefined,
  format: (value?: number) => string,
): Column<T> {
  return { title, kind: "number", sort: (row) => value(row) ?? -1, cell: (row) => format(value(row)) };
}

export function timeColumn<T>(title: string, ms: (row: T) => string | undefined): Column<T> {
  return { title, sort: (row) => Number(ms(row) ?? 0), cell: (row) => <Ago ms={ms(row)} /> };
}

export function actionColumn<T>(cell: (row: T) => ComponentChildren): Column<T> {
  return { title: "Actions", kind: "actions", cell };
}

export function Table<T>({ rows, columns, keyOf, empty, sortBy, pageSize = 50 }: Props<T>) {
  const [order, setOrder] = useState({ title: sortBy, isReversed: false });
  const [shown, setShown] = useState(pageSize);
  if (rows.length === 0) return <Empty>{empty}</Empty>;
  const by = columns.find((column) => column.title === order.title);
  const sign = (by?.kind === "number") === order.isReversed ? 1 : -1;
  const sorted = rows.toSorted((a, b) => sign * compare(by?.sort?.(a) ?? 0, by?.sort?.(b) ?? 0));
  const choose = (title: string) => setOrder({ title, isReversed: title === order.title && !order.isReversed });
  return (
    <div class="table">
      <table>
        <thead>
          <tr>
            {columns.map(({ title, kind, sort }) => (
              <th
                key={title}
                class={kind}
                aria-sort={title !== order.title ? undefined : sign > 0 ? "ascending" : "descending"}
              >
                {sort ? (
                  <button type="button" onClick={() => choose(title)}>
                    {title}
                  </button>
                ) : (
                  <span>{title}</span>
                )}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {sorted.slice(0, shown).map((row) => (
            <tr key={keyOf(row)}>
              {columns.map(({ title, kind, cell }) => (
                <td key={title} class={kind} data-title={title}>
                  {cell(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > shown && (
        <button type="button" class="more" onClick={() => setShown(shown + 200)}>
          Show more of {rows.length}
        </button>
      )}
    </div>
  );
}

function compare(a: string | number, b: string | number): number {
  return typeof a === "number" && typeof b === "number" ? a - b : names.compare(`${a}`, `${b}`);
}
