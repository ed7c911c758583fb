/** `createGossip` on real sockets, and on a transport of the program. */
import { expect, onTestFinished, test } from "vitest";
import { sized } from "../../../../../../scripts/gate.mjs";
import { MemoryNetwork } from "../../../runtime/host/memory-network.ts";
import type { Transport } from "../../../runtime/host/transport.ts";
import { channelMessage, text } from "../../../core/codec/index.ts";
import { addressPort, channel, NEVER, NO_PEER } from "../../../core/kernel/index.ts";
import type {
  Instant,
  PeerSampler,
  Rng,
  Tenant,
  TenantEffects,
  TenantInput,
} from "../../../core/kernel/index.ts";
import { createGossip } from "../../../entry/gossip.ts";
import type { GossipOptions } from "../../../entry/gossip.ts";
import { udpTcp } from "../../../runtime/platform/udp-tcp.ts";

const SECRET = "q8Zr1xKp0Vb7Lm3Tn5Ws9Yc2Hd4Fg6Ja";

async function launch<const Tenants extends readonly Tenant[] = []>(
  options: GossipOptions<Tenants> = {},
) {
  const gossip = createGossip({ bind: "127.0.0.1:0", ...options });
  onTestFinished(() => gossip.stop());
  const news = gossip.topic<string>("news");
  const got: string[] = [];
  news.subscribe(({ value }) => got.push(value));
  await gossip.start();
  return { gossip, news, got };
}

test(
  "20 publishers reach every node, also after a third has stopped",
  { timeout: 300_000 },
  async () => {
    const seed = await launch();
    const all = [seed];
    while (all.length < sized(30, 500)) {
      const node = await launch({ seeds: [seed.gossip.address] });
      // All nodes share one event loop, so they join in groups.
      if (all.push(node) % 10 === 0) await node.gossip.ready();
    }
    const publish = async (nodes: typeof all, total: number): Promise<void> => {
      for (const { news } of nodes.slice(-20)) await news.publish("hello");
      await expect.poll(() => nodes.filter(({ got }) => got.length !== total).length).toBe(0);
    };
    await publish(all, 20);
    await Promise.all(all.filter((_, i) => i % 3 === 1).map(({ gossip }) => gossip.stop()));
    await publish(
      all.filter((_, i) => i % 3 !== 1),
      40,
    );
  },
);

test("a seed that binds all interfaces is joined by a host name", async () => {
  const seed = await launch({ bind: "0.0.0.0:0", secret: false });
  const { gossip, news } = await launch({
    bind: "0.0.0.0:0",
    secret: false,
    seeds: [`localhost:${addressPort(seed.gossip.address)}`],
    closeTimeoutMs: 30_000,
  });
  await news.publish("hello");
  await gossip.close();
  expect(seed.got).toEqual(["hello"]);
  expect(gossip.address).not.toMatch(/^0\./);
  await expect(news.publish("late")).rejects.toMatchObject({ code: "ERR_STATE" });
});

test.each([false, SECRET] as const)(
  "only a secret hides datagrams and connections: %s",
  async (secret) => {
    const sent = { datagrams: "", streams: "" };
    const inner = udpTcp({ bind: "127.0.0.1:0" });
    const transport: Transport = {
      bind: (listener) => inner.bind(listener),
      close: () => inner.close(),
      send(to, bytes) {
        sent.datagrams += Buffer.from(bytes).toString("latin1");
        inner.send(to, bytes);
      },
      open(to, listener) {
        const stream = inner.open(to, listener);
        const write = (bytes: Uint8Array): void => {
          sent.streams += Buffer.from(bytes).toString("latin1");
          stream.write(bytes);
        };
        return { write, finish: () => stream.finish(), abort: () => stream.abort() };
      },
    };
    const seed = await launch({ secret });
    const { gossip } = await launch({
      name: "telltale",
      secret,
      transport,
      seeds: [seed.gossip.address],
    });
    await gossip.ready();
    for (const bytes of Object.values(sent)) expect(bytes.includes("telltale")).toBe(!secret);
  },
);

interface Wave {
  readonly type: "wave";
  readonly text: string;
}

class AckedMulticasts {
  readonly name = "waves";
  readonly wire = {
    channel: channel("x"),
    messages: [channelMessage<Wave>(channel("x"), 1, "wave", { text: text(32) })],
  };
  readonly deadline = NEVER;
  readonly #sampler: PeerSampler;

  constructor(sampler: PeerSampler) {
    this.#sampler = sampler;
  }

  handle(
    input: TenantInput<Wave, Wave>,
    _: Instant,
    rng: Rng,
    effects: TenantEffects<Wave, Wave>,
  ): void {
    if (input.type === "message") effects.notify(input.message);
    if (input.type !== "command") return;
    for (const peer of this.#sampler.sample(1, NO_PEER, rng)) effects.send(peer, input.command);
  }
}

test("a protocol of the program has typed commands and events", async () => {
  const network = new MemoryNetwork({ defer: setImmediate });
  const start = (seeds: string[]) =>
    launch({
      seeds,
      transport: network.transport(),
      tenants: ({ sampler }) => [new AckedMulticasts(sampler)],
    });
  const { gossip: a } = await start([]);
  const { gossip: b } = await start([a.address]);
  const waved = new Promise<string>((resolve) => a.on("wave", (event) => resolve(event.text)));
  await b.ready();
  b.command("waves", { type: "wave", text: "hi" });
  expect(await waved).toBe("hi");
  // @ts-expect-error The node has no such protocol.
  expect(() => b.command("wave", { type: "wave", text: "hi" })).toThrow("[waves]");
});

test.each([
  [{ seed: [] }, "did you mean seeds?"],
  [{ seeds: "a:1" }, "seeds: expected an array"],
  [{ bind: "nowhere" }, "bind: expected"],
  [{ protocol: "flood" }, "protocol: expected"],
  [{ rumor: {} }, 'none with the protocol "plumtree"'],
  [{ hyparview: { activeSize: 0 } }, "activeSize: expected"],
  [{ protocol: "push", sampling: { viewSise: 3 } }, "did you mean viewSize?"],
  [{ secret: "short" }, "at least 24 characters"],
])("%j is refused immediately", (options, message) => {
  expect(() => createGossip(options as GossipOptions)).toThrow(message);
});

test("a start that fails or is interrupted rejects, and so do waiting calls", async () => {
  const { gossip: first } = await launch();
  const second = createGossip({ bind: first.address });
  await expect(second.topic("news").publish(1)).rejects.toThrow("start()");
  await expect(second.start()).rejects.toMatchObject({ code: "ERR_ADDRESS_IN_USE" });
  await expect(second.ready()).rejects.toMatchObject({ code: "ERR_STATE" });
  const third = createGossip({ bind: "127.0.0.1:0" });
  const [started] = await Promise.allSettled([third.start(), third.close()]);
  expect(started).toMatchObject({ reason: { code: "ERR_STATE" } });
});
