import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/index.ts";
import type { Address } from "../../../core/kernel/index.ts";
import { BootstrapRunner } from "./bootstrap-runner.ts";

const settle = () => new Promise((resolve) => setImmediate(resolve));

test("after the stop nothing is asked any more", async () => {
  const lines: string[] = [];
  const timers = new Set<() => void>();
  const runner = new BootstrapRunner({
    seeds: ["one"],
    self: { address: "self" },
    seedOptions: { retryMs: 1000, hasOthers: () => false },
    aloneAfterMs: Infinity,
    rng: { unit: () => 0.5 },
    resolver: { resolve: async () => ["1" as Address] },
    clock: {
      now: () => 0,
      epochSeconds: () => 0,
      wake: (_: number, wake: () => void) => (timers.add(wake), () => timers.delete(wake)),
    },
    join: async () => ({ contacted: [], failed: [] }),
    effects: Object.fromEntries(
      ["resolved", "joining", "seedsUnanswered", "askSeeds", "callSeeds"].map((name) => [
        name,
        () => lines.push(name),
      ]),
    ),
  } as never);
  runner.start();
  await settle();
  expect([lines.splice(0), timers.size]).toEqual([
    ["resolved", "resolved", "joining", "seedsUnanswered"],
    1,
  ]);
  runner.call();
  runner.stop();
  runner.wanted();
  await settle();
  expect([lines, timers.size]).toEqual([[], 0]);
});

test("send waits for a join in flight that may bring its receiver", async () => {
  const cluster = new VirtualCluster();
  await cluster.run(async () => {
    const [ann, bob] = [
      await cluster.launch({ name: "ann" }),
      await cluster.launch({ name: "bob" }),
    ];
    const senders: string[] = [];
    ann.on("message", ({ from }) => senders.push(from));
    const joined = bob.join(ann.address);
    await cluster.sleep(0.5);
    expect(bob.members()).toHaveLength(1);
    const unknown = bob.send("cee", Uint8Array.of(1)).catch(({ code }) => code);
    await bob.send("ann", Uint8Array.of(1), { reliable: true });
    await joined;
    expect([senders, await unknown]).toEqual([["bob"], "ERR_UNKNOWN_MEMBER"]);
  });
});
