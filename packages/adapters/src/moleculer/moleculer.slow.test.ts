/** Brokers in three processes that call each other: one is killed, one stands still for a while, one is restarted. */
import { afterAll, expect, test } from "vitest";
import { Instances } from "../test/instances.ts";

const NAMES = ["ann", "bob", "cem"];
const instances = new Instances(new URL("test/instance.mjs", import.meta.url));

/** An update that gossip has missed comes with a state exchange, every 30 s. Two may be needed, and the first can be late. */
const POLL = { timeout: 120_000, interval: 250 };

const call = (action: string, at?: string) => instances.ask<string>("ann", { action, at });

async function untilAllAreFound(): Promise<void> {
  for (const name of NAMES)
    await expect.poll(() => instances.ask(name, "brokers"), POLL).toEqual(NAMES);
}

afterAll(() => instances.end());

test("only calls that were under way to a broker that is lost fail, and it gets calls and events again when it is back", async () => {
  await instances.startAll(NAMES);
  await untilAllAreFound();
  for (const [name, signal] of [
    ["bob", "SIGKILL"],
    ["cem", "SIGSTOP"],
  ] as const) {
    const underWay = call("never", name);
    expect(await call("hello", name)).toBe(name);
    instances.signal(name, signal);
    expect(await underWay).toBe("failed: REQUEST_REJECTED");
    for (let i = 0; i < 6; i++) expect(NAMES).toContain(await call("hello"));
  }
  instances.signal("cem", "SIGCONT");
  await instances.start("bob");
  await untilAllAreFound();
  for (const name of NAMES) await expect.poll(() => call("hello", name), POLL).toBe(name);
  await Promise.all(NAMES.map((name) => instances.ask(name, "tell")));
  for (const name of NAMES)
    await expect.poll(() => instances.ask(name, "heard"), POLL).toEqual(NAMES);
});
