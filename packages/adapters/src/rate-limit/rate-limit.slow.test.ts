/** One limit for three processes: one is killed, one stands still for a while, one is restarted. */
import { afterAll, expect, test } from "vitest";
import { Instances } from "../test/instances.ts";

const LIMIT = 500;
const instances = new Instances(new URL("test/instance.mjs", import.meta.url));
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

afterAll(() => instances.end());

test("20 clients get their limit and hardly more, whoever dies, stands still or comes back", async () => {
  await instances.startAll(["ann", "bob", "cem"]);
  await sleep(8000);
  const clients = Array.from({ length: 20 }, (_, i) => `client ${i}`);
  const passed = new Map(clients.map((client) => [client, 0]));
  /** Hits that died with their instance, which may have reported them. */
  const unanswered = new Map(clients.map((client) => [client, 0]));
  const add = (counts: Map<string, number>, client: string, change: number): void => {
    counts.set(client, (counts.get(client) ?? 0) + change);
  };
  const living = new Set(["ann", "bob", "cem"]);
  const over = new AbortController();
  const askAll = async (): Promise<void> => {
    for (let i = 0; !over.signal.aborted; i++) {
      const name = [...living][i % living.size] as string;
      for (const client of clients) {
        add(unanswered, client, 1);
        void instances.ask<number>(name, client).then((hits) => {
          add(unanswered, client, -1);
          if (hits <= LIMIT) add(passed, client, 1);
        });
      }
      await sleep(50);
    }
  };
  const asked = askAll();
  await sleep(4000);
  living.delete("ann");
  instances.signal("ann", "SIGKILL");
  await sleep(4000);
  // Its requests wait for it.
  instances.signal("bob", "SIGSTOP");
  await sleep(12_000);
  instances.signal("bob", "SIGCONT");
  await sleep(4000);
  await instances.start("ann");
  living.add("ann");
  await sleep(12_000);
  over.abort();
  await asked;
  await sleep(2000);
  for (const [client, count] of passed) {
    expect(count + (unanswered.get(client) ?? 0)).toBeGreaterThanOrEqual(LIMIT);
    expect(count).toBeLessThanOrEqual(1.02 * LIMIT);
  }
}, 120_000);
