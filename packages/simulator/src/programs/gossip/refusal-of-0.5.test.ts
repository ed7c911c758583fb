/** A gossip node beside a scripted peer that sends the bytes of a node of 0.5. */
import { describe, expect, test } from "vitest";
import type { Address, HearsayError } from "../../../../hearsay/src/core/kernel/index.ts";
import type { GossipOptions } from "../../../../hearsay/src/entry/gossip.ts";
import type { Ports } from "../../../../hearsay/src/runtime/host/clock.ts";
import { DEAF_LISTENER } from "../../../../hearsay/src/runtime/host/transport.ts";
import { noop } from "../../../../hearsay/src/runtime/noop.ts";
import { VirtualCluster } from "../virtual-cluster.ts";

// Captured from the released package of 0.5: two of its nodes, "old" and "b", ran without a secret in
// a `VirtualCluster`, and a wrapper of the transport of "old" printed each datagram and each write.
// The hello is an acceptor's; a dialer sends the same frame after the byte e1.
const OLD = "10.0.0.1:7946";
const INQUIRY = "e06f086f0194ac6f6c64236b6e366c30777677010000";
const HELLO = "e10000001597a36f6c64a40a000001cd1f0aa4626c6f76c3c0c0";
const SAMPLE_REQUEST = "08700193ce1ad16b26c39293a36f6c64a60a0000011f0a0093a162a60a0000021f0a01";
const SAMPLES = {
  plumtree: {
    reply: "086f0294a36f6c64a60a0000011f0aa9687970617276696577c2",
    probe: "0876e092ce6443235992a36f6c64a60a0000011f0a",
  },
  pushpull: {
    reply: "086f0294a36f6c64a60a0000011f0aac7065657253616d706c696e67c2",
    probe: "0870e092cedc91930b92a36f6c64a60a0000011f0a",
  },
};
/** Not captured: the probe above with the target "a", as nodes send it since 0.6. */
const LATER_PROBE = "0870e093cedc91930b92a36f6c64a60a0000011f0aa161";

const bytesOf = (hex: string) => Uint8Array.from(hex.match(/../gu)!, (byte) => parseInt(byte, 16));

async function stage(protocol: keyof typeof SAMPLES) {
  let ports!: Ports;
  const cluster = new VirtualCluster({ makeNode: (_, given) => void (ports = given) });
  // This node never starts. The script uses its machine.
  cluster.createNode({ name: "old" });
  const transport = ports.transport("0.0.0.0", 7946);
  const open = (to: Address, hex: string) => {
    const stream = transport.open(to, { ...DEAF_LISTENER, chunk: () => old.answers++ });
    stream.write(bytesOf(hex));
    return stream;
  };
  const old = {
    answers: 0,
    inquiry: (to: Address) => open(to, INQUIRY).finish(),
    hello: (to: Address) => open(to, HELLO),
    probe: (to: Address) => old.send(to, SAMPLES[protocol].probe),
    send: (to: Address, hex: string) => transport.send(to, bytesOf(hex)),
    exit: () => cluster.run(() => transport.close()),
  };
  await cluster.run(() =>
    transport.bind({
      datagram: () => old.answers++,
      trouble: noop,
      accept: (stream) => ({
        ...DEAF_LISTENER,
        ended() {
          stream.write(bytesOf(SAMPLES[protocol].reply));
          stream.finish();
        },
      }),
    }),
  );
  const start = async (name: string, options: GossipOptions<[]> = {}) => {
    const gossip = cluster.createGossip({ protocol, ...options, name });
    const [got, errors]: [unknown[], HearsayError[]] = [[], []];
    const news = gossip.topic("news");
    news.subscribe(({ value }) => got.push(value));
    gossip.on("trouble", ({ error }) => errors.push(error));
    await cluster.run(() => gossip.start());
    return { gossip, news, got, errors, codes: () => errors.map(({ code }) => code) };
  };
  return { cluster, old, start };
}

describe.each(["plumtree", "pushpull"] as const)("%s", (protocol) => {
  test("starting nodes halt beside a seed of 0.5, also after it has gone", async () => {
    const { cluster, old, start } = await stage(protocol);
    const a = await start("a", { seeds: ["old", "b"] });
    await cluster.sleep("1s");
    const b = await start("b", { seeds: ["a"] });
    a.gossip.map("m");
    await cluster.run(() => a.news.publish("early"));
    await cluster.sleep("100s");
    expect([a.gossip.state, b.gossip.state, b.got]).toEqual(["joining", "joining", []]);
    expect(a.gossip.stats()).toMatchObject({ peers: 0, maps: { loading: 1 } });
    const message = expect.stringMatching(/0\.5.*not be ready.*to 0\.6, then to 0\.7/u);
    const report = { code: "ERR_OLD_VERSION", received: [OLD], message };
    expect(a.errors).toMatchObject([report, report]);
    await old.exit();
    await cluster.sleep("75s");
    expect([a.gossip.state, b.gossip.state, b.got]).toEqual(["joining", "joining", []]);
    expect(a.gossip.stats().maps.loading).toBe(1);
    await cluster.run(() => a.gossip.close());
    expect(a.codes().at(-1)).toBe("ERR_TIMEOUT");
  });

  test.each([false, true])(
    "only a restart ends a halt beside a ready seed (without UDP: %s)",
    async (streamsOnly) => {
      const { cluster, old, start } = await stage(protocol);
      const composition = { streamsOnly };
      await start("a", { composition });
      const { gossip } = await start("b", { seeds: ["old", "a"], composition });
      await cluster.sleep("20s");
      expect([gossip.state, gossip.peers()]).toEqual(["joining", []]);
      await old.exit();
      await cluster.sleep("90s");
      expect(gossip.state).toBe("joining");
      await cluster.run(() => gossip.close());
      const restarted = await start("b", { seeds: ["old", "a"], composition });
      await cluster.run(() => restarted.gossip.ready());
    },
  );

  describe.each(["inquiry", "hello"] as const)("the %s of a node of 0.5", (kind) => {
    test("gets no answer from a ready node, which stays ready and reports once", async () => {
      const { cluster, old, start } = await stage(protocol);
      const a = await start("a");
      await cluster.run(() => a.gossip.ready());
      for (let i = 0; i < 5; i++) old[kind](a.gossip.address);
      await cluster.sleep("1s");
      old.probe(a.gossip.address);
      await cluster.sleep("1s");
      const b = await start("b", { seeds: ["a"] });
      await cluster.run(() => a.news.publish(1));
      await cluster.until(() => b.got.length > 0);
      expect([a.gossip.state, a.codes(), old.answers]).toEqual(["ready", ["ERR_OLD_VERSION"], 0]);
    });

    test("keeps a starting node from becoming the first", async () => {
      const { cluster, old, start } = await stage(protocol);
      const seeds = () =>
        new Promise<string[]>((resolve) => void cluster.setTimeout(() => resolve([]), "1s"));
      const { gossip, codes } = await start("a", { seeds });
      gossip.map("m");
      old[kind](gossip.address);
      await cluster.sleep("90s");
      expect([gossip.state, gossip.stats().maps.loading]).toEqual(["joining", 1]);
      expect(codes()).toEqual(["ERR_OLD_VERSION"]);
    });
  });

  test("publish() and close() of a halted node fail loudly", async () => {
    const { cluster, start } = await stage(protocol);
    const { gossip, news, codes } = await start("a", { seeds: ["old"], repair: { maxCount: 8 } });
    const publishing = cluster.run(async () => {
      for (let i = 0; i < 8; i++) await news.publish(i);
    });
    await expect(publishing).rejects.toMatchObject({ code: "ERR_QUEUE_FULL" });
    await cluster.run(() => gossip.close(), { within: "9s" });
    expect(codes().at(-1)).toBe("ERR_TIMEOUT");
  });

  test("join() rejects a node of 0.5, and close() does not take that node for gone", async () => {
    const { cluster, start } = await stage(protocol);
    const { gossip, news, codes } = await start("a");
    await cluster.run(() => gossip.ready());
    const refusal = { code: "ERR_OLD_VERSION", received: [OLD] };
    await expect(cluster.run(() => gossip.join("old"))).rejects.toMatchObject(refusal);
    await cluster.run(() => news.publish(1));
    await cluster.run(() => gossip.close());
    expect(codes()).toEqual(["ERR_OLD_VERSION", "ERR_TIMEOUT"]);
  });
});

test("beside 0.5, a request without an addressee is ignored until a probe shows a later version", async () => {
  const { cluster, old, start } = await stage("pushpull");
  const { gossip, codes } = await start("a");
  await cluster.run(() => gossip.ready());
  old.inquiry(gossip.address);
  await cluster.sleep(100);
  old.send(gossip.address, SAMPLE_REQUEST);
  await cluster.sleep(10);
  expect([gossip.peers(), old.answers]).toEqual([[], 0]);
  for (const hex of [LATER_PROBE, SAMPLE_REQUEST]) old.send(gossip.address, hex);
  await cluster.sleep(10);
  expect([gossip.peers(), codes()]).toEqual([[{ name: "old", address: OLD }], ["ERR_OLD_VERSION"]]);
});
