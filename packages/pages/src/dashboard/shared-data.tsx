/**
 * Lists the maps, sets, counters and topics that this node has open. Only these can be browsed, so
 * that browsing never opens anything.
 * @module
 */
import { useState } from "preact/hooks";
import type { TopicJson } from "../../../agent/src/answers/topics.ts";
import type { HeldMapJson } from "../../../agent/src/http/dashboard/dashboard-maps.ts";
import { byteSize, counted, figure } from "../parts/amounts.ts";
import { MapBrowser } from "./map-browser.tsx";
import { PagedTable, Section } from "./paged-table.tsx";
import { useAnswer } from "./use-answer.ts";

/** The polling interval. It is short enough for a user, and puts little load on the agent. */
const EVERY_MS = 5000;

export function SharedData() {
  const maps = useAnswer<{ maps: HeldMapJson[] }>("v1/dashboard/maps", EVERY_MS);
  const topics = useAnswer<{ topics: TopicJson[] }>("v1/topics", EVERY_MS);
  const [name, open] = useState<string>();
  const opened = maps.value?.maps.find((map) => map.name === name);
  if (opened !== undefined) return <MapBrowser map={opened} onBack={() => open(undefined)} />;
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
          rows={maps.value?.maps ?? []}
          row={(map) => (
            <tr key={map.name}>
              <th scope="row">
                <button type="button" class="name" onClick={() => open(map.name)}>
                  {map.name}
                </button>
              </th>
              <td>{map.isDurable === true ? "durable map" : map.kind}</td>
              <td>{sizeLabel(map)}</td>
              <td>{counted(map.copies, "copy", "copies")}</td>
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
