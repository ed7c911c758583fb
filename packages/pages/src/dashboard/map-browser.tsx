/**
 * Shows the contents of one map, set or counter. The browser requests one page of keys at a time,
 * never all keys.
 * @module
 */
import { useEffect, useRef, useState } from "preact/hooks";
import type { BrowsedJson, HeldMapJson } from "../../../agent/src/http/dashboard/dashboard-maps.ts";
import { counted, figure } from "../parts/amounts.ts";
import { HOST } from "./host.ts";
import { PagedTable, Pager, Section } from "./paged-table.tsx";
import { useAnswer } from "./use-answer.ts";

/** The polling interval. It is short enough for a user, and puts little load on the agent. */
const EVERY_MS = 5000;
/** The debounce delay of the filter, which is about the time between two keystrokes. */
const TYPING_MS = 200;
/** A value with more characters is shown collapsed. The limit was chosen by eye. */
const VALUE_CHARACTERS = 100;

interface MapBrowserProps {
  readonly map: HeldMapJson;
  onBack(): void;
}

export function MapBrowser(props: MapBrowserProps) {
  return HOST === "program-without-values" ? <HiddenValues {...props} /> : <Entries {...props} />;
}

function HiddenValues({ map, onBack }: MapBrowserProps) {
  const back = useRef<HTMLButtonElement>(null);
  useEffect(() => back.current?.focus({ preventScroll: true }), []);
  return (
    <>
      <div class="tools">
        <button type="button" class="link" ref={back} onClick={onBack}>
          Back to all maps
        </button>
      </div>
      <section class="part">
        <h2>{map.name}</h2>
        <p class="soft">
          Values are hidden. To show them, pass <code>showValues: true</code> to{" "}
          <code>createHandler</code>.
        </p>
      </section>
    </>
  );
}

function Entries({ map, onBack }: MapBrowserProps) {
  const { name, kind, keys } = map;
  const [typed, type] = useState("");
  /** `afters` holds a cursor for each page after the first: the last key of the preceding page. */
  const [{ prefix, afters }, go] = useState({ prefix: "", afters: [] as readonly string[] });
  const back = useRef<HTMLButtonElement>(null);
  useEffect(() => back.current?.focus({ preventScroll: true }), []);
  useEffect(() => {
    if (typed === prefix) return undefined;
    const timer = setTimeout(() => go({ prefix: typed, afters: [] }), TYPING_MS);
    return () => clearTimeout(timer);
  }, [typed, prefix]);
  const answer = useAnswer<BrowsedJson>(pathOf(name, prefix, afters.at(-1)), EVERY_MS);
  const { entries: rows = [], next } = answer.value ?? {};
  const what = kind === "set" ? "element" : "key";
  const isListed = kind !== "counter";
  const none = prefix === "" ? "It is empty." : `No ${what} has this prefix.`;
  return (
    <>
      <div class="tools">
        <button type="button" class="link" ref={back} onClick={onBack}>
          Back to all maps
        </button>
        {isListed && (
          <input
            type="search"
            aria-label={`Filter ${what}s by prefix`}
            placeholder={`Filter ${what}s by prefix`}
            value={typed}
            onInput={(event) => type(event.currentTarget.value)}
          />
        )}
      </div>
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
        {(afters.length > 0 || typeof next === "string") && (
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
    </>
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
