/** `node.subscribe` and `node.publish`, alone and beside handles from `node.topic`. */
import { describe, expect, expectTypeOf, test } from "vitest";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";
import type { HearsayNode } from "../../../node/node.ts";
import { bytesEncoding, textEncoding } from "../../../runtime/encoding/topic-encoding.ts";
import { defineTopic } from "../../../runtime/schemas/definitions.ts";
import type { Schema } from "../../../runtime/schemas/schema.ts";

type Kind = "createNode" | "createGossip";
type Scene = (cluster: VirtualCluster, ...nodes: HearsayNode[]) => Promise<unknown>;

const noop = (): void => {};
const range = (count: number): number[] => Array.from({ length: count }, (_, i) => i);

function play(kind: Kind, size: number, scene: Scene): Promise<void> {
  const cluster = new VirtualCluster({ seed: 3, network: { latencyMs: [1, 5] } });
  const troubles: string[] = [];
  const run = async (): Promise<void> => {
    // Both kinds of node have the methods that the shared tests call.
    const nodes = range(size).map((i) =>
      cluster[kind as "createNode"]({ name: `n${i}`, seeds: ["n0"] }),
    );
    for (const node of nodes) {
      node.on("trouble", ({ error }) => {
        // A partition cuts a gossip node off from its seed.
        if (error.code !== "ERR_JOIN") troubles.push(error.message);
      });
      await node.start();
      await node.ready();
    }
    await cluster.sleep("2s");
    await scene(cluster, ...nodes);
    expect(troubles).toEqual([]);
  };
  return cluster.run(run, { within: "1h" });
}

function into(values: unknown[]): (message: { value: unknown }) => void {
  return ({ value }) => void values.push(value);
}

/** A schema of numbers that takes `ms(value)` to validate. */
function slowNumbers(
  cluster: VirtualCluster,
  ms: (value: number) => number,
): Schema<number, number> {
  const validate = async (value: unknown) => {
    await new Promise<void>((done) => cluster.setTimeout(done, ms(value as number)));
    return typeof value === "number" ? { value } : { issues: [{ message: "no number" }] };
  };
  return { "~standard": { validate } };
}

describe.each<Kind>(["createNode", "createGossip"])("with %s", (kind) => {
  test.for([1, 3])("subscribers get a room's messages in order, among %i nodes", (size) =>
    play(kind, size, async (cluster, ...nodes) => {
      const all = nodes.map((node) => {
        const got: unknown[] = [];
        node.subscribe("room", into(got));
        return got;
      });
      for (const i of range(50)) {
        await nodes[0]!.publish("room", i);
        await nodes[0]!.publish("other", -1);
        expect(all[0]).toEqual(range(i + 1));
        if (i % 10 === 0) await cluster.sleep(150);
      }
      await cluster.sleep("2s");
      for (const got of all) expect(got).toEqual(range(50));
    }),
  );

  test.for([
    ["handle", "handle"],
    ["handle", "subscription"],
    ["subscription", "handle"],
    ["subscription", "subscription"],
  ])(
    "a handle and a subscription are independent: the %s opens first, the %s ends first",
    ([first, ending]) =>
      play(kind, 2, async (cluster, a, b) => {
        const got = { handle: [] as unknown[], subscription: [] as unknown[] };
        const open = () => a.topic("room", { encoding: textEncoding, history: false });
        if (first === "handle") open();
        const off = a.subscribe("room", into(got.subscription));
        open().subscribe(into(got.handle));
        const publish = async (value: number): Promise<void> => {
          await cluster.sleep("1s");
          await b.publish("room", value);
          await cluster.sleep("1s");
          await a.publish("room", -value);
        };
        await publish(1);
        await (ending === "handle" ? open().close() : off());
        await publish(2);
        expect(got).toEqual(
          ending === "handle"
            ? { handle: ["1", "-1"], subscription: [1, -1, 2, -2] }
            : { handle: ["1", "-1", "2", "-2"], subscription: [1, -1] },
        );
      }),
  );

  test("two subscriptions with the same handler end separately", () =>
    play(kind, 1, async (_, a) => {
      const got: unknown[] = [];
      const handler = into(got);
      const off = a.subscribe("room", handler);
      a.subscribe("room", handler);
      await a.publish("room", 1);
      off();
      await a.publish("room", 2);
      expect(got).toEqual([1, 1, 2]);
    }));

  test("a reply from a handle's subscriber does not overtake its cause for other subscribers", () =>
    play(kind, 1, async (_, a) => {
      const got: unknown[] = [];
      a.topic("room").subscribe(({ value }) => value === "ping" && a.publish("room", "pong"));
      a.subscribe("room", into(got));
      await a.publish("room", "ping");
      expect(got).toEqual(["ping", "pong"]);
    }));

  test("a released subscription leaves a handle its history", () =>
    play(kind, 2, async (cluster, a, b) => {
      const got: unknown[] = [];
      const handle = a.topic("room");
      const off = a.subscribe("room", noop);
      for (const node of [a, b]) await node.publish("room", node.name);
      await cluster.sleep("1s");
      off();
      await cluster.sleep("1s");
      handle.subscribe(into(got));
      await cluster.sleep("1s");
      expect(got.toSorted()).toEqual(["n0", "n1"]);
    }));

  test.for(["at once", "in a microtask", "after 3 ms", "after 500 ms"])(
    "a room that is released and reopened %s loses and repeats nothing",
    (when) =>
      play(kind, 2, async (cluster, a, b) => {
        const got: [string, number][] = [];
        const ms = Number(/\d+/u.exec(when)?.[0]);
        // Only a quick reopening may begin in the middle of a batch.
        const isInHandler = Number.isNaN(ms);
        const join = (): (() => void) =>
          a.subscribe<number>("room", ({ origin, value }) => {
            got.push([origin, value]);
            if (isInHandler && value % 7 === 0) void rejoin();
          });
        let off = join();
        const rejoin = async (): Promise<void> => {
          off();
          if (when !== "at once") await (isInHandler ? undefined : cluster.sleep(ms));
          off = join();
        };
        const publishing = [a, b].map(async (node) => {
          for (let i = 0; i < 300; i += 5) {
            await Promise.all(range(5).map((j) => node.publish("room", i + j)));
            await cluster.sleep(31);
          }
        });
        for (const _ of range(isInHandler ? 0 : 3)) await cluster.sleep(100).then(rejoin);
        await Promise.all(publishing);
        await cluster.sleep("5s");
        for (const { name } of [a, b]) {
          expect(got.flatMap(([origin, value]) => (origin === name ? value : []))).toEqual(
            range(300),
          );
        }
      }),
  );

  test("without history, replacing the last subscription loses no message in flight", () =>
    play(kind, 2, async (cluster, a, b) => {
      const got: unknown[] = [];
      await b.publish("room", "old");
      await cluster.sleep("5s");
      let off = a.subscribe("room", into(got), { history: false });
      await cluster.sleep("1s");
      for (const i of range(20)) {
        await b.publish("room", i);
        await cluster.sleep(1);
        off();
        await Promise.resolve();
        off = a.subscribe("room", into(got), { history: false });
      }
      await cluster.sleep("2s");
      expect(got).toEqual(range(20));
    }));

  test.for([true, false])(
    "a replacement gets what was published in between: history %s",
    (history) =>
      play(kind, 1, async (cluster, a) => {
        const got: unknown[] = [];
        await a.publish("room", "old");
        await cluster.sleep("2s");
        const off = a.subscribe("room", into(got), { history });
        await a.publish("room", "before");
        off();
        void a.publish("room", "between");
        a.subscribe("room", into(got), { history });
        await a.publish("room", "after");
        expect(got).toEqual([...(history ? ["old"] : []), "before", "between", "after"]);
      }),
  );

  test("each subscription without history starts at its own time, also in a partition", () =>
    play(kind, 2, async (cluster, a, b) => {
      const join = (): unknown[][] => {
        const got: [unknown[], unknown[], unknown[]] = [[], [], []];
        const handle = b.topic("room", { history: false });
        b.subscribe("room", into(got[0]), { history: false });
        handle.subscribe(into(got[1]));
        void (async () => {
          for await (const item of handle) got[2].push("value" in item ? item.value : item);
        })();
        return got;
      };
      const first = join();
      await cluster.sleep("2s");
      cluster.partition([a.name], [b.name]);
      await a.publish("room", "old");
      await cluster.sleep("20s");
      const second = join();
      await a.publish("room", "new");
      cluster.repair();
      await cluster.sleep("80s");
      for (const got of first) expect(got.toSorted()).toEqual(["new", "old"]);
      for (const got of second) expect(got).toEqual(["new"]);
    }));

  const skip = { history: false };
  type Earlier = (node: HearsayNode, wait: (ms: number) => Promise<void>) => unknown;
  test.for<[string, boolean, Earlier]>([
    ["an unused handle", true, (a, wait) => (a.topic("room"), wait(2000))],
    ["a handle that only publishes", true, (a) => a.topic("room", skip).publish("n0")],
    ["a handle that is unused for 31 s", false, (a, wait) => (a.topic("room"), wait(31_000))],
    ["a handle without history", false, (a, wait) => (a.topic("room", skip), wait(2000))],
    [
      "a handle that has closed unused",
      false,
      (a, wait) => (a.topic("room"), wait(2000).then(() => a.topic("room").close())),
    ],
    ["a subscriber", false, (a, wait) => (a.subscribe("room", noop, skip), wait(2000))],
    ["a subscriber in the same tick", true, (a) => void a.subscribe("room", noop, skip)],
    [
      "a subscriber that has left",
      false,
      (a, wait) =>
        wait(2000)
          .then(a.subscribe("room", noop, skip))
          .then(() => wait(2000)),
    ],
    [
      "an unused handle and a subscriber that has left",
      false,
      (a, wait) => (
        a.topic("room"),
        wait(2000)
          .then(a.subscribe("room", noop))
          .then(() => wait(2000))
      ),
    ],
  ])("only the first subscriber gets the history: after %s, it is %s", ([, isFirst, earlier]) =>
    play(kind, 2, async (cluster, a, b) => {
      const got: unknown[] = [];
      for (const node of [a, b]) await node.publish("room", node.name);
      await cluster.sleep("5s");
      const pending = earlier(a, (ms) => cluster.sleep(ms));
      if (pending !== undefined) await pending;
      a.subscribe("room", into(got));
      await cluster.sleep("2s");
      expect(new Set(got)).toEqual(new Set(isFirst ? ["n0", "n1"] : []));
      expect(got.filter((value) => value === "n1")).toHaveLength(isFirst ? 1 : 0);
    }),
  );

  test("close() delivers what was published, in order, also behind a slow schema", () =>
    play(kind, 2, async (cluster, a, b) => {
      const got: unknown[] = [];
      const schema = slowNumbers(cluster, (value) => 600 - value * 200);
      b.subscribe("room", into(got));
      await cluster.sleep("1s");
      for (const i of range(3)) {
        void a.publish(defineTopic("room", schema), i);
        await cluster.sleep(110);
      }
      await a.close();
      expect(got).toEqual(range(3));
      expect(() => a.subscribe("room", noop)).toThrow(
        expect.objectContaining({ code: "ERR_STATE" }),
      );
      await expect(a.publish("room", 3)).rejects.toMatchObject({ code: "ERR_STATE" });
    }));

  test("a definition gives the type and the schema, and local subscribers have a published value", () =>
    play(kind, 1, async (cluster, a) => {
      const got: number[] = [];
      const room = defineTopic(
        "room",
        slowNumbers(cluster, () => 10),
      );
      a.subscribe(room, ({ value }) => {
        expectTypeOf(value).toEqualTypeOf<number>();
        got.push(value);
      });
      await a.publish(room, 1);
      expect(got).toEqual([1]);
      // @ts-expect-error The definition has numbers.
      await expect(a.publish(room, "1")).rejects.toMatchObject({ code: "ERR_INVALID" });
    }));

  test("wrong arguments are refused, and open nothing", () =>
    play(kind, 1, async (_, a) => {
      const refusal = expect.objectContaining({ code: "ERR_OPTION" });
      expect(() => a.subscribe("", noop)).toThrow(refusal);
      expect(() => a.subscribe("\uD800", noop)).toThrow(/topic: .*surrogate/u);
      expect(() => a.subscribe("room", undefined as never)).toThrow(refusal);
      expect(() => a.subscribe("room", noop, { history: 1 as never })).toThrow(refusal);
      if (kind === "createNode") expect(a.topics()).toEqual([]);
      await expect(a.publish(7 as never, 1)).rejects.toEqual(refusal);
      await expect(a.publish("room", 1n)).rejects.toEqual(refusal);
      await expect(a.publish("room", 1, { signal: AbortSignal.abort("no") })).rejects.toBe("no");
    }));
});

test("a node that only publishes, or has left a room, receives none of its traffic", () =>
  play("createNode", 3, async (cluster, a, b, c) => {
    const bytes = { encoding: bytesEncoding };
    const received = async (): Promise<number[]> => {
      const before = [a, c].map((node) => node.stats().totalBytesReceived);
      for (const _ of range(20)) {
        await a.publish("room", new Uint8Array(1), bytes);
        await b.publish("room", new Uint8Array(50_000), bytes);
        await cluster.sleep(60);
      }
      await cluster.sleep("1s");
      return [a, c].map((node, i) =>
        Math.floor((node.stats().totalBytesReceived - before[i]!) / 50_000),
      );
    };
    const off = c.subscribe("room", noop, bytes);
    expect(await received()).toEqual([0, 20]);
    off();
    await cluster.sleep("1s");
    expect(await received()).toEqual([0, 0]);
  }));

test("a gossip node's second subscription skips what has waited for its paused process", () =>
  play("createGossip", 2, async (cluster, a, b) => {
    const got: [unknown[], unknown[]] = [[], []];
    b.subscribe("room", into(got[0]), { history: false });
    await cluster.sleep("2s");
    cluster.pause(b.name, "3s");
    await a.publish("room", "old");
    await cluster.sleep("3s");
    b.subscribe("room", into(got[1]), { history: false });
    await cluster.sleep("20s");
    expect(got).toEqual([["old"], []]);
  }));

test("a presence room refuses options in place of meta, and a key that is no string", () =>
  play("createNode", 1, async (_, a) => {
    const { signal } = new AbortController();
    expect(() => a.presence("room").track("ann", { signal })).toThrow("the options come third");
    expect(() => a.presence("room").get(1 as never)).toThrow("key: expected a string");
  }));

test("thousands of rooms leave no topic open, and no subscription on other members", () =>
  play("createNode", 2, async (cluster, a, b) => {
    let count = 0;
    const offs = range(2000).map((i) => a.subscribe(`room ${i}`, () => void count++));
    await cluster.sleep("2s");
    for (const i of range(2000)) await b.publish(`room ${i}`, i);
    await cluster.until(() => count === 2000);
    for (const off of offs) off();
    await cluster.sleep("2s");
    expect([a.topics(), b.topics()]).toEqual([[], []]);
  }));

test("publish() waits for a slow subscription, although a handle beside it keeps up", () =>
  play("createNode", 2, async (cluster, a, b) => {
    const bytes = { encoding: bytesEncoding };
    let [freeAt, done] = [0, 0];
    const store = async (): Promise<void> => {
      freeAt = Math.max(freeAt, cluster.now()) + 100;
      await new Promise<void>((resolve) => cluster.setTimeout(resolve, freeAt - cluster.now()));
      done++;
    };
    b.subscribe("room", store, bytes);
    b.topic("room", bytes).subscribe(async () => {});
    await b.topic("room").ready();
    for (const i of range(80)) {
      await a.publish("room", new Uint8Array(500_000), bytes);
      if (i === 40) await b.topic("room").close();
    }
    expect(done).toBeGreaterThan(30);
    await cluster.until(() => done === 80);
  }));
