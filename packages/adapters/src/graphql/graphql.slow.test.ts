/** Both adapters for GraphQL, in virtual time. `checks/packages/frameworks` runs them with real schemas and servers. */
import { withFilter } from "graphql-subscriptions";
import type { PubSubEngine } from "graphql-subscriptions";
import type { HearsayNode } from "hearsay";
import { afterEach, expect, test, vi } from "vitest";
import { sized } from "../../../../scripts/gate.mjs";
import { createPubSub } from "../entry/graphql-subscriptions.ts";
import type { HearsayPubSub } from "../entry/graphql-subscriptions.ts";
import { createEventTarget } from "../entry/graphql-yoga.ts";
import { inVirtualTime, withThreeNodes } from "../test/cluster.ts";

afterEach(() => void vi.restoreAllMocks());

async function listen(pubsub: HearsayPubSub, trigger: string): Promise<unknown[]> {
  const got: unknown[] = [];
  await pubsub.subscribe(trigger, (value: unknown) => got.push(value));
  return got;
}

function troublesOf(node: HearsayNode): string[] {
  const codes: string[] = [];
  vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  node.on("trouble", ({ error }) => void codes.push((error as { code?: string }).code ?? ""));
  return codes;
}

const openTopics = (node: HearsayNode): number => node.topics().filter(({ open }) => open).length;

test("events go only to instances with a subscriber, without history, and are the same everywhere", async () => {
  await withThreeNodes(async ([a, b, c], cluster) => {
    const [one, two, three] = [createPubSub(a), createPubSub(b), createPubSub(c)];
    const engine: PubSubEngine = one;
    const other = await listen(three, "other");
    await engine.publish("news", "old");
    await cluster.sleep(50);
    const [here, there] = [await listen(one, "news"), await listen(two, "news")];
    await one.publish("news", { at: new Date(0) });
    await one.publish("news", undefined);
    await cluster.sleep("2s");
    expect(there).toEqual([{ at: "1970-01-01T00:00:00.000Z" }, null]);
    expect(here).toEqual(there);
    expect(other).toEqual([]);
    expect(c.topics().find(({ name }) => name === "graphql news")?.delivered ?? 0).toBe(0);
  });
});

test("a lone instance subscribes at once, and two adapters on one node hear each other", async () => {
  await inVirtualTime(async (cluster) => {
    const [node] = await cluster.form(["a"]);
    const [one, two] = [createPubSub(node), createPubSub(node)];
    const began = cluster.now();
    const got = await listen(two, "news");
    one.unsubscribe(await one.subscribe("news", () => {}));
    await one.publish("news", 1);
    await one.close();
    await two.publish("news", 2);
    expect(cluster.now() - began).toBeLessThan(100);
    expect(got).toEqual([1, 2]);
    await expect(one.publish("news", 3)).rejects.toMatchObject({ code: "ERR_STATE" });
  });
});

test("a process that publishes before its node starts, and ends, is heard", async () => {
  await inVirtualTime(async (cluster) => {
    const [server] = await cluster.form(["server"]);
    const got = await listen(createPubSub(server), "news");
    const script = cluster.createNode({ name: "script", seeds: ["server"] });
    const [pubsub, target] = [createPubSub(script), createEventTarget(script)];
    void pubsub.publish("news", 1);
    void pubsub.publish("news", 2);
    target.dispatchEvent({ type: "news", detail: 3 });
    await script.start();
    await script.close();
    expect(got).toEqual([1, 2, 3]);
  });
});

test("topics of unused triggers are closed, and long triggers stay apart", async () => {
  await withThreeNodes(async ([a, b], cluster) => {
    const [one, two] = [createPubSub(a), createPubSub(b)];
    const long = "é".repeat(500);
    const got = await listen(two, `${long}1`);
    for (const end of [1, 2]) await one.publish(`${long}${end}`, end);
    let max = 0;
    for (let round = 0; round < sized(3, 200); round++) {
      const triggers = Array.from({ length: 500 }, (_, i) => `user ${round} ${i}`);
      const ids = await Promise.all(
        triggers.slice(0, sized(20, 500)).map((trigger) => two.subscribe(trigger, () => {})),
      );
      await Promise.all(triggers.map((trigger) => one.publish(trigger, 0)));
      for (const id of ids) two.unsubscribe(id);
      max = Math.max(max, openTopics(a));
    }
    await cluster.sleep("2s");
    expect(got).toEqual([1]);
    expect(max).toBeLessThanOrEqual(1024);
    expect([openTopics(a), openTopics(b)]).toEqual([0, 1]);
  });
}, 600_000);

test("an iterator of several triggers works with withFilter, and ends with its node", async () => {
  await withThreeNodes(async ([a, b], cluster) => {
    const [one, two] = [createPubSub(a), createPubSub(b)];
    const evens = await withFilter<number>(
      () => two.asyncIterableIterator<number>(["x", "y"]),
      (value) => (value ?? 1) % 2 === 0,
    )();
    const results = [evens.next()];
    await cluster.sleep(1);
    for (const value of [1, 2, 3, 4]) await one.publish(value < 3 ? "x" : "y", value);
    await results[0];
    results.push(evens.next());
    await results[1];
    results.push(evens.next());
    await b.close();
    expect((await Promise.all(results)).map(({ value }) => value)).toEqual([2, 4, undefined]);
  });
});

test("a slow reader gets the events before its limit, then an error, and holds up no other", async () => {
  await withThreeNodes(async ([a, b], cluster) => {
    const troubles = troublesOf(b);
    const [one, two] = [createPubSub(a), createPubSub(b, { maxQueuedBytes: 1000 })];
    const slow = two.asyncIterator<number>("n");
    const got = [slow.next()];
    const fast = await listen(two, "n");
    for (let i = 0; i < 100; i++) await one.publish("n", i);
    await cluster.until(() => fast.length === 100);
    const values = [(await got[0])?.value];
    const read = async (): Promise<void> => {
      for await (const value of slow) values.push(value);
    };
    await expect(read()).rejects.toMatchObject({ code: "ERR_MISSED" });
    expect(values).toEqual(fast.slice(0, 17));
    expect(troubles).toEqual(["ERR_MISSED"]);
  });
});

test("a slow client never slows the publisher", async () => {
  await withThreeNodes(async ([a, b], cluster) => {
    troublesOf(b);
    const [one, two] = [createPubSub(a), createPubSub(b)];
    void two.asyncIterator("n").next();
    let calls = 0;
    await two.subscribe("n", () => cluster.sleep(1000 * ++calls));
    const began = cluster.now();
    for (let i = 0; i < 24; i++) await one.publish("n", "x".repeat(500_000));
    await cluster.until(() => calls === 24);
    expect(cluster.now() - began).toBeLessThan(1000);
  });
});

test("after a cut, events come late; those that no log has end the subscription with an error", async () => {
  await inVirtualTime(async (cluster) => {
    const [a, b] = await cluster.form(["a", "b"], { topics: { repair: { maxCount: 16 } } });
    const troubles = troublesOf(b);
    const [one, two] = [createPubSub(a), createPubSub(b)];
    const publishInCut = async (count: number): Promise<void> => {
      cluster.partition(["a"], ["b"]);
      await cluster.sleep("20s");
      for (let i = 0; i < count; i++) await one.publish("n", i).then(() => cluster.sleep(5));
      cluster.repair();
    };
    const details: unknown[] = [];
    createEventTarget(b).addEventListener("n", ({ detail }) => details.push(detail));
    const iterator = two.asyncIterableIterator("n");
    const first = iterator.next();
    await listen(two, "n");
    await publishInCut(1);
    expect((await first).value).toBe(0);
    expect(troubles).not.toContain("ERR_MISSED");
    await publishInCut(100);
    await expect(iterator.next()).rejects.toMatchObject({ code: "ERR_MISSED" });
    await expect(details[1]).rejects.toMatchObject({ code: "ERR_MISSED" });
    expect(troubles).toContain("ERR_MISSED");
  });
});

test("an exception of a listener is reported, and costs no other event", async () => {
  await withThreeNodes(async ([a, b], cluster) => {
    const [one, two] = [createPubSub(a), createPubSub(b)];
    const reported: unknown[] = [];
    vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    b.on("trouble", ({ error }) => reported.push(error.cause));
    await two.subscribe("n", (value: number) => {
      throw new Error(`bad ${value}`);
    });
    const got = await listen(two, "n");
    for (const value of [1, 2]) await one.publish("n", value);
    await cluster.sleep("1s");
    expect(got).toEqual([1, 2]);
    expect(reported).toEqual([new Error("bad 1"), new Error("bad 2")]);
  });
});

test("serializers and revivers apply here and there, and what they cannot parse is a loss", async () => {
  await withThreeNodes(async ([a, b, c], cluster) => {
    const troubles = troublesOf(c);
    const big = {
      serializer: (value: bigint) => `#${value}`,
      deserializer: (text: string, { channel }: { channel: string }) => [
        channel,
        BigInt(text.slice(1)),
      ],
    };
    const one = createPubSub(a, big);
    const got = [await listen(one, "n"), await listen(createPubSub(b, big), "n")];
    const plain = createPubSub(c, { reviver: (_, value) => new Date(value) });
    const [unreadable, dates] = [await listen(plain, "n"), await listen(plain, "dates")];
    await one.publish("n", 7n);
    await plain.publish("dates", new Date(5));
    await cluster.sleep("1s");
    expect(got).toEqual([[["n", 7n]], [["n", 7n]]]);
    expect([unreadable, dates, troubles]).toEqual([[], [new Date(5)], ["ERR_MISSED"]]);
  });
});

test("bad options, patterns and large events are refused", async () => {
  await withThreeNodes(async ([a], cluster) => {
    const refused = expect.objectContaining({ code: "ERR_OPTION" });
    const both = { reviver: () => 0, deserializer: () => 0 };
    for (const options of [null, { key: "a b" }, { connection: {} }, { maxQueuedBytes: 0 }, both]) {
      expect(() => createPubSub(a, options as never)).toThrow(refused);
    }
    expect(() => createEventTarget(a, { serializer: {} as never })).toThrow(refused);
    const pubsub = createPubSub(a);
    expect(() => pubsub.asyncIterator("user.*", { pattern: true })).toThrow(refused);
    await expect(pubsub.publish({} as never, 1)).rejects.toEqual(refused);
    const large = "x".repeat(1 << 20);
    await expect(pubsub.publish("n", large)).rejects.toMatchObject({
      code: "ERR_MESSAGE_TOO_LARGE",
    });
    const troubles = troublesOf(a);
    createEventTarget(a).dispatchEvent({ type: "n", detail: large });
    await cluster.sleep(10);
    expect(troubles).toEqual(["ERR_MESSAGE_TOO_LARGE"]);
  });
});

test("a payload that JSON would lose is refused, with its path", async () => {
  await inVirtualTime(async (cluster) => {
    const [node] = await cluster.form(["a"]);
    const published = createPubSub(node).publish("news", { error: new Error("disk full") });
    await expect(published).rejects.toThrow("value.error is an Error");
  });
});
