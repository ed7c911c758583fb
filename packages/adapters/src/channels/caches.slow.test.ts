/** Caches of three processes: one is killed, one stands still for a while, one is restarted. */
import { afterAll, expect, test } from "vitest";
import { Instances } from "../test/instances.ts";

const instances = new Instances(new URL("test/instance.mjs", import.meta.url));
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

afterAll(() => instances.end());

test("no instance keeps an old value, whoever dies, stands still or comes back", async () => {
  const names = ["ann", "bob", "cem"];
  await instances.startAll(names);
  await sleep(8000);
  const keys = Array.from({ length: 100 }, (_, i) => `key ${i}`);
  const values = new Map<string, number>();
  const living = new Set(names);
  const over = new AbortController();
  let count = 0;
  /** Each key has one writer at a time, and a process that stands still gets no further writes. */
  const writeAll = async (): Promise<void> => {
    while (!over.signal.aborted) {
      for (const [i, key] of keys.entries()) {
        const name = [...living][i % living.size] as string;
        const value = ++count;
        await instances.ask(name, { set: key, value });
        values.set(key, value);
      }
      await sleep(50);
    }
  };
  const written = writeAll();
  await sleep(3000);
  living.delete("bob");
  await sleep(500);
  instances.signal("bob", "SIGSTOP");
  await sleep(12_000);
  instances.signal("bob", "SIGCONT");
  await sleep(500);
  living.delete("ann");
  await sleep(500);
  instances.signal("ann", "SIGKILL");
  living.add("bob");
  await sleep(3000);
  await instances.start("ann");
  await sleep(3000);
  over.abort();
  await written;
  await sleep(3000);
  const old: string[] = [];
  for (const name of names) {
    for (const key of keys) {
      const found = await instances.ask<(number | null)[]>(name, { get: key });
      for (const value of found) {
        if (value !== null && value !== values.get(key)) old.push(`${name} has ${key}: ${value}`);
      }
    }
  }
  expect(old).toEqual([]);
}, 120_000);
