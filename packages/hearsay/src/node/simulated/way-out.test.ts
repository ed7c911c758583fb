import { describe, expect, test } from "vitest";
import type { HearsayError } from "../../core/kernel/index.ts";
import type { HearsayNode } from "../node.ts";
import { VirtualCluster } from "../../../../simulator/src/programs/virtual-cluster.ts";
import type { CommonOptions } from "../../../../simulator/src/programs/virtual-cluster.ts";

interface Trio {
  readonly cluster: VirtualCluster;
  /** The node that ends. */
  readonly a: HearsayNode;
  readonly b: HearsayNode;
  readonly c: HearsayNode;
  /** Those of `a`. */
  readonly troubles: HearsayError[];
  /** Ms until the promise resolves. */
  readonly msOf: (promise: Promise<unknown>) => Promise<number>;
}

function withTrio(scenario: (trio: Trio) => Promise<void>, options?: CommonOptions): Promise<void> {
  const cluster = new VirtualCluster({ seed: 1 });
  return cluster.run(async () => {
    const [a, b, c] = await cluster.form(["a", "b", "c"], options);
    await cluster.sleep("3s");
    const troubles: HearsayError[] = [];
    a.on("trouble", ({ error }) => troubles.push(error as HearsayError));
    const msOf = async (promise: Promise<unknown>): Promise<number> => {
      const began = cluster.now();
      await promise;
      return cluster.now() - began;
    };
    await scenario({ cluster, a, b, c, troubles, msOf });
  });
}

const never = (): Promise<never> => new Promise(() => {});
const aborted = (signal: AbortSignal): Promise<unknown> => {
  return new Promise((resolve) => signal.addEventListener("abort", resolve));
};
const LONG = { timeoutMs: 60_000 };

describe("close", () => {
  test("ends an idle node in under a second, and the others see it leave", () =>
    withTrio(async ({ cluster, a, b, c, troubles, msOf }) => {
      for (const node of [a, b, c]) {
        node.single("job", ({ signal }) => aborted(signal));
        await node.map("flags").set(node.name, 1);
        await node.topic("news").publish(1);
      }
      await cluster.sleep("10s");
      expect(await msOf(a.close())).toBeLessThan(1000);
      expect([b, c].map((node) => node.member("a")?.state)).toEqual(["left", "left"]);
      expect(a.members()).toEqual([]);
      expect(troubles).toEqual([]);
    }));

  test("hands on what handlers, jobs and parts write and publish while they end", () =>
    withTrio(async ({ cluster, a, b, troubles }) => {
      const received: unknown[] = [];
      b.topic("news").subscribe(({ value }) => received.push(value));
      const [news, flags] = [a.topic("news"), a.map("flags")];
      b.map("flags");
      const publishOnExit = async (who: string): Promise<string> => {
        await cluster.sleep("2s");
        void flags.set(who, true);
        void news.publish(who);
        return who;
      };
      a.single("job", ({ signal }) => aborted(signal).then(() => publishOnExit("job")));
      a.onClose("part", () => publishOnExit("part"));
      a.handle("slow", () => publishOnExit("handler"));
      await cluster.sleep("5s");
      const answer = b.requestTo("a", "slow");
      await cluster.sleep(100);
      await a.close();
      expect(await answer).toBe("handler");
      expect(received.toSorted()).toEqual(["handler", "job", "part"]);
      expect(received.map((who) => b.map("flags").get(who as string))).toEqual([true, true, true]);
      expect(troubles).toEqual([]);
    }));

  test("fails no request of a steady stream, and loses none of their writes", () =>
    withTrio(async ({ cluster, a, b, c, troubles }) => {
      for (const node of [a, b, c]) {
        const orders = node.map("orders");
        node.handle("order", async (value: number) => {
          await cluster.sleep(200);
          await orders.set(`${value}`, true);
          return value;
        });
      }
      await cluster.sleep("3s");
      const numbers = Array.from({ length: 400 }, (_, i) => i);
      const answers = numbers.map(async (i) => {
        await cluster.sleep(10 * i);
        return b.request("order", `${i}`, i);
      });
      await cluster.sleep("1s");
      await a.close();
      expect(await Promise.all(answers)).toEqual(numbers);
      await cluster.sleep("3s");
      expect(b.map("orders").size).toBe(400);
      expect(troubles).toEqual([]);
    }));

  test("keeps time for the last writes and the goodbye when all work is stuck, and names it in one trouble", () =>
    withTrio(async ({ cluster, a, b, troubles, msOf }) => {
      const flags = a.map("flags");
      b.map("flags");
      let signal: AbortSignal | undefined;
      a.single("report", never);
      a.handle("orders", (_, request) => ((signal = request.signal), never()));
      a.onClose("first", () => cluster.sleep(100).then(() => flags.set("last", true)));
      a.onClose("server", never);
      await cluster.sleep("5s");
      const job = b.single("report", never);
      const answer = b.requestTo("a", "orders", 0, LONG).catch((error: unknown) => error);
      await cluster.sleep("3s");
      expect(await msOf(a.close())).toBeLessThan(6000);
      expect(troubles).toHaveLength(1);
      expect(troubles[0]?.code).toBe("ERR_TIMEOUT");
      for (const name of ['job "report"', 'handler "orders"', 'part "server"']) {
        expect(troubles[0]?.message).toContain(name);
      }
      expect(troubles[0]?.received).toHaveLength(3);
      expect(signal?.aborted).toBe(true);
      expect(await answer).toMatchObject({ code: "ERR_UNANSWERED", mayHaveRun: true });
      expect(b.map("flags").get("last")).toBe(true);
      expect(b.member("a")?.state).toBe("left");
      await cluster.until(() => job.isHere, { within: "3s" });
    }));

  test("answers for its keys while one handler is stuck", () =>
    withTrio(async ({ cluster, a, b, c }) => {
      for (const node of [a, b, c]) node.handle("echo", (value) => value);
      a.handle("stuck", never);
      b.requestTo("a", "stuck", 0, LONG).catch(() => {});
      await cluster.sleep(100);
      const answers = Array.from({ length: 200 }, async (_, i) => {
        await cluster.sleep(40 * i);
        return b.request("echo", `${i}`, i, { timeoutMs: 1500 });
      });
      await Promise.all([a.close(), ...answers]);
    }));

  test.each([8000, 1000, 0])("keeps a deadline of %i ms when it is cut off, too", (timeoutMs) =>
    withTrio(async ({ cluster, a, b, troubles, msOf }) => {
      for (const node of [a, b]) node.map("flags");
      for (const node of [a, b]) node.topic("news");
      a.single("report", never);
      await cluster.sleep("5s");
      cluster.partition(["a"], ["b", "c"]);
      void a.map("flags").set("last", true);
      void a.topic("news").publish(1);
      expect(await msOf(a.close({ timeoutMs }))).toBeLessThanOrEqual(timeoutMs);
      expect(troubles).toHaveLength(1);
      expect(troubles[0]?.received).toContain('job "report"');
      if (timeoutMs === 0) return;
      expect(troubles[0]?.received).toContain('the latest writes to "flags"');
      // In 8 s, it declares its neighbours dead.
      if (timeoutMs === 1000) expect(troubles[0]?.received).toContain("messages to b");
    }),
  );

  test("takes its time from the option closeTimeoutMs, and refuses a wrong one", () =>
    withTrio(
      async ({ cluster, a, msOf }) => {
        await expect(a.close({ timeoutMs: -1 })).rejects.toMatchObject({ code: "ERR_OPTION" });
        expect(() => cluster.createNode({ name: "d", closeTimeoutMs: NaN })).toThrow("closeTime");
        a.onClose("slow", () => cluster.sleep("15s"));
        expect(await msOf(a.close())).toBeGreaterThan(15_000);
      },
      { closeTimeoutMs: 30_000 },
    ));

  test("of all nodes at once is quick and quiet", () =>
    withTrio(async ({ cluster, a, b, c, troubles, msOf }) => {
      for (const node of [a, b, c]) void [node.map("flags"), node.topic("news")];
      await cluster.sleep("3s");
      const ends = [a, b, c].map((node) => {
        void node.map("flags").set(node.name, 1);
        void node.topic("news").publish(1);
        return node.close();
      });
      expect(await msOf(Promise.all(ends))).toBeLessThan(1000);
      expect(troubles).toEqual([]);
    }));
});

describe("a function that awaits the end of its own node", () => {
  const ways: Record<string, (node: HearsayNode, pause: () => Promise<void>) => unknown> = {
    "at once": (node) => node.close(),
    "after an await": async (node, pause) => {
      await pause();
      await node.close();
    },
    "by leave and stop": async (node, pause) => {
      await pause();
      await node.leave();
      await node.stop();
    },
  };

  describe.each(["handler", "stream", "job", "part"])("a %s", (kind) => {
    test.each(Object.keys(ways))(
      "is abandoned at the limit and reported, and the call completes: %s",
      (way) =>
        withTrio(async ({ cluster, a, b, troubles }) => {
          let [began, ended] = [NaN, NaN];
          const end = async (): Promise<void> => {
            began = cluster.now();
            await ways[way]?.(a, () => cluster.sleep(30));
            ended = cluster.now();
          };
          a.handle("handler", end);
          a.handle("stream", async function* () {
            yield await end();
          });
          if (kind === "job") a.single("job", end);
          if (kind === "handler") b.requestTo("a", kind, 0, LONG).catch(() => {});
          if (kind === "stream") b.streamFrom("a", kind, 0, LONG).next().then(never, never);
          if (kind === "part") void [a.onClose("part", end), a.close()];
          await cluster.until(() => ended > 0, { within: "1m" });
          expect(ended - began).toBeLessThan(
            way === "by leave and stop" && kind !== "part" ? 12_000 : 6000,
          );
          expect(b.member("a")?.state).toBe("left");
          expect(troubles).toMatchObject([
            { code: "ERR_TIMEOUT", message: expect.stringContaining(kind) },
          ]);
        }),
    );
  });

  test("does not end the wait for other requests of the same handler", () =>
    withTrio(async ({ cluster, a, b }) => {
      a.handle<boolean, unknown>("work", (isLast) =>
        isLast ? a.close() : cluster.sleep("3s").then(() => "done"),
      );
      const [slow, last] = [b.requestTo("a", "work", false), b.requestTo("a", "work", true)];
      await expect(last).rejects.toMatchObject({ code: "ERR_UNANSWERED" });
      expect(await slow).toBe("done");
    }));

  test("still answers if it does not await it", () =>
    withTrio(async ({ cluster, a, b }) => {
      a.handle("quit", async () => {
        void a.close();
        await cluster.sleep("2s");
        return "bye";
      });
      expect(await b.requestTo("a", "quit")).toBe("bye");
    }));

  test("is waited for by its own node if it awaits the end of another", () =>
    withTrio(async ({ cluster, a, b, c }) => {
      c.onClose("slow", () => cluster.sleep("2s"));
      a.handle("quit", () => c.close().then(() => "c is gone"));
      const answer = b.requestTo("a", "quit");
      await cluster.sleep(100);
      await a.close();
      expect(await answer).toBe("c is gone");
    }));
});

describe("the order of calls", () => {
  const methods = ["close", "leave", "stop"] as const;

  test.each(methods)("%s during close waits for it, and each part ends once", (method) =>
    withTrio(async ({ cluster, a, b }) => {
      let ends = 0;
      a.onClose("part", () => (ends++, cluster.sleep("1s")));
      const closed = a.close();
      expect(await a[method]()).toBe(method === "leave" ? true : undefined);
      expect(b.member("a")?.state).toBe("left");
      await Promise.all([closed, a.close(), a.stop()]);
      await expect(a.leave()).rejects.toMatchObject({ code: "ERR_STATE" });
      expect(ends).toBe(1);
    }),
  );

  test.each(["leave", "stop"] as const)("close during %s sets its deadline for both", (method) =>
    withTrio(async ({ cluster, a, b, troubles, msOf }) => {
      a.single("report", never, { stopWithinMs: 60_000 });
      await cluster.sleep("5s");
      const first = a[method]();
      await cluster.sleep("1s");
      expect(await msOf(Promise.all([a.close(), first]))).toBeLessThan(6000);
      expect(b.member("a")?.state === "left").toBe(method === "leave");
      expect(troubles.map(({ received }) => received)).toEqual([['job "report"']]);
    }),
  );

  test.each(["before", "during"])("close %s start ends the parts, and the start fails", (when) =>
    withTrio(async ({ cluster }) => {
      const node = cluster.createNode({ name: "d", seeds: ["a"] });
      let isEnded = false;
      node.onClose("part", () => void (isEnded = true));
      const closed = when === "before" ? node.close() : undefined;
      const started = node.start().catch((error: unknown) => error);
      await (closed ?? node.close());
      expect(await started).toMatchObject({ code: "ERR_STATE" });
      expect(isEnded).toBe(true);
    }),
  );

  test("close right after start leaves no member behind that the seed takes for failed", () =>
    withTrio(async ({ cluster, a }) => {
      const node = cluster.createNode({ name: "d", seeds: ["a"] });
      await node.start();
      await node.close();
      expect(a.member("d")?.state).toBe("left");
    }));

  test.each(methods)("a kill during %s settles it at once, without a goodbye", (method) =>
    withTrio(async ({ cluster, a, b, troubles, msOf }) => {
      a.single("report", never);
      await cluster.sleep("5s");
      const outcome = a[method]().catch(({ code }: HearsayError) => code);
      await cluster.sleep("1s");
      await cluster.kill(a);
      expect(await msOf(Promise.all([outcome, a.close()]))).toBe(0);
      expect(await outcome).toBe(method === "leave" ? "ERR_STATE" : undefined);
      await cluster.until(() => b.member("a")?.state === "dead");
      expect(troubles).toEqual([]);
    }),
  );

  test("disposal stops a node without a goodbye, as stop does", () =>
    withTrio(async ({ cluster, a, b }) => {
      await a[Symbol.asyncDispose]();
      await cluster.until(() => b.member("a")?.state === "dead");
    }));
});

test.each(["close", "stop"] as const)("%s hands on what waits in a channel", (method) =>
  withTrio(async ({ cluster, a, b, troubles }) => {
    const received: unknown[] = [];
    b.channel("log", { message: (value) => void received.push(value) });
    const log = a.channel<number>("log", {});
    await cluster.sleep("2s");
    const numbers = Array.from({ length: 500 }, (_, i) => i);
    for (const i of numbers) void log.send("b", i);
    await a[method]();
    expect(received).toEqual(numbers);
    expect(troubles).toEqual([]);
  }),
);

describe("parts", () => {
  test("end at stop and not at leave, the latest first, also if one throws", () =>
    withTrio(async ({ cluster, a, troubles }) => {
      const lines: string[] = [];
      a.onClose("store", () => lines.push("store"));
      a.onClose("broken", () => Promise.reject(new Error("no disk")));
      a.onClose("server", () => cluster.sleep(100).then(() => lines.push("server")));
      a.onClose("removed", () => lines.push("removed"))();
      await a.leave();
      expect(lines).toEqual([]);
      await a.stop();
      a.onClose("late", () => lines.push("late"));
      await cluster.sleep(1);
      expect(lines).toEqual(["server", "store", "late"]);
      expect(troubles.map(({ message }) => message)).toEqual(["the end of broken threw: no disk"]);
    }));

  test("have two seconds at stop", () =>
    withTrio(async ({ a, troubles, msOf }) => {
      a.onClose("server", never);
      expect(await msOf(a.stop())).toBeCloseTo(2000);
      expect(troubles.map(({ received }) => received)).toEqual([['part "server"']]);
    }));

  test("do not end when the simulator kills their node", () =>
    withTrio(async ({ cluster, a }) => {
      let isEnded = false;
      a.onClose("part", () => void (isEnded = true));
      await cluster.kill(a);
      await a.close();
      expect(isEnded).toBe(false);
    }));
});

test("leave gives a handler ten seconds, and it may answer until the node stops", () =>
  withTrio(async ({ cluster, a, b, msOf }) => {
    a.handle("slow", () => cluster.sleep("15s").then(() => "done"));
    const answer = b.requestTo("a", "slow", 0, LONG);
    await cluster.sleep(100);
    const ms = await msOf(a.leave());
    expect([ms > 10_000, ms < 11_000]).toEqual([true, true]);
    expect(await answer).toBe("done");
  }));

test("a closed topic has flushed all publications, also those that waited for a link", () =>
  withTrio(async ({ cluster, a, b }) => {
    const received: unknown[] = [];
    b.topic("news").subscribe(({ value }) => received.push(value));
    const news = a.topic("news");
    const numbers = Array.from({ length: 200 }, (_, i) => i);
    for (const i of numbers) void news.publish(i);
    await news.close();
    await cluster.kill(a);
    await cluster.sleep("3s");
    expect(received).toEqual(numbers);
  }));
