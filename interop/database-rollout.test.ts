/** A rollout from `postgresArbiter(pool)` to the option `database`, on a real PostgreSQL. */
import { createNode } from "hearsay";
import type { HearsayNode, Ring, SingleRun } from "hearsay";
import { postgresArbiter } from "hearsay/arbiters";
import { postgresDiscovery } from "hearsay/discovery";
import { postgres } from "hearsay/postgres";
import { expect, onTestFinished, test } from "vitest";
import { LOOPBACK } from "../scripts/gate.mjs";
import { lacksPostgres, PostgresServer } from "./test/postgres-server.mjs";

interface Instance {
  readonly node: HearsayNode;
  readonly cron: Ring;
}

test.skipIf(lacksPostgres())("a rollout has one job at a time, and repeats no tick", async () => {
  const server = await PostgresServer.create();
  const pool = server.pool();
  const live: Instance[] = [];
  onTestFinished(async () => {
    await Promise.all(live.map(({ node }) => node.stop()));
    await server.remove();
  });
  const running = new Set<string>();
  const runs: { readonly name: string; readonly token: number; readonly others: string[] }[] = [];

  const start = async (name: string): Promise<void> => {
    const isOld = name.startsWith("old");
    const setUp = isOld ? { discovery: postgresDiscovery(pool) } : { database: postgres(pool) };
    const options = isOld ? { policy: { arbiter: postgresArbiter(pool) } } : {};
    const node = createNode({ ...LOOPBACK, ...setUp, name, closeOnSignals: false });
    const job = async ({ signal, token }: SingleRun): Promise<void> => {
      runs.push({ name, token, others: [...running] });
      running.add(name);
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
      running.delete(name);
    };
    node.on("trouble", () => {});
    node.single("job", job, options);
    const cron = node.ring("cron", options);
    live.push({ node, cron });
    await node.start();
    await cron.ready();
  };
  const closeOldest = async (): Promise<void> => {
    await live.shift()?.node.close();
    await expect.poll(() => running.size).toBe(Math.min(1, live.length));
  };

  /** Every instance asks for a new tick, and for all earlier ticks again. */
  const keys: string[] = [];
  const tick = async (): Promise<void> => {
    keys.push(`tick ${keys.length}`);
    const winners = async (key: string): Promise<number> => {
      const results = await Promise.all(live.map(({ cron }) => cron.once(key)));
      return results.filter(Boolean).length;
    };
    expect(await Promise.all(keys.map(winners))).toEqual([...keys.slice(1).map(() => 0), 1]);
  };

  await start("old1");
  await start("old2");
  await expect.poll(() => running.size).toBe(1);
  await tick();
  for (const name of ["new1", "new2"]) {
    await start(name);
    await tick();
    await closeOldest();
    await tick();
  }
  await closeOldest();
  await closeOldest();
  await start("new3");
  await tick();
  await expect.poll(() => [...running]).toEqual(["new3"]);

  expect(runs.flatMap(({ others }) => others)).toEqual([]);
  const tokens = runs.map(({ token }) => token);
  expect(tokens).toEqual([...new Set(tokens)].toSorted((a, b) => a - b));
  const { rows } = await pool.query("SELECT count(*)::int AS count FROM hearsay.ticks");
  expect(rows[0].count).toBeGreaterThanOrEqual(2);
});
