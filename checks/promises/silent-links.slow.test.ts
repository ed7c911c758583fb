/** Silent and slow connections, between today's nodes and with the real code of the previous release. */
import type { NodeOptions } from "hearsay";
import { nodePorts } from "hearsay/node";
import { HearsayNode } from "hearsay";
import { resolveNodeOptions } from "hearsay/internal";
import type { Ports } from "hearsay/runtime";
import { VirtualCluster } from "hearsay/sim";
import type { MakeNode } from "hearsay/sim";
import { describe, expect, test } from "vitest";
import { Firewall } from "../../packages/simulator/src/test/firewall.ts";
import { previousNodes } from "./simulated.mjs";

const today: MakeNode = (options, ports) => new HearsayNode(resolveNodeOptions(options), ports);
const VERSIONS = { today, "the previous release": await previousNodes() };
const SECRET = "c2VjcmV0LW9mLXRoZS11cGdyYWRlLTAxMjM0NTY3ODk";

/** The node "a" runs today's code, and the other nodes run `version`. */
async function form(
  version: keyof typeof VERSIONS,
  options: Partial<NodeOptions> = {},
  names = ["a", "b"],
) {
  const firewall = new Firewall();
  const cluster = new VirtualCluster({
    seed: 1,
    network: { latencyMs: [1, 5] },
    makeNode(given, virtual) {
      const { aead, nonces, noise, keyOfSecret } = nodePorts();
      const ports = { ...virtual, aead, nonces, noise, keyOfSecret } as Ports;
      const make = given.name === "a" ? today : VERSIONS[version];
      return make(given, firewall.on(given.name, ports));
    },
  });
  let runs = 0;
  /** Resolves with the number of times that a handler has run. */
  const ask = (timeoutMs = 10_000, value = "", to = "b") =>
    cluster.node("a").requestTo(to, "count", value, { timeoutMs });
  await cluster.run(async () => {
    await cluster.form(
      names,
      () => options,
      (node) => void node.handle("count", () => ++runs),
    );
    for (const name of names.slice(1)) await ask(10_000, "", name);
    await cluster.sleep("5s");
    runs = 0;
  });
  const replaced = () =>
    cluster.nodes.reduce((sum, node) => sum + (node.stats().drops["silentLink"] ?? 0), 0);
  return { cluster, firewall, ask, replaced };
}

describe.each(["today", "the previous release"] as const)("with a peer of %s", (version) => {
  test.each([
    ["between two nodes", {}, "a b", "a b"],
    ["when the relay is silent too", {}, "a b c", "a b c"],
    ["with encryption", { secret: SECRET }, "a b", "a b"],
    ["without UDP", { tcpOnly: true }, "a b c", "a b c"],
    ["when only requests are lost", {}, "a b", "b"],
    ["when only answers are lost", {}, "a b", "a"],
  ] as const)("a silent link is replaced within 10 s, twice: %s", async (_, options, all, deaf) => {
    const { cluster, firewall, ask } = await form(version, options, all.split(" "));
    await cluster.run(async () => {
      for (const runs of [1, 2]) {
        firewall.forget(deaf.split(" "));
        expect(await ask()).toBe(runs);
        await cluster.sleep("3s");
      }
    });
  });

  test.each(["randomLinks", "hyparview"] as const)(
    "a link of the overlay %s stays while it works in one direction, and is replaced when silent",
    async (overlay) => {
      const { cluster, firewall, replaced } = await form(version, { topics: { overlay } });
      await cluster.run(async () => {
        const heard: unknown[] = [];
        const topicOf = (name: string) => cluster.node(name).topic("t", { delivery: "flood" });
        topicOf("b").subscribe(({ value }) => void heard.push(value));
        for (let second = 0; second < 30; second++) {
          if (second === 20) {
            expect(replaced()).toBe(0);
            firewall.forget(["a", "b"]);
          }
          await topicOf("a").publish(second);
          await cluster.sleep("1s");
        }
        expect(heard).toContain(29);
        expect(replaced()).toBeGreaterThan(0);
      });
    },
  );

  test("a stalled path is reported, but a link of 500 bytes a second is not", async () => {
    const { cluster, firewall, ask } = await form(version, { secret: SECRET });
    const a = cluster.node("a");
    let troubles = "";
    a.on("trouble", ({ error }) => void (troubles += error.message));
    cluster.links.setBlackHole(1460);
    const answer = ask(60_000, "x".repeat(4000));
    await cluster.until(() => troubles.includes("MTU"), { within: "30s" });
    cluster.calm();
    expect(await cluster.run(() => answer)).toBe(1);
    firewall.bytesPerSecond = 500;
    const { paths } = await cluster.run(() => a.examine());
    expect(paths.map(({ stream, isStalled }) => [stream, isStalled])).toEqual([
      ["answered", undefined],
    ]);
  });

  test("a link stays under back-pressure", async () => {
    const { cluster, firewall, ask, replaced } = await form(version, { secret: SECRET });
    firewall.bytesPerSecond = 30_000;
    await cluster.run(() => Promise.all([1, 2, 3].map(() => ask(90_000, "x".repeat(500_000)))));
    expect(replaced()).toBe(0);
  });

  test("a message arrives although each encrypted record takes 16 s", async () => {
    const { cluster, firewall, ask } = await form(version, { secret: SECRET });
    firewall.bytesPerSecond = 4000;
    expect(await cluster.run(() => ask(300_000, "x".repeat(400_000)))).toBe(1);
  });
});

test.each([{}, { secret: SECRET }])("a link stays while a frame takes 30 s: %#", async (given) => {
  const { cluster, firewall, ask, replaced } = await form("today", given);
  firewall.bytesPerSecond = 2000;
  expect(await cluster.run(() => ask(35_000, "x".repeat(60_000)))).toBe(1);
  expect(replaced()).toBe(0);
});

test.each(["a", "b"])("a link stays while the process of %s is paused", async (name) => {
  const membership = { probeIntervalMs: 60_000 };
  const { cluster, ask, replaced } = await form("today", { membership });
  await cluster.run(async () => {
    const answer = ask(60_000);
    await cluster.sleep(0.5);
    cluster.pause(name, "25s");
    expect(await answer).toBe(1);
    await cluster.sleep("10s");
  });
  expect(replaced()).toBe(0);
});

test("a link that was forgotten during an outage is replaced when TCP works again", async () => {
  const { cluster, firewall, ask } = await form("today");
  firewall.forget(["a", "b"]);
  cluster.links.block("tcp");
  cluster.setTimeout(() => cluster.links.unblock(), "30s");
  expect(await cluster.run(() => ask(40_000))).toBe(1);
});

test("an idle link carries nothing", async () => {
  const { cluster, ask } = await form("today", { membership: { pushPullIntervalMs: 3_600_000 } });
  await cluster.run(async () => {
    const sent = () => cluster.nodes.map((node) => node.stats().streamBytesSent);
    await ask();
    await cluster.sleep("1s");
    const before = sent();
    await cluster.sleep("20s");
    expect(sent()).toEqual(before);
  });
});
