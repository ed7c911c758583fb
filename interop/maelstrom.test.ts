/**
 * The node for Maelstrom, under a driver that speaks Maelstrom's protocol.
 */
import { describe, expect, it, onTestFinished } from "vitest";
import { promptly, SEED, sized } from "../scripts/gate.mjs";
import { checkCounter, checkRegisters, checkSet } from "./maelstrom/checkers.mjs";
import type { Operation } from "./maelstrom/checkers.mjs";
import { operate } from "./maelstrom/clients.mjs";
import { runTest } from "./maelstrom/driver.mjs";
import { Network } from "./maelstrom/network.mjs";
import type { Body } from "./maelstrom/protocol.mjs";

const STALE_READS = new URL("maelstrom/stale-reads.mjs", import.meta.url).href;

describe("the node", () => {
  it.each(["broadcast", "g-set", "g-counter", "pn-counter", "lin-kv"] as const)(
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

describe("lin-kv", () => {
  /** Starts nodes. `settle` repeats a request until it has a result. */
  async function start(size: number, preload?: string) {
    const network = new Network(size, ["lin-kv"], () => 0, preload);
    onTestFinished(() => network.close());
    const history: Operation[] = [];
    const ask = async (id: string, body: Body): Promise<Operation> => {
      history.push(await operate(network, id, body, promptly(5000)));
      return history.at(-1)!;
    };
    const settle = async (id: string, body: Body): Promise<Operation> => {
      await expect.poll(async () => (await ask(id, body)).isOk, { timeout: 120_000 }).toBe(true);
      return history.at(-1)!;
    };
    const init = { type: "init", node_ids: network.ids };
    await Promise.all(
      network.ids.map((id) => network.request(id, { ...init, node_id: id }, promptly(10_000))),
    );
    return { network, history, ask, settle };
  }

  /** The first node is partitioned from the others, which overwrite a value. */
  async function overwriteBehindPartition(preload?: string) {
    const { network, history, ask, settle } = await start(3, preload);
    for (const id of ["n2", "n1", "n0"]) await settle(id, { type: "write", key: 1, value: 1 });
    network.partition(["n0"]);
    await settle("n1", { type: "write", key: 1, value: 2 });
    const read = await ask("n0", { type: "read", key: 1 });
    const cas = await ask("n0", { type: "cas", key: 1, from: 1, to: 3 });
    network.partition([]);
    await settle("n0", { type: "cas", key: 1, from: 2, to: 2 });
    return { read, cas, problems: checkRegisters(history).problems };
  }

  it("takes any JSON, and names a missing key and a failed comparison", async () => {
    const { settle } = await start(1);
    const key = { any: "key" };
    expect(await settle("n0", { type: "cas", key, from: 1, to: 2 })).toMatchObject({ code: 20 });
    expect(await settle("n0", { type: "read", key })).toMatchObject({ code: 20 });
    await settle("n0", { type: "write", key, value: [1] });
    expect(await settle("n0", { type: "cas", key, from: 1, to: 2 })).toMatchObject({ code: 22 });
    expect(await settle("n0", { type: "read", key })).toMatchObject({ value: [1] });
    await settle("n0", { type: "cas", key, from: [1], to: null });
    expect(await settle("n0", { type: "read", key })).toMatchObject({ value: null });
  });

  it("fails definitely in the minority, while the majority continues", async () => {
    const outcome = await overwriteBehindPartition();
    expect(outcome).toMatchObject({ read: { code: 11 }, cas: { code: 11 }, problems: [] });
  });

  it("is found wrong if it reads the local replica", async () => {
    const { problems } = await overwriteBehindPartition(STALE_READS);
    expect(problems).toEqual(["key 1 is not linearizable"]);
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

  const write = (value: number, ms: number): Operation => ({ ...at(ms), type: "write", value });
  const cas = (from: number, value: number, ms: number): Operation => {
    return { ...at(ms), type: "cas", from, value };
  };
  const isLinearizable = (...history: Operation[]) => checkRegisters(history).problems.length === 0;

  it("let only overlapping operations on a register change places", () => {
    const slow = { ...write(2, 1), answeredAt: 9 };
    expect(isLinearizable(write(1, 0), slow, read(1, 2), read(2, 3))).toBe(true);
    expect(isLinearizable(write(1, 0), slow, read(2, 2), read(1, 3))).toBe(false);
    expect(isLinearizable(write(1, 0), cas(1, 2, 1), cas(1, 3, 1))).toBe(false);
    expect(isLinearizable(write(1, 0), { ...write(2, 1), key: "other" }, read(1, 2))).toBe(true);
  });

  it("allow an indefinite failure to take effect once, and a definite failure never", () => {
    const failed = (code: number): Operation => ({ ...write(2, 1), isOk: false, code });
    expect(isLinearizable(write(1, 0), failed(13), read(1, 2))).toBe(true);
    expect(isLinearizable(write(1, 0), failed(0), read(1, 2), read(2, 3))).toBe(true);
    expect(isLinearizable(failed(0), read(2, 2), write(1, 3), read(2, 4))).toBe(false);
    expect(isLinearizable(write(1, 0), failed(11), read(2, 3))).toBe(false);
  });

  it("find a false claim that a key is missing or differs", () => {
    expect(isLinearizable(write(1, 0), { ...cas(2, 3, 1), code: 22 }, read(1, 2))).toBe(true);
    expect(isLinearizable(write(1, 0), { ...cas(1, 3, 1), code: 22 })).toBe(false);
    expect(isLinearizable(write(1, 0), { ...read(undefined, 1), code: 20 })).toBe(false);
  });
});
