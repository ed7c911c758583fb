/** What topics tell the application: the hops of a message, and the messages of errors. */
import { describe, expect, test } from "vitest";
import type { HearsayError } from "../../../core/kernel/index.ts";
import { VirtualCluster } from "../../../../../simulator/src/programs/virtual-cluster.ts";

describe("hops counts the link over which a message was fetched", () => {
  test.each(["plumtree", "push", "pull", "pushpull"] as const)("with %s", async (protocol) => {
    const cluster = new VirtualCluster({ seed: 1 });
    const hops: Record<string, number> = {};
    const start = async (name: string, seeds: string[]) => {
      const node = cluster.createGossip({ name, seeds, protocol });
      node.topic("t").subscribe((message) => void (hops[name] = message.hops));
      await node.start();
      return node;
    };
    await cluster.run(async () => {
      const a = await start("a", []);
      await a.topic("t").publish(1);
      await cluster.sleep("10s");
      await start("b", ["a"]);
      await cluster.until(() => "b" in hops, { within: "30s" });
    });
    expect(hops).toEqual({ a: 0, b: 1 });
  });

  test("with createNode, after a partition", async () => {
    const cluster = new VirtualCluster({ seed: 1 });
    const hops: Record<string, number> = {};
    await cluster.run(async () => {
      for (const name of ["a", "b"]) {
        const node = await cluster.launch({ name, seeds: ["a"] });
        node.topic("t").subscribe((message) => void (hops[name] = message.hops));
      }
      await cluster.sleep("5s");
      cluster.partition(["a"], ["b"]);
      const published = cluster.node("a").topic("t").publish(1);
      await cluster.sleep("4s");
      cluster.repair();
      await published;
      await cluster.until(() => "b" in hops, { within: "60s" });
    });
    expect(hops).toEqual({ a: 0, b: 1 });
  });
});

test("a value that cannot be encoded is refused with the reason", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const node = cluster.createGossip({ name: "a" });
    await node.start();
    const published = node.topic("t").publish(1n);
    await expect(published).rejects.toThrow(/cannot encode this value: .*is a bigint/u);
  });
});

test("names with line breaks and escape codes reach the log and `trouble` as one line", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const lines: string[] = [];
  const troubles: HearsayError[] = [];
  const log = (_: object, message: string): void => void lines.push(message);
  const logger = { debug: log, info: log, warn: log, error: log };
  const topic = "t\n\u001B[2J";
  await cluster.run(async () => {
    const a = cluster.createGossip({ name: "a", logger });
    const b = cluster.createGossip({ name: "b\r\nforged", seeds: ["a"] });
    a.on("trouble", ({ error }) => troubles.push(error));
    a.topic(topic).subscribe(() => {
      throw new Error("first\nsecond");
    });
    await Promise.all([a.start(), b.start()]);
    await cluster.sleep("3s");
    const encoding = { encode: (text: string) => new TextEncoder().encode(text), decode: String };
    for (const text of ["{", "1"]) await b.topic(topic, { encoding }).publish(text);
    await cluster.sleep("3s");
  });
  const messages = [...lines, ...troubles.map(({ message }) => message)];
  expect(lines.join()).toContain(String.raw`of b\r\nforged on topic t\n\u001b[2J does not decode`);
  expect(troubles.map(({ code }) => code)).toEqual(["ERR_INVALID", "ERR_HANDLER"]);
  expect(messages.filter((message) => /\p{Cc}/u.test(message))).toEqual([]);
});

test("a request's error keeps the line breaks of the handler's message", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  await cluster.run(async () => {
    const node = await cluster.launch({ name: "a" });
    node.handle("work", () => Promise.reject(new Error("first\nsecond")));
    await expect(node.requestTo("a", "work")).rejects.toThrow("first\nsecond");
  });
});
