/** What a program hears when something goes wrong that it did not ask for, in virtual time. */
import { describe, expect, test } from "vitest";
import { HearsayError } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import { VirtualCluster } from "../../../../simulator/src/index.ts";
import { Emitter } from "./emitter.ts";
import { SILENT } from "../host/clock.ts";
import type { HearsayEvent } from "../../node/events/node-events.ts";
import type { HearsayNode } from "../../node/node.ts";
import { Troubles } from "./troubles.ts";

const local = { preset: "local" } as const;

function troublesOf(node: HearsayNode): string[] {
  const troubles: string[] = [];
  node.on("trouble", ({ error }) => {
    troubles.push(`${(error as HearsayError).code}: ${error.message}`);
  });
  return troubles;
}

const fail = (): never => {
  throw new TypeError("no such field");
};

test("an exception in any handler of the program is a trouble that names the handler", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const node = cluster.createNode({ ...local, name: "a", admit: fail });
  const troubles = troublesOf(node);
  node.on("join", fail);
  await cluster.run(async () => {
    await node.start();
    node.topic("t").subscribe(fail);
    node.map("m").watch(fail);
    node.state.watch(fail);
    node.aggregate("load", fail);
    await node.map("m").set("k", 1);
    await node.state.set("k", 1);
    node.topic("t").publish(1);
    await cluster.launch({ ...local, name: "b", seeds: ["a"] });
    await cluster.sleep("10s");
  });
  const reported = new Set(troubles);
  for (const what of [
    "a listener of join",
    "a subscriber of a topic",
    "a watcher or merge function of a map",
    "a watcher of the state",
    "the function of an aggregate",
    "the hook admit",
  ]) {
    expect(reported).toContain(`ERR_HANDLER: ${what} threw: no such field`);
  }
  expect(node.member("b")).toBeUndefined();
});

test("a failed last snapshot is reported, although its cause was reported within the minute", async () => {
  const cluster = new VirtualCluster({ seed: 1 });
  const node = cluster.createNode({ name: "a", maps: { snapshots: "data" } });
  const troubles = troublesOf(node);
  await cluster.run(async () => {
    await node.start();
    const [map, disk] = [node.map("m"), cluster.disk("a")];
    await map.ready();
    disk.isFull = true;
    await map.set("k", 1);
    await cluster.sleep("7s");
    disk.mend();
    await cluster.sleep("15s");
    expect(troubles.splice(0)).toHaveLength(1);
    disk.isFull = true;
    await map.set("k", 2);
    await node.close();
  });
  expect(troubles).toEqual([expect.stringMatching(/^ERR_SNAPSHOT: .* map m cannot be written/u)]);
});

describe("without a logger and a listener", () => {
  const scene = () => {
    const unheard: string[] = [];
    let now = 0;
    const emitter = new Emitter<HearsayEvent>(() => {});
    const clock = { now: () => now as Instant } as never;
    const troubles = new Troubles(emitter, SILENT, {
      clock,
      unheard: (error) => unheard.push(error.message),
    });
    return { emitter, troubles, unheard, pass: (ms: number) => (now += ms) };
  };

  test("the host hears what a handler throws, the same once a minute", () => {
    const { troubles, unheard, pass } = scene();
    for (let i = 0; i < 100; i++) troubles.threw("a listener", new Error("x"));
    troubles.threw("a watcher", "text");
    pass(60_000);
    troubles.threw("a listener", new Error("x"));
    const [first, other] = ["a listener threw: x", "a watcher threw: text"];
    expect(unheard).toEqual([first, other, first]);
  });

  test("with one of them it does not, but a listener of trouble that throws is told nowhere else", () => {
    const { emitter, troubles, unheard } = scene();
    emitter.on("trouble", () => {});
    troubles.threw("a listener", new Error("x"));
    expect(unheard).toEqual([]);
    troubles.listenerThrew(new Error("y"));
    expect(unheard).toEqual(["a listener of trouble threw: y"]);
  });
});

test("seeds that do not answer and unknown peers are told, with the remedy, once a minute", async () => {
  const cluster = new VirtualCluster({ seed: 4 });
  const keys = (letter: string) => ({ encryption: { keys: [btoa(letter.repeat(16))] } });
  const a = cluster.createNode({ ...local, ...keys("k"), name: "a", seeds: ["10.9.9.9:7946"] });
  const troubles = troublesOf(a);
  await cluster.run(() => a.start());
  await cluster.launch({ ...local, ...keys("x"), name: "b", seeds: ["a"] });
  await cluster.sleep("50s");
  expect(troubles).toEqual([
    expect.stringMatching(
      /^ERR_STRANGER: rejected traffic from \S+: none of the receiver's keys decrypts it\. Give both/u,
    ),
    expect.stringMatching(/^ERR_JOIN: no seed answered \(10\.9\.9\.9:7946: .*check the addresses/u),
  ]);
});
