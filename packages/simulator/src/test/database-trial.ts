/**
 * A trial in which all nodes contend for a few durable keys and ticks, while the database has faults too. The campaign adds the
 * faults of machines and of the network.
 * @module
 */
import { decodeUtf8 } from "../../../hearsay/src/core/codec/index.ts";
import type { HearsayNode } from "../../../hearsay/src/node/node.ts";
import type { Trial } from "../campaign/index.ts";
import { VirtualDatabase } from "../programs/index.ts";
import type { DatabaseBackup, VirtualCluster, VirtualPlatform } from "../programs/index.ts";
import { firstIllegalCall } from "./linearizability.ts";
import type { Call } from "./linearizability.ts";

export interface DatabaseTrialOptions {
  /** Whether the database is also restored from backups. That loses commits, so only the replicas are checked. */
  readonly restores?: boolean;
  /** Changes each node before the program uses it. */
  readonly plant?: (node: HearsayNode) => void;
}

const KEYS = ["a", "b", "c", "d"];
const TICK_MS = 5000;
/** The shortest time for which durable maps keep deletions, so that pauses can outlast it. */
const FORGET_MS = 60_000;
/** Longer than the timeout of a call, a late commit and a time to live. */
const QUIET = "20s";

export function databaseTrial({ restores = false, plant }: DatabaseTrialOptions = {}): Trial {
  let cluster: VirtualCluster;
  let database: VirtualDatabase;
  let backup: DatabaseBackup | undefined;
  let isFinished = false;
  let count = 0;
  const calls: Call[] = [];
  const ticks: string[] = [];
  /** What the watcher of each node has been told. */
  const watched = new WeakMap<HearsayNode, Map<string, number | undefined>>();
  const mapOf = (node: HearsayNode) => node.map<number>("data", { durable: true });
  const pick = <T>(items: readonly T[]) => items[Math.floor(cluster.random() * items.length)] as T;

  const changeFault = (names: readonly string[]): void => {
    database.mend();
    if (isFinished) return;
    const faults = [
      () => (database.isDown = true),
      () => (database.isPaused = true),
      () => database.refused.add(pick(names)),
      () => database.cutOff.add(pick(names)),
      () => (database.losesAnswers = true),
      () => (database.delayMs = 1000 * cluster.random() ** 2),
      () => (database.commitDelayMs = 8000 * cluster.random() ** 2),
    ];
    if (cluster.random() < 0.5) pick(faults)();
    if (restores && cluster.random() < 0.3) {
      if (backup === undefined || cluster.random() < 0.5) backup = database.backup();
      else database.restore(backup);
    }
    cluster.setTimeout(() => changeFault(names), 20 + 12_000 * cluster.random() ** 3);
  };

  const record = async (
    node: HearsayNode,
    given: Pick<Call, "key" | "f" | "value">,
    perform: (call: { seen: number | null; value: number }) => Promise<unknown>,
  ): Promise<void> => {
    const call = {
      ...given,
      process: node.name,
      seen: null,
      calledMs: cluster.now(),
      returnedMs: null,
    } as Call;
    calls.push(call);
    try {
      await perform(call);
      call.returnedMs = cluster.now();
    } catch (error) {
      if ((error as { mayHaveRun?: boolean }).mayHaveRun === false)
        calls.splice(calls.indexOf(call), 1);
    }
  };

  const act = (node: HearsayNode): Promise<unknown> => {
    const map = mapOf(node);
    // Unknown outcomes make the search for an order expensive, so the keys change now and then.
    const era = Math.floor(++count / 60);
    const [value, key] = [count, `register ${era}`];
    return pick([
      () => map.set(pick(KEYS), value),
      () => map.set(pick(KEYS), value, { ttlMs: 1 + Math.floor(5000 * cluster.random()) }),
      () => map.delete(pick(KEYS)),
      () =>
        record(node, { key: `sum ${era}`, f: "add", value: 1 }, async (call) => {
          call.seen = await map.add(`sum ${era}`);
        }),
      () =>
        record(node, { key, f: "update", value }, (call) =>
          map.update(key, (old = 0) => ((call.seen = old), value)),
        ),
      () =>
        record(node, { key, f: "update", value }, async (call) => {
          call.seen = call.value = (await map.latest(key)) ?? 0;
        }),
      () =>
        record(node, { key, f: "take", value: 0 }, async (call) => {
          call.seen = (await map.take(key)) ?? 0;
        }),
      async () => {
        const tick = `tick ${Math.floor(cluster.now() / TICK_MS)}`;
        if (await node.ring("ticks").once(tick)) ticks.push(tick);
      },
    ] as (() => Promise<unknown>)[])();
  };

  const program = async (node: HearsayNode, platform: VirtualPlatform): Promise<void> => {
    plant?.(node);
    const map = mapOf(node);
    const seen = new Map<string, number | undefined>();
    watched.set(node, seen);
    map.watch(({ key }) => void seen.set(key, map.get(key)));
    for (;;) {
      // All nodes wake at the same moments, so that their calls contend.
      await platform.sleep(500 - (cluster.now() % 500) + 4 * platform.random());
      if (isFinished) return;
      if (platform.random() < 0.5) act(node).catch(() => {});
    }
  };

  const checkReplicas = async (): Promise<void> => {
    const { items, nowMs } = await database.connect(undefined).rows.load("data", undefined, 1e6);
    const live = items.filter(({ value, expiresAt = Infinity }) => value && expiresAt > nowMs);
    const expected = textOf(live.map(({ key, value }) => [key, decodeUtf8(value as Uint8Array)]));
    for (const node of cluster.nodes) {
      for (const [what, entries] of [
        ["the map", mapOf(node)],
        ["the watcher", watched.get(node) ?? []],
      ] as const) {
        const found = textOf(entries);
        if (found === expected) continue;
        throw new Error(
          `${what} of ${node.name} differs from the database: ${found} instead of ${expected}`,
        );
      }
    }
  };

  return {
    begin: (given, names) => {
      cluster = given;
      database = new VirtualDatabase(cluster);
      cluster.setTimeout(() => changeFault(names), "1s");
    },
    options: () => ({ database, maps: { forgetAfterMs: FORGET_MS } }),
    program,
    check: async () => {
      isFinished = true;
      database.mend();
      await cluster.sleep(QUIET);
      await checkReplicas();
      await Promise.all(cluster.nodes.map((node) => mapOf(node).add("last")));
      if (restores) return;
      const illegal = firstIllegalCall(calls);
      if (illegal !== undefined) throw new Error(`not linearizable: ${JSON.stringify(illegal)}`);
      const twice = ticks.find((tick, i) => ticks.indexOf(tick) < i);
      if (twice !== undefined) throw new Error(`${twice} ran twice`);
    },
  };
}

function textOf(entries: Iterable<readonly [string, unknown]>): string {
  const present = [...entries].filter(([, value]) => value !== undefined);
  return present
    .map(([key, value]) => `${key}=${String(value)}`)
    .toSorted()
    .join(", ");
}
