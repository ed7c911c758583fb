import { describe, expect, test } from "vitest";
import { turnOf } from "../anti-entropy/index.ts";
import type { StoreTurn } from "../anti-entropy/index.ts";
import { encodeUtf8 } from "../../../core/codec/index.ts";
import { HearsayError, Sfc32 } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import { HostedMap } from "./hosted-map.ts";
import { HostedMaps } from "./hosted-maps.ts";
import type { HostedMapsOptions } from "./hosted-maps.ts";
import { kindOf } from "./kinds/kinds.ts";
import type { MapKind } from "./kinds/map-kind.ts";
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
    expect([maps.isReady("map"), host.store("map")?.search.isOn]).toEqual([false, true]);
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
    expect(host.commands.at(-1)).toBe("takeUp");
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
    let isOver = false;
    maps.end(() => (isOver = true));
    expect(disk.written).toEqual([]);
    disk.finish();
    expect(disk.written).toEqual([["a", "kept"]]);
    expect(isOver).toBe(false);
    disk.finish();
    expect(isOver).toBe(true);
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
    let isOver = false;
    maps.end(() => (isOver = true));
    expect(isOver).toBe(false);
    disk.finish();
    expect(isOver).toBe(true);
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
    let isOver = false;
    maps.end(() => (isOver = true));
    disk.finish();
    expect(disk.written).toEqual([["a"], ["a", "b"]]);
    disk.finish();
    expect(isOver).toBe(true);
    host.run(20_000);
    expect(disk.written).toHaveLength(2);
  });
});
