/**
 * Maps, sets, counters and topics with their sizes. Nothing is shown if there are none.
 * @module
 */
import { useEffect, useState } from "preact/hooks";
import type { MapJson } from "../../../agent/src/http/map-json.ts";
import type { TopicJson } from "../../../agent/src/http/topic-routes.ts";
import { askJson } from "./api.ts";

const EVERY_MS = 5000;
/** Number of rows that are shown. For the others, the page shows only their number. */
const MOST_ROWS = 12;

const KINDS: Readonly<Record<MapJson["kind"], string>> = {
  "last-writer-wins": "map",
  "observed-remove": "map",
  set: "set",
  counter: "counter",
};

export function SharedData({ isLive }: { isLive: boolean }) {
  const [maps, setMaps] = useState<readonly MapJson[]>([]);
  const [topics, setTopics] = useState<readonly TopicJson[]>([]);
  useEffect(() => {
    if (!isLive) return undefined;
    const read = (): void => {
      if (document.visibilityState !== "visible") return;
      // Without an answer, the old figures stay. The event feed shows that the agent does not answer.
      askJson<{ maps: MapJson[] }>("v1/maps").then(
        (answer) => setMaps(answer.maps),
        () => {},
      );
      askJson<{ topics: TopicJson[] }>("v1/topics").then(
        (answer) => setTopics(answer.topics),
        () => {},
      );
    };
    read();
    const timer = setInterval(read, EVERY_MS);
    return () => clearInterval(timer);
  }, [isLive]);
  const rows = [
    ...maps.map(({ name, kind, keys, holders }) => {
      const size = kind === "counter" ? "" : `${keys} ${keys === 1 ? "key" : "keys"}, `;
      return {
        id: `map ${kind} ${name}`,
        name,
        kind: KINDS[kind],
        size: `${size}${holders.length === 0 ? "1 copy" : `${holders.length + 1} copies`}`,
      };
    }),
    ...topics.map(({ name, delivered, published }) => {
      return {
        id: `topic ${name}`,
        name,
        kind: "topic",
        size: `${delivered} received, ${published} sent`,
      };
    }),
  ];
  if (rows.length === 0) return null;
  return (
    <section>
      <h2>Shared data</h2>
      <table>
        <tbody>
          {rows.slice(0, MOST_ROWS).map(({ id, name, kind, size }) => (
            <tr key={id}>
              <th scope="row">{name}</th>
              <td>{kind}</td>
              <td>{size}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length > MOST_ROWS && <p class="soft">and {rows.length - MOST_ROWS} more</p>}
    </section>
  );
}
