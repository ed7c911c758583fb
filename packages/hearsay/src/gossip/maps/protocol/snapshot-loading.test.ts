import { expect, test } from "vitest";
import type { Instant } from "../../../core/kernel/index.ts";
import { HostedMap } from "./hosted-map.ts";
import { kindOf } from "./kinds/kinds.ts";
import type { SavedContents } from "./map-events.ts";
import type { MapHost } from "./map-host.ts";
import { indexMapSnapshot, writeMapSnapshot } from "./map-snapshot.ts";
import { MapStore } from "./map-store.ts";
import { Scene } from "./test/scene.ts";
import { ScriptedReplica } from "./test/scripted-replica.ts";

const KIND = kindOf("last-writer-wins");
const CONFIG = { limits: {}, maxDriftMs: 60_000, forgetAfterMs: 86_400_000 };

test("a waiting snapshot gives up the room of the rows that another node sends, and keeps the others", () => {
  const scene = new Scene();
  const ann = scene.node("ann");
  for (let i = 0; i < 10; i++) scene.write(ann, `shared ${i}`, 1000);
  const sent = ann.store.map.save();
  scene.write(ann, "only saved", 1000);
  // Rows of other nodes have twice this room: enough for the map, but not for two copies of it.
  const maxMapBytes = Math.ceil(0.75 * ann.store.budget.bytes);
  const store = new MapStore("map", KIND, { ...CONFIG, replica: "bob", maxMapBytes });
  store.mutate({ type: "load", saved: ann.store.map.save(), timeoutMs: Infinity }, scene.turn);

  store.take(sent, scene.turn);
  expect([store.size, store.budget.shortage]).toEqual([10, undefined]);
  store.mutate({ type: "acceptFetched" }, scene.turn);
  expect([...store.keys()].sort()).toEqual([...ann.store.keys()].sort());
  expect(store.budget.bytes).toBe(ann.store.budget.bytes);
});

/** A snapshot that is merged in steps. */
function encodedSnapshot(scene: Scene, keys: number): SavedContents {
  const earlier = scene.node("earlier");
  for (let i = 0; i < keys; i++) scene.write(earlier, `key ${i}`, 1);
  const bytes = Uint8Array.from(Buffer.concat([...writeMapSnapshot(earlier.store, 0)]));
  const steps = indexMapSnapshot(earlier.store, bytes, undefined, undefined);
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  const { context, floor, pages, rowCount } = step.value;
  const encoded = { pages, rowCount, weight: earlier.store.budget.bytes };
  return { rows: [], context, floor, encoded };
}

test("a map that is closed while it merges its snapshot finishes first, and keeps the snapshot", () => {
  const scene = new Scene();
  const saved = encodedSnapshot(scene, 1100);
  const { store } = scene.node("ann");
  const log: string[] = [];
  const host: MapHost = {
    isAlone: true,
    now: () => 0 as Instant,
    wallMs: () => scene.turn.wallMs,
    after: () => () => {},
    store: () => store,
    command(command, done) {
      if (command.type === "mutate") store.mutate(command.mutation, scene.turn);
      if (command.type === "close") log.push("store closed");
      done?.();
    },
    snapshots: {
      read: (_, done) => done(saved),
      write({ size }, done) {
        log.push(`${size} keys written`);
        done(true);
      },
      delete(_, done) {
        log.push("deleted");
        done();
      },
    },
  };
  const options = { config: CONFIG, replica: () => "ann", searches: false };
  const map = new HostedMap("map", KIND, host, options, () => {});
  map.open();
  store.mutate({ type: "acceptFetched" }, scene.turn);

  const loadedSizes: number[] = [];
  map.afterLoad(() => loadedSizes.push(store.size));
  map.close(false, () => log.push("done"));
  // A step merges one of the five pages.
  for (let page = 2; page < 5; page++) map.loadMore();
  expect(log).toEqual([]);
  map.loadMore();
  expect(log).toEqual(["store closed", "1100 keys written", "done"]);
  expect(loadedSizes).toEqual([1100]);
});

const NEXT_STEP = { type: "acceptFetched", isNextStep: true } as const;

test("a replica is no source, and has not seen the snapshot's writes, until its last page is merged", () => {
  const node = new ScriptedReplica([1]).search();
  node.mutate({ type: "load", saved: encodedSnapshot(node.scene, 600), timeoutMs: Infinity });
  node.receive(1, { type: "syncRequest", store: "map", isChosen: true, gap: "" }).mutate(NEXT_STEP);
  node.command({ type: "reconcile", id: 1, store: "map" });
  expect([
    node.takeValues("syncResponse", "comparison"),
    node.store.map.hasSeen("earlier", 600),
  ]).toMatchObject([[{ state: "opening" }], false]);
  expect(node.mutate(NEXT_STEP).takeSent("syncResponse")).toMatchObject([
    { state: "complete", rows: 600 },
  ]);
  expect(node.takeValues("mapLoading", "mapLoaded").map(({ type }) => type)).toEqual([
    "mapLoading",
    "mapLoading",
    "mapLoaded",
  ]);
});

test("a large snapshot begins in a later step, and loses no row of a split page", () => {
  const node = new ScriptedReplica([]).open();
  node.mutate({ type: "load", saved: encodedSnapshot(node.scene, 4400), timeoutMs: Infinity });
  expect(node.mutate({ type: "acceptFetched" }).store.size).toBe(0);
  while (node.takeValues("mapLoading").length > 0) node.mutate(NEXT_STEP);
  expect([node.store.size, node.store.isLoading]).toEqual([4400, false]);
});

test("an encoded snapshot releases each row that a peer has sent once, and keeps the others", () => {
  const scene = new Scene();
  const [{ store }, peer] = [scene.node("ann"), scene.node("zed")];
  store.mutate(
    { type: "load", saved: encodedSnapshot(scene, 300), timeoutMs: Infinity },
    scene.turn,
  );
  scene.now = 1000;
  const left = ["key 0", "key 299", "new"].map((key) => {
    scene.write(peer, key);
    store.take(peer.store.map.save(), scene.turn);
    return [store.loading.prune(), store.loadedRows];
  });
  expect(left).toEqual([
    [true, 299],
    [true, 298],
    [false, 298],
  ]);
  for (const step of [{ type: "acceptFetched" }, NEXT_STEP]) store.mutate(step, scene.turn);
  expect(store.size).toBe(301);
});
