/** The aggregate relay of one node. The test plays the application and the peers. */
import { describe, expect, test } from "vitest";
import { entryOf, Scripted } from "../../core/composition/test/scripted.ts";
import { encode, NEVER, NO_CHANNELS, NO_PEER, RecordedEffects } from "../../core/kernel/index.ts";
import type { Instant, Message, Rng, TenantInput } from "../../core/kernel/index.ts";
import { MAX_AGGREGATES, resolveAveragingConfig } from "../aggregation/protocol/index.ts";
import type { AveragingCommand } from "../aggregation/protocol/index.ts";
import type { Exchange } from "../aggregation/protocol/wire.ts";
import { View } from "../overlay/view.ts";
import { AggregateRelay } from "./aggregate-relay.ts";
import type { AggregateRelayEvent } from "./aggregate-relay.ts";
import { enveloped } from "./wire.ts";
import type { AggregateMessage } from "./wire.ts";

const CONFIG = resolveAveragingConfig({ cycles: 6 });
const EPOCH_MS = CONFIG.cycles * CONFIG.intervalMs;
/** A first cycle begins after 2 ms, and a referral is always preferred to the view. */
const RNG: Rng = { below: (bound) => 1 % bound, unit: () => 0.5, fork: () => RNG };

/** Its peers are named by letters, and its usual aggregate is `load`. */
class Relay extends Scripted<AggregateRelay> {
  override rng = RNG;
  protected override channels = NO_CHANNELS;
  protected override carrier = "datagram" as const;

  constructor(neighbours = "a", name = "me") {
    super();
    const view = new View(20, this.peers);
    for (const neighbour of neighbours) view.add(this.peer(neighbour));
    this.machine = new AggregateRelay({
      self: entryOf(name),
      peers: this.peers,
      view,
      config: CONFIG,
    });
  }

  open(aggregate = "load", onDemand = false): this {
    return this.command({
      type: "contribute",
      aggregate,
      value: 10,
      ...(onDemand && { onDemand }),
    });
  }

  close(aggregate = "load"): this {
    return this.command({ type: "withdraw", aggregate });
  }

  wake(aggregate = "load"): this {
    return this.receive("a", { type: "wake", aggregate });
  }

  receivers(type: AggregateMessage["type"]): string {
    return this.log
      .sent(type)
      .map(({ to }) => to)
      .join("");
  }

  reports(type: AggregateRelayEvent["event"]["type"]) {
    const events = this.log.eventsOf("aggregateRelay") as AggregateRelayEvent[];
    return events.map(({ event }) => event).filter((event) => event.type === type);
  }
}

/** The first request of another node, whose value is 10. */
const request = (): Exchange => new Relay().open().run(2).log.sent("exchange")[0]!;

describe("waking", () => {
  test("a node that has heard of no aggregate sets no timer", () => {
    expect(new Relay().machine.deadline).toBe(NEVER);
  });

  test("an aggregate that begins to run wakes eight peers, once", () => {
    const node = new Relay("abcdefghijk")
      .open()
      .open()
      .command({ type: "want", aggregate: "load" });
    expect(node.log.sent("wake").map(({ aggregate }) => aggregate)).toEqual(Array(8).fill("load"));
    expect(new Relay().open().receivers("wake")).toBe("a");
  });

  test("an aggregate on demand sleeps until a result is wanted", () => {
    const node = new Relay().open("load", true);
    expect([node.receivers("wake"), node.machine.deadline]).toEqual(["", NEVER]);
    expect(node.command({ type: "want", aggregate: "load" }).receivers("wake")).toBe("a");
    expect(node.run(2).log.sent("exchange")).toMatchObject([{ mean: 10, weight: 1 }]);
  });

  test("a wake is forwarded once, and not to its sender", () => {
    expect([...new Relay("abc").wake().wake().receivers("wake")].sort()).toEqual(["b", "c"]);
  });

  test("a woken node takes part without a value, falls asleep, and can be woken again", () => {
    const node = new Relay("ab").wake();
    expect(node.run(2).log.sent("exchange")).toMatchObject([{ aggregate: "load", weight: 0 }]);
    expect(node.run(4 * EPOCH_MS).machine.deadline).toBe(NEVER);
    expect(node.clear().wake().receivers("wake")).toBe("b");
  });

  test("a wake does not erase the application's value", () => {
    expect(new Relay().open("load", true).wake().run(2).log.sent("exchange")).toMatchObject([
      { mean: 10 },
    ]);
  });

  test("a node that has missed the wake takes part from the first request", () => {
    expect(new Relay().receive("b", request()).log.sent("change")).toMatchObject([
      { to: "b", mean: -5, weight: -0.5 },
    ]);
  });
});

describe("the application", () => {
  test("is asked for values, and gets results from the second epoch on", () => {
    const node = new Relay("").open().run(EPOCH_MS + 2);
    expect(node.reports("valueWanted")).toContainEqual({ type: "valueWanted", aggregate: "load" });
    expect(node.reports("aggregated")).toEqual([]);
    expect(node.run(5 * EPOCH_MS).reports("aggregated")).toMatchObject(
      Array.from({ length: 5 }, () => ({ result: { mean: 10 } })),
    );
  });

  test("shares its value with a partner that answers", () => {
    const node = new Relay().open().run(2);
    const [change] = new Relay().receive("b", node.log.sent("exchange")[0]!).log.sent("change");
    node.clear().receive("a", change!).run(CONFIG.intervalMs);
    expect(node.log.sent("exchange")).toMatchObject([{ mean: 5, weight: 0.5 }]);
  });

  test("can close an aggregate in the middle of an epoch, which keeps its share until the end", () => {
    const node = new Relay("").open().run(100).close();
    node.receive("b", { ...request(), mean: 4, square: 16, least: 4, most: 4 });
    expect(node.log.sent("change")).toMatchObject([{ mean: 3, weight: 0 }]);
  });

  test("adds no value to the later epochs of a closed aggregate, which then sleeps", () => {
    const node = new Relay()
      .open()
      .run(100)
      .close()
      .run(4 * EPOCH_MS);
    expect(node.machine.deadline).toBe(NEVER);
    expect(node.clear().wake().run(2).log.sent("exchange")).toMatchObject([{ weight: 0 }]);
  });
});

describe("referrals", () => {
  test("each requester is referred to the previous one, and the first to itself", () => {
    const node = new Relay();
    for (const name of "xyz") node.receive(name, request());
    expect(node.log.sent("referral")).toMatchObject([
      { to: "x", peer: entryOf("x") },
      { to: "y", peer: entryOf("x") },
      { to: "z", peer: entryOf("y") },
    ]);
  });

  test("an answer gets no referral, and opens no aggregate", () => {
    const node = new Relay().receive("a", { ...request(), type: "change" });
    expect([node.log.sent("referral"), node.machine.averaging.aggregates]).toEqual([[], []]);
  });

  test.for([
    ["x", "datagram", "x"],
    ["x", "link", "a"],
    ["me", "datagram", "a"],
  ] as const)("after referrals to %s in a %s, the partner is %s", ([name, carrier, partner]) => {
    const node = new Relay();
    for (let i = 0; i < 3; i++)
      node.receive("a", { type: "referral", peer: entryOf(name) }, carrier);
    node.open().run(2);
    expect([node.receivers("wake"), node.receivers("exchange")]).toEqual(["a", partner]);
  });
});

describe("partners without UDP", () => {
  const answer = { type: "referral", peer: entryOf("r") } as const;
  const walk = (origin: string, hops: number) => ({ ...answer, peer: entryOf(origin), hops });

  /** Walks have ended at these nodes. With `RNG`, the node always chooses the second partner. */
  function withPartners(ends = ""): Relay {
    const node = new Relay();
    for (const end of ends) node.receive(end, walk("me", 0), "link");
    return node;
  }

  /** The walks that start while the node gets an answer on a link twice a second. */
  function walksIn(node: Relay, seconds: number): number {
    for (let i = 0; i < 2 * seconds; i++) node.receive("a", answer, "link").run(500);
    return node.log.sent("referral").length;
  }

  test("an answer on a link starts a walk", () => {
    expect(withPartners().receive("a", answer, "link").log.sent("referral")).toEqual([
      { ...walk("me", 32), to: "a" },
    ]);
  });

  test("a node starts a walk every second until it has four partners, and then every ten", () => {
    expect([walksIn(withPartners("wxy"), 20), walksIn(withPartners("wxyz"), 20)]).toEqual([20, 2]);
  });

  test("an answer in a datagram ends the walks, and the use of their partners", () => {
    const node = withPartners("wxyz").receive("a", answer);
    expect(walksIn(node, 2)).toBe(0);
    expect(node.open().run(2).receivers("exchange")).toBe("a");
  });

  test("any node forwards a walk, also to its partners, and the last node answers the origin", () => {
    const after = (node: Relay, hops: number) =>
      node.receive("b", walk("o", hops), "link").log.sent("referral");
    expect(after(new Relay(), 2)).toEqual([{ ...walk("o", 1), to: "a" }]);
    expect(after(withPartners("wx"), 9)).toEqual([{ ...walk("o", 8), to: "x" }]);
    expect(after(new Relay(), 1)).toEqual([{ ...walk("o", 0), to: "o" }]);
  });

  test("the last four hops of a walk use only the view", () => {
    const node = withPartners("wx");
    for (const hops of [6, 5]) node.receive("b", walk("o", hops), "link");
    expect(node.receivers("referral")).toBe("xa");
  });

  test("a walk does not end at its origin", () => {
    expect(withPartners().receive("b", walk("me", 1), "link").log.sent("referral")).toEqual([
      { ...walk("me", 1), to: "a" },
    ]);
  });

  test("the ends of the latest four walks are the partners", () => {
    expect(withPartners("wxyz").open().run(2).receivers("exchange")).toBe("x");
    expect(withPartners("wxyzv").open().run(2).receivers("exchange")).toBe("y");
  });

  test("the end of another node's walk is no partner", () => {
    const node = withPartners("w").receive("x", walk("o", 0), "link");
    expect(node.open().run(2).receivers("exchange")).toBe("a");
  });

  test("a partner is dropped after two seconds without an answer", () => {
    const node = withPartners("wxyz").open().run(1000).receive("x", answer, "link").run(2000);
    expect(node.receivers("exchange")).toBe("x".repeat(15));
    expect(node.clear().run(200).receivers("exchange")).toBe("y");
  });
});

describe("a node with 64 aggregates", () => {
  /** The application has `own` open on demand, and the node relays the running aggregates 1 to 63. */
  function full() {
    const node = new Relay("ab").open("own", true);
    for (let i = 1; i < MAX_AGGREGATES; i++) node.wake(`${i}`);
    expect(node.reports("aggregateSkipped")).toEqual([]);
    const names = [...node.machine.averaging.aggregates, "load"];
    const missing = () => names.filter((name) => !node.machine.averaging.aggregates.includes(name));
    return { node: node.clear(), missing };
  }

  test("counts the aggregates that it relays as used, until they sleep", () => {
    const { node } = full();
    expect(node.machine.used).toBe(64);
    expect(node.run(4 * EPOCH_MS).machine.used).toBe(1);
  });

  test("reports the wake of another aggregate, and does not forward it", () => {
    const { node, missing } = full();
    expect(node.wake("1").wake().reports("aggregateSkipped")).toMatchObject([
      { aggregate: "load" },
    ]);
    expect([missing(), node.log.sent("wake")]).toEqual([["load"], []]);
  });

  test("answers a request for another aggregate only with a referral", () => {
    const node = full().node.receive("b", request());
    expect([node.receivers("referral"), node.log.sent("absent"), node.log.sent("change")]).toEqual([
      "b",
      [],
      [],
    ]);
  });

  test("silently replaces an aggregate that is closed and asleep", () => {
    const { node, missing } = full();
    expect(node.close("own").wake().reports("aggregateSkipped")).toEqual([]);
    expect([missing(), node.receivers("wake")]).toEqual([["own"], "b"]);
  });

  test("gives up the newest aggregate of others for the application's, and reports that", () => {
    const { node, missing } = full();
    node.command({ type: "want", aggregate: "63" });
    expect(node.open().reports("aggregateSkipped")).toMatchObject([{ aggregate: "63" }]);
    expect(missing()).toEqual(["63"]);
  });

  test("gives up a sleeping aggregate before a running aggregate", () => {
    const { node, missing } = full();
    expect(
      node
        .run(4 * EPOCH_MS)
        .wake("63")
        .open()
        .reports("aggregateSkipped"),
    ).toEqual([]);
    expect(missing()).toEqual(["62"]);
  });
});

describe("on the wire", () => {
  function wrapped(name: string, neighbours: string) {
    const { machine, peers } = new Relay(neighbours, name);
    const tenant = enveloped(machine, { name, peers, datagramBytes: 1200 });
    const handle = (input: TenantInput<Message, AveragingCommand>) => {
      const effects = new RecordedEffects();
      tenant.handle(input, 0 as Instant, RNG, effects);
      return effects.take().filter((effect) => effect.type === "send");
    };
    return { tenant, handle };
  }

  test("a datagram names its receiver and its sender", () => {
    const [a, b] = [wrapped("a", "b"), wrapped("b", "ac")];
    const [datagram] = a.handle({ type: "command", command: { type: "want", aggregate: "load" } });
    expect([a, b].map(({ tenant }) => tenant.isForAnother?.(datagram!.message))).toEqual([
      true,
      false,
    ]);
    const forwarded = b.handle({
      type: "message",
      message: datagram!.second!,
      from: entryOf("a").address,
      peer: NO_PEER,
      carrier: "datagram",
    });
    expect(forwarded).toMatchObject([{ second: { sender: "b", message: { type: "wake" } } }]);
    expect(b.tenant.deadline).toBe(2);
  });

  test("the relay claims only its envelopes, so that a program can run Averaging too", () => {
    expect(wrapped("a", "").tenant.wire.messages.map(({ type }) => type)).toEqual([
      "named",
      "addressee",
    ]);
  });

  test.for<[AggregateMessage, number]>([
    [{ type: "wake", aggregate: "x".repeat(64) }, 0x30],
    [{ type: "referral", peer: entryOf("a") }, 0x31],
    [{ type: "referral", peer: entryOf("a"), hops: 0 }, 0x31],
  ])("message %# keeps its prefix, and is decoded", ([message, kind]) => {
    const codec = new Relay().machine.wire.messages.find(({ type }) => type === message.type)!;
    const bytes = encode(codec, message);
    expect([...bytes.subarray(0, 3)]).toEqual([0x08, 0x63, kind]);
    expect(codec.decode(bytes, 3, bytes.length)).toEqual(message);
  });
});
