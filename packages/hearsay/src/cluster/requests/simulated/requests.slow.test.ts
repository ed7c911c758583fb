/** Requests between members as programs use them, in virtual time. */
import { describe, expect, test } from "vitest";
import { RequestError } from "../api/request-error.ts";
import type { HearsayNode } from "../../../node/node.ts";
import type { ReceivedRequest } from "../../../runtime/options/request-options.ts";
import { between } from "../../../../../simulator/src/network/place.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

type Pair = readonly [a: HearsayNode, b: HearsayNode];

/** Runs a program with two members, `a` and `b`. */
async function withPair(program: (pair: Pair, cluster: VirtualCluster) => Promise<void>) {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"]);
    await program([a as HearsayNode, b as HearsayNode], cluster);
  });
}

/** What an answer was not given for. */
async function failureOf(answer: Promise<unknown>) {
  const error = await answer.then(
    (value) => ({ answered: value }),
    (reason: unknown) => reason,
  );
  if (!(error instanceof RequestError)) return error;
  const { code, member, mayHaveRun } = error;
  return { code, member, mayHaveRun };
}

describe("a request to a member", () => {
  test("brings the value there and the answer back, bytes as bytes and the rest as JSON", async () => {
    await withPair(async ([a, b]) => {
      const asked: unknown[] = [];
      b.handle("echo", (value, { from, key, isRetry }) => {
        asked.push({ from, key, isRetry });
        return value;
      });
      for (const value of [undefined, null, 7, "Zoë", [1, { b: [] }], Uint8Array.of(0, 255)]) {
        expect(await a.requestTo("b", "echo", value)).toEqual(value);
        expect(await b.requestTo("b", "echo", value)).toEqual(value);
      }
      expect(asked[0]).toEqual({ from: "a", key: undefined, isRetry: false });
      expect(asked[1]).toEqual({ from: "b", key: undefined, isRetry: false });
    });
  });

  test("is one of thousands under way at once", async () => {
    await withPair(async ([a, b], cluster) => {
      let running = 0;
      let max = 0;
      b.handle("wait", async (value) => {
        max = Math.max(max, ++running);
        await cluster.sleep("1s");
        running--;
        return value;
      });
      const numbers = Array.from({ length: 1000 }, (_, i) => i);
      const answers = await Promise.all(numbers.map((i) => a.requestTo("b", "wait", i)));
      expect(answers).toEqual(numbers);
      expect(max).toBe(1000);
    });
  });

  test("fails with what the handler has thrown", async () => {
    await withPair(async ([a, b]) => {
      b.handle("fail", () => {
        throw new Error("the shelf is empty");
      });
      const answer = a.requestTo("b", "fail");
      await expect(answer).rejects.toThrow("the shelf is empty");
      expect(await failureOf(answer)).toEqual({
        code: "ERR_HANDLER",
        member: "b",
        mayHaveRun: true,
      });
    });
  });

  test("that cannot be handled fails at once, and says that nothing has run", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    await cluster.run(async () => {
      const [a] = (await cluster.form(["a", "b"])) as [HearsayNode, HearsayNode];
      const old = cluster.createNode({ name: "old", requests: false, seeds: ["a"] });
      await old.start();
      await cluster.until(() => a.member("old") !== undefined);
      const began = cluster.now();
      const refused = { mayHaveRun: false };
      expect(await failureOf(a.requestTo("b", "none"))).toEqual({
        ...refused,
        code: "ERR_NO_HANDLER",
        member: "b",
      });
      expect(await failureOf(a.requestTo("old", "none"))).toEqual({
        ...refused,
        code: "ERR_PEER_INCAPABLE",
        member: "old",
      });
      expect(await failureOf(a.requestTo("nobody", "none"))).toEqual({
        ...refused,
        code: "ERR_UNKNOWN_MEMBER",
        member: "nobody",
      });
      expect(cluster.now() - began).toBeLessThan(50);
      await expect(a.requestTo("b", "none", new Map())).rejects.toThrow("value is a Map");
      await expect(a.requestTo("b", "none", new Uint8Array(2 << 20))).rejects.toMatchObject({
        code: "ERR_MESSAGE_TOO_LARGE",
      });
    });
  });

  test("ends when its time is over or its caller gives it up, and the handler learns of both", async () => {
    await withPair(async ([a, b], cluster) => {
      const signals: AbortSignal[] = [];
      b.handle("sleep", async (_, { signal }) => {
        signals.push(signal);
        await cluster.sleep("1m");
      });
      const late = a.requestTo("b", "sleep", 1, { timeoutMs: 500 });
      expect(await failureOf(late)).toMatchObject({ code: "ERR_TIMEOUT", mayHaveRun: true });
      const controller = new AbortController();
      const given = a.requestTo("b", "sleep", 2, { signal: controller.signal });
      await cluster.sleep("100ms");
      expect(signals.map(({ aborted }) => aborted)).toEqual([true, false]);
      controller.abort(new Error("enough"));
      await expect(given).rejects.toThrow("enough");
      await cluster.sleep("100ms");
      expect(signals.map(({ aborted }) => aborted)).toEqual([true, true]);
    });
  });
});

describe("when the member dies", () => {
  test("its requests end at once, long before it is declared dead", async () => {
    await withPair(async ([a, b], cluster) => {
      b.handle("sleep", () => cluster.sleep("1m"));
      const answer = failureOf(a.requestTo("b", "sleep"));
      await cluster.sleep("1s");
      const killed = cluster.now();
      await cluster.kill("b");
      expect(await answer).toEqual({ code: "ERR_UNANSWERED", member: "b", mayHaveRun: true });
      const next = { code: "ERR_SEND", member: "b", mayHaveRun: false };
      expect(await failureOf(a.requestTo("b", "sleep"))).toEqual(next);
      expect(cluster.now() - killed).toBeLessThan(100);
      expect(a.member("b")?.state).toBe("alive");
    });
  });

  test("a member that only stood still does not begin what its caller has given up", async () => {
    await withPair(async ([a, b], cluster) => {
      const began: unknown[] = [];
      b.handle("work", (value) => void began.push(value));
      await a.requestTo("b", "work", 1);
      cluster.pause("b", "30s");
      const answers = [2, 3].map((i) =>
        failureOf(a.requestTo("b", "work", i, { timeoutMs: 60_000 })),
      );
      const [answer] = await Promise.all(answers);
      expect(answer).toMatchObject({ code: "ERR_UNANSWERED" });
      expect(a.member("b")?.state).toBe("dead");
      await cluster.sleep("60s");
      expect(b.member("a")?.state).toBe("alive");
      expect(began).toEqual([1]);
      expect(await a.requestTo("b", "work", 4)).toBeUndefined();
    });
  });

  test("its requests are not handled any more", async () => {
    await withPair(async ([a, b], cluster) => {
      let request: ReceivedRequest | undefined;
      b.handle("sleep", (_, received) => {
        request = received;
        return cluster.sleep("1m");
      });
      void failureOf(a.requestTo("b", "sleep"));
      await cluster.until(() => request !== undefined);
      expect(request?.signal.aborted).toBe(false);
      await cluster.kill("a");
      await cluster.sleep("100ms");
      expect(request?.signal.aborted).toBe(true);
    });
  });
});

describe("an answer in parts", () => {
  test("comes in order, and waits for its reader", async () => {
    await withPair(async ([a, b], cluster) => {
      let sent = 0;
      b.handle("log", async function* (count) {
        for (; sent < (count as number); sent++) yield new Uint8Array(10_000).fill(sent);
      });
      const parts = a.streamFrom<Uint8Array>("b", "log", 200, { timeoutMs: 1000 });
      expect((await parts.next()).value?.[0]).toBe(0);
      await cluster.sleep("10s");
      expect(sent).toBeLessThan(40);
      const rest: number[] = [];
      for await (const part of parts) rest.push(part[0] as number);
      expect(rest).toEqual(Array.from({ length: 199 }, (_, i) => i + 1));
    });
  });

  test("ends when its reader leaves, when the handler throws, and when the member dies", async () => {
    await withPair(async ([a, b], cluster) => {
      let isClosed = false;
      b.handle("count", async function* (end) {
        try {
          for (let i = 0; i < (end as number); i++) {
            yield i;
            await cluster.sleep("10ms");
          }
          throw new Error("no more numbers");
        } finally {
          isClosed = true;
        }
      });
      for await (const i of a.streamFrom<number>("b", "count", 100)) if (i === 3) break;
      await cluster.sleep("100ms");
      expect(isClosed).toBe(true);

      const seen: number[] = [];
      const read = async (end: number): Promise<void> => {
        for await (const i of a.streamFrom<number>("b", "count", end)) seen.push(i);
      };
      expect(await failureOf(read(3))).toMatchObject({ code: "ERR_HANDLER" });
      expect(seen).toEqual([0, 1, 2]);

      const endless = failureOf(read(1e6));
      await cluster.sleep("100ms");
      await cluster.kill("b");
      expect(await endless).toMatchObject({ code: "ERR_UNANSWERED" });
    });
  });

  test("is asked for as one, and a single answer is a stream of one", async () => {
    await withPair(async ([a, b]) => {
      b.handle("parts", async function* () {
        yield 1;
      });
      b.handle("whole", () => 1);
      expect(await failureOf(a.requestTo("b", "parts"))).toMatchObject({ code: "ERR_OPTION" });
      const values: unknown[] = [];
      for await (const value of a.streamFrom("b", "whole")) values.push(value);
      expect(values).toEqual([1]);
    });
  });
});

describe("a request to the owner of a key", () => {
  test("reaches the one member that owns it, from everywhere", async () => {
    const cluster = new VirtualCluster({ seed: 2 });
    await cluster.run(async () => {
      const nodes = await cluster.form(["a", "b", "c"]);
      const ring = nodes[0]?.ring("orders");
      for (const node of nodes) node.handle("orders", (value, { key }) => [node.name, key, value]);
      for (let i = 0; i < 30; i++) {
        const answers = await Promise.all(nodes.map((node) => node.request("orders", `k${i}`, i)));
        const answer = [ring?.owner(`k${i}`), `k${i}`, i];
        expect(answers).toEqual([answer, answer, answer]);
      }
    });
  });

  test("agrees with isMine if the members with the handler open the ring", async () => {
    const cluster = new VirtualCluster({ seed: 2 });
    await cluster.run(async () => {
      const nodes = await cluster.form(["a", "b", "c", "caller"], {}, (node) => {
        if (node.name === "caller") return;
        const carts = node.ring("cart", { policy: "all" });
        node.handle("cart", (_, { key }) => carts.isMine(key as string));
      });
      await cluster.sleep("10s");
      const keys = Array.from({ length: 50 }, (_, i) => `k${i}`);
      const answers = nodes.flatMap((node) => keys.map((key) => node.request("cart", key)));
      expect(new Set(await Promise.all(answers))).toEqual(new Set([true]));
    });
  });

  test("waits for the next owner when the first is dead, and runs once", async () => {
    const cluster = new VirtualCluster({ seed: 3 });
    await cluster.run(async () => {
      const nodes = await cluster.form(["a", "b", "c"]);
      const [a] = nodes as [HearsayNode, HearsayNode, HearsayNode];
      const ran: string[] = [];
      for (const node of nodes) node.handle("orders", () => void ran.push(node.name));
      const key = Array.from({ length: 99 }, (_, i) => `${i}`).find((one) => {
        return a.ring("orders").owner(one) === "c";
      });
      await cluster.kill("c");
      const began = cluster.now();
      await a.request("orders", key as string, 1, { timeoutMs: 60_000 });
      expect(cluster.now() - began).toBeGreaterThan(1000);
      expect(ran).toHaveLength(1);
    });
  });

  test("that was lost with its owner fails, or runs again if the caller allows it", async () => {
    const cluster = new VirtualCluster({ seed: 4 });
    await cluster.run(async () => {
      const nodes = await cluster.form(["a", "b", "c"]);
      const [a] = nodes as [HearsayNode, HearsayNode, HearsayNode];
      const ran: [string, boolean][] = [];
      for (const node of nodes) {
        node.handle("orders", async (_, { isRetry }) => {
          ran.push([node.name, isRetry]);
          await cluster.sleep("1s");
          return node.name;
        });
      }
      const ring = a.ring("orders");
      const key = Array.from({ length: 99 }, (_, i) => `${i}`).find((k) => ring.owner(k) === "c");
      const [once, again] = [false, true].map((retry) => {
        return a.request("orders", key as string, 1, { retry, timeoutMs: 60_000 });
      });
      const failure = failureOf(once as Promise<unknown>);
      await cluster.sleep("100ms");
      await cluster.kill("c");
      expect(await failure).toEqual({ code: "ERR_UNANSWERED", member: "c", mayHaveRun: true });
      const next = await again;
      expect(ran).toEqual([
        ["c", false],
        ["c", false],
        [next, true],
      ]);
    });
  });

  test("answers in parts, and waits for an owner when there is none yet", async () => {
    const cluster = new VirtualCluster({ seed: 5 });
    await cluster.run(async () => {
      await cluster.form(["a"]);
      cluster.node("a")?.handle("log", async function* (count) {
        for (let i = 0; i < (count as number); i++) yield i;
      });
      const b = cluster.createNode({ name: "b", seeds: ["a"], tags: { role: "reader" } });
      await b.start();
      b.handle("log", async function* (count) {
        for (let i = 0; i < (count as number); i++) yield i;
      });
      const parts: number[] = [];
      for await (const part of b.stream<number>("log", "k", 5)) parts.push(part);
      expect(parts).toEqual([0, 1, 2, 3, 4]);
      const absent = b.request("none", "k", 1);
      expect(await failureOf(absent)).toMatchObject({ code: "ERR_NO_HANDLER" });
    });
  });

  test("is answered by a member that leaves, if that has begun, and else by the next", async () => {
    const cluster = new VirtualCluster({ seed: 6, network: { latencyMs: [1, 5] } });
    await cluster.run(async () => {
      const [a, , c] = await cluster.form(["a", "b", "c"], {}, (node, platform) => {
        node.handle("orders", async (value) => {
          await platform.sleep("3s");
          return value;
        });
        // The job of a member that leaves ends slowly. Meanwhile the member answers for its keys.
        node.single("job", async ({ signal }) => {
          await new Promise((resolve) => signal.addEventListener("abort", resolve));
          await platform.sleep("5s");
        });
      });
      const numbers = Array.from({ length: 300 }, (_, i) => i);
      const answers = numbers.map(async (i) => {
        await cluster.sleep(50 * i);
        const began = cluster.now();
        const answer = await a.request("orders", `${i}`, i);
        expect(cluster.now() - began).toBeLessThan(4000);
        return answer;
      });
      await cluster.sleep("2s");
      await c.leave();
      await c.stop();
      expect(await Promise.all(answers)).toEqual(numbers);
    });
  });
});

test("a long error of a handler arrives, wherever it is cut", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const [a, b] = await cluster.form(["a", "b"], { preset: "local" });
    b.handle("order", (start: string) => Promise.reject(new Error(start + "🍵".repeat(5000))));
    for (const start of ["no", "no "]) {
      await expect(a.requestTo("b", "order", start)).rejects.toMatchObject({
        code: "ERR_HANDLER",
        message: expect.stringContaining(`${start}🍵`),
      });
    }
  });
});

describe("a caller's first request to a member that closes", () => {
  const LATENCY_MS = 20;
  type Ask = (a: HearsayNode, key: string) => Promise<unknown>;

  /** Closes `b`. The gossip about the leave does not reach `a`, which asks after the delay. */
  async function closeAndAsk(delayMs: number, ask: Ask) {
    const cluster = new VirtualCluster({ seed: 1, network: { latencyMs: LATENCY_MS } });
    return cluster.run(async () => {
      let runs = 0;
      const [a, b] = await cluster.form(["a", "b", "c"], {}, (node) => {
        node.handle("count", () => void runs++);
      });
      await cluster.sleep("10s");
      const keys = Array.from({ length: 99 }, (_, i) => `k${i}`);
      const key = keys.find((one) => a.ring("count").owner(one) === "b") as string;
      cluster.links.block("udp", between(["a"], ["b", "c"]));
      const began = cluster.now();
      const closed = b.close().then(() => {
        cluster.links.unblock("udp");
        return cluster.now() - began;
      });
      await cluster.sleep(delayMs);
      const outcome = await failureOf(ask(a, key));
      return { closeMs: await closed, outcome, runs };
    });
  }

  /** Asks at each moment of the last round trips before `b` has closed. */
  async function atEachMoment(ask: Ask) {
    const { closeMs } = await closeAndAsk(0, async () => {});
    const results = [];
    for (let i = 0; i < 10; i++) results.push(await closeAndAsk(closeMs - i * LATENCY_MS - 1, ask));
    return results;
  }

  test("runs once, there or on the next owner", async () => {
    for (const result of await atEachMoment((a, key) => a.request("count", key))) {
      expect(result).toMatchObject({ outcome: { answered: undefined }, runs: 1 });
    }
  });

  test("by name is answered, or says that it has not run", async () => {
    for (const { outcome, runs } of await atEachMoment((a) => a.requestTo("b", "count"))) {
      expect(outcome).toMatchObject(runs === 1 ? { answered: undefined } : { mayHaveRun: false });
    }
  });
});
