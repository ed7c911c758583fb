import { expect, test } from "vitest";
import { LAST_WRITER } from "../maps/protocol/kinds/last-writer.ts";
import { MapStore } from "../maps/protocol/map-store.ts";
import { STORE_CONFIG } from "../maps/protocol/test/scene.ts";
import { RemovedMaps } from "./removed-maps.ts";

const storeOf = (name: string) =>
  new MapStore(name, LAST_WRITER, { ...STORE_CONFIG, replica: "a" });

test("a new replica gets the record of its name, and the oldest records give way", () => {
  const removed = new RemovedMaps();
  for (let i = 0; i < 40; i++) {
    const store = storeOf(`map ${i}`);
    store.map.noteSeen(Array.from({ length: 500 }, (_, writer) => [`${i}/${writer}`, [1, 5]]));
    removed.remember(store);
  }
  const writersOf = (name: string): number => {
    const store = storeOf(name);
    removed.restore(store);
    return store.map.context().length;
  };
  expect(["map 7", "map 8", "map 39", "other"].map(writersOf)).toEqual([0, 500, 500, 0]);
});
