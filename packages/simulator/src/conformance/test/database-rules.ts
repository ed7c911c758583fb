/**
 * The rules that a database must follow for rows and ticks, each with its check.
 * @module
 */
import type {
  AbortOptions,
  DatabaseRow,
  DatabaseServices,
  DiscoveryQuery,
  RowWrite,
  TickClaim,
} from "../../../../hearsay/src/core/kernel/index.ts";
import { NAMES } from "../arbiter-rules.ts";
import {
  expectAtMost,
  expectEqual,
  expectRows,
  MAP,
  Probe,
  put,
  repeat,
} from "./database-probe.ts";
import type { DatabaseStage } from "./database-probe.ts";

export const DATABASE_RULES: readonly (readonly [
  string,
  (stage: DatabaseStage) => Promise<void>,
])[] = [
  ["a read returns the latest write of any process, and omits keys without a row", checkFreshness],
  ["a deletion is a row without a value", checkDeletion],
  ["a batch has an outcome for each write, in the order of the writes", checkBatch],
  ["batches of the same keys in opposite orders all commit, each as a whole", checkCrossing],
  ["stamps and expiry times come from the database's clock", checkClock],
  ["a stamp is above the previous stamp of its key, even if that is in the future", checkStamps],
  ["a conditional write succeeds only if the row has the expected stamp", checkConditions],
  ["of several conditional writes at once, one succeeds", checkRace],
  ["an import keeps its stamp, and replaces only an earlier stamp", checkImport],
  ["maps, keys and writers may be any string", checkNames],
  ["values of arbitrary bytes are returned unchanged", checkValues],
  ["load returns each row of a map once, with deletions, in pages", checkLoad],
  ["changes returns the rows of all maps since its cursor, in pages", checkChanges],
  ["changes returns a row that commits after a later transaction", checkLateCommit],
  ["changes reports a restore from a backup, and then continues", checkRestore],
  [
    "cleanUp removes the rows that were deleted or expired long enough ago, and no others",
    checkCleanUp,
  ],
  ["a tick belongs to its first claimant, also when the call is repeated", checkTick],
  ["of several claims of a tick at once, one succeeds", checkTickRace],
  ["a tick is kept until it expires, and can be claimed again after cleanUp", checkTickExpiry],
  ["clusters share no rows, ticks or nodes", checkClusters],
  ["the discovery is a registry that lists all instances", checkRegistry],
  [
    "the first lookup of each process lists expired entries, as it must after an outage",
    checkExpiredEntries,
  ],
  ["a call with an aborted signal rejects with its reason, and writes nothing", checkAborted],
  ["a failed call rejects with ERR_DATABASE, and says whether it may have run", checkFailure],
];

/**
 * These numbers are large enough to expose a race, and small enough to make few calls to a real
 * database.
 */
const RIVALS = 6;
const ROUNDS = 4;
const HOUR_MS = 3_600_000;

async function checkFreshness(stage: DatabaseStage): Promise<void> {
  const [writer, reader] = [new Probe(stage), new Probe(stage)];
  const keys = [put("k", 0), put("missing", 0), put("k", 0, { map: "another" })];
  await reader.expectRead(keys, []);
  for (let round = 0; round < ROUNDS; round++) {
    await reader.expectRead(keys, [await writer.store(put("k", round))]);
  }
}

async function checkDeletion(stage: DatabaseStage): Promise<void> {
  const probe = new Probe(stage);
  await probe.store(put("k", 1, { ttlMs: HOUR_MS }));
  const deletions = await probe.storeAll([put("k", undefined), put("never set", undefined)]);
  await probe.expectRead(deletions, deletions);
}

async function checkBatch(stage: DatabaseStage): Promise<void> {
  const probe = new Probe(stage);
  const taken = await probe.store(put("b", 1));
  const writes = [
    put("c", 2),
    put("b", 3, { ifStamp: 0 }),
    put("b", 4, { map: "another" }),
    put("a", 5, { stamp: 7 }),
  ];
  const { items } = await probe.services.rows.write(writes);
  const outcomes = items.map(({ isWritten, row }) => isWritten && row?.writer);
  expectEqual("the outcomes", outcomes, ["writer 2", false, "writer 4", "writer 5"]);
  const written = items.flatMap(({ isWritten, row }) => (isWritten && row ? [row] : []));
  await probe.expectRead(writes, [taken, ...written]);
}

async function checkCrossing(stage: DatabaseStage): Promise<void> {
  const rivals = rivalsOn(stage);
  const keys = Array.from({ length: 40 }, (_, i) => `key ${i}`);
  for (let round = 0; round < ROUNDS; round++) {
    await Promise.all(
      rivals.map((rival, i) =>
        rival.storeAll((i % 2 ? keys.toReversed() : keys).map((key) => put(key, i))),
      ),
    );
    const rows = await (rivals[0] as Probe).load(MAP, 100);
    expectEqual("the number of last writers", new Set(rows.map(({ writer }) => writer)).size, 1);
  }
}

async function checkClock(stage: DatabaseStage): Promise<void> {
  const probe = new Probe(stage);
  const before = await probe.nowMs();
  const row = await probe.store(put("k", 1, { ttlMs: HOUR_MS }));
  const { rows } = probe.services;
  const times = {
    "the stamp in ms": row.stamp / 1000,
    "expiresAt minus ttlMs": (row.expiresAt as number) - HOUR_MS,
    "nowMs of write": (await rows.write([put("another", 1)])).nowMs,
    "nowMs of an empty load": (await rows.load("empty", undefined, 1)).nowMs,
    "nowMs of changes": (await rows.changes(undefined, 1)).nowMs,
  };
  const after = await probe.nowMs();
  for (const [what, ms] of Object.entries(times)) {
    // A clock may be rounded to whole milliseconds.
    if (ms >= before - 1 && ms <= after + 1) continue;
    throw new Error(`${what}: expected ${before} to ${after}, got ${ms}`);
  }
  await probe.expectRead([row], [row]);
  await probe.expectRead([row], [await probe.store(put("k", 2))]);
}

async function checkStamps(stage: DatabaseStage): Promise<void> {
  const probe = new Probe(stage);
  const future = Math.round((await probe.nowMs()) + HOUR_MS) * 1000;
  let { stamp } = await probe.store(put("k", 0, { stamp: future }));
  for (const [i, value] of [1, 1, undefined, 2].entries()) {
    const row = await probe.store(put("k", value, i % 2 ? { ifStamp: stamp } : {}));
    expectAtMost("the previous stamp", stamp, row.stamp - 1);
    stamp = row.stamp;
  }
}

async function checkConditions(stage: DatabaseStage): Promise<void> {
  const probe = new Probe(stage);
  await probe.expectRefusal(put("k", 9, { ifStamp: 5 }), undefined);
  const first = await probe.store(put("k", 1, { ifStamp: 0 }));
  const second = await probe.store(put("k", 2, { ifStamp: first.stamp }));
  for (const ifStamp of [0, first.stamp, second.stamp + 1]) {
    await probe.expectRefusal(put("k", 9, { ifStamp }), second);
  }
  const deletion = await probe.store(put("k", undefined, { ifStamp: second.stamp }));
  await probe.expectRefusal(put("k", 9, { ifStamp: 0 }), deletion);
  await probe.store(put("k", 3, { ifStamp: deletion.stamp }));
}

async function checkRace(stage: DatabaseStage): Promise<void> {
  const rivals = rivalsOn(stage);
  for (let round = 0; round < ROUNDS; round++) {
    const key = `key ${round}`;
    let ifStamp = 0;
    for (const step of ["creations", "updates"]) {
      const outcomes = await Promise.all(
        rivals.map((rival, i) => rival.attempt(put(key, i, { ifStamp }))),
      );
      const winners = outcomes.filter(({ isWritten }) => isWritten);
      expectEqual(`the successful ${step}`, winners.length, 1);
      const row = winners[0]?.row as DatabaseRow;
      for (const outcome of outcomes) expectRows("the row of a loser", [outcome.row ?? row], [row]);
      await rivals[0]?.expectRead([row], [row]);
      ifStamp = row.stamp;
    }
  }
}

async function checkImport(stage: DatabaseStage): Promise<void> {
  const probe = new Probe(stage);
  const first = await probe.store(put("k", 1, { stamp: 1000 }));
  for (const stamp of [999, 1000]) await probe.expectRefusal(put("k", 9, { stamp }), first);
  await probe.store(put("k", 2, { stamp: 1001 }));
  const deletion = await probe.store(put("k", undefined));
  await probe.expectRefusal(put("k", 9, { stamp: 1002 }), deletion);
}

async function checkNames(stage: DatabaseStage): Promise<void> {
  const probe = new Probe(stage);
  const cursor = await probe.cursor();
  // The added names have a special meaning in SQL array literals.
  const names = [...NAMES, "NULL", "{a,b}", ","];
  const keys = await probe.storeAll(names.map((key) => put(key, 1, { writer: key })));
  const maps = await probe.storeAll(names.map((map) => put("k", 2, { map })));
  await probe.expectRead([...keys, ...maps], [...keys, ...maps]);
  expectRows("load", await probe.load(MAP, 1), keys);
  for (const row of maps) expectRows("load", await probe.load(row.map, 9), [row]);
  await probe.expectChanges(cursor, [...keys, ...maps], 3);
  for (const name of names) {
    for (const claim of [{ ring: name }, { key: name }]) {
      await expectClaim(probe, { ...claim, claimant: name }, true);
      await expectClaim(probe, { ...claim, claimant: name }, true);
    }
  }
}

async function checkValues(stage: DatabaseStage): Promise<void> {
  const probe = new Probe(stage);
  const cursor = await probe.cursor();
  const long = Uint8Array.from({ length: 100_000 }, (_, i) => i);
  const values = [new Uint8Array(), Uint8Array.of(0), long.subarray(92, 200), long];
  const rows = await probe.storeAll(values.map((value, i) => put(`key ${i}`, i, { value })));
  await probe.expectRead(rows, rows);
  expectRows("load", await probe.load(MAP, 9), rows);
  await probe.expectChanges(cursor, rows);
}

async function checkLoad(stage: DatabaseStage): Promise<void> {
  const probe = new Probe(stage);
  const rows = await probe.storeAll(manyWrites(MAP));
  await probe.storeAll(manyWrites("another"));
  const order = (await probe.load(MAP, 100)).map(({ key }) => key);
  for (const limit of [4, 7]) {
    const loaded = await probe.load(MAP, limit);
    expectRows("load", loaded, rows);
    expectEqual(
      "the order of keys",
      loaded.map(({ key }) => key),
      order,
    );
  }
}

async function checkChanges(stage: DatabaseStage): Promise<void> {
  const [writer, reader] = [new Probe(stage), new Probe(stage)];
  await writer.store(put("earlier", 1));
  const start = await reader.services.rows.changes(undefined, 9);
  expectEqual(
    "changes without a cursor",
    [start.items, start.hasMore, start.isRestored],
    [[], false, false],
  );
  const batch = await writer.storeAll([...manyWrites(MAP), ...manyWrites("another")]);
  const imported = await writer.store(put("imported", 1, { stamp: 5 }));
  let { cursor } = await reader.expectChanges(start.cursor, [...batch, imported], 7);
  for (let round = 0; round < ROUNDS; round++) {
    ({ cursor } = await reader.expectChanges(cursor, [await writer.store(put("earlier", round))]));
  }
  await repeat("changes to stop repeating rows", async () => {
    const next = await reader.expectChanges(cursor, []);
    cursor = next.cursor;
    return next.rows.length === 0;
  });
}

async function checkLateCommit(stage: DatabaseStage): Promise<void> {
  if (stage.holdCommit === undefined) return;
  const probe = new Probe(stage);
  const late = put("late", 1);
  const start = await probe.cursor();
  const commit = await stage.holdCommit((database) =>
    new Probe({ connect: () => database }).store(late),
  );
  const cursors: string[] = [];
  try {
    const prompt = await probe.storeAll(manyWrites(MAP));
    cursors.push((await probe.expectChanges(start, prompt, 7)).cursor, await probe.cursor());
    await probe.expectRead([late], []);
  } finally {
    await commit();
  }
  const { items } = await probe.services.rows.read([late]);
  expectEqual("the rows of the late commit", items.length, 1);
  for (const cursor of cursors) await probe.expectChanges(cursor, items, 7);
}

async function checkRestore(stage: DatabaseStage): Promise<void> {
  if (stage.backup === undefined) return;
  const probe = new Probe(stage);
  const kept = await probe.store(put("kept", 1));
  const start = await probe.cursor();
  const restore = await stage.backup();
  const { cursor } = await probe.expectChanges(start, [await probe.store(put("lost", 2))]);
  await restore();
  expectRows("load", await probe.load(MAP, 9), [kept]);
  const changes = await probe.services.rows.changes(cursor, 9);
  expectEqual("isRestored", changes.isRestored, true);
  const keys = await probe.services.rows.changedKeys?.(cursor, 9);
  if (keys !== undefined) expectEqual("isRestored of changedKeys", keys.isRestored, true);
  await probe.expectChanges(changes.cursor, [await probe.store(put("new", 3))]);
}

async function checkCleanUp(stage: DatabaseStage): Promise<void> {
  const probe = new Probe(stage);
  const live = await probe.storeAll([
    put("old", 1, { stamp: 5 }),
    put("expiring", 2, { ttlMs: HOUR_MS }),
  ]);
  const ended = await probe.storeAll([put("deleted", undefined), put("expired", 3, { ttlMs: 1 })]);
  const all = [...live, ...ended];
  await probe.wait(5);
  await probe.services.rows.cleanUp(HOUR_MS);
  await probe.expectRead(all, all);
  await probe.services.rows.cleanUp(1);
  await probe.expectRead(all, live);
}

async function checkTick(stage: DatabaseStage): Promise<void> {
  const [a, b] = [new Probe(stage), new Probe(stage)];
  for (let round = 0; round < 2; round++) {
    await expectClaim(a, { claimant: "a" }, true);
    await expectClaim(b, { claimant: "b" }, false);
  }
  await expectClaim(b, { claimant: "b", key: "another" }, true);
  await expectClaim(b, { claimant: "b", ring: "another" }, true);
}

async function checkTickRace(stage: DatabaseStage): Promise<void> {
  const rivals = rivalsOn(stage);
  for (let round = 0; round < ROUNDS; round++) {
    const claims = rivals.map(({ services }, i) => {
      return services.claimTick(claimOf({ key: `tick ${round}`, claimant: `rival ${i}` }));
    });
    expectEqual("the successful claims", (await Promise.all(claims)).filter(Boolean).length, 1);
  }
}

async function checkTickExpiry(stage: DatabaseStage): Promise<void> {
  const probe = new Probe(stage);
  await expectClaim(probe, { key: "long", claimant: "a" }, true);
  await expectClaim(probe, { key: "short", claimant: "a", keepMs: 1 }, true);
  await probe.wait(5);
  await probe.services.rows.cleanUp(1);
  await expectClaim(probe, { key: "long", claimant: "b" }, false);
  await expectClaim(probe, { key: "short", claimant: "b" }, true);
}

async function checkClusters(stage: DatabaseStage): Promise<void> {
  for (const [i, cluster] of [undefined, "a", "A"].entries()) {
    const probe = new Probe(stage, cluster);
    const { discovery } = probe.services;
    const cursor = await probe.cursor();
    await new Probe(stage, "foreign").store(put("foreign", i));
    const row = await probe.store(put("k", i, { ifStamp: 0 }));
    expectRows("load", await probe.load(MAP, 9), [row]);
    await probe.expectRead([row, put("foreign", i)], [row]);
    expectRows("changes", (await probe.expectChanges(cursor, [row])).rows, [row]);
    await expectClaim(probe, { claimant: `claimant ${i}` }, true);
    const query = queryOf(cluster, `192.0.2.${i + 1}:7946`);
    const others = (await discovery.find(query)).filter((address) => address !== query.address);
    expectEqual("the other nodes", others, []);
  }
}

async function checkRegistry(stage: DatabaseStage): Promise<void> {
  const { isRegistry, listsAll } = new Probe(stage).services.discovery;
  expectEqual("isRegistry and listsAll", [isRegistry, listsAll], [true, true]);
}

/**
 * Running nodes cannot renew their entries during an outage, so a node that starts afterwards must
 * not conclude from expired entries that it is alone.
 */
async function checkExpiredEntries(stage: DatabaseStage): Promise<void> {
  const [old, fresh] = [new Probe(stage), new Probe(stage)];
  // The time to live must outlast the call that registers the entry.
  const entry = { ...queryOf(undefined, "192.0.2.1:7946"), ttlMs: 1000 };
  await old.services.discovery.find(entry);
  await fresh.wait(entry.ttlMs);
  for (const [i, { services }] of [fresh, new Probe(stage)].entries()) {
    const listed = await services.discovery.find(queryOf(undefined, `192.0.2.${i + 2}:7946`));
    expectEqual("whether the expired entry is listed", listed.includes(entry.address), true);
  }
}

async function checkAborted(stage: DatabaseStage): Promise<void> {
  const probe = new Probe(stage);
  const controller = new AbortController();
  const { signal } = controller;
  controller.abort(new Error("the caller has given up"));
  for (const [name, call] of callsOf(probe.services, { signal })) {
    const reason = await call().then(
      () => undefined,
      (error: unknown) => error,
    );
    expectEqual(
      `whether ${name} rejects with the reason of its signal`,
      reason === signal.reason,
      true,
    );
  }
  await probe.expectRead([put("k", 1)], []);
  await expectClaim(probe, { claimant: "another" }, true);
}

async function checkFailure(stage: DatabaseStage): Promise<void> {
  const { services } = new Probe(stage);
  await stage.fail();
  for (const [name, call] of callsOf(services, {})) {
    const { code, mayHaveRun } = await call().then(
      () => ({ code: "success", mayHaveRun: undefined }),
      (error: { code?: unknown; mayHaveRun?: unknown }) => error,
    );
    expectEqual(
      `the code, and the type of mayHaveRun, of ${name}`,
      [code, typeof mayHaveRun],
      ["ERR_DATABASE", "boolean"],
    );
  }
}

function callsOf(
  services: DatabaseServices,
  options: AbortOptions,
): [string, () => Promise<unknown>][] {
  const { rows } = services;
  return [
    ["write", () => rows.write([put("k", 1)], options)],
    ["read", () => rows.read([{ map: MAP, key: "k" }], options)],
    ["load", () => rows.load(MAP, undefined, 1, options)],
    ["changes", () => rows.changes(undefined, 1, options)],
    ["cleanUp", () => rows.cleanUp(HOUR_MS, options)],
    ["claimTick", () => services.claimTick(claimOf({}), options)],
  ];
}

function rivalsOn(stage: DatabaseStage): Probe[] {
  return Array.from({ length: RIVALS }, () => new Probe(stage));
}

/** Returns a mix of values and deletions, with keys that are not sorted. */
function manyWrites(map: string): RowWrite[] {
  return Array.from({ length: 20 }, (_, i) =>
    put(`key ${(i * 7) % 20}`, i % 3 ? i : undefined, { map }),
  );
}

function claimOf(given: Partial<TickClaim>): TickClaim {
  return { ring: "ring", key: "tick", claimant: "claimant", keepMs: HOUR_MS, ...given };
}

async function expectClaim(
  probe: Probe,
  given: Partial<TickClaim>,
  expected: boolean,
): Promise<void> {
  const isClaimed = await probe.services.claimTick(claimOf(given));
  expectEqual(`the claim ${JSON.stringify(given)}`, isClaimed, expected);
}

function queryOf(cluster: string | undefined, address: string): DiscoveryQuery {
  return { name: address, address, cluster, ttlMs: HOUR_MS, signal: new AbortController().signal };
}
