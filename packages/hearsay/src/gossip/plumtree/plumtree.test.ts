import { describe, expect, test } from "vitest";
import { Scripted } from "../../core/composition/test/scripted.ts";
import { channelBit, encode, NO_CHANNELS } from "../../core/kernel/index.ts";
import type { NodeEvent } from "../../core/kernel/index.ts";
import type { Delivered } from "../broadcast/publication.ts";
import type { PlumtreeConfig } from "./config.ts";
import { Plumtree } from "./plumtree.ts";
import { GOSSIP, PLUMTREE_MESSAGES } from "./wire.ts";
import type { Announcement, Batch, Gossip, PlumtreeMessage } from "./wire.ts";
import { PLUMTREE_BATCHES } from "./wire.ts";

/** One node called `self` with neighbours by letter, and what it does. */
class Bench extends Scripted<Plumtree> {
  protected override channels = NO_CHANNELS;

  /** @param readers of the neighbours, those that read the messages of bursts @default unknown, as before there were any */
  constructor(
    neighbours: string,
    config: Partial<PlumtreeConfig> = {},
    readers?: string,
    frameBytes = 1 << 20,
  ) {
    super(
      (peers) =>
        new Plumtree({
          name: "self",
          epoch: 1,
          config,
          frameBytes,
          ...(readers !== undefined && { peers }),
        }),
    );
    this.unlisted = ["awaitLink", "link", "unlink"];
    for (const name of readers ?? "")
      this.peers.setChannels(this.peer(name), channelBit(PLUMTREE_BATCHES));
    this.provide({ receivedAt: () => this.now }).start();
    for (const name of neighbours) this.neighbour("neighbourUp", name);
  }

  neighbour(type: "neighbourUp" | "neighbourDown", name: string): this {
    return this.signal(type, name, { overlay: "hyparview" });
  }

  publish(text: string): this {
    return this.command({ type: "publish", topic: "t", payload: new TextEncoder().encode(text) });
  }

  get eager(): string {
    return this.namesOf(this.machine.eager).join("");
  }

  get lazy(): string {
    return this.namesOf(this.machine.lazy).join("");
  }

  protected override describeMessage = summary;
  protected override describeEvent = deliveredPayloads;
}

function summary(message: PlumtreeMessage): string {
  switch (message.type) {
    case "gossip":
      return `gossip ${message.origin}${message.number} at ${message.hops}${of(message.tree)}`;
    case "batch": {
      const { origin, number, payloads, hops, tree } = message;
      return `batch ${origin}${number}-${number + payloads.length - 1} at ${hops}${of(tree)}`;
    }
    case "announce":
      return `announce ${message.announcements.map((one) => `${one.origin}${one.number}${one.askAfterMs > 0 ? ` in ${one.askAfterMs}` : ""}`).join(" ")}`;
    case "graft":
      return `graft${message.wanted === undefined ? "" : ` ${message.wanted.number}`}${of(message.tree)}`;
    case "prune":
      return `prune${of(message.tree)}`;
    case "checkpoint":
    case "ack":
    case "piece":
      return message.type;
  }
}

function of(tree: string): string {
  return tree === "" ? "" : ` of ${tree}`;
}

function deliveredPayloads(event: NodeEvent): string {
  const { topic, origin, number, hops } = event as Delivered;
  return `delivered ${topic} ${origin}${number} at ${hops}`;
}

function gossip(number: number, hops = 1, origin = "o", tree = ""): Gossip {
  const payload = new Uint8Array(9);
  return {
    type: "gossip",
    origin,
    epoch: 1,
    number,
    topic: "t",
    hops,
    payload,
    tree,
    askAfterMs: 0,
    ageMs: undefined,
  };
}

function announce(number: number, hops = 1, askAfterMs = 0): PlumtreeMessage {
  const announcements: Announcement[] = [
    { origin: "o", epoch: 1, number, hops, tree: "", isLate: false, askAfterMs, more: 0 },
  ];
  return { type: "announce", announcements };
}

const PRUNE: PlumtreeMessage = { type: "prune", tree: "" };
const GRAFT: PlumtreeMessage = { type: "graft", wanted: undefined, tree: "" };

describe("a publication", () => {
  test("goes to all neighbours while the tree has not grown", () => {
    expect(new Bench("ab").publish("x").lines).toEqual([
      "delivered t self1 at 0",
      "a: gossip self1 at 1",
      "b: gossip self1 at 1",
    ]);
  });

  test("goes on to all but the one that it has come from", () => {
    expect(new Bench("abc").receive("b", gossip(1, 3)).lines).toEqual([
      "delivered t o1 at 3",
      "a: gossip o1 at 4",
      "c: gossip o1 at 4",
    ]);
  });

  test("that comes twice is delivered once, and prunes the link that it came by", () => {
    const bench = new Bench("ab");
    bench.receive("a", gossip(1));
    expect(bench.receive("b", gossip(1)).lines).toEqual(["drop repeated", "b: prune"]);
    expect([bench.eager, bench.lazy]).toEqual(["a", "b"]);
  });

  test("is announced on lazy links, sent on eager ones", () => {
    const bench = new Bench("abc");
    bench.receive("b", PRUNE);
    expect(bench.publish("x").lines).toEqual([
      "delivered t self1 at 0",
      "a: gossip self1 at 1",
      "b: announce self1",
      "c: gossip self1 at 1",
    ]);
  });

  test("makes the link that it came by eager again", () => {
    const bench = new Bench("ab");
    bench.receive("a", PRUNE);
    bench.receive("a", gossip(1));
    expect(bench.lazy).toBe("");
  });

  test("is taken from a link that is no neighbour's any more, which has no say in the tree", () => {
    const bench = new Bench("a");
    expect(bench.receive("z", gossip(1)).lines).toEqual([
      "delivered t o1 at 1",
      "a: gossip o1 at 2",
    ]);
    expect(bench.receive("z", GRAFT).lines).toEqual(["drop notANeighbour"]);
  });
});

describe("a burst", () => {
  const batch = (number: number, count: number, hops = 1): Batch => {
    const { origin, epoch, topic, tree, askAfterMs } = gossip(number);
    const payloads = Array.from({ length: count }, () => new Uint8Array(3));
    return { type: "batch", origin, epoch, number, topic, hops, tree, askAfterMs, payloads };
  };

  test("is sent as one message behind its first, and one by one to neighbours that cannot read batches", () => {
    const bench = new Bench("ab", {}, "a");
    expect(bench.publish("1").lines).toHaveLength(3);
    expect(bench.publish("2").lines).toEqual(["delivered t self2 at 0"]);
    expect(bench.publish("3").lines).toEqual(["delivered t self3 at 0"]);
    expect(bench.machine.deadline).toBe(bench.now);
    expect(bench.wakeAt(0).lines).toEqual([
      "a: batch self2-3 at 1",
      "b: gossip self2 at 1",
      "b: gossip self3 at 1",
    ]);
    // The next burst is expected, but not for long.
    bench.wakeAt(10);
    expect(bench.publish("4").lines).toEqual(["delivered t self4 at 0"]);
    expect(bench.wakeAt(10).lines).toEqual(["a: gossip self4 at 1", "b: gossip self4 at 1"]);
    bench.wakeAt(40);
    expect(bench.publish("5").lines).toHaveLength(3);
  });

  test.for([
    [undefined, "a: batch self2-7 at 1"],
    [40_000, "a: batch self2-4 at 1"],
  ] as const)("fills at most one record, or one frame of %s bytes", ([frameBytes, first]) => {
    const bench = new Bench("a", {}, "a", frameBytes);
    const command = { type: "publish", topic: "t", payload: new Uint8Array(10_000) } as const;
    const lines = Array.from({ length: 8 }, () => bench.command(command).lines).flat();
    expect(lines.find((line) => line.includes("batch"))).toBe(first);
  });

  test("is cut where the topic changes, and where it becomes large", () => {
    const bench = new Bench("a", {}, "a");
    const publish = (topic: string, bytes: number): string[] => {
      const payload = new Uint8Array(bytes);
      return bench.command({ type: "publish", topic, payload }).lines;
    };
    publish("t", 1);
    publish("t", 1);
    publish("t", 1);
    expect(publish("u", 16_000)).toEqual(["delivered u self4 at 0", "a: batch self2-3 at 1"]);
    expect(publish("u", 16_000)).toEqual(["delivered u self5 at 0"]);
    expect(publish("u", 17_000)).toEqual([
      "delivered u self6 at 0",
      "a: batch self4-5 at 1",
      "a: gossip self6 at 1",
    ]);
    expect(bench.wakeAt(0).lines).toEqual([]);
    for (let i = 0; i < 64; i++) publish("t", 1);
    expect(publish("t", 1)).toEqual(["delivered t self71 at 0", "a: batch self7-70 at 1"]);
  });

  test("goes on as it came, announced in one piece", () => {
    const bench = new Bench("abc", {}, "abc");
    bench.receive("c", PRUNE);
    expect(bench.receive("a", batch(1, 3)).lines).toEqual([
      "delivered t o1 at 1",
      "delivered t o2 at 1",
      "delivered t o3 at 1",
      "b: batch o1-3 at 2",
      "c: announce o1",
    ]);
    expect(bench.receive("b", batch(1, 3)).lines).toEqual(["drop repeated", "b: prune"]);
  });

  test("of which a part is known already brings the rest", () => {
    const bench = new Bench("ab", {}, "ab");
    bench.receive("a", gossip(2));
    expect(bench.receive("a", batch(1, 3)).lines).toEqual([
      "delivered t o1 at 1",
      "b: gossip o1 at 2",
      "drop repeated",
      "a: prune",
      "delivered t o3 at 1",
      "b: gossip o3 at 2",
    ]);
  });
});

describe("an announcement", () => {
  test("of what does not come is grafted after a time, and its link is eager from then on", () => {
    const bench = new Bench("ab", { graftAfterMs: 100 });
    bench.receive("b", PRUNE);
    expect(bench.receive("b", announce(1)).lines).toEqual([]);
    expect(bench.machine.deadline).toBe(100);
    expect(bench.wakeAt(99).lines).toEqual([]);
    expect(bench.wakeAt(100).lines).toEqual(["b: graft 1"]);
    expect(bench.lazy).toBe("");
  });

  test("of what comes by the tree is forgotten", () => {
    const bench = new Bench("ab", { graftAfterMs: 100 });
    bench.receive("b", announce(1));
    bench.receive("a", gossip(1));
    expect(bench.machine.deadline).toBe(Infinity);
    expect(bench.receive("b", announce(1)).lines).toEqual([]);
    expect(bench.machine.deadline).toBe(Infinity);
  });

  test("is followed by the next when the first announcer does not answer, and given up after the last", () => {
    const bench = new Bench("abc", { graftAfterMs: 100, graftAgainMs: 10 });
    for (const name of ["c", "a", "c"]) bench.receive(name, announce(1));
    expect([100, 110, 120].map((ms) => bench.wakeAt(ms).lines)).toEqual([
      ["c: graft 1"],
      ["a: graft 1"],
      [],
    ]);
    expect(bench.machine.deadline).toBe(Infinity);
  });

  test("of a neighbour that is gone asks nobody", () => {
    const bench = new Bench("ab", { graftAfterMs: 100 });
    bench.receive("b", announce(1));
    bench.neighbour("neighbourDown", "b");
    expect(bench.wakeAt(100).lines).toEqual([]);
  });

  test("is sent at once, and those that follow soon wait for each other, if told to", () => {
    const bench = new Bench("ab", { announceEveryMs: 50 });
    bench.receive("b", PRUNE);
    expect(bench.publish("x").lines).toContain("b: announce self1");
    for (const text of "yz") expect(bench.publish(text).lines.join()).not.toContain("announce");
    expect(bench.wakeAt(50).lines).toEqual(["b: announce self2 self3"]);
    expect(bench.wakeAt(100).lines).toEqual([]);
    expect(bench.machine.deadline).toBe(Infinity);
  });

  test("from much nearer changes the tree", () => {
    const bench = new Bench("ab", { optimizeHops: 3 });
    bench.receive("b", PRUNE);
    bench.receive("b", announce(1, 2));
    expect(bench.receive("a", gossip(1, 5)).lines.slice(1)).toEqual([
      "b: announce o1",
      "b: graft",
      "a: prune",
    ]);
    expect([bench.eager, bench.lazy]).toEqual(["b", "a"]);
  });

  test("flood is bounded by count, and one neighbour's by a quarter of it", () => {
    const bench = new Bench("abcde", { maxMissing: 40 });
    const flood = (name: string, from: number): string[] => {
      return Array.from(
        { length: 15 },
        (_, i) => bench.receive(name, announce(from + i)).lines,
      ).flat();
    };
    const five = Array.from({ length: 5 }, () => "drop tooManyMissing");
    for (const [i, name] of [..."abcd"].entries()) expect(flood(name, 100 * i)).toEqual(five);
    expect(flood("e", 900)).toHaveLength(15);
    // What has come, or was given up, makes room.
    bench.receive("e", gossip(100));
    expect(bench.receive("e", announce(950)).lines).toEqual([]);
  });
});

describe("delayed announcements", () => {
  /** The lazy neighbour b is owed announcements of o1 since 0 ms, and of o2 since 100 ms. */
  function owing(): Bench {
    const config = { graftAfterMs: 500, announceEveryMs: 100, optimizeHops: 0 };
    const bench = new Bench("ab", config, "ab");
    bench.receive("b", PRUNE);
    for (const number of [1, 2]) expect(bench.receive("a", gossip(number)).lines).toHaveLength(1);
    expect(bench.wakeAt(100).lines).toEqual([]);
    return bench;
  }

  test("share a message, and leave the receiver the rest of its wait", () => {
    const bench = owing();
    expect(bench.wakeAt(250).lines).toEqual([]);
    expect(bench.machine.deadline).toBeLessThanOrEqual(375);
    expect(bench.wakeAt(375).lines).toEqual(["b: announce o1 in 125 o2 in 225"]);
    expect(bench.machine.deadline).toBe(Infinity);
    expect(owing().wakeAt(9000).lines).toEqual(["b: announce o1 in 125 o2 in 125"]);
  });

  test("omit what the peer has announced, and peers that are gone", () => {
    const [bench, deserted] = [owing(), owing()];
    bench.receive("b", announce(1));
    expect(bench.wakeAt(375).lines).toEqual(["b: announce o2 in 225"]);
    deserted.neighbour("neighbourDown", "b");
    expect(deserted.wakeAt(375).lines).toEqual([]);
  });

  test("go at once to a peer that grafts, as one range for each publisher", () => {
    const bench = owing();
    for (const number of [1, 2])
      for (const origin of "pq") bench.receive("a", gossip(number, 1, origin));
    expect(bench.receive("b", GRAFT).lines).toEqual([
      "b: announce o1 in 400 o2 in 500 p1 in 500 q1 in 500",
    ]);
  });

  test("do not delay a publication with its own timeout", () => {
    const bench = owing();
    bench.wakeAt(375);
    expect(bench.receive("a", { ...gossip(3), askAfterMs: 20 }).lines).toContain(
      "b: announce o3 in 20",
    );
  });

  test("cause a graft to the neighbour that had the payload first", () => {
    const bench = new Bench("abc");
    bench.receive("a", announce(1, 1, 200));
    bench.receive("b", announce(1, 1, 150));
    bench.receive("c", announce(1, 1, 170));
    expect(bench.wakeAt(150).lines).toEqual(["b: graft 1"]);
  });
});

describe("a neighbour", () => {
  test("that brought the payloads and is lost is replaced at once by all others, if told to", () => {
    const bench = new Bench("abc", { replaceParent: true });
    bench.receive("a", gossip(1));
    for (const name of "bc") bench.receive(name, gossip(1));
    expect(bench.lazy).toBe("bc");
    bench.receive("b", announce(2));
    expect(bench.neighbour("neighbourDown", "a").lines).toEqual([
      "b: graft",
      "c: graft",
      "b: graft 2",
    ]);
    expect([bench.eager, bench.lazy]).toEqual(["bc", ""]);
    // A neighbour that is not a parent needs no replacement.
    expect(bench.neighbour("neighbourDown", "c").lines).toEqual([]);
  });

  test("that is lost is missed by the announcements alone, in the paper", () => {
    const bench = new Bench("ab");
    bench.receive("a", gossip(1));
    bench.receive("b", gossip(1));
    bench.receive("b", announce(1));
    expect(bench.neighbour("neighbourDown", "a").lines).toEqual([]);
  });
});

describe("a graft", () => {
  test("is answered with what is kept, and makes the link eager", () => {
    const bench = new Bench("ab");
    bench.receive("b", PRUNE);
    bench.publish("x");
    const wanted = { origin: "self", epoch: 1, number: 1 };
    expect(bench.receive("b", { type: "graft", wanted, tree: "" }).lines).toEqual([
      "b: gossip self1 at 1",
    ]);
    expect(bench.lazy).toBe("");
  });

  test("for what never was, or is no longer kept, is counted", () => {
    const bench = new Bench("a", { maxKept: 2 });
    for (const text of "xyz") bench.publish(text);
    const graft = (number: number): string[] => {
      return bench.receive("a", {
        type: "graft",
        wanted: { origin: "self", epoch: 1, number },
        tree: "",
      }).lines;
    };
    expect(graft(1)).toEqual(["drop graftOfUnknown"]);
    expect(graft(99)).toEqual(["drop graftOfUnknown"]);
    expect(graft(3)).toEqual(["a: gossip self3 at 1"]);
  });
});

describe("with a tree for each origin", () => {
  const each = { trees: "each", graftAfterMs: 100 } as const;

  test("a nearer announcer becomes the parent, so the old parent is not grafted again", () => {
    const bench = new Bench("ab", { ...each, optimizeHops: 3 });
    bench.receive("b", announce(1, 2));
    expect(bench.receive("a", gossip(1, 5)).lines).toContain("a: prune of o");
    expect(bench.receive("a", announce(2, 5)).lines).toEqual([]);
    expect(bench.receive("b", gossip(1, 2)).lines).toEqual(["drop repeated"]);
  });

  test("publications of two origins at the same moment prune nothing of each other", () => {
    const bench = new Bench("ab", each);
    bench.receive("a", gossip(1, 1, "o"));
    bench.receive("b", gossip(1, 1, "p"));
    expect(bench.receive("b", gossip(1, 1, "o")).lines).toEqual(["drop repeated", "b: prune of o"]);
    expect(bench.receive("a", gossip(1, 1, "p")).lines).toEqual(["drop repeated", "a: prune of p"]);
    expect(bench.receive("a", gossip(2, 1, "o")).lines).toEqual([
      "delivered t o2 at 1",
      "b: announce o2",
    ]);
    expect(bench.receive("b", gossip(2, 1, "p")).lines).toEqual([
      "delivered t p2 at 1",
      "a: announce p2",
    ]);
    expect([bench.eager, bench.lazy]).toEqual(["ab", ""]);
  });

  test("a parent cannot be lost to a payload that is late, nor to a prune that crossed one", () => {
    const bench = new Bench("ab", each);
    bench.receive("a", gossip(1));
    bench.receive("b", gossip(2));
    expect(bench.receive("b", gossip(1)).lines).toEqual(["drop repeated"]);
    expect(bench.receive("b", { type: "prune", tree: "o" }).lines).toEqual(["b: graft of o"]);
    expect(bench.receive("a", gossip(2)).lines).toEqual(["drop repeated", "a: prune of o"]);
    // It was on its way when the prune was sent, and came first.
    expect(bench.receive("a", gossip(3)).lines).toContain("a: graft of o");
  });

  test("a parent that is lost while copies are on their way is replaced by the next that brings one", () => {
    const bench = new Bench("abc", each);
    bench.receive("a", gossip(1));
    bench.neighbour("neighbourDown", "a");
    bench.receive("b", gossip(1));
    bench.receive("c", gossip(1));
    expect([bench.eager, bench.lazy]).toEqual(["b", "c"]);
  });

  describe("a subtree that is cut off", () => {
    const cutOff: PlumtreeMessage = { type: "graft", wanted: undefined, tree: "o" };

    /** In the tree of o, a is the parent, b is lazy, and c is a child. */
    function inTree(): Bench {
      const bench = new Bench("abc", { ...each, replaceParent: true });
      for (const name of "ab") bench.receive(name, gossip(1));
      return bench;
    }

    test("is told so by the node that has lost its parent", () => {
      expect(inTree().neighbour("neighbourDown", "a").lines).toEqual([
        "b: graft of o",
        "c: graft of o",
      ]);
    });

    test("makes all its links eager, once for each publication", () => {
      const bench = inTree();
      expect(bench.receive("c", cutOff).lines).toEqual([]);
      expect(bench.receive("a", cutOff).lines).toEqual(["b: graft of o", "c: graft of o"]);
      expect(bench.lazy).toBe("");
      expect(bench.receive("a", cutOff).lines).toEqual([]);
    });

    test("keeps a parent whose backlog is arriving", () => {
      const bench = inTree();
      bench.receive("a", { type: "checkpoint", ticket: 1, pauseMs: 2000 });
      expect(bench.receive("a", cutOff).lines).toEqual([]);
    });

    test("no longer borrows the tree", () => {
      const bench = inTree();
      bench.receive("a", cutOff);
      expect(bench.publish("x").lines).toContain("a: gossip self1 at 1");
    });
  });

  test("what a parent announces is asked for at once: no payload of it is on its way", () => {
    const bench = new Bench("ab", each);
    bench.receive("a", gossip(1));
    expect(bench.receive("b", announce(2)).lines).toEqual([]);
    expect(bench.receive("a", announce(3)).lines).toEqual(["a: graft 3 of o"]);
  });

  test("a node that publishes now and then uses the tree of one that publishes often", () => {
    const bench = new Bench("ab", each);
    bench.receive("a", gossip(1));
    bench.receive("b", gossip(1));
    for (let i = 1; i <= 8; i++) {
      const sent = [`a: gossip self${i} at 1 of o`, `b: announce self${i}`];
      expect(bench.publish("x").lines.slice(1)).toEqual(sent);
    }
    expect(bench.publish("x").lines.slice(1)).toEqual([
      "a: gossip self9 at 1",
      "b: gossip self9 at 1",
    ]);
    // Only its owner's publications change a tree.
    bench.receive("a", gossip(1, 1, "p", "o"));
    expect(bench.receive("b", gossip(1, 1, "p", "o")).lines).toEqual(["drop repeated"]);
  });

  test("a tree that only fetched publications have used is not borrowed", () => {
    const bench = new Bench("ab", each);
    for (const name of "ab") bench.receive(name, { ...gossip(1), ageMs: 16 });
    expect(bench.publish("x").lines.slice(1)).toEqual([
      "a: gossip self1 at 1",
      "b: gossip self1 at 1",
    ]);
  });

  test("a prune or graft that names no tree applies to all trees", () => {
    const bench = new Bench("ab", each);
    bench.receive("a", gossip(1, 1, "o"));
    bench.receive("a", gossip(1, 1, "p"));
    bench.receive("b", PRUNE);
    expect(bench.lazy).toBe("b");
    bench.receive("b", GRAFT);
    expect(bench.lazy).toBe("");
  });
});

test("a neighbour that comes back begins as eager", () => {
  const bench = new Bench("ab");
  bench.receive("b", PRUNE);
  bench.neighbour("neighbourDown", "b");
  bench.neighbour("neighbourUp", "b");
  expect([bench.eager, bench.lazy]).toEqual(["ab", ""]);
});

test("what is kept is bounded by bytes, too", () => {
  const bench = new Bench("a", { maxKeptBytes: 1024 });
  for (let i = 0; i < 10; i++) bench.publish("x".repeat(300));
  const answers = Array.from({ length: 10 }, (_, i) => {
    const wanted = { origin: "self", epoch: 1, number: i + 1 };
    return bench.receive("a", { type: "graft", wanted, tree: "" }).lines.join("");
  });
  expect(answers.filter((answer) => answer.includes("gossip"))).toHaveLength(2);
});

test("every message reads as it was written", () => {
  const id = { origin: "o", epoch: 7, number: 8 };
  const messages: PlumtreeMessage[] = [
    gossip(3),
    {
      type: "announce",
      announcements: [{ ...id, hops: 3, tree: "x", isLate: true, askAfterMs: 70, more: 3 }],
    },
    { type: "graft", wanted: id, tree: "x" },
    GRAFT,
    PRUNE,
  ];
  for (const message of messages) {
    const type = PLUMTREE_MESSAGES.find((one) => one.type === message.type) ?? GOSSIP;
    const bytes = encode(type, message);
    expect(bytes.length).toBe(type.sizeOf(message));
    expect(type.decode(bytes, type.prefix.length, bytes.length)).toEqual(message);
  }
});

test("impossible options are refused by name", () => {
  expect(() => new Bench("", { graftAfterMs: 0 })).toThrow(/graftAfterMs/);
  expect(() => new Bench("", { announceEveryMs: 2000 })).toThrow(/announceEveryMs/);
});
