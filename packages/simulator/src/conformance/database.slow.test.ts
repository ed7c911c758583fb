/** The virtual database passes the suite, and the suite can fail: each fault here breaks one rule, and the case of that rule says so. */
import { expect, test } from "vitest";
import type {
  DatabaseRow,
  DatabaseServices,
  RowStore,
  RowWrite,
  TickClaim,
} from "../../../hearsay/src/core/kernel/index.ts";
import { VirtualCluster, VirtualDatabase } from "../programs/index.ts";
import { databaseConformance } from "./test/database.ts";

/** Makes faulty services of sound ones. */
type Fault = (sound: DatabaseServices, database: VirtualDatabase) => Partial<DatabaseServices>;

function casesOf(fault: Fault, cluster = new VirtualCluster(), close = (): void => {}) {
  return databaseConformance({
    make: () => {
      const database = new VirtualDatabase(cluster);
      const connect = (name: string | undefined): DatabaseServices => {
        const sound = database.connect(name);
        return { ...sound, ...fault(sound, database) };
      };
      return {
        connect: () => ({ name: database.name, connect }),
        fail: () => void (database.isDown = true),
        holdCommit: async (write) => {
          database.commitDelayMs = 1000;
          const written = write(database);
          await cluster.sleep(10);
          database.mend();
          return () => written;
        },
        backup: async () => {
          const backup = database.backup();
          return async () => database.restore(backup);
        },
        close,
      };
    },
  });
}

function runCase(rule: string, fault: Fault, close?: () => void): Promise<void> {
  const cluster = new VirtualCluster();
  const [only, ...others] = casesOf(fault, cluster, close).filter(({ name }) =>
    name.includes(rule),
  );
  if (only === undefined || others.length > 0) throw new Error(`"${rule}" must match one case`);
  return cluster.run(only.run);
}

const inRows = (change: (sound: RowStore) => Partial<RowStore>): Fault => {
  return ({ rows }) => ({ rows: { ...rows, ...change(rows) } });
};
const writing = (change: (write: RowWrite) => Partial<RowWrite>): Fault => {
  return inRows((sound) => ({
    write: (writes) => sound.write(writes.map((write) => ({ ...write, ...change(write) }))),
  }));
};
const claiming = (change: Partial<TickClaim>): Fault => {
  return (sound) => ({ claimTick: (claim) => sound.claimTick({ ...claim, ...change }) });
};
const answering = <Method extends "write" | "read" | "load" | "changes">(
  method: Method,
  change: (answer: Awaited<ReturnType<RowStore[Method]>>) => object,
): Fault => {
  return inRows((sound) => ({
    [method]: async (...args: unknown[]) => {
      const answer = await Reflect.apply(sound[method], sound, args);
      return { ...answer, ...change(answer) };
    },
  }));
};
const withoutDeletions = ({ items }: { items: readonly DatabaseRow[] }) => ({
  items: items.filter(({ value }) => value !== undefined),
});

const caching = inRows((sound) => {
  let cached: ReturnType<RowStore["read"]> | undefined;
  return { read: (keys) => (cached ??= sound.read(keys)) };
});

const oneByOne = inRows((sound) => ({
  write: async (writes) => {
    const items = [];
    for (const write of writes) items.push(...(await sound.write([write])).items);
    return { items, nowMs: 0 };
  },
}));

const inTwoSteps = inRows((sound) => ({
  write: async (writes) => {
    const stamp = (await sound.read(writes)).items[0]?.stamp ?? 0;
    return sound.write(
      writes.map((it) => (it.ifStamp === stamp ? { ...it, ifStamp: undefined } : it)),
    );
  },
}));

const stampingByClock = answering("write", ({ items, nowMs }) => ({
  items: items.map(({ isWritten, row }) => {
    return { isWritten, row: row?.writer === "writer 0" ? row : { ...row, stamp: nowMs * 1000 } };
  }),
}));

/** Uses the time as its cursor, and so misses a transaction that began earlier. */
const pollingByStamp = inRows((sound) => ({
  changes: async (cursor, limit) => {
    const [inner, since = "0"] = cursor?.split("/") ?? [];
    const changes = await sound.changes(inner, limit);
    const items = changes.items.filter(({ stamp }) => stamp >= Number(since) * 1000);
    const next = changes.hasMore ? since : changes.nowMs;
    return { ...changes, items, cursor: `${changes.cursor}/${next}` };
  },
}));

const neverAdvancing = inRows((sound) => ({
  changes: async (cursor, limit) => {
    const changes = await sound.changes(cursor, limit);
    return changes.hasMore ? changes : { ...changes, cursor: cursor ?? changes.cursor };
  },
}));

const claimingInTwoSteps: Fault = ({ rows }) => ({
  claimTick: async ({ key }) => {
    const write = { map: "ticks", key, writer: "", value: undefined, ttlMs: undefined };
    if ((await rows.read([write])).items.length > 0) return false;
    return Boolean(await rows.write([write]));
  },
});

const FAULTS: readonly (readonly [fault: string, rule: string, Fault])[] = [
  [
    "lists no changed keys",
    "rows of all maps",
    inRows((sound) => ({
      changedKeys: async (...args) => ({ ...(await sound.changes(...args)), items: [] }),
    })),
  ],
  ["caches reads", "latest write", caching],
  ["hides deletions from reads", "a deletion is a row", answering("read", withoutDeletions)],
  [
    "reorders outcomes",
    "an outcome for each",
    answering("write", ({ items }) => ({ items: items.toReversed() })),
  ],
  ["commits a batch row by row", "opposite orders", oneByOne],
  [
    "takes ttlMs for seconds",
    "database's clock",
    writing(({ ttlMs }) => ({ ttlMs: ttlMs && ttlMs * 1000 })),
  ],
  ["has no time in an empty answer", "database's clock", answering("load", () => ({ nowMs: 0 }))],
  ["stamps by its clock alone", "in the future", stampingByClock],
  ["ignores conditions", "has the expected stamp", writing(() => ({ ifStamp: undefined }))],
  [
    "takes 0 for no condition",
    "has the expected stamp",
    writing(({ ifStamp }) => ({ ifStamp: ifStamp || undefined })),
  ],
  ["compares, and writes later", "conditional writes at once", inTwoSteps],
  ["stamps imports anew", "an import", writing(() => ({ stamp: undefined }))],
  [
    "folds the case of keys",
    "may be any string",
    writing(({ key }) => ({ key: key.toLowerCase() })),
  ],
  [
    "drops NUL from writers",
    "may be any string",
    writing(({ writer }) => ({ writer: writer.replaceAll("\0", "") })),
  ],
  [
    "takes an empty value for a deletion",
    "arbitrary bytes",
    writing(({ value }) => ({ value: value?.length ? value : undefined })),
  ],
  ["hides deletions from loads", "load returns", answering("load", withoutDeletions)],
  [
    "ignores the limit of a load",
    "load returns",
    inRows((sound) => ({ load: (map, after) => sound.load(map, after, 999) })),
  ],
  ["hides deletions from changes", "since its cursor", answering("changes", withoutDeletions)],
  ["never has more changes", "since its cursor", answering("changes", () => ({ hasMore: false }))],
  ["repeats changes forever", "since its cursor", neverAdvancing],
  ["polls by stamp", "after a later transaction", pollingByStamp],
  ["overlooks a restore", "a restore", answering("changes", () => ({ isRestored: false }))],
  ["never cleans up", "cleanUp removes", inRows(() => ({ cleanUp: async () => {} }))],
  [
    "cleans up too early",
    "cleanUp removes",
    inRows((sound) => ({ cleanUp: () => sound.cleanUp(0) })),
  ],
  ["ignores claimants", "first claimant", claiming({ claimant: "anyone" })],
  ["ignores rings", "first claimant", claiming({ ring: "any" })],
  ["refuses a repeated claim", "first claimant", claimingInTwoSteps],
  ["checks a tick, and claims it later", "claims of a tick at once", claimingInTwoSteps],
  ["forgets ticks at once", "kept until it expires", claiming({ keepMs: 0 })],
  ["keeps ticks forever", "kept until it expires", claiming({ keepMs: Infinity })],
  ...(["rows", "claimTick", "discovery"] as const).map((part) => {
    const shared: Fault = (_, database) => ({ [part]: database.connect("shared")[part] });
    return [`shares ${part} among clusters`, "clusters share", shared] as const;
  }),
  [
    "may omit instances",
    "lists all",
    ({ discovery }) => ({ discovery: { ...discovery, listsAll: false } }),
  ],
  [
    "omits expired entries",
    "after an outage",
    ({ discovery }) => ({
      discovery: {
        ...discovery,
        find: async (query) => (await discovery.find(query)) && discovery.find(query),
      },
    }),
  ],
  ["ignores signals", "aborted signal rejects with its reason, and writes", claiming({})],
  [
    "fails with a plain error",
    "ERR_DATABASE",
    inRows(() => ({ cleanUp: () => Promise.reject(new Error("down")) })),
  ],
  [
    "has an arbiter that stores nothing",
    "earlier version",
    ({ arbiter }) => ({ arbiter: { ...arbiter, swap: async () => "1" } }),
  ],
  [
    "lists nobody",
    "many instances",
    ({ discovery }) => ({ discovery: { ...discovery, find: () => [] } }),
  ],
];

const NAMES = casesOf(() => ({})).map(({ name }) => name);

test.each(NAMES)("the virtual database passes: %s", (name) => runCase(name, () => ({})));

test.each(FAULTS)("a database that %s fails the case of its rule", async (_, rule, fault) => {
  await expect(runCase(rule, fault)).rejects.toThrow(/expected/u);
});

test("each case of rows and ticks has a fault that it finds", () => {
  const own = NAMES.filter((name) => !/^(?:arbiter|discovery): /u.test(name));
  expect(own.filter((name) => !FAULTS.some(([, rule]) => name.includes(rule)))).toEqual([]);
});

test("a case that fails closes its stage", async () => {
  let closed = 0;
  await expect(runCase("latest write", caching, () => void closed++)).rejects.toThrow("expected");
  expect(closed).toBe(1);
});

test("the suite finds a write that reports success while the database is down", async () => {
  const swallowing = inRows((sound) => ({
    write: (writes) => sound.write(writes).catch(() => ({ items: [], nowMs: 0 })),
  }));
  await expect(runCase("ERR_DATABASE", swallowing)).rejects.toThrow(/of write.*success/su);
});
