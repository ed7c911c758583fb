import { describe, expect, test, vi } from "vitest";
import { turnOf } from "../../anti-entropy/index.ts";
import type { StoreTurn } from "../../anti-entropy/index.ts";
import { encodeUtf8 } from "../../../core/codec/index.ts";
import { HearsayError, Sfc32 } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import { HostedMap } from "./hosted-map.ts";
import { HostedMaps } from "./hosted-maps.ts";
import type { HostedMapsOptions } from "./hosted-maps.ts";
import { kindOf } from "./kinds/kinds.ts";
import type { MapKind } from "./kinds/map-kind.ts";
import { LoopLag } from "./loop-lag.ts";
import { mutationOf } from "./map-host.ts";
import type { MapCommand, MapHost, MapSnapshots } from "./map-host.ts";
import { MapStore } from "./map-store.ts";
import type { MapStoreOptions } from "./map-store.ts";

const KIND: MapKind = kindOf("last-writer-wins");
const NOON = 1_700_000_000_000;
const CONFIG = { limits: {}, maxDriftMs: 60_000, forgetAfterMs: 86_400_000 };

interface Timer {
  readonly at: number;
  readonly callback: () => void;
}

/** A host whose time the test moves, and whose other nodes answer a comparison when the test says so. */
class Host implements MapHost {
  readonly isAlone: boolean;
  snapshots: MapSnapshots | undefined;
  /** As the machine's event of a change. */
  onChange: (store: string) => void = () => {};
  readonly commands: string[] = [];
  readonly #stores = new Map<string, MapStore>();
  readonly #refusal: HearsayError | undefined;
  #timers: Timer[] = [];
  #now = 0;

  constructor(isAlone: boolean, refusal: HearsayError | undefined) {
    this.isAlone = isAlone;
    this.#refusal = refusal;
  }

  now(): Instant {
    return this.#now as Instant;
  }

  get timerCount(): number {
    return this.#timers.length;
  }

  wallMs(): number {
    return NOON + this.#now;
  }

  after(ms: number, callback: () => void): () => void {
    const timer = { at: this.#now + ms, callback };
    this.#timers.push(timer);
    return () => {
      this.#timers = this.#timers.filter((other) => other !== timer);
    };
  }

  command(command: MapCommand, done: (error?: Error) => void = () => {}): void {
    this.commands.push(command.type === "mutate" ? mutationType(command.mutation) : command.type);
    if (command.type === "open") {
      if (this.#refusal !== undefined) return done(this.#refusal);
      const options = command.options as MapStoreOptions;
      this.#stores.set(command.store, new MapStore(command.store, KIND, options));
    }
    if (command.type === "mutate") {
      this.store(command.store)?.mutate(command.mutation, this.#turn);
      this.onChange(command.store);
    }
    if (command.type === "close") this.#stores.delete(command.store);
    if (command.type === "search" && this.isAlone) this.store(command.store)?.search.end();
    done();
  }

  /** Another node has the map, and has answered. */
  answer(): void {
    this.store("map")?.nothingMissing("other", this.#turn);
  }

  store(name: string): MapStore | undefined {
    return this.#stores.get(name);
  }

  set(key: string): void {
    const value = encodeUtf8(key);
    this.command(mutationOf(this, "map", { type: "set", key, value, awaited: undefined }));
  }

  run(ms: number): void {
    const end = this.#now + ms;
    for (;;) {
      const [next] = this.#timers.filter(({ at }) => at <= end).sort((a, b) => a.at - b.at);
      if (next === undefined) break;
      this.#timers = this.#timers.filter((other) => other !== next);
      this.#now = next.at;
      next.callback();
    }
    this.#now = end;
  }

  get #turn(): StoreTurn {
    return turnAt(this.now());
  }
}

function turnAt(now: Instant): StoreTurn {
  return { ...turnOf({ rng: new Sfc32(1), wallMs: NOON + now }), now };
}

function mutationType(mutation: unknown): string {
  return (mutation as { type: string }).type;
}

/** Snapshots in memory; each read and write is finished when the test says so. */
class Disk implements MapSnapshots {
  readonly written: string[][] = [];
  #pending: (() => void)[] = [];
  works = true;
  isReadable = true;

  read(store: MapStore, done: Parameters<MapSnapshots["read"]>[1]): void {
    if (!this.isReadable) return void this.#pending.push(() => done("unreadable"));
    const kept = new MapStore(store.name, KIND, { replica: "earlier", ...CONFIG });
    const value = encodeUtf8("1");
    kept.mutate({ type: "set", key: "kept", value, awaited: undefined }, turnAt(0 as Instant));
    this.#pending.push(() => done(kept.map.save()));
  }

  write(store: MapStore, done: (isWritten: boolean) => void): void {
    if (this.works) this.written.push([...store.keys()].sort());
    const { works } = this;
    this.#pending.push(() => done(works));
  }

  finish(): void {
    for (const go of this.#pending.splice(0)) go();
  }
}

interface Scene extends Partial<HostedMapsOptions> {
  readonly isAlone?: boolean;
  readonly refusal?: HearsayError;
  /** Whether there are snapshots, from the beginning or after the start. */
  readonly disk?: "full" | "empty";
}

/** A node that has begun to open one map. */
function scene({ isAlone = false, refusal, disk: content, ...options }: Scene = {}) {
  const host = new Host(isAlone, refusal);
  const disk = new Disk();
  if (content === "full") host.snapshots = disk;
  const outcomes: (Error | "ready")[] = [];
  const settings = { config: CONFIG, replica: () => "me", everyMs: 5000, ...options };
  const maps = new HostedMaps(host, settings);
  host.onChange = (store) => maps.changed(store);
  maps.open("map", KIND, (error) => outcomes.push(error ?? "ready"));
  maps.start();
  if (content === "empty") host.snapshots = disk;
  const keys = (): string[] => [...(host.store("map")?.keys() ?? [])].sort();
  return { host, disk, maps, outcomes, keys };
}

describe("a hosted map", () => {
  test("is ready at once where there is no other node", () => {
    const { host, outcomes } = scene({ isAlone: true });
    expect(outcomes).toEqual(["ready"]);
    expect(host.commands).toEqual(["clock", "open", "search"]);
  });

  test("is ready when another node has compared it", () => {
    const { host, outcomes } = scene();
    host.run(1000);
    expect(outcomes).toEqual([]);
    host.answer();
    host.run(1000);
    expect(outcomes).toEqual(["ready"]);
  });

  test("is searched for when the node has joined", () => {
    let isReady = false;
    const { host, maps } = scene({ isNodeReady: () => isReady });
    host.run(60_000);
    expect(host.commands).not.toContain("search");
    isReady = true;
    maps.joined();
    expect(host.commands).toContain("search");
  });

  test("is searched for after three seconds in which the node has found no member", () => {
    const { host } = scene({ isNodeReady: () => false, maxJoinMs: 3000 });
    host.run(2999);
    expect(host.commands).not.toContain("search");
    host.run(1);
    expect(host.commands).toContain("search");
  });

  test("begins no comparison of its own without a search", () => {
    const { host, outcomes } = scene({ searches: false });
    host.run(4000);
    expect(outcomes).toEqual(["ready"]);
    expect(host.commands).toEqual(["clock", "open"]);
  });

  test("that ends during its search is not ready, and is no source for others", () => {
    const { host, disk, maps, outcomes } = scene({ disk: "full" });
    disk.finish();
    maps.end(() => {});
    expect(outcomes).toMatchObject([{ code: "ERR_STATE" }]);
    expect([maps.isReady("map"), host.store("map")?.search.isActive]).toEqual([false, true]);
  });

  test("that the machine refuses reports why", () => {
    const refusal = new HearsayError("ERR_QUEUE_FULL", "too many stores");
    expect(scene({ refusal }).outcomes).toEqual([refusal]);
  });

  test("that is opened by itself searches at once", () => {
    const host = new Host(false, undefined);
    new HostedMap("map", KIND, host, { config: CONFIG, replica: () => "me" }, () => {}).open();
    expect(host.commands).toEqual(["open", "search"]);
  });

  test("is opened at once on a node that runs", () => {
    const { maps } = scene({ isAlone: true });
    let isReady = false;
    maps.open("other", KIND, () => (isReady = true));
    expect(isReady).toBe(true);
  });
});

describe("the snapshot of a map", () => {
  test("is merged after the first comparison", () => {
    const { host, disk, outcomes, keys } = scene({ disk: "full" });
    disk.finish();
    host.run(1000);
    expect(keys()).toEqual([]);
    host.answer();
    host.run(1000);
    expect(outcomes).toEqual(["ready"]);
    expect(keys()).toEqual(["kept"]);
  });

  test("is merged without a comparison where no other node has the map", () => {
    const { host, disk, keys } = scene({ disk: "full", isAlone: true });
    disk.finish();
    expect(host.commands.at(-1)).toBe("acceptFetched");
    expect(keys()).toEqual(["kept"]);
  });

  test("is written soon after the first change, then once in an interval, and again after a failure", () => {
    const { host, disk } = scene({ isAlone: true, disk: "empty" });
    host.run(5000);
    expect(disk.written).toEqual([]);
    host.set("a");
    host.run(100);
    disk.finish();
    expect(disk.written).toEqual([["a"]]);
    host.set("b");
    host.set("c");
    host.run(4800);
    expect(disk.written).toHaveLength(1);
    disk.works = false;
    host.run(200);
    disk.finish();
    disk.works = true;
    host.run(5000);
    disk.finish();
    host.run(20_000);
    expect(disk.written).toEqual([["a"], ["a", "b", "c"]]);
  });

  test("that cannot be read is not replaced, and is merged when it can be read", () => {
    const { host, disk, maps, keys } = scene({ isAlone: true });
    disk.isReadable = false;
    host.snapshots = disk;
    maps.open("other", KIND);
    disk.finish();
    const other = (): string[] => [...(host.store("other")?.keys() ?? [])].sort();
    const pass = (seconds: number): void => {
      for (let i = 0; i < seconds; i++) {
        host.run(1000);
        disk.finish();
      }
    };
    host.set("a");
    pass(12);
    expect([keys(), other()]).toEqual([["a"], []]);
    expect(disk.written).toEqual([["a"]]);
    disk.isReadable = true;
    pass(7);
    expect(other()).toEqual(["kept"]);
    expect(disk.written).toEqual([["a"], ["kept"]]);
  });

  test("is written once more when the node stops, after it has been read", () => {
    const { host, disk, maps } = scene({ disk: "full" });
    host.set("a");
    let isFinished = false;
    maps.end(() => (isFinished = true));
    expect(disk.written).toEqual([]);
    disk.finish();
    expect(disk.written).toEqual([["a", "kept"]]);
    expect(isFinished).toBe(false);
    disk.finish();
    expect(isFinished).toBe(true);
  });

  test("that is being written when the map is closed is followed by the last one", () => {
    const { host, disk, maps } = scene({ isAlone: true, disk: "empty" });
    host.set("a");
    host.run(100);
    host.set("b");
    let isClosed = false;
    maps.close("map", true, () => (isClosed = true));
    expect(disk.written).toEqual([["a"]]);
    disk.finish();
    expect([disk.written, isClosed]).toEqual([[["a"], ["a", "b"]], false]);
    disk.finish();
    expect(isClosed).toBe(true);
  });

  test("that a closed replica was reading is not loaded into its replacement", () => {
    const { host, disk, maps } = scene({ disk: "full" });
    maps.close("map", true, () => {});
    maps.open("map", KIND);
    disk.finish();
    expect([host.store("map")?.size, host.store("map")?.isLoading]).toEqual([0, true]);
  });

  test("of a closed map is awaited when the node stops", () => {
    const { host, disk, maps } = scene({ isAlone: true, disk: "empty" });
    host.set("a");
    maps.close("map", true, () => {});
    let isFinished = false;
    maps.end(() => (isFinished = true));
    expect(isFinished).toBe(false);
    disk.finish();
    expect(isFinished).toBe(true);
  });

  test("is written when the node stops, although another map is still reading", () => {
    const { host, disk, maps } = scene({ isAlone: true, disk: "empty" });
    maps.open("other", KIND);
    host.set("a");
    maps.end(() => {});
    expect(disk.written).toEqual([["a"]]);
  });

  test("that is being written when the node stops is followed by what has changed since", () => {
    const { host, disk, maps } = scene({ isAlone: true, disk: "empty" });
    host.set("a");
    host.run(5000);
    host.set("b");
    let isFinished = false;
    maps.end(() => (isFinished = true));
    disk.finish();
    expect(disk.written).toEqual([["a"], ["a", "b"]]);
    disk.finish();
    expect(isFinished).toBe(true);
    host.run(20_000);
    expect(disk.written).toHaveLength(2);
  });
});

/** Releases the map with one write. Its hand-over ends when the test says so. */
function released(options: Scene = {}) {
  const all = scene({ isAlone: true, disk: "empty", ...options });
  const handOver = vi.fn<(done: () => void) => void>();
  const [closing, done] = [vi.fn<() => void>(), vi.fn<() => void>()];
  all.host.set("a");
  const store = all.host.store("map")!;
  store.copies.isEnding = true;
  all.maps.release("map", undefined, { peers: () => "possible", handOver, closing }, done);
  return { ...all, store, closing, done, endHandOver: handOver.mock.calls[0]![0] };
}

describe("a released map", () => {
  test("that is opened again keeps its store, is ready at once, and confirms writes again", () => {
    const { host, maps, store, closing, done, endHandOver } = released();
    const onReady = vi.fn<() => void>();
    maps.open("map", KIND, onReady);
    endHandOver();
    expect([host.store("map") === store, store.copies.isEnding, maps.isReady("map")]).toEqual([
      true,
      false,
      true,
    ]);
    expect([onReady, done, closing].map(({ mock }) => mock.calls.length)).toEqual([1, 1, 0]);
  });

  test("that is opened again during its search reports to the new caller, when the search ends", () => {
    const { host, maps, outcomes } = released({ isAlone: false });
    const onReady = vi.fn<() => void>();
    maps.open("map", KIND, onReady);
    expect(onReady).not.toHaveBeenCalled();
    host.answer();
    maps.markSynchronized("map");
    expect([onReady.mock.calls.length, outcomes]).toEqual([1, []]);
  });

  test.for([
    [true, undefined, [true]],
    [true, "bob", [false]],
    [false, undefined, []],
  ] as const)(
    "offers only an exclusive snapshot without a successor: %s, %s",
    ([isExclusive, successor, offers]) => {
      const { host, disk, store, closing, done, endHandOver } = released();
      Object.assign(disk, { isExclusive });
      const command = vi.spyOn(host, "command");
      store.copies.unreplicated.successors = successor ? [successor] : [];
      endHandOver();
      disk.finish();
      expect(
        command.mock.calls.flatMap(([one]) => (one.type === "kept" ? one.isKept : [])),
      ).toEqual(offers);
      expect([closing.mock.calls.length, done.mock.calls.length, disk.written]).toEqual([
        1,
        1,
        successor ? [] : [["a"]],
      ]);
    },
  );

  test("does not remove its replacement when its last snapshot is written", () => {
    const { maps, disk, endHandOver } = released();
    endHandOver();
    const replacement = maps.open("map", KIND);
    disk.finish();
    expect([maps.get("map") === replacement, replacement.isReady]).toEqual([true, true]);
  });
});

describe("the maps of a node", () => {
  test("try again to open a map that was refused", () => {
    const refusal = new HearsayError("ERR_QUEUE_FULL", "too many stores");
    const { maps, outcomes } = scene({ refusal });
    maps.open("map", KIND, (error) => outcomes.push(error ?? "ready"));
    expect(outcomes).toEqual([refusal, refusal]);
  });

  test("report nothing about a map that was closed during its search", () => {
    const { maps, outcomes } = scene();
    maps.close("map", true, () => {});
    expect([outcomes, maps.all]).toEqual([[], []]);
  });

  test("never open a map that was closed before the start", () => {
    const host = new Host(true, undefined);
    const maps = new HostedMaps(host, { config: CONFIG, replica: () => "me", everyMs: 5000 });
    maps.open("map", KIND);
    maps.close("map", true, () => maps.start());
    expect([host.commands, maps.all]).toEqual([[], []]);
  });

  test("pass their limits to a new store, and their doubts to its search", () => {
    const config = { ...CONFIG, maxBytes: 9000, maxMapBytes: 8000 };
    const { host, disk, maps } = scene({ config, disk: "empty", hasUnreached: () => true });
    const command = vi.spyOn(host, "command");
    disk.isReadable = false;
    maps.open("other", KIND);
    disk.finish();
    expect(command.mock.calls.map(([one]) => one)).toMatchObject([
      { type: "clock" },
      { options: { ...config, searches: true, readsSnapshot: true } },
      { mutation: { type: "noSnapshot" } },
      { type: "search", hasUnreached: true, isUnread: true },
    ]);
  });

  test("search when the node has given up joining, and the caller allows it", () => {
    const { host, maps } = scene({
      isAlone: true,
      isNodeReady: () => false,
      hasNodeGivenUp: () => true,
    });
    let maySearch = false;
    const other = maps.open("other", KIND, undefined, () => maySearch);
    host.run(60_000);
    expect([maps.isReady("map"), other.isReady]).toEqual([true, false]);
    maySearch = true;
    host.run(1000);
    expect(other.isReady).toBe(true);
  });

  test("save an urgent change without waiting for the interval", () => {
    const { host, disk, maps } = scene({ isAlone: true, disk: "empty" });
    for (const key of ["a", "b"]) {
      host.set(key);
      maps.changed("map", true);
      host.run(100);
      disk.finish();
    }
    expect(maps.savedChanges("map")).toBe(2);
  });

  test("do not postpone a snapshot while writes keep coming", () => {
    const { host, disk } = scene({ isAlone: true, disk: "empty" });
    for (const key of "abc") {
      host.set(key);
      host.run(60);
    }
    expect(disk.written).toEqual([["a", "b"]]);
  });

  test("give each loading map its next step", () => {
    const { host, maps } = scene();
    maps.open("other", KIND);
    const stepped: string[] = [];
    host.onChange = (store) => stepped.push(store);
    for (const store of ["map", "closed", "other"]) maps.loading(store);
    expect(stepped).toEqual([]);
    host.run(0);
    expect(stepped).toEqual(["map", "other"]);
  });

  test("set the clock every five seconds, and leave no timer when they end", () => {
    const { host, maps } = scene({ isAlone: true, disk: "empty", everyMs: 60_000 });
    host.run(10_000);
    expect(host.commands.filter((type) => type === "clock")).toHaveLength(3);
    host.set("a");
    Object.assign(host, { nextTurn() {}, snapshots: undefined });
    maps.open("waiting", KIND, undefined, () => false);
    maps.end(() => {});
    expect(host.timerCount).toBe(0);
  });

  test("do not conclude that the node is alone while it is overloaded", () => {
    const { host, maps } = scene({ isNodeReady: () => false, maxJoinMs: 3000 });
    Object.assign(host, { nextTurn: (callback: () => void) => host.after(300, callback) });
    maps.open("other", KIND);
    host.run(10_000);
    expect(host.commands).not.toContain("search");
    Object.assign(host, { nextTurn: (callback: () => void) => host.after(0, callback) });
    host.run(7000);
    expect(host.commands).toContain("search");
  });
});

test.for([
  [250, []],
  [251, [[5251]]],
] as const)("a node is overloaded if its input waits more than 250 ms: %i", ([ms, reports]) => {
  const host = new Host(true, undefined);
  Object.assign(host, { nextTurn: (callback: () => void) => host.after(ms, callback) });
  const onBusy = vi.fn<(forMs: number) => void>();
  const lag = new LoopLag(host, () => host.now() === 0, onBusy);
  lag.watch();
  host.run(6000);
  expect([onBusy.mock.calls, lag.isBusy, host.timerCount]).toEqual([
    reports,
    reports.length > 0,
    0,
  ]);
});
