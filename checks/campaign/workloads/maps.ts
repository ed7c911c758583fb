/**
 * Requests set, delete and expire the keys of maps, add and delete the elements of sets, and
 * destroy both.
 * @see map-checkers.ts
 * @module
 */
import type { ReplicatedMap, ReplicatedSet, SetOptions } from "hearsay";
import { hasDatabase } from "../plan/plan.ts";
import type { MakeWorkload } from "../run/workload.ts";
import { mapCheckers, mapCosts } from "./map-checkers.ts";
import type { Contents, MapRecord, Write } from "./map-checkers.ts";
import { SharedValues } from "./shared-values.ts";
import type { Replica, Shared, ValueKind } from "./shared-values.ts";

const SHARED_KEYS = ["a", "b", "c"] as const;
const LIVES_MS = [2000, 20_000, 1_800_000] as const;
const TIMEOUT_MS = 10_000;

/** What maps and sets have in common. The value of a key is the number of its write. */
interface Table extends Shared {
  destroy(): Promise<void>;
  delete(key: string, options: SetOptions): Promise<unknown>;
}

interface TableKind<Value> extends ValueKind<Value, Contents> {
  put(value: Value, write: Write, options: SetOptions): Promise<unknown>;
  watch(value: Value, see: (key: string, id: number | undefined) => void): void;
}

export const maps: MakeWorkload = (history, given) =>
  tables<ReplicatedMap<number>>({
    prefix: "map",
    open: ({ node }, name) => node.map(name, hasDatabase(history.service) ? { durable: true } : {}),
    contentsOf: (map) => new Map(map),
    put: (map, { key, id }, options) => map.set(key, id, options),
    watch: (map, see) => map.watch(({ key, value }) => see(key, value)),
  })(history, given);

const idOf = (element: string): number => Number(element.slice(1));

export const sets: MakeWorkload = tables<ReplicatedSet>({
  prefix: "set",
  open: ({ node }, name) => node.set(name),
  contentsOf: (set) => new Map(Array.from(set, (element) => [element, idOf(element)])),
  put: (set, { key }, options) => set.add(key, options),
  watch: (set, see) =>
    set.watch(({ element }) => see(element, set.has(element) ? idOf(element) : undefined)),
});

function tables<Value extends Table>(kind: TableKind<Value>): MakeWorkload {
  return (history, given) => {
    const { prefix } = kind;
    const sightings: MapRecord["sightings"] = new Map();
    const open: TableKind<Value>["open"] = (app, name) => {
      const value = kind.open(app, name);
      if (sightings.has(value)) return value;
      const seen = Array.from(kind.contentsOf(value), ([key, id]) => ({
        key,
        id: id as number | undefined,
        atMs: history.now(),
      }));
      sightings.set(value, seen);
      kind.watch(value, (key, id) => seen.push({ key, id, atMs: history.now() }));
      return value;
    };
    const values = new SharedValues<Value, Contents>({ ...kind, open }, history, given);
    const record: MapRecord = { prefix, history, given, values, sightings, writes: [] };
    const { writes } = record;
    const hasCopies = !values.isDurable;
    return {
      open(app) {
        const handles = values.handlesOf(app);
        const write = (
          { name, value, ready }: Replica<Value>,
          key: string,
          lifeMs: number,
          copies: Write["copies"] = 0,
        ): Promise<unknown> => {
          const made = { id: writes.length, name, key, lifeMs, copies } as Write;
          const options = { ...(copies !== 0 && { copies }) } as SetOptions;
          const perform = (): Promise<unknown> => {
            if (key === "*") return value.destroy();
            if (lifeMs === 0) return value.delete(key, options);
            return kind.put(value, made, {
              ...options,
              ...(lifeMs < Infinity && { ttlMs: lifeMs }),
            });
          };
          const mayLack = (fromMs: number, toMs: number): boolean =>
            copies === 1 &&
            !history.instances.some((it) => it !== app.instance && it.serves(fromMs, toMs));
          const verb = key === "*" ? "destroy" : lifeMs === 0 ? "delete" : "set";
          const what = `${name}.${verb}(${key}, #${made.id}, ${JSON.stringify({ ...options, lifeMs })})`;
          // A deletion from a set waits for the first copy, which has no timeout.
          const awaitsCopy = lifeMs === 0 && prefix === "set" && ready.settledMs === Infinity;
          const terms = key === "*" || awaitsCopy ? {} : { timeoutMs: TIMEOUT_MS, mayLack };
          const { call, settled } = app.begin(what, perform, terms);
          writes.push(Object.assign(made, { call }));
          return settled;
        };
        const newKey = (): string => `k${writes.length}`;
        const put = (tenant?: string, copies: Write["copies"] = 0, lifeMs = Infinity): unknown =>
          handles.use(tenant, (it) => write(it, newKey(), lifeMs, hasCopies ? copies : 0));
        const requests = {
          set: (tenant?: string) => put(tenant),
          copy: (tenant?: string) => put(tenant, 1),
          get: (tenant?: string) => handles.use(tenant, () => {}),
          delete: (tenant?: string) =>
            handles.use(tenant, (it) => {
              const key = app.pick([...kind.contentsOf(it.value).keys()]);
              return key && write(it, key, 0);
            }),
          expire: (tenant?: string, lifeMs = `${app.pick(LIVES_MS)}`) =>
            put(tenant, 0, Number(lifeMs)),
          ...(history.service.kind === "node" && {
            spread: (tenant?: string) => put(tenant, "all"),
          }),
          ...(prefix === "map" && {
            overwrite: (tenant?: string, key: string = app.pick(SHARED_KEYS)) =>
              handles.use(tenant, (it) => write(it, key, Infinity)),
          }),
        };
        // `destroy()` also closes the value, so no other request may have it open.
        const destroy = async (tenant = "0"): Promise<void> => {
          const name = `${prefix}${tenant}`;
          await handles.exclusively(name, (it) => write(it, "*", 0));
        };
        const isHolder = history.service.requestMs === 0 || app.chance(0.75);
        return {
          ready: isHolder ? handles.hold() : Promise.resolve(),
          requests: named(prefix, requests),
          actions: named(prefix, { hold: handles.hold, release: handles.release, destroy }),
          finish: () => handles.finish().then(() => put("held")),
          read: handles.read,
        };
      },
      checkers: mapCheckers(record),
      costs: mapCosts(record),
    };
  };
}

/** Gives each action a name such as `map.set`. */
function named<Action>(prefix: string, actions: Record<string, Action>): Record<string, Action> {
  return Object.fromEntries(Object.entries(actions).map(([name, it]) => [`${prefix}.${name}`, it]));
}
