/**
 * How a program uses maps, sets and counters: it keeps one open for its whole life, and each request
 * opens the value of a tenant, uses it and closes it.
 * @module
 */
import { hasDatabase } from "../plan/plan.ts";
import type { App } from "../run/app.ts";
import { hasSucceeded } from "../run/history.ts";
import type { Call, History, Instance } from "../run/history.ts";
import type { Conditions } from "../conditions/conditions.ts";

/** The first tenant gets most requests, and the last one gets few. */
const TENANTS = [0, 0, 0, 0, 0, 0, 1, 1, 1, 2] as const;

export interface Shared {
  ready(options?: { complete: boolean }): Promise<void>;
  close(): Promise<void>;
}

/** The time in which an instance has had a value open. */
export interface Replica<Value> {
  readonly name: string;
  readonly by: Instance;
  readonly value: Value;
  readonly ready: Call;
  closedMs: number;
}

/** What a replica showed when `ready({ complete: true })` resolved, or in the end. */
export interface Reading<Value, Contents> {
  readonly replica: Replica<Value>;
  readonly fromMs: number;
  readonly atMs: number;
  readonly contents: Contents;
  /** What the other ready replicas showed at `fromMs`. */
  readonly sources: readonly { readonly replica: Replica<Value>; readonly contents: Contents }[];
  readonly isFinal: boolean;
}

export interface ValueKind<Value, Contents> {
  /** Such as `map`. The value that stays open has this name, and those of tenants have a number too. */
  readonly prefix: string;
  open(app: App, name: string): Value;
  contentsOf(value: Value): Contents;
}

/** The values that one process has open. */
export interface Handles<Value> {
  /** Opens the value that the process keeps. */
  hold(): Promise<unknown>;
  release(): unknown;
  /** Uses the value that the process keeps, or else opens a tenant's value for one request. */
  use(tenant: string | undefined, act: (replica: Replica<Value>) => unknown): Promise<void>;
  /** Opens a value that no request has open, for a call that closes it. Requests skip it meanwhile. */
  exclusively(name: string, act: (replica: Replica<Value>) => unknown): Promise<void>;
  /** Opens every value that any instance has used. */
  finish(): Promise<unknown>;
  read(): void;
}

export class SharedValues<Value extends Shared, Contents> {
  readonly readings: Reading<Value, Contents>[] = [];
  readonly replicas: Replica<Value>[] = [];
  readonly #kind: ValueKind<Value, Contents>;
  readonly #history: History;
  readonly #given: () => Conditions;

  constructor(kind: ValueKind<Value, Contents>, history: History, given: () => Conditions) {
    this.#kind = kind;
    this.#history = history;
    this.#given = given;
  }

  get finalReadings(): Reading<Value, Contents>[] {
    return this.readings.filter(({ isFinal }) => isFinal);
  }

  /** Only plain maps can be durable. */
  get isDurable(): boolean {
    return this.#kind.prefix === "map" && hasDatabase(this.#history.service);
  }

  handlesOf(app: App): Handles<Value> {
    const { prefix } = this.#kind;
    /** `node.map()` returns one object for each name, so concurrent requests share it. */
    const open = new Map<
      string,
      { replica: Replica<Value>; ready: Promise<Call>; users: number }
    >();
    const acquire = (name: string) => {
      const entry = open.getOrInsertComputed(name, () => ({ ...this.#open(app, name), users: 0 }));
      entry.users++;
      return entry;
    };
    const release = (name: string): unknown => {
      const entry = open.get(name);
      if (entry === undefined || --entry.users > 0 || !app.instance.survives) return undefined;
      open.delete(name);
      entry.replica.closedMs = Math.min(entry.replica.closedMs, this.#history.now());
      return app.call(`${name}.close()`, () => entry.replica.value.close());
    };
    /** The values that an action is closing. Each promise resolves when the name is free again. */
    const reserved = new Map<string, Promise<void>>();
    let isHeld = false;
    return {
      hold: async () => isHeld || ((isHeld = true), acquire(prefix).ready),
      release: () => isHeld && ((isHeld = false), release(prefix)),
      use: async (tenant, act) => {
        const isOwn = tenant === undefined ? app.chance(0.5) : tenant === "held";
        const name = isOwn ? prefix : `${prefix}${tenant ?? app.pick(TENANTS)}`;
        if (reserved.has(name)) return;
        const { replica, ready } = acquire(name);
        // A program may write before its copy has arrived.
        if (!isOwn && (tenant !== undefined || app.chance(0.8))) await ready;
        if (app.instance.survives) await act(replica);
        await release(name);
      },
      exclusively: async (name, act) => {
        if (open.has(name)) return;
        const freed = Promise.withResolvers<void>();
        reserved.set(name, freed.promise);
        const { replica } = acquire(name);
        replica.closedMs = this.#history.now();
        await act(replica);
        await release(name);
        reserved.delete(name);
        freed.resolve();
      },
      finish: () => {
        const names = new Set(this.replicas.map(({ name }) => name));
        const reopen = (name: string): Promise<Call> =>
          reserved.get(name)?.then(() => reopen(name)) ?? acquire(name).ready;
        return Promise.all(names.values().map(reopen));
      },
      read: () => {
        for (const { replica } of open.values()) this.#read(replica, this.#history.now(), [], true);
      },
    };
  }

  #open(app: App, name: string): { replica: Replica<Value>; ready: Promise<Call> } {
    const history = this.#history;
    const fromMs = history.now();
    const sources = this.replicas
      .filter((it) => it.name === name && isOpen(it) && hasSucceeded(it.ready))
      .map((replica) => ({ replica, contents: this.#kind.contentsOf(replica.value) }));
    const value = this.#kind.open(app, name);
    const load = async (): Promise<void> => {
      await value.ready({ complete: true });
      if (isOpen(replica)) this.#read(replica, fromMs, sources, false);
    };
    // After a fault, the only complete copy may be gone. A request may also close the value early.
    const mayLack = (_: number, toMs: number): boolean =>
      replica.closedMs <= toMs ||
      !this.#given().isCalm(0, toMs) ||
      this.#given().hasSilentEntry(fromMs, toMs) ||
      this.#given().lacksSeed(fromMs, toMs) ||
      this.#given().findsOnlyExited(app.instance, toMs);
    const { call, settled } = app.begin(`${name}.ready()`, load, { mayLack });
    const replica = { name, by: app.instance, value, ready: call, closedMs: Infinity };
    this.replicas.push(replica);
    return { replica, ready: settled };
  }

  #read(
    replica: Replica<Value>,
    fromMs: number,
    sources: Reading<Value, Contents>["sources"],
    isFinal: boolean,
  ): void {
    const contents = this.#kind.contentsOf(replica.value);
    this.readings.push({ replica, fromMs, atMs: this.#history.now(), contents, sources, isFinal });
  }
}

export function isOpen({ by, closedMs }: Replica<unknown>, atMs = Number.MAX_VALUE): boolean {
  return atMs < Math.min(closedMs, by.endMs);
}
