/** An innocent mistake gets a short error that names the remedy. */
import { expect, test } from "vitest";
import { VirtualCluster } from "../../../../simulator/src/index.ts";
import type { HearsayError } from "../../core/kernel/index.ts";
import type { HearsayNode } from "../node.ts";

async function errorOf(call: (node: HearsayNode) => unknown): Promise<HearsayError> {
  const cluster = new VirtualCluster();
  const node = await cluster.launch({ name: "a" });
  return cluster
    .run(async () => call(node))
    .then(
      () => expect.unreachable("the call has succeeded"),
      (error: unknown) => error as HearsayError,
    );
}

test.each([
  ["set", ["dark"], "node.map(name).set(key, value)"],
  ["set", ["dark", { EX: 60 }], "node.map(name).set(key, value)"],
  ["set", [true], "node.map(name).set(key, value)"],
  ["set", [["red", "blue"]], "node.set(name).add(element)"],
  ["counter", ["5"], "node.counter(name).add(amount)"],
  ["presence", ["ann"], "track(key, meta)"],
] as const)("node.%s refuses %j behind the name", async (method, rest, remedy) => {
  const error = await errorOf((node) => Reflect.apply(node[method], node, ["theme", ...rest]));
  expect(error).toMatchObject({ code: "ERR_OPTION", message: expect.stringContaining(remedy) });
});

test("node.set still works as a callback, and with unused options", async () => {
  const node = await new VirtualCluster().launch({ name: "a" });
  const open: (name: string, options?: unknown) => unknown = node.set.bind(node);
  ["a"].map(open);
  Array.from(["b"], open);
  new Set(["c"]).forEach(open);
  open("d", {});
  expect(node.maps()).toHaveLength(4);
});

test.each(["port", "host", "bindPort"])("the option %s leads to bind", (name) => {
  const cluster = new VirtualCluster();
  const options = { name: "a", [name]: 7946 };
  const advice = `${name}: there is no such option; did you mean bind?`;
  expect(() => cluster.createNode(options)).toThrow(advice);
  expect(() => cluster.createGossip(options)).toThrow(advice);
});

test.each<[string, (node: HearsayNode) => unknown]>([
  ["a lock", (node) => node.lock("x", () => {}, { policy: "all" })],
  ["take()", (node) => node.map("x").take("key")],
])("%s recommends the database before a quorum", async (_, call) => {
  const { message } = await errorOf(call);
  expect(message).toMatch(/database.*"majority"/u);
  expect(message).not.toMatch(/"majority".*(?:database|durable)|arbiter/u);
});

const LONG_CALLS: readonly ((node: HearsayNode, long: string) => unknown)[] = [
  (node, long) => node.topic(long),
  (node, long) => node.map(long),
  (node, long) => node.ring(long),
  (node, long) => node.topic([long] as never),
  (node, long) => node.topic("x", { [long]: 1 }),
  (node, long) => node.setTags({ [long]: 1 as never }),
  (node, long) => node.ping(long),
  (node, long) => node.seenBy(long),
  (node, long) => node.forceLeave(long),
  (node, long) => node.send(long, Uint8Array.of(1)),
  (node, long) => node.requestTo(long, "x"),
  (node, long) => node.join(long),
];

test.each(LONG_CALLS.map((call) => [String(call), call] as const))(
  "%s is short",
  async (_, call) => {
    const error = await errorOf((node) => call(node, 'a "long" name '.repeat(300)));
    expect(error.message).toContain("…");
    expect(error.message.length).toBeLessThan(600);
  },
);
