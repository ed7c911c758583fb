/**
 * A table that shows one page of rows at a time, so that the dashboard stays short however many
 * rows there are.
 * @module
 */
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { figure } from "../parts/amounts.ts";
import { clockTime } from "../parts/duration.ts";
import type { Answer } from "./use-answer.ts";

/** The number of rows per page. This many rows fit on one screen. */
export const PAGE_ROWS = 12;

export interface PagedTableProps<Row> {
  /** What the rows are, such as `members`. */
  readonly what: string;
  readonly heads: readonly string[];
  readonly rows: readonly Row[];
  /** Renders the `tr` element of a row. */
  row(row: Row): ComponentChildren;
  /** The index of a row that the first page to be shown must contain. */
  readonly startAt?: number;
}

export function PagedTable<Row>({ what, heads, rows, row, startAt = 0 }: PagedTableProps<Row>) {
  const [wanted, turnTo] = useState(Math.floor(Math.max(0, startAt) / PAGE_ROWS));
  const last = Math.max(0, Math.ceil(rows.length / PAGE_ROWS) - 1);
  const page = Math.min(wanted, last);
  const from = page * PAGE_ROWS;
  const shown = rows.slice(from, from + PAGE_ROWS);
  const body = useRef<HTMLTableSectionElement>(null);
  // A phone is too narrow for columns, so the style sheet shows the column header next to each
  // cell.
  useLayoutEffect(() => {
    for (const cell of body.current?.querySelectorAll("td") ?? []) {
      cell.dataset["label"] = heads[cell.cellIndex];
    }
  });
  if (rows.length === 0) return null;
  return (
    <>
      <table aria-label={what} data-rows={what}>
        <thead>
          <tr>
            {heads.map((head) => (
              <th key={head} scope="col">
                {head}
              </th>
            ))}
          </tr>
        </thead>
        <tbody ref={body}>{shown.map(row)}</tbody>
      </table>
      {last > 0 && (
        <Pager
          what={what}
          label={`${figure(from + 1)} to ${figure(from + shown.length)} of ${figure(rows.length)}`}
          onPrevious={page > 0 ? () => turnTo(page - 1) : undefined}
          onNext={page < last ? () => turnTo(page + 1) : undefined}
        />
      )}
    </>
  );
}

export interface PagerProps {
  readonly what: string;
  readonly label: string;
  readonly onPrevious: (() => void) | undefined;
  readonly onNext: (() => void) | undefined;
}

export function Pager({ what, label, onPrevious, onNext }: PagerProps) {
  // Use `aria-disabled`, because a `disabled` button would lose the focus on the last page.
  const button = (text: string, act: (() => void) | undefined) => (
    <button type="button" aria-label={`${text} ${what}`} aria-disabled={!act} onClick={act}>
      {text}
    </button>
  );
  return (
    <p class="pager">
      <span>{label}</span>
      {button("Previous", onPrevious)}
      {button("Next", onNext)}
    </p>
  );
}

export interface SectionProps {
  readonly title: string;
  readonly answer: Answer<unknown>;
  /** The message to show if the response has arrived and has no rows. */
  readonly none?: string | false;
  readonly children?: ComponentChildren;
}

/** A section of the page with its own request, which may be in flight or may have failed. */
export function Section({ title, answer, none, children }: SectionProps) {
  const { value, at, failure } = answer;
  return (
    <section class="part">
      <h2>{title}</h2>
      {failure !== undefined && (
        <p role="alert">
          Could not read this: {failure}.
          {at !== undefined && ` Below is the state at ${clockTime(at, Date.now())}.`}
        </p>
      )}
      {value === undefined && failure === undefined && <p class="soft">Loading …</p>}
      {value !== undefined && none && <p class="soft">{none}</p>}
      {children}
    </section>
  );
}
