/**
 * Lists the maps, sets, counters and topics that this node has open, and its spare replicas. Only
 * open maps can be browsed, so that browsing never opens anything.
 * @module
 */
import { useLayoutEffect, useRef } from "preact/hooks";
import type { TopicJson } from "../../../agent/src/answers/topics.ts";
import type { HeldMapJson } from "../../../agent/src/http/dashboard/dashboard-maps.ts";
import { byteSize, counted, figure } from "../parts/amounts.ts";
import { MapBrowser } from "./map-browser.tsx";
import { goTo } from "./navigation.tsx";
import { PagedTable, Section } from "./paged-table.tsx";
import { useAnswer } from "./use-answer.ts";

/** `open` is the name of the map to browse. */
export function SharedData({ open }: { open: string | undefined }) {
  const maps = useAnswer<{ maps: HeldMapJson[] }>("v1/dashboard/maps");
  const topics = useAnswer<{ topics: TopicJson[] }>("v1/topics");
  const rows = maps.value?.maps ?? [];
  const browsed = useRef<string>(undefined);
  const browsedButton = useRef<HTMLButtonElement>(null);
  browsed.current = open ?? browsed.current;
  useLayoutEffect(() => browsedButton.current?.focus(), [open]);
  if (open !== undefined) {
    if (maps.value === undefined) return <Section title={open} answer={maps} />;
    const map = rows.find(({ name }) => name === open);
    return <MapBrowser key={open} name={open} map={map} onBack={() => goTo("data")} />;
  }
  return (
    <>
      <Section
        title="Maps, sets and counters"
        answer={maps}
        none={maps.value?.maps.length === 0 && "This node has no maps, sets or counters."}
      >
        <PagedTable
          what="maps"
          heads={["Name", "Kind", "Size", "Copies"]}
          rows={rows}
          startAt={rows.findIndex(({ name }) => name === browsed.current)}
          row={(map) => (
            <tr key={`${map.kind} ${map.name}`}>
              <th scope="row">
                <button
                  type="button"
                  class="name"
                  ref={map.name === browsed.current ? browsedButton : null}
                  onClick={() => goTo("data", map.name)}
                >
                  {map.name}
                </button>
              </th>
              <td>{map.isDurable === true ? "durable map" : map.kind}</td>
              <td>{sizeLabel(map)}</td>
              <td class="wide">{copiesLabel(map)}</td>
            </tr>
          )}
        />
      </Section>
      <Section
        title="Topics"
        answer={topics}
        none={topics.value?.topics.length === 0 && "This node has no open topics."}
      >
        <PagedTable
          what="topics"
          heads={["Name", "Messages"]}
          rows={topics.value?.topics ?? []}
          row={({ name: topic, delivered, published }) => (
            <tr key={topic}>
              <th scope="row">{topic}</th>
              <td>
                {figure(delivered)} received, {figure(published)} sent
              </td>
            </tr>
          )}
        />
      </Section>
    </>
  );
}

function sizeLabel({ kind, keys, bytes }: HeldMapJson): string {
  if (kind === "counter") return byteSize(bytes);
  return `${counted(keys, kind === "set" ? "element" : "key")}, ${byteSize(bytes)}`;
}

/** Formats a label such as `2 copies: this node, b (spare)`. */
function copiesLabel({ copies, spares, others, isSpare }: HeldMapJson): string {
  const named = [{ name: "this node", isSpare }, ...others];
  const names = named.map((one) => (one.isSpare ? `${one.name} (spare)` : one.name)).join(", ");
  const moreSpares = spares - named.filter((one) => one.isSpare).length;
  const more = copies > named.length ? ` and ${figure(copies - named.length)} more` : "";
  const ofMore = moreSpares > 0 ? ` (${figure(moreSpares)} spare)` : "";
  return `${counted(copies, "copy", "copies")}: ${names}${more}${ofMore}`;
}
