/** Brokers in three processes that call each other: one is killed, one stands still for a while, one is restarted. */
import { afterAll, expect, test } from "vitest";
import { Instances } from "../test/instances.ts";

const instances = new Instances(new URL("test/instance.mjs", import.meta.url));
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

afterAll(() => instances.end());

test("only calls that were under way to a broker that is lost fail, and it gets calls and events again when it is back", async () => {
  await instances.startAll(["ann", "bob", "cem"]);
  await sleep(4000);
  const over = new AbortController();
  const answers: Promise<string>[] = [];
  const callAll = async (): Promise<void> => {
    for (; !over.signal.aborted; await sleep(20)) answers.push(instances.ask("ann", "call"));
  };
  const called = callAll();
  await sleep(2000);
  instances.signal("bob", "SIGKILL");
  await sleep(2000);
  const atDeath = (await Promise.all(answers)).filter((answer) => answer.startsWith("failed"));
  expect(atDeath.length).toBeLessThanOrEqual(2);
  instances.signal("cem", "SIGSTOP");
  await sleep(12_000);
  instances.signal("cem", "SIGCONT");
  await instances.start("bob");
  await sleep(6000);
  const first = answers.length;
  await sleep(2000);
  over.abort();
  await called;
  const all = await Promise.all(answers);
  const failures = new Set(all.filter((answer) => answer.startsWith("failed")));
  expect([...failures].filter((failure) => failure !== "failed: REQUEST_REJECTED")).toEqual([]);
  const names = ["ann", "bob", "cem"];
  expect([...new Set(all.slice(first))].toSorted()).toEqual(names);
  await Promise.all(names.map((name) => instances.ask(name, "tell")));
  await sleep(1000);
  for (const name of names) expect(await instances.ask(name, "heard")).toEqual(names);
}, 120_000);
