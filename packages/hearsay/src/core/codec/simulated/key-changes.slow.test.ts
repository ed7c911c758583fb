/** Keys and secrets change while all nodes ask each other. */
import { expect, test } from "vitest";
import { seeds } from "../../../../../../scripts/gate.mjs";
import type { HearsayNode } from "../../../node/node.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import type { Program } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const NAMES = ["a", "b", "c", "d"];

/** Each node in `serving` asks each other one, every 50 ms. */
function traffic(seed: number) {
  const cluster = new VirtualCluster({ seed, network: { latencyMs: [1, 30] } });
  const serving = new Set<string>();
  const failures: string[] = [];
  const counts = { asked: 0, ran: 0, answered: 0 };
  const ask = (node: HearsayNode, to: string): void => {
    counts.asked++;
    node.requestTo(to, "work").then(
      () => counts.answered++,
      (error: unknown) => failures.push(`${node.name} to ${to}: ${String(error)}`),
    );
  };
  const program: Program = async (node, platform) => {
    node.handle("work", () => void counts.ran++);
    for (;;) {
      await platform.sleep(50);
      if (serving.has(node.name)) for (const to of serving) if (to !== node.name) ask(node, to);
    }
  };
  const end = async (): Promise<void> => {
    serving.clear();
    await cluster.sleep("10s");
    expect(failures).toEqual([]);
    expect(counts.asked).toBeGreaterThan(1000);
    expect([counts.ran, counts.answered]).toEqual([counts.asked, counts.asked]);
  };
  return { cluster, serving, program, end };
}

test.each(seeds(1, 15))("no request fails during a key rotation (seed %i)", async (seed) => {
  const [old, next] = [1, 2].map((fill) => new Uint8Array(32).fill(fill)) as [
    Uint8Array,
    Uint8Array,
  ];
  const { cluster, serving, program, end } = traffic(seed);
  await cluster.run(async () => {
    const nodes = await cluster.form(
      NAMES,
      { encryption: { keys: [old] }, requireHandshake: true },
      program,
    );
    for (const name of NAMES) serving.add(name);
    for (const [step, key] of [
      ["install", next],
      ["use", next],
      ["remove", old],
    ] as const) {
      for (const node of nodes) {
        await cluster.sleep(200 + 600 * cluster.random());
        node.keys[step](key);
      }
    }
    await cluster.sleep("2s");
    await end();
  });
});

test.each(seeds(1, 15))(
  "no request fails during a change of the secret (seed %i)",
  async (seed) => {
    const [old, next] = [
      "b2xkLXNlY3JldC0wMTIzNDU2Nzg5YWJjZGVm",
      "bmV3LXNlY3JldC0wMTIzNDU2Nzg5YWJjZGVm",
    ];
    const { cluster, serving, program, end } = traffic(seed);
    await cluster.run(async () => {
      await cluster.form(NAMES, { secret: old, requireHandshake: true }, program);
      for (const name of NAMES) serving.add(name);
      for (const secret of [`${next},${old}`, next]) {
        for (const name of NAMES) {
          // As a load balancer does, the test drains an instance before it is replaced.
          serving.delete(name);
          await cluster.sleep(500);
          await cluster.node(name).close();
          await cluster.launch({ name, secret, seeds: NAMES, requireHandshake: true }, program);
          await cluster.until(() =>
            cluster.nodes.every((node) =>
              NAMES.every((one) => node.member(one)?.state === "alive"),
            ),
          );
          serving.add(name);
          await cluster.sleep(500);
        }
      }
      await end();
    });
  },
);
