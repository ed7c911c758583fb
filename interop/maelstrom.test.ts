/**
 * The node for Maelstrom, under a driver that speaks Maelstrom's protocol.
 */
import { describe, expect, it } from "vitest";
import { promptly, SEED, sized } from "../scripts/gate.mjs";
import { checkCounter, checkSet } from "./maelstrom/checkers.mjs";
import type { Operation } from "./maelstrom/checkers.mjs";
import { runTest } from "./maelstrom/driver.mjs";
import { Network } from "./maelstrom/network.mjs";

describe("the node", () => {
  it.each(["broadcast", "g-set", "g-counter", "pn-counter"] as const)(
    "passes %s through partitions, with messages that overtake each other",
    async (workload) => {
      const { problems, log } = await runTest({
        workload,
        ...sized(
          { nodes: 3, seconds: 3, partitionMs: 1500 },
          { nodes: 5, seconds: 40, partitionMs: 10_000 },
        ),
        rate: 20,
        latencyMs: 10,
        isUniform: true,
        timeoutMs: promptly(5000),
        recoveryMs: promptly(10_000, 120_000),
        seed: SEED,
      });
      expect(problems, log).toEqual([]);
    },
  );

  it("answers what it cannot do with Maelstrom's errors", async () => {
    const network = new Network(1, ["g-set"], () => 0);
    const ask = (type: string, fields = {}) =>
      network.request("n0", { type, ...fields }, promptly(5000));
    try {
      expect(await ask("read")).toMatchObject({ type: "error", code: 12 });
      await ask("init", { node_id: "n0", node_ids: ["n0"] });
      expect(await ask("toString")).toMatchObject({ type: "error", code: 10 });
      await ask("add", { element: { any: ["JSON"] } });
      expect(await ask("read")).toMatchObject({ type: "read_ok", value: [{ any: ["JSON"] }] });
    } finally {
      await network.close();
    }
  });
});

describe("the checkers", () => {
  const at = (ms: number) => ({ sentAt: ms, answeredAt: ms, isOk: true, isFinal: false });
  const add = (value: number, isOk = true): Operation => ({ ...at(0), type: "add", value, isOk });
  const read = (value: unknown, ms: number): Operation => ({ ...at(ms), type: "read", value });
  const final = (value: unknown): Operation => ({ ...read(value, 1000), isFinal: true });

  it("find a lost and an invented element, and measure until the last stale read", () => {
    const history = [add(1), add(2), add(3, false), read([], 70), read([1], 90), final([1, 4])];
    expect(checkSet(history)).toEqual({
      problems: ["4 was read, and never added", "2 is lost"],
      latenciesMs: [70],
    });
  });

  it("find a wrong sum, and allow an addition without a reply either way", () => {
    const history = [add(5), add(-2, false), final(5), final(3), final(-2)];
    expect(checkCounter(history).problems).toEqual(["a final read is -2, and not 5 or 3"]);
  });
});
