/**
 * Locks and ticks.
 * @module
 */
import { expect, onTestFinished, test, vi } from "vitest";
import { AgreementProtocol } from "../../agreement/protocol/index.ts";
import type { HearsayNode } from "../../../node/node.ts";
import type { SingleRun } from "../api/single-options.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

const MAJORITY = { policy: "majority" } as const;
const untilAborted = ({ signal }: SingleRun) => {
  return new Promise((resolve) => signal.addEventListener("abort", resolve));
};

async function start() {
  const cluster = new VirtualCluster({ seed: 1 });
  const program = (node: HearsayNode): void => void node.ring("hearsay.locks", MAJORITY);
  const nodes = await cluster.form(["a", "b", "c"], {}, program);
  await cluster.sleep("5s");
  return { cluster, nodes };
}

test("callers get a lock in the order in which they asked, also if the coordinator dies", async () => {
  const { cluster, nodes } = await start();
  const { coordinator } = nodes[0].rings()[0]!;
  const others = nodes.filter(({ name }) => name !== coordinator);
  const tokens: number[] = [];
  const order: number[] = [];
  let holders = 0;
  await cluster.run(async () => {
    const calls = [];
    for (let i = 0; i < 20; i++) {
      const work = async ({ token }: SingleRun): Promise<number> => {
        expect(++holders).toBe(1);
        tokens.push(token);
        order.push(i);
        await cluster.sleep(200);
        holders--;
        return i;
      };
      calls.push(others[(i >> 1) % 2]!.lock("stock", work));
      await cluster.sleep(10);
    }
    await cluster.kill(coordinator!);
    expect(await Promise.all(calls)).toEqual(calls.map((_, i) => i));
  });
  expect(order).toEqual(order.toSorted((x, y) => x - y));
  expect(tokens).toEqual([...new Set(tokens)].toSorted((x, y) => x - y));
});

test("a holder that is cut off is aborted before the next one starts, and its call rejects", async () => {
  const { cluster, nodes } = await start();
  const [a, b, c] = nodes;
  const lines: string[] = [];
  await cluster.run(async () => {
    const first = a.lock("x", (run) => untilAborted(run).then(() => lines.push("a ends")));
    const outcome = first.catch((error: unknown) => error);
    await cluster.sleep(100);
    cluster.partition([a], [b, c]);
    await b.lock("x", () => lines.push("b starts"));
    expect(await outcome).toMatchObject({ code: "ERR_LEASE_LOST" });
    await expect(a.lock("y", () => {}, { timeoutMs: 1000 })).rejects.toThrow("without b, c");
  });
  expect(lines).toEqual(["a ends", "b starts"]);
});

test("a function that throws frees its lock, and a caller that gives up leaves the queue", async () => {
  const { cluster, nodes } = await start();
  const [a, b, c] = nodes;
  await cluster.run(async () => {
    const failing = a.lock("x", () =>
      cluster.sleep("1s").then(() => Promise.reject(new Error("no"))),
    );
    const failed = failing.catch((error: Error) => error.message);
    await cluster.sleep(100);
    const never = (): never => expect.unreachable();
    await expect(b.lock("x", never, { timeoutMs: 100 })).rejects.toThrow("within 100 ms: a has it");
    const controller = new AbortController();
    const aborted = b.lock("x", never, { signal: controller.signal });
    controller.abort(new Error("enough"));
    await expect(aborted).rejects.toThrow("enough");
    expect(await c.lock("x", () => "got it")).toBe("got it");
    expect(await failed).toBe("no");
  });
});

test("a node that closes ends its holder first, and rejects its waiters", async () => {
  const { cluster, nodes } = await start();
  const [a, b] = nodes;
  const lines: string[] = [];
  await cluster.run(async () => {
    const held = a.lock("x", async (run) => {
      await untilAborted(run);
      await cluster.sleep("1s");
      return lines.push("a ends");
    });
    const waiting = a.lock("x", () => {}).catch(({ code }) => code);
    await cluster.sleep(100);
    await Promise.all([b.lock("x", () => lines.push("b starts")), a.close(), held]);
    expect(await waiting).toBe("ERR_STATE");
  });
  expect(lines).toEqual(["a ends", "b starts"]);
});

test("a lock needs a policy, and the tags of its ring", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const a = await cluster.launch({ name: "a" });
    const codeOf = (options: object) => a.lock("x", () => "ran", options).catch(({ code }) => code);
    expect(await codeOf({})).toBe("ERR_OPTION");
    expect(await codeOf({ policy: "all" })).toBe("ERR_OPTION");
    expect(await codeOf({ ...MAJORITY, ring: "r", tags: { role: "x" } })).toBe("ERR_NO_OWNER");
    expect(await codeOf(MAJORITY)).toBe("ran");
    expect(await codeOf({ policy: "oldest" })).toBe("ERR_OPTION");
  });
});

test.each(["all", "majority"] as const)(
  "with %s, a tick runs once, whichever member blocks, freezes or closes at whichever moment",
  async (policy) => {
    const cluster = new VirtualCluster({ seed: 1 });
    const program = (node: HearsayNode): void => void node.ring("cron", { policy });
    await cluster.form(["a", "b", "c"], {}, program);
    const faults = {
      blocks: async (name: string) => cluster.pause(name, "3s"),
      freezes: async (name: string) => cluster.pause(name, "12s"),
      closes: (name: string) =>
        cluster
          .node(name)
          .close()
          .then(() => cluster.restart(name)),
    };
    const counts = new Map<string, number>();
    for (const [what, fault] of Object.entries(faults)) {
      for (const [afterMs, name] of [..."abcabc"].entries()) {
        const keys = [..."uvwxyz"].map((task) => `${task}: ${name} ${what} after ${afterMs} ms`);
        await cluster.run(async () => {
          const calls = keys.flatMap((key) => {
            counts.set(key, 0);
            return cluster.nodes.map(async (node) => {
              if (await node.ring("cron").once(key)) counts.set(key, counts.get(key)! + 1);
            });
          });
          await cluster.sleep(afterMs);
          await Promise.all([...calls, fault(name), cluster.sleep("15s")]);
        });
      }
    }
    expect([...counts].filter(([, count]) => count !== 1)).toEqual([]);
  },
);

test("ticks and numbers outlast a successor that has only just started, and a clean restart", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const program = (node: HearsayNode): void => {
    for (const ring of ["cron", "hearsay.maps"]) node.ring(ring, MAJORITY);
    node.map("ids");
  };
  const use = (node: HearsayNode): Promise<unknown> =>
    Promise.all([node.ring("cron").once("x"), node.map<number>("ids").add("id")]);
  await cluster.run(async () => {
    const a = await cluster.launch({ name: "a" }, program);
    expect(await use(a)).toEqual([true, 1]);
    const b = await cluster.launch(
      { name: "b", seeds: ["a", "b"], maps: { snapshots: "data" } },
      program,
    );
    await b.ready();
    await a.close();
    expect(await use(b)).toEqual([false, 2]);
    await b.close();
    await cluster.restart(a).then((node) => node.ring("cron").close());
    expect(await (await cluster.restart(b)).ring("cron").once("x")).toBe(false);
  });
});

test.each(["ab", "ba"])(
  "ticks outlast the ring if its members leave in the order %s",
  async (order) => {
    const cluster = new VirtualCluster({ seed: 1 });
    const program = (node: HearsayNode): void => void node.ring("cron", MAJORITY);
    await cluster.form(["a", "b"], { maps: { snapshots: "data" } }, program);
    await cluster.run(async () => {
      for (const name of order) {
        expect(await cluster.node(name).ring("cron").once(name)).toBe(true);
        await cluster.node(name).close();
      }
      const [a] = await Promise.all([cluster.restart("a"), cluster.restart("b")]);
      expect([await a.ring("cron").once("a"), await a.ring("cron").once("b")]).toEqual([
        false,
        false,
      ]);
    });
  },
);

test("a map whose only holder has crashed is listed as halted, until that is removed", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const program = (node: HearsayNode): void => void node.ring("hearsay.maps", MAJORITY);
  const [a, b] = await cluster.form(["a", "b", "c"], {}, program);
  await cluster.run(async () => {
    await a.map<number>("ids").add("id");
    await cluster.kill(a);
    await cluster.sleep("10s");
    await expect(b.map<number>("ids").add("id")).rejects.toThrow("forceLeave");
    expect(b.rings()[1]).toMatchObject({ name: "hearsay.maps/ids", halt: { missing: ["a"] } });
    await b.forceLeave("a");
    expect(await b.map<number>("ids").add("id")).toBe(1);
  });
});

test('under "all", a ring with jobs and ticks sends no heartbeats at rest', async () => {
  const handle = vi.spyOn(AgreementProtocol.prototype, "handle");
  onTestFinished(() => handle.mockRestore());
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.form(["a", "b", "c"], {}, (node) => {
    node.single("x", () => {}, { policy: "all" });
    void node.ring("cron", { policy: "all" }).once("first");
  });
  const messages = (): unknown[] => handle.mock.calls.filter(([{ type }]) => type === "message");
  await cluster.sleep("10s");
  expect(messages()).not.toEqual([]);
  handle.mockClear();
  await cluster.sleep("10m");
  expect(messages()).toEqual([]);
});

test("a lock takes the options of its ring, also the weights", async () => {
  const cluster = new VirtualCluster();
  const [a] = await cluster.form(["a"]);
  a.ring("work", { ...MAJORITY, weightTag: "cores" });
  expect(await cluster.run(() => a.lock("x", () => 7, { ring: "work" }))).toBe(7);
});

test("a call that waits for a lock rejects with ERR_STATE when its node is killed", async () => {
  const { cluster, nodes } = await start();
  await cluster.run(() => nodes[0].acquireLock("x"));
  const outcome = nodes[1].lock("x", () => {}).catch((error: unknown) => error);
  await cluster.sleep(100);
  await cluster.kill("b");
  expect(await outcome).toMatchObject({ code: "ERR_STATE" });
});
