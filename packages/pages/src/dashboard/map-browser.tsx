/**
 * Shows the contents of one map, set or counter. The browser requests one page of keys at a time,
 * never all keys.
 * @module
 */
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { BrowsedJson, HeldMapJson } from "../../../agent/src/http/dashboard/dashboard-maps.ts";
import { counted, figure } from "../parts/amounts.ts";
import { HOST } from "./host.ts";
import { PagedTable, Pager, Section } from "./paged-table.tsx";
import { useAnswer } from "./use-answer.ts";
import { withCode } from "./warnings.tsx";

/** The debounce delay of the filter, which is about the time between two keystrokes. */
const TYPING_MS = 200;
/** A value with more characters is shown collapsed. The limit was chosen by eye. */
const VALUE_CHARACTERS = 100;

interface MapBrowserProps {
  readonly name: string;
  /** The map, or `undefined` if this node has no map with this name. */
  readonly map: HeldMapJson | undefined;
  onBack(): void;
}

export function MapBrowser({ name, map, onBack }: MapBrowserProps) {
  const back = useRef<HTMLButtonElement>(null);
  useLayoutEffect(() => back.current?.focus({ preventScroll: true }), []);
  const [typed, type] = useState("");
  const isShown = map !== undefined && !map.isSpare && HOST !== "program-without-values";
  const filter = `Filter ${map?.kind === "set" ? "elements" : "keys"} by prefix`;
  return (
    <>
      <div class="tools">
        <button type="button" class="link" ref={back} onClick={onBack}>
          Back to all maps
        </button>
        {isShown && map.kind !== "counter" && (
          <input
            type="search"
            aria-label={filter}
            placeholder={filter}
            value={typed}
            onInput={(event) => type(event.currentTarget.value)}
          />
        )}
      </div>
      {isShown ? (
        <Entries map={map} typed={typed} />
      ) : (
        <section class="part">
          <h2>{name}</h2>
          <p class="soft">{withCode(whyNotShown(map))}</p>
        </section>
      )}
    </>
  );
}

function whyNotShown(map: HeldMapJson | undefined): string {
  if (map === undefined) return "This node has no map, set or counter with this name.";
  return map.isSpare
    ? "This node keeps only a spare replica, so that the data survives a crash. To see the contents, use the dashboard of an agent, or of a member that has it open."
    : "Values are hidden. To show them, pass `showValues: true` to `createHandler`.";
}

function Entries({ map, typed }: { map: HeldMapJson; typed: string }) {
  const { name, kind, keys } = map;
  /** `afters` holds a cursor for each page after the first: the last key of the preceding page. */
  const [{ prefix, afters }, go] = useState({ prefix: "", afters: [] as readonly string[] });
  useEffect(() => {
    if (typed === prefix) return undefined;
    const timer = setTimeout(() => go({ prefix: typed, afters: [] }), TYPING_MS);
    return () => clearTimeout(timer);
  }, [typed, prefix]);
  const answer = useAnswer<BrowsedJson>(pathOf(name, prefix, afters.at(-1)));
  const { entries: rows = [], next } = answer.value ?? {};
  // The pager stays while a page loads, because one of its buttons has the focus.
  const hasPages = useRef(false);
  if (answer.value !== undefined) hasPages.current = afters.length > 0 || typeof next === "string";
  const what = kind === "set" ? "element" : "key";
  const isListed = kind !== "counter";
  const none = prefix === "" ? "It is empty." : `No ${what} has this prefix.`;
  return (
    <Section
      title={kind === "counter" ? name : `${name} · ${counted(keys, what)}`}
      answer={answer}
      none={isListed && rows.length === 0 && none}
    >
      <PagedTable
        what={`${what}s`}
        heads={kind === "set" ? ["Element"] : ["Key", "Value"]}
        rows={rows}
        row={({ key, texts }) => (
          <tr key={key}>
            <th scope="row">{key}</th>
            {kind !== "set" && (
              <td class="wide">
                {texts.length > 1 && `${texts.length} concurrent values:`}
                {texts.map(valueOf)}
              </td>
            )}
          </tr>
        )}
      />
      {hasPages.current && (
        <Pager
          what={`${what}s`}
          label={`Page ${figure(afters.length + 1)}`}
          onPrevious={
            afters.length > 0 ? () => go({ prefix, afters: afters.slice(0, -1) }) : undefined
          }
          onNext={
            typeof next === "string" ? () => go({ prefix, afters: [...afters, next] }) : undefined
          }
        />
      )}
    </Section>
  );
}

function pathOf(name: string, prefix: string, after: string | undefined): string {
  const query = new URLSearchParams({ prefix, ...(after !== undefined && { after }) });
  return `v1/dashboard/maps/${encodeURIComponent(name)}?${query}`;
}

function valueOf(text: string) {
  if (text.length <= VALUE_CHARACTERS) return <code class="value">{text}</code>;
  return (
    <details>
      <summary>
        <code>{text.slice(0, VALUE_CHARACTERS)} …</code>
      </summary>
      <code class="value" tabIndex={0}>
        {text}
      </code>
    </details>
  );
}
