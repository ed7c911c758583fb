/**
 * The part of a process that uses maps and an aggregate, and records what it sees.
 * @module
 */
import { Sfc32 } from "../../../../hearsay/src/core/kernel/index.ts";
import type { ReplicatedMap } from "../../../../hearsay/src/gossip/maps/api/map.ts";
import type { VirtualCluster } from "../../programs/index.ts";
import type { Contents, GossipHistory, Run, SeenCall, SeenMap } from "./history.ts";

const MAPS = ["busy", "busy", "busy", "rare"];
const SHARED_KEYS = ["a", "b", "c"];
const LIVES_MS = [Infinity, Infinity, Infinity, 2000, 20_000];
const LONG_LIVES_MS = [Infinity, 2000, 20_000, 90_000, 1_800_000, 1_800_000];
const MAX_VALUE_BYTES = 60_000;

type Gossip = ReturnType<VirtualCluster["createGossip"]>;
type Value = readonly [id: number, padding: string];

interface Recorder {
  readonly run: Run;
  now(): number;
  call(method: SeenCall["method"]): SeenCall;
  settle(call: SeenCall, result: Promise<unknown>): Promise<boolean>;
  log(text: string): void;
}

export class SharedState {
  readonly #gossip: Gossip;
  readonly #history: GossipHistory;
  readonly #recorder: Recorder;
  readonly #rng: Sfc32;
  readonly #maps = new Map<string, { map: ReplicatedMap<Value>; seen: SeenMap }>();
  readonly #readAggregate: (() => void) | undefined;

  constructor(gossip: Gossip, history: GossipHistory, recorder: Recorder) {
    const { seed, usesMaps, usesAggregates } = history.plan;
    this.#gossip = gossip;
    this.#history = history;
    this.#recorder = recorder;
    this.#rng = new Sfc32(seed, 1000 + history.runs.length);
    // The other processes only relay a map until they write to it.
    if (usesMaps && this.#pick([true, false])) this.#open("busy");
    const value = 1 + this.#rng.below(100);
    if (!usesAggregates) return;
    const load = gossip.aggregate("load", () => value);
    this.#readAggregate = () => {
      const { count = NaN, mean = NaN, max = NaN } = load;
      recorder.run.aggregate = { value, count, mean, max };
    };
  }

  /**
   * Adds writes to a step that publishes. Returns whether they replace the messages, whose
   * hand-over would otherwise always give the writes time to spread.
   */
  accompany(count: number, bytes: number): boolean {
    if (!this.#history.plan.usesMaps) return false;
    const mode = this.#pick(["messages", "both", "both", "writes"]);
    if (mode !== "messages") for (let i = 0; i < count; i++) this.#write(bytes);
    return mode === "writes";
  }

  read(): void {
    this.#readAggregate?.();
    if (this.#history.plan.usesMaps) for (const name of MAPS) this.#open(name);
    for (const { map, seen } of this.#maps.values()) seen.atEnd = contentsOf(map);
  }

  readAtClose(): void {
    for (const { map, seen } of this.#maps.values()) seen.atClose = contentsOf(map);
  }

  /** Opens the busy map, as a program does whose readiness probe waits for the map. */
  load(): void {
    if (this.#history.plan.usesMaps) this.#open("busy");
  }

  /** Sets a new key, which by default does not expire. */
  async keep(copies = 0, lifeMs = Infinity, bytes = 16): Promise<void> {
    const { plan, writes } = this.#history;
    if (plan.usesMaps) await this.#perform("busy", `key${writes.length}`, lifeMs, bytes, copies);
  }

  /** Counts the values of this size in the busy map. */
  countKeys(bytes: number): number {
    const values = [...this.#open("busy").entries()];
    return values.filter(([, [, padding]]) => padding.length === bytes).length;
  }

  #write(bytes: number): void {
    const { writes, plan } = this.#history;
    const [id, name] = [writes.length, this.#pick(MAPS)];
    const isSet = this.#pick([true, true, true, false]);
    const ownKey = `key${isSet ? id : this.#rng.below(id + 1)}`;
    const key = this.#pick([ownKey, this.#pick(SHARED_KEYS)]);
    const lifeMs = isSet ? this.#pick(plan.hasWrongClocks ? LONG_LIVES_MS : LIVES_MS) : 0;
    void this.#perform(name, key, lifeMs, bytes, plan.usesCopies ? this.#pick([0, 0, 1, 2]) : 0);
  }

  #perform(
    name: string,
    key: string,
    lifeMs: number,
    bytes: number,
    count: number,
  ): Promise<boolean> {
    const { writes } = this.#history;
    const recorder = this.#recorder;
    const [id, map] = [writes.length, this.#open(name)];
    const call = recorder.call(lifeMs > 0 ? "set" : "delete");
    const copies = count > 0 ? { count, call: recorder.call("copies") } : undefined;
    if (copies) call.settledMs = call.calledMs;
    writes.push({ id, writer: recorder.run, map: name, key, lifeMs, call, copies });
    recorder.log(`write #${id}: ${call.method} ${name}/${key} for ${lifeMs} ms, ${count} copies`);
    const value = [id, "x".repeat(Math.min(bytes, MAX_VALUE_BYTES))] as const;
    const options = copies ? { copies: count } : {};
    const result =
      lifeMs > 0
        ? map.set(key, value, { ...options, ...(lifeMs < Infinity && { ttlMs: lifeMs }) })
        : map.delete(key, options);
    return recorder.settle(copies?.call ?? call, result);
  }

  #open(name: string): ReplicatedMap<Value> {
    const known = this.#maps.get(name);
    if (known !== undefined) return known.map;
    const recorder = this.#recorder;
    const map = this.#gossip.map<Value>(name);
    const ready = recorder.call("map.ready");
    const seen: SeenMap = { run: recorder.run, name, ready, changes: [] };
    for (const [key, id] of contentsOf(map)) seen.changes.push([key, id, recorder.now()]);
    this.#maps.set(name, { map, seen });
    this.#history.maps.push(seen);
    map.watch(({ key, value }) => seen.changes.push([key, value?.[0], recorder.now()]));
    const readCopy = (): void => {
      seen.atReady = contentsOf(map);
      recorder.log(`has ${name} ready with ${map.size} keys`);
    };
    void recorder.settle(ready, map.ready().then(readCopy));
    return map;
  }

  #pick<const T>(items: readonly T[]): T {
    return items[this.#rng.below(items.length)] as T;
  }
}

function contentsOf(map: ReplicatedMap<Value>): Contents {
  return new Map(Array.from(map.entries(), ([key, [id]]) => [key, id]));
}
