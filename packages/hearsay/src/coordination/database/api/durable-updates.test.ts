import { expect, test, vi } from "vitest";
import { failureOf, simulate } from "../../../cluster/maps/api/test/durable-cluster.ts";

test("an update whose function hangs times out, and so does one that waits behind it", () =>
  simulate(async ({ replica }) => {
    const map = await replica("a");
    const second = vi.fn<() => number>(() => 2);
    const failures = await Promise.all([
      failureOf(map.update("k", () => new Promise<number>(() => {}), { timeoutMs: 2000 })),
      failureOf(map.update("k", second, { timeoutMs: 500 })),
    ]);
    expect(failures).toMatchObject([
      { code: "ERR_TIMEOUT", mayHaveRun: false, message: expect.stringContaining("not returned") },
      { code: "ERR_DATABASE", mayHaveRun: false, message: expect.stringContaining("earlier") },
    ]);
    expect(second).not.toHaveBeenCalled();
    await map.update("k", (value = 0) => value + 1);
    expect(map.get("k")).toBe(1);
  }));

test.each([0, 300])("an update that takes %i ms completes while two nodes add to its key", (ms) =>
  simulate(async ({ cluster, database, replica }) => {
    const [a, b] = [await replica("a"), await replica("b")];
    database.delayMs = 10;
    const additions: Promise<number>[] = [];
    let isDone = false;
    const hit = (): void => {
      additions.push(a.add("k"), b.add("k"));
      if (!isDone) cluster.setTimeout(hit, 10);
    };
    hit();
    await cluster.sleep(100);
    await a.update("k", (count = 0) => cluster.sleep(ms).then(() => count + 1e6), {
      timeoutMs: 3000,
    });
    isDone = true;
    await cluster.sleep(20);
    await Promise.all(additions);
    expect(await b.latest("k")).toBe(1e6 + additions.length);
  }),
);

test.each(["throws", "is aborted"])(
  "an update that %s after a conflict does not delay other writes",
  (how) =>
    simulate(async ({ cluster, database, replica }) => {
      const map = await replica("a");
      const [abort, reason] = [new AbortController(), new Error("no")];
      database.delayMs = 10;
      void map.add("k");
      if (how === "is aborted") cluster.setTimeout(() => abort.abort(reason), 5);
      const update = map.update(
        "k",
        (count) => (count === undefined ? 0 : Promise.reject(reason)),
        { signal: abort.signal },
      );
      expect(await failureOf(update)).toBe(reason);
      expect(await map.add("k", 1, { timeoutMs: 100 })).toBe(2);
    }),
);

test("take does not trust a stale cache", () =>
  simulate(async ({ database, replica }) => {
    const map = await replica("a");
    await map.set("taken", 1);
    const write = { map: "m", writer: "other", ttlMs: undefined };
    await database.connect(undefined).rows.write([
      { ...write, key: "taken", value: undefined },
      { ...write, key: "new", value: new TextEncoder().encode("2") },
    ]);
    expect([await map.take("taken"), await map.take("new"), await map.take("new")]).toEqual([
      undefined,
      2,
      undefined,
    ]);
  }));

test("destroy() deletes the rows of a durable map, also those that the replica has not received", () =>
  simulate(async ({ cluster, node, replica }) => {
    const [a, b] = [await replica("a"), await replica("b")];
    await a.set("seen", 1);
    cluster.partition(["a"], ["b"]);
    await b.set("unseen", 1);
    await a.destroy();
    cluster.repair();
    const again = (await node("c")).map<number>("m", { durable: true });
    await again.ready();
    await cluster.sleep("5s");
    expect([again.size, b.size, await again.add("seen")]).toEqual([0, 0, 1]);
  }));
