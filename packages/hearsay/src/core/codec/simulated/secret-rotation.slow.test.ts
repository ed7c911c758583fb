/** A secret changes in two deployments, on both kinds of node. */
import { describe, expect, test } from "vitest";
import { seeds } from "../../../../../../scripts/gate.mjs";
import type { HearsayError } from "../../kernel/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const OLD = "Vb8nQ1xw5TzKc7Lr0HsYd3Ge";
const NEW = "p4JmU9aFi6RoXe2NkZt7WqCy";
const WRONG = "Dh5sE0lBv8MgA3uPw1YxOj6f";
const NAMES = ["a", "b", "c", "d", "e", "f", "g", "h"];
const KINDS = ["createNode", "plumtree", "push", "pull", "pushpull"] as const;

function fleetOf(kind: (typeof KINDS)[number], seed: number) {
  const cluster = new VirtualCluster({ seed, network: { latencyMs: [1, 30] } });
  const create = (name: string, secret: string) => {
    const options = { name, secret, seeds: ["a", "b"] };
    if (kind === "createNode") return cluster.createNode(options);
    return cluster.createGossip({ ...options, protocol: kind });
  };
  const all: ReturnType<typeof create>[] = [];
  const running = new Map<string, ReturnType<typeof create>>();
  const troubles: { readonly at: string; readonly error: HearsayError }[] = [];
  const deploy = async (secret: string, names = NAMES): Promise<void> => {
    for (const name of names) {
      await running.get(name)?.close();
      const node = create(name, secret);
      all.push(node);
      running.set(name, node);
      const events: { on(type: "trouble", take: (event: { error: HearsayError }) => void): void } =
        node;
      events.on("trouble", ({ error }) => troubles.push({ at: name, error }));
      await node.start();
      await cluster.sleep("3s");
    }
  };
  const alarms = () => troubles.filter(({ error }) => error.code === "ERR_STRANGER");
  const dropReasons = () => new Set(all.flatMap((node) => Object.keys(node.stats().envelopeDrops)));
  return { cluster, running, deploy, troubles, alarms, dropReasons };
}

describe.each(KINDS)("%s", (kind) => {
  test.each(seeds(1, 20, [166640073]))(
    "a correct rotation raises no alarm (seed %i)",
    async (seed) => {
      const { cluster, running, deploy, troubles, dropReasons } = fleetOf(kind, seed);
      await cluster.run(async () => {
        await deploy(OLD);
        // The first node has reported that the second seed did not run yet.
        troubles.length = 0;
        await deploy(`${NEW},${OLD}`);
        await deploy(NEW);
        const receivers = new Set<string>();
        for (const [name, node] of running)
          node.topic("t").subscribe(() => void receivers.add(name));
        await cluster.sleep("5s");
        await running.get("h")?.topic("t").publish(1);
        await cluster.until(() => receivers.size === NAMES.length, { within: "30s" });
        expect(troubles.map(({ error }) => error.message)).toEqual([]);
        expect([...dropReasons()].filter((reason) => reason !== "oldSecret")).toEqual([]);
      });
    },
  );

  test.each([
    ["a wrong secret", WRONG],
    ["only the old secret", OLD],
    ["a wrong new secret", `${WRONG},${OLD}`],
  ])("both sides report a node with %s", async (_, secret) => {
    const { cluster, deploy, alarms, dropReasons } = fleetOf(kind, 1);
    await cluster.run(async () => {
      await deploy(NEW, ["a"]);
      await deploy(secret, ["b"]);
      expect(new Set(alarms().map(({ at }) => at))).toEqual(new Set(["a", "b"]));
      expect(dropReasons()).toEqual(new Set(["undecryptable"]));
      // Only the agent has commands and flags, and not every node reads variables.
      for (const { error } of alarms()) {
        expect(error.message).toContain("the same secret");
        expect(error.message).not.toMatch(/HEARSAY_|`hearsay |--[a-z]/u);
      }
    });
  });

  test("a node with both secrets joins a node with the new secret at the first attempt", async () => {
    const { cluster, running, deploy, troubles } = fleetOf(kind, 1);
    await cluster.run(async () => {
      await deploy(NEW, ["a", "b"]);
      troubles.length = 0;
      await deploy(`${NEW},${OLD}`, ["c"]);
      expect(troubles).toEqual([]);
      const dropsOf = (name: string) => running.get(name)?.stats().envelopeDrops;
      expect({ ...dropsOf("a"), ...dropsOf("b") }).toEqual({ oldSecret: 1 });
      expect(dropsOf("c")).toEqual({});
    });
  });
});
