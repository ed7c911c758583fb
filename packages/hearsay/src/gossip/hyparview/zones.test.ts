/**
 * HyParView on a node with a zone. The test plays the peers, whose names begin with their zones:
 * `h` is this node's zone, `e` and `w` are other zones, and a peer with `n` has no zone.
 */
import { describe, expect, test } from "vitest";
import type { Effect } from "../../core/composition/test/outputs.ts";
import { recoded, Scripted, withMeanDelays } from "../../core/composition/test/scripted.ts";
import { HASHER, NO_CHANNELS, NO_PEER } from "../../core/kernel/index.ts";
import type { Address } from "../../core/kernel/index.ts";
import type { HyParViewConfig } from "./config.ts";
import { HyParView } from "./hyparview.ts";
import { HYPARVIEW_MESSAGES, PRIORITY } from "./wire.ts";
import type { HyParViewMessage } from "./wire.ts";
import { ZoneBias } from "./zone-bias.ts";

const ROUND_MS = 2000;

const hash = (text: string) => HASHER.begin(0).text(text).low;
const split = (names: string) => names.split(" ").filter(Boolean);

function entry(name: string) {
  const address = `10.0.0.${name.charCodeAt(0)}:${1000 + Number(name.slice(1))}` as Address;
  return { name, address, zone: name.startsWith("n") ? undefined : hash(name[0]!) };
}

/** Is named `h0`, and has its rounds at 1000 ms, 3000 ms, and so on. Its dials succeed at once. */
class ZonedNode extends Scripted<HyParView> {
  /** What a peer does about a request. By default, it refuses. */
  onRequest = (name: string, _priority: number): unknown => this.answer(name, "refused");
  protected override channels = NO_CHANNELS;
  protected override recodes = true;

  constructor(
    neighbours: string,
    {
      seed = 1,
      rejoinMs = 0,
      ...config
    }: Partial<HyParViewConfig & { seed: number; rejoinMs: number }> = {},
  ) {
    super();
    this.rng = withMeanDelays(seed);
    this.machine = new HyParView({
      self: { name: "h0", address: entry("h0").address },
      peers: this.peers,
      config: { shuffleIntervalMs: 0, ...config },
      rejoinMs,
      bias: (views) => new ZoneBias("h", views),
    });
    this.start();
    for (const name of split(neighbours)) this.join(name);
  }

  get passive(): string[] {
    return this.machine.passive.members.map((peer) => this.peers.nameOf(peer));
  }

  isLocal(name: string): boolean {
    return this.machine.isInZone(entry(name).address);
  }

  join(name: string, priority: number = PRIORITY.high): this {
    return this.receive(name, { type: "neighbour", priority, zone: entry(name).zone });
  }

  answer(name: string, type: "accepted" | "refused"): this {
    return this.receive(name, { type, zone: entry(name).zone });
  }

  /** A shuffle brings these peers into the passive view. */
  hearOf(names: string): this {
    return this.receive("n9", { type: "shuffleReply", entries: split(names).map(entry) });
  }

  /** A neighbour reports a bridge for each letter. They rank below this node's own bridges. */
  report(name: string, zones: string): this {
    const bridges = [...zones].map((zone, rank) => ({ zone: hash(zone), rank, hops: 0 }));
    return this.receive(name, { type: "bridges", bridges });
  }

  requests(priority: keyof typeof PRIORITY) {
    return this.log.sent("neighbour").filter((request) => request.priority === PRIORITY[priority]);
  }

  override addressOf(name: string): Address {
    return entry(name).address;
  }

  protected override record(effect: Effect<HyParViewMessage>): void {
    super.record(effect);
    if (effect.type === "link") this.input({ type: "linkUp", peer: effect.peer });
    if ("message" in effect && effect.message.type === "neighbour") {
      this.onRequest(this.effects.at(-1)!.to, effect.message.priority);
    }
  }
}

const stranger = { from: entry("h1").address, peer: NO_PEER, carrier: "link" } as const;
const receivers = (sent: { to: string }[]) =>
  [...new Set(sent.map(({ to }) => to))].sort().join(" ");
const timeline = (sent: { to: string; at: number }[]) => sent.map(({ to, at }) => `${to} at ${at}`);

describe("a node tells", () => {
  test("its zone in requests, answers and probes", () => {
    const node = new ZonedNode("h1", { activeSize: 2 })
      .hearOf("h2")
      .join("e1")
      .join("e2", PRIORITY.low);
    node.receive("e3", { type: "probe", number: 1, sender: entry("e3") });
    node.input({
      type: "command",
      command: { type: "join", contacts: [{ address: entry("e4").address }] },
    });
    for (const type of ["neighbour", "accepted", "refused"] as const)
      expect(node.log.sent(type)[0]).toMatchObject({ zone: hash("h") });
    for (const type of ["probe", "probeReply"] as const)
      expect(node.log.sent(type)).toMatchObject([{ sender: entry("h0") }]);
  });

  test("the zones of the peers in its walks and shuffles", () => {
    const node = new ZonedNode("h1", { shuffleIntervalMs: 100 }).hearOf("w1").run(50);
    expect(node.log.sent("shuffle")).toMatchObject([
      { origin: entry("h0"), entries: [entry("w1")] },
    ]);
    node.receive("h1", { type: "shuffle", origin: entry("h2"), hops: 1, entries: [entry("h3")] });
    expect(node.log.sent("shuffleReply")).toMatchObject([{ entries: [entry("w1")] }]);
    expect(node.join("e1", PRIORITY.join).log.sent("forwardJoin")).toMatchObject([
      { newcomer: entry("e1") },
    ]);
  });
});

describe("a node learns", () => {
  const [h2, h3, zone] = [entry("h2"), entry("h3"), hash("h")];

  test.for<[string, HyParViewMessage]>([
    ["h1", { type: "neighbour", priority: PRIORITY.low, zone }],
    ["h1", { type: "accepted", zone }],
    ["h1", { type: "refused", zone }],
    ["h2", { type: "forwardJoin", newcomer: h2, hops: 0 }],
    ["h2 h3", { type: "shuffle", origin: h2, hops: 1, entries: [h3] }],
    ["h2 h3", { type: "shuffleReply", entries: [h2, h3, entry("e1")] }],
    ["h2", { type: "probe", number: 1, sender: h2 }],
    ["h2 h3", { type: "probeReply", number: 1, sender: h2, isBusy: false, referrals: [h3] }],
  ])("the zones of %s from message %#", ([expected, message]) => {
    const node = new ZonedNode("");
    node.onRequest = () => {};
    node.receive("h1", message);
    expect(split("h1 h2 h3 e1").filter((name) => node.isLocal(name))).toEqual(split(expected));
  });

  test("nothing from the statement of an unknown sender", () => {
    expect(
      new ZonedNode("")
        .input({
          type: "message",
          message: recoded(HYPARVIEW_MESSAGES, { type: "accepted", zone }),
          ...stranger,
        })
        .isLocal("h1"),
    ).toBe(false);
  });

  test("a new zone from a mention, unless the peer is a neighbour or the mention has no zone", () => {
    const node = new ZonedNode("h1", { activeSize: 1 }).hearOf("h2 h3");
    const entries = [
      { ...entry("h1"), zone: 7 },
      { ...h2, zone: undefined },
      { ...h3, zone: 7 },
    ];
    node.receive("h1", { type: "shuffleReply", entries });
    expect(entries.map(({ name }) => node.isLocal(name))).toEqual([true, true, false]);
  });

  test("that a peer has restarted without a zone", () => {
    expect(
      new ZonedNode("h1")
        .receive("h1", { type: "neighbour", priority: PRIORITY.high })
        .isLocal("h1"),
    ).toBe(false);
  });

  test("the zones of its views, and of the 1024 peers that were mentioned last", () => {
    const node = new ZonedNode("h1 h2", { activeSize: 2, passiveSize: 1 }).hearOf("h3");
    const forward = (names: string[]) =>
      node.receive("h1", {
        type: "shuffle",
        origin: entry("n1"),
        hops: 5,
        entries: names.map(entry),
      });
    for (let first = 4; first < 4 + 1024; first += 128)
      forward(Array.from({ length: 128 }, (_, i) => `h${first + i}`));
    forward(["h4", "h2000"]);
    expect(split("h1 h2 h3 h4 h5 h6 h2000").filter((name) => !node.isLocal(name))).toEqual(["h5"]);
  });
});

describe("reports", () => {
  test("rank a bridge by its sorted names, so that both ends agree", () => {
    for (const [name, ends] of [
      ["e1", "e1,h0"],
      ["w1", "h0,w1"],
    ] as const) {
      const bridges = [{ zone: entry(name).zone, rank: hash(ends), hops: 0 }];
      expect(new ZonedNode(name).run(100).log.sent("bridges")).toMatchObject([{ bridges }]);
    }
  });

  test("cover the changes of 100 ms, and go only to neighbours with a zone", () => {
    const node = new ZonedNode("").run(950).join("h1").run(90).join("e1").join("n1");
    expect(timeline(node.run(5000).log.sent("bridges"))).toEqual(["h1 at 1050", "e1 at 1050"]);
  });

  test("pass on a neighbour's bridge, and its loss", () => {
    const node = new ZonedNode("h1 h2").run(200).clear().report("h2", "e").run(200);
    node.receive("h2", { type: "disconnect" }).run(200);
    expect(node.log.sent("bridges").filter(({ to }) => to === "h1")).toMatchObject([
      { at: 300, bridges: [{ zone: hash("e"), rank: 0, hops: 1 }] },
      { at: 500, bridges: [] },
    ]);
  });

  test("are repeated for a neighbour that asks again", () => {
    const node = new ZonedNode("h1 e1").run(200).clear();
    expect(timeline(node.join("e1").run(200).log.sent("bridges"))).toEqual(["e1 at 300"]);
  });

  test("need no timer in a stable overlay", () => {
    expect(new ZonedNode("h1 e1").run(100).machine.deadline).toBe(1000);
  });
});

describe("a bridge", () => {
  const redundant = () => new ZonedNode("h1 h2 e1").report("h1", "eee").report("e1", "hhh");

  test("is closed when it is redundant in two rounds", () => {
    const node = redundant().run(10_000);
    expect(timeline(node.log.sent("disconnect"))).toEqual(["e1 at 3000"]);
    expect(node.passive).toEqual(["e1"]);
  });

  test("is closed only if those rounds follow each other", () => {
    const node = redundant().run(ROUND_MS).report("h1", "ee").run(ROUND_MS).report("h1", "eee");
    expect(timeline(node.run(10_000).log.sent("disconnect"))).toEqual(["e1 at 7000"]);
  });

  test("stays open without proof of a cycle", () => {
    expect(redundant().report("e1", "").run(10_000).log.sent("disconnect")).toEqual([]);
  });
});

describe("a full view", () => {
  const SEEDS = Array.from({ length: 16 }, (_, seed) => seed);

  test.for([
    ["a surplus bridge for a local newcomer", "eee", "h2", "e1"],
    ["any neighbour for a remote newcomer", "eee", "w2", "e1 h1 w1"],
    ["any neighbour if no bridge is surplus", "ee", "h2", "e1 h1 w1"],
  ] as const)("evicts %s", ([, bridges, newcomer, expected]) => {
    const evictions = SEEDS.flatMap((seed) =>
      new ZonedNode("h1 e1 w1", { activeSize: 3, seed })
        .report("h1", bridges)
        .join(newcomer)
        .log.sent("disconnect"),
    );
    expect(receivers(evictions)).toBe(expected);
  });

  test("of passive peers evicts from its most frequent zone, even after a shuffle", () => {
    for (const seed of SEEDS) {
      const node = new ZonedNode("h1", {
        activeSize: 1,
        passiveSize: 4,
        shuffleIntervalMs: 100,
        seed,
      });
      node.hearOf("e1 e2 h2 w1").run(50).hearOf("n1");
      expect(
        node.passive
          .map(([zone]) => zone)
          .sort()
          .join(""),
      ).toBe("ehnw");
    }
  });
});

test("a free place is offered to local peers, and to zones with fewer than three bridges", () => {
  const node = new ZonedNode("h1").report("h1", "eeeww").hearOf("h2 e1 w1 n1");
  expect(receivers(node.requests("low"))).toBe("h2 n1 w1");
});

test("peers without a zone count as one zone", () => {
  expect(receivers(new ZonedNode("n1 n2 n3").hearOf("n4 e1").requests("low"))).toBe("e1");
});

describe("a node insists", () => {
  test.for([
    ["on a second local neighbour", "h1 e1", "ee", "h9 e9", "h9"],
    ["on no third local neighbour", "h1 h2", "ee", "h9", ""],
    ["on a second bridge to each zone, but on no third", "h1 h2", "eew", "e9 w9", "w9"],
    ["on no further bridge if it has one, and its zone has two", "h1 h2 e1", "e", "w9", ""],
    ["on a further bridge if it has the only one of its zone", "h1 h2 e1", "", "e9 w9", "e9 w9"],
  ] as const)("%s", ([, neighbours, bridges, passive, expected]) => {
    const node = new ZonedNode(neighbours).report("h1", bridges).hearOf(passive);
    expect(receivers(node.run(10 * ROUND_MS).requests("high"))).toBe(expected);
  });

  test("on no fourth bridge when it probes its contacts with a small view", () => {
    const node = new ZonedNode("h1 h2", { rejoinMs: 1000 }).report("h1", "eee").hearOf("e1 e2 h3");
    node.input({ type: "command", command: { type: "join", contacts: [entry("h1")] } });
    expect(receivers(node.run(20_000).requests("high"))).toBe("h3");
  });

  /** The node lacks a bridge to `e1`, which accepts each demand and then evicts the node again. */
  function evictedAgain(bridges = "ww") {
    const node = new ZonedNode("h1 h2").report("h1", bridges).hearOf("e1");
    node.onRequest = (name) => node.answer(name, "accepted").receive(name, { type: "disconnect" });
    return node;
  }

  /** Runs for some rounds, and returns the numbers of rounds between the demands. */
  function pauses(node: ZonedNode, rounds: number) {
    const times = node
      .clear()
      .run(rounds * ROUND_MS)
      .requests("high")
      .map(({ at }) => at);
    return times.slice(1).map((at, i) => (at - times[i]!) / ROUND_MS);
  }

  test("an eighth as often after each bridge that it gets, down to once in 256 rounds", () => {
    expect(pauses(evictedAgain(), 770)).toEqual([8, 64, 256, 256]);
  });

  test("half as often after each local link that it gets", () => {
    const node = new ZonedNode("e1 e2").hearOf("h1");
    node.onRequest = (name) => node.answer(name, "accepted").receive(name, { type: "disconnect" });
    expect(pauses(node, 16)).toEqual([2, 4, 8]);
  });

  test("in every round only while its zone has no bridge at all", () => {
    expect(pauses(evictedAgain(""), 4)).toEqual([1, 1, 1]);
    expect(pauses(evictedAgain("w"), 10)).toEqual([8]);
  });

  test("in every round until it gets a link, whichever other neighbours arrive", () => {
    const node = new ZonedNode("h1 h2").report("h1", "ww").hearOf("e1").run(ROUND_MS).join("h3");
    expect(pauses(node, 4)).toEqual([1, 1, 1]);
  });

  test("no less often if the same peer later comes by itself", () => {
    const node = evictedAgain().run(ROUND_MS).join("e1").receive("e1", { type: "disconnect" });
    expect(pauses(node, 72)).toEqual([64]);
  });

  test.for([
    [255, []],
    [256, [8]],
  ] as const)("after %i rounds without a need, with the pauses %j", ([rounds, expected]) => {
    const node = evictedAgain()
      .run(9 * ROUND_MS)
      .report("h1", "ee")
      .run(rounds * ROUND_MS);
    expect(pauses(node.report("h1", "ww"), 10)).toEqual(expected);
  });
});
