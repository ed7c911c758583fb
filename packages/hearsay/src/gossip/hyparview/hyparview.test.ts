import { describe, expect, test } from "vitest";
import { entryOf, Scripted } from "../../core/composition/test/scripted.ts";
import {
  encode,
  NO_CHANNELS,
  NO_PEER,
  parseAddress,
  parseChannels,
} from "../../core/kernel/index.ts";
import type { ChannelSet } from "../../core/kernel/index.ts";
import type { HyParViewConfig } from "./config.ts";
import { HyParView } from "./hyparview.ts";
import { HYPARVIEW_MESSAGES, PRIORITY } from "./wire.ts";
import type { HyParViewMessage } from "./wire.ts";

/** One node called `self`, its peers by letter, and what it asks for. */
class Bench extends Scripted<HyParView> {
  receivingFrom = "";
  /** When bytes last arrived on the links. */
  receivedAt = -Infinity;
  protected override channels = NO_CHANNELS;

  constructor(config: Partial<HyParViewConfig> = {}, members = "", skippedShuffles = 0) {
    super();
    this.unlisted = ["sendTo", "signal", "notify"];
    this.provide({
      receivedAt: () => this.receivedAt,
      isReceiving: (peer) => this.nameOf(peer!) === this.receivingFrom,
    });
    for (const name of members) this.peers.setChannels(this.peer(name), parseChannels("v"));
    const parts = { self: entryOf("self"), peers: this.peers, sampler: this.viewOf(() => members) };
    this.machine = new HyParView({ ...parts, config, rejoinMs: 0, skippedShuffles });
    this.start();
  }

  /** The number of the latest probe, which a reply must repeat. */
  get probeNumber(): number {
    return this.history.sent("probe").at(-1)!.number;
  }

  get active(): string[] {
    return this.namesOf(this.machine.active.members);
  }

  get passive(): string[] {
    return this.namesOf(this.machine.passive.members);
  }

  protected override finishStep(): void {
    this.peers.sweep();
  }

  protected override describeMessage(message: HyParViewMessage): string {
    if (message.type === "neighbour") return `neighbour ${message.priority}`;
    if (message.type !== "forwardJoin") return message.type;
    return `forwardJoin ${message.newcomer.name} ${message.hops}`;
  }
}

/** A node with these neighbours, which have joined it. */
function withNeighbours(names: string, config: Partial<HyParViewConfig> = {}): Bench {
  const bench = new Bench({ shuffleIntervalMs: 0, ...config });
  for (const name of names) bench.receive(name, { type: "neighbour", priority: PRIORITY.high });
  expect(bench.active).toEqual([...names].toSorted());
  return bench;
}

const join = (...names: string[]): Parameters<HyParView["handle"]>[0] => ({
  type: "command",
  command: { type: "join", contacts: names.map(entryOf) },
});

describe("a newcomer", () => {
  test("dials its contact, asks to be let in when the link is up, and is a neighbour when it is accepted", () => {
    const bench = new Bench();
    expect(bench.input(join("a")).lines).toEqual(["link a"]);
    expect(bench.linkUp("a").lines).toEqual(["a: neighbour 2"]);
    expect(bench.active).toEqual([]);
    bench.receive("a", { type: "accepted" });
    expect(bench.active).toEqual(["a"]);
  });

  test("asks another contact when one does not answer", () => {
    const bench = new Bench({ neighbourTimeoutMs: 100, shuffleIntervalMs: 0 });
    bench.input(join("a"));
    expect(bench.wakeAt(99).lines).toEqual([]);
    expect(bench.wakeAt(100).lines).toEqual(["unlink a", "link a"]);
  });

  test("joins through a contact that answers, while its requests to referrals time out", () => {
    const bench = new Bench({ neighbourTimeoutMs: 2000, shuffleIntervalMs: 0 });
    const sender = entryOf("a");
    const reply = (isBusy: boolean): string[] => {
      const [number, referrals] = [bench.probeNumber, [..."xyz"].map(entryOf)];
      return bench.receive("a", { type: "probeReply", number, sender, isBusy, referrals }).lines;
    };
    const contacts = [{ address: sender.address }];
    bench.command({ type: "join", contacts });
    expect(reply(true)).toEqual(["link x"]);
    bench.wakeAt(500);
    expect(reply(false)).toEqual([]);
    expect(bench.wakeAt(2000).lines).toEqual(["unlink x", expect.stringMatching(/^link [yz]$/)]);
    expect(reply(false)).toEqual(["link a"]);
    expect(bench.linkUp("a").lines).toEqual(["a: neighbour 2"]);
  });

  test("pauses before it dials a contact again that has refused the connection", () => {
    const bench = new Bench({ shuffleIntervalMs: 0 });
    bench.input(join("a"));
    expect(bench.linkDown("a", "refused").lines).toEqual([]);
    expect(bench.wakeAt(99).lines).toEqual([]);
    expect(bench.wakeAt(100).lines).toEqual(["link a"]);
  });

  test("is taken by its contact, who sends it on a walk from each of its neighbours", () => {
    const bench = withNeighbours("abc");
    const lines = bench.receive("n", { type: "neighbour", priority: PRIORITY.join }).lines;
    expect(lines).toEqual([
      "link n",
      "n: accepted",
      "a: forwardJoin n 6",
      "b: forwardJoin n 6",
      "c: forwardJoin n 6",
    ]);
  });

  test("takes the place of somebody, who is told and becomes a passive peer", () => {
    const bench = withNeighbours("abcde");
    const lines = bench.receive("n", { type: "neighbour", priority: PRIORITY.join }).lines;
    const dropped = lines.find((line) => line.endsWith(": disconnect"))?.[0] as string;
    expect(lines).toContain(`unlink ${dropped}`);
    expect(bench.active).toHaveLength(5);
    expect(bench.active).toContain("n");
    expect(bench.passive).toEqual([dropped]);
  });
});

test("a node that has lost all passive peers asks a member, where there is membership beside it", () => {
  const bench = new Bench({ shuffleIntervalMs: 100 }, "m");
  bench.receive("a", { type: "neighbour", priority: PRIORITY.high });
  expect(bench.linkDown("a").lines).toEqual(["link m"]);
  expect(bench.linkUp("m").lines).toEqual(["m: neighbour 1"]);
});

test("a full view takes a passive peer in somebody's place now and then, if told to: two that are full would never meet", () => {
  const bench = withNeighbours("abcde", { swapMs: 1000 });
  bench.receive("a", { type: "shuffleReply", entries: [entryOf("z")] });
  expect(bench.wakeAt(1000).lines).toEqual(["link z"]);
  expect(bench.linkUp("z").lines).toEqual(["z: neighbour 1"]);
  const lines = bench.receive("z", { type: "accepted" }).lines;
  expect(lines.filter((line) => line.endsWith(": disconnect"))).toHaveLength(1);
  expect(bench.active).toHaveLength(5);
  expect(bench.active).toContain("z");
});

describe("a walk", () => {
  const walk = (hops: number): HyParViewMessage => {
    return { type: "forwardJoin", newcomer: entryOf("n"), hops };
  };

  test("goes on to a neighbour that it does not come from, one hop less", () => {
    expect(withNeighbours("ab").receive("a", walk(5)).lines).toEqual(["b: forwardJoin n 4"]);
  });

  test("leaves the newcomer in the passive view three hops from its end", () => {
    const bench = withNeighbours("ab");
    bench.receive("a", walk(4));
    expect(bench.passive).toEqual([]);
    bench.receive("a", walk(3));
    expect(bench.passive).toEqual(["n"]);
  });

  test("ends where it can go no further: the newcomer is asked with high priority", () => {
    const bench = withNeighbours("a");
    expect(bench.receive("a", walk(5)).lines).toEqual(["link n"]);
    expect(bench.linkUp("n").lines).toEqual(["n: neighbour 1"]);
    expect(withNeighbours("ab").receive("a", walk(0)).lines).toEqual(["link n"]);
  });

  test("of more hops than walks have is cut short, and one of our own is over", () => {
    expect(withNeighbours("ab").receive("a", walk(255)).lines).toEqual(["b: forwardJoin n 5"]);
    const own: HyParViewMessage = { type: "forwardJoin", newcomer: entryOf("self"), hops: 0 };
    expect(withNeighbours("ab").receive("a", own).lines).toEqual([]);
  });
});

describe("a neighbour that is lost", () => {
  test("is replaced by a passive peer, with high priority when nobody is left", () => {
    const bench = withNeighbours("a");
    bench.receive("a", { type: "shuffleReply", entries: [entryOf("x")] });
    expect(bench.active).toEqual(["a"]);
    // One place is taken, others are free: the passive peer is asked at once, politely.
    expect(bench.linkUp("x").lines).toEqual(["x: neighbour 0"]);
    bench.receive("x", { type: "refused" });
    expect(bench.linkDown("a").lines).toEqual([]);
    expect(bench.passive).toEqual(["x"]);
  });

  test("leaves nothing behind when its link has broken, and stays a passive peer when it has closed", () => {
    const broken = withNeighbours("ab");
    broken.linkDown("a", "reset");
    expect(broken.passive).toEqual([]);
    const closed = withNeighbours("ab");
    closed.linkDown("a", "closed");
    expect(closed.passive).toEqual(["a"]);
  });

  test("asks politely where others are left, and asks each passive peer once until the next shuffle", () => {
    const bench = withNeighbours("ab", { shuffleIntervalMs: 1000, activeSize: 3 });
    bench.receive("a", { type: "shuffleReply", entries: [entryOf("x"), entryOf("y")] });
    const asked: string[] = [];
    for (let i = 0; i < 2; i++) {
      const candidate = bench.linkUp("x").lines.length > 0 ? "x" : "y";
      if (candidate === "y") expect(bench.linkUp("y").lines).toEqual(["y: neighbour 0"]);
      asked.push(candidate);
      bench.receive(candidate, { type: "refused" });
    }
    expect(asked.toSorted()).toEqual(["x", "y"]);
    expect(bench.passive).toEqual(["x", "y"]);
    expect(bench.wakeAt(2000).lines.filter((line) => line.startsWith("link"))).toHaveLength(1);
  });

  test("is noticed by its silence where links do not break", () => {
    const bench = withNeighbours("ab", { keepAliveMs: 100 });
    for (let ms = 100; ms <= 300; ms += 100) {
      bench.wakeAt(ms);
      bench.receive("b", { type: "keepAlive", isAnswer: true });
    }
    expect(bench.wakeAt(400).lines).toContain("unlink a");
    expect(bench.active).toEqual(["b"]);
  });

  /** Returns when the neighbour is removed, if only other bytes arrive, until `bytesUntilMs`. */
  function removedAt(bytesUntilMs: number, bench = withNeighbours("a", { keepAliveMs: 100 })) {
    while (bench.active.length > 0) {
      bench.receivedAt = Math.min(bench.now, bytesUntilMs);
      bench.wakeAt(bench.now + 50);
    }
    return bench.now;
  }

  test("is not assumed while its heartbeats wait behind arriving bytes", () => {
    expect([0, 200, 1000].map((ms) => removedAt(ms))).toEqual([350, 350, 1150]);
  });

  test("is assumed after 30 periods in which only other bytes arrive", () => {
    expect(removedAt(Infinity)).toBe(3350);
  });

  test("is assumed later on a link whose heartbeat has been overdue before", () => {
    const bench = withNeighbours("a", { keepAliveMs: 100 });
    for (let ms = 50; ms <= 400; ms += 50) bench.wakeAt((bench.receivedAt = ms));
    bench.receive("a", { type: "keepAlive", isAnswer: true });
    expect(removedAt(1000, bench)).toBe(1300);
  });

  test("is not to blame for time that we have slept through", () => {
    const bench = withNeighbours("ab", { keepAliveMs: 100 });
    bench.wakeAt(100);
    bench.wakeAt(60_000);
    expect(bench.active).toEqual(["a", "b"]);
  });
});

test("a node with stable views skips shuffles until it loses a neighbour", () => {
  const bench = new Bench({}, "", 3);
  for (const name of "ab") bench.receive(name, { type: "neighbour", priority: PRIORITY.low });
  const shuffles = (cycle: number) =>
    bench
      .wakeAt(10_000 * cycle)
      .lines.join()
      .includes("shuffle");
  expect([1, 2, 3, 4, 5, 6].filter(shuffles)).toEqual([1, 5]);
  bench.linkDown("a");
  expect([7, 8].filter(shuffles)).toEqual([7]);
});

test("such a node asks one spare after a shuffle for its last place, and all after a loss", () => {
  const bench = new Bench({}, "", 3);
  for (const name of "abcd") bench.receive(name, { type: "neighbour", priority: PRIORITY.low });
  /** Refuses every request, and returns their number. */
  const refuseAll = (first: string[]): number => {
    const asked = first.find((line) => line.startsWith("link "))?.slice(5);
    if (asked === undefined) return 0;
    bench.linkUp(asked);
    return 1 + refuseAll(bench.receive(asked, { type: "refused" }).lines);
  };
  const spares = [..."pqrstuvw"].map(entryOf);
  expect(refuseAll(bench.receive("a", { type: "shuffleReply", entries: spares }).lines)).toBe(5);
  expect(refuseAll(bench.wakeAt(10_000).lines)).toBe(1);
  bench.receive("e", { type: "neighbour", priority: PRIORITY.low });
  expect(refuseAll(bench.linkDown("a").lines)).toBe(7);
});

describe("who wants to be a neighbour", () => {
  test("with low priority is refused when there is no place", () => {
    const bench = withNeighbours("abcde");
    const lines = bench.receive("n", { type: "neighbour", priority: PRIORITY.low }).lines;
    expect(lines).toEqual(["n: refused"]);
    expect(bench.active).not.toContain("n");
  });

  test("and is one is told so again", () => {
    const bench = withNeighbours("abcde");
    const lines = bench.receive("a", { type: "neighbour", priority: PRIORITY.low }).lines;
    expect(lines).toEqual(["link a", "a: accepted"]);
  });

  test("while it is asked itself is a neighbour once", () => {
    const bench = new Bench({ shuffleIntervalMs: 0 });
    bench.input(join("a"));
    bench.linkUp("a");
    bench.receive("a", { type: "neighbour", priority: PRIORITY.high });
    bench.receive("a", { type: "accepted" });
    expect(bench.active).toEqual(["a"]);
    expect(bench.machine.deadline).toBe(Infinity);
  });
});

test("a request waits longer for its answer if its link has come up slowly", () => {
  const bench = new Bench({}, "a");
  bench.command({ type: "join", contacts: [] });
  bench.wakeAt(1500);
  bench.input({ type: "linkUp", peer: bench.peer("a") });
  expect(bench.wakeAt(5900).lines).not.toContain("unlink a");
  expect(bench.wakeAt(6000).lines).toContain("unlink a");
});

test("a full view does not evict a neighbour whose message is arriving", () => {
  const bench = withNeighbours("abcde", { activeSize: 5 });
  bench.receivingFrom = "a";
  for (const name of "fghijklmnop")
    bench.receive(name, { type: "neighbour", priority: PRIORITY.high });
  expect(bench.active).toContain("a");
});

describe("a shuffle", () => {
  const entries = ["p", "q", "r"].map(entryOf);

  test("goes on its walk, and is answered where it ends with as many as it brings", () => {
    const bench = withNeighbours("ab", { passiveSize: 3, activeSize: 2 });
    const shuffle = { type: "shuffle", origin: entryOf("o"), entries } as const;
    expect(bench.receive("a", { ...shuffle, hops: 6 }).lines).toEqual(["b: shuffle"]);
    expect(bench.receive("a", { ...shuffle, hops: 1 }).lines).toEqual(["o: shuffleReply"]);
    expect(bench.passive).toHaveLength(3);
  });

  test("is answered sixteen times at most between two of our own", () => {
    const bench = withNeighbours("ab", { activeSize: 2 });
    const lines = Array.from({ length: 20 }, () => {
      return bench.receive("a", { type: "shuffle", origin: entryOf("o"), hops: 1, entries }).lines;
    });
    expect(lines.flat().filter((line) => line === "drop tooManyShuffles")).toHaveLength(4);
  });

  test("never makes a view larger than it may be, nor ourselves a passive peer of ours", () => {
    const bench = withNeighbours("ab", { passiveSize: 4, activeSize: 2 });
    const lies = Array.from({ length: 100 }, (_, i) => entryOf(`liar${i}`));
    bench.receive("a", { type: "shuffleReply", entries: [entryOf("self"), entryOf("a"), ...lies] });
    expect(bench.passive).toHaveLength(4);
    expect(bench.passive).not.toContain("self");
    expect(bench.passive).not.toContain("a");
  });
});

test("who is not known as a peer is not listened to", () => {
  const bench = withNeighbours("ab");
  const message: HyParViewMessage = { type: "disconnect" };
  const from = entryOf("a").address;
  const lines = bench.input({
    type: "message",
    message,
    from,
    peer: NO_PEER,
    carrier: "datagram",
  }).lines;
  expect(lines).toEqual(["drop unknownPeer"]);
});

test("live members are passive peers, and fill a view that is empty", () => {
  const bench = new Bench({ shuffleIntervalMs: 0 });
  const peer = bench.peer("m");
  bench.peers.setChannels(peer, (1 << 21) as ChannelSet);
  expect(bench.input({ type: "signal", signal: { type: "peerUp", peer } }).lines).toEqual([
    "link m",
  ]);
  expect(bench.linkUp("m").lines).toEqual(["m: neighbour 1"]);
  bench.receive("m", { type: "accepted" });
  const down = { type: "peerDown", peer, reason: "failed" } as const;
  expect(bench.input({ type: "signal", signal: down }).lines).toEqual(["unlink m"]);
  expect([...bench.active, ...bench.passive]).toEqual([]);
});

test("every message reads as it was written", () => {
  const messages: HyParViewMessage[] = [
    { type: "neighbour", priority: 2 },
    { type: "accepted" },
    { type: "refused" },
    { type: "disconnect" },
    { type: "keepAlive", isAnswer: false },
    { type: "forwardJoin", newcomer: entryOf("n"), hops: 6 },
    { type: "shuffle", origin: entryOf("o"), hops: 6, entries: [entryOf("p"), entryOf("q")] },
    {
      type: "shuffleReply",
      entries: [{ name: "six", address: parseAddress("[fd00::1]:7946") }],
    },
  ];
  for (const message of messages) {
    const type = HYPARVIEW_MESSAGES.find((one) => one.type === message.type);
    if (type === undefined) throw new Error(`no wire for ${message.type}`);
    const bytes = encode(type, message);
    expect(bytes.length).toBe(type.sizeOf(message));
    expect(type.decode(bytes, type.prefix.length, bytes.length)).toEqual(message);
  }
});

test("impossible options are refused by name", () => {
  expect(() => new Bench({ activeSize: 0 })).toThrow(/activeSize/);
  expect(() => new Bench({ passiveWalk: 7 })).toThrow(/passiveWalk/);
});

test("a node links to a peer that its closing neighbour has introduced", () => {
  const bench = withNeighbours("a");
  const peers = [entryOf("self"), entryOf("a"), entryOf("b")];
  expect(bench.command({ type: "introduced", peers }).lines).toEqual(["link b"]);
});
