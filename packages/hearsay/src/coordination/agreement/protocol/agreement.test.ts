import { expect, test } from "vitest";
import { Scripted } from "../../../core/composition/test/scripted.ts";
import { NEVER, NO_PEER } from "../../../core/kernel/index.ts";
import type { Address, Instant, PeerId, Peers } from "../../../core/kernel/index.ts";
import { AgreementProtocol } from "./agreement.ts";
import { MAP_RING_PREFIX, NO_POSITION, setRecord } from "./replicated-state.ts";
import { voterFileOf } from "./consensus/vote-file.ts";
import type { AgreementEvent, OpenRingCommand } from "./events.ts";
import { takenTick } from "./grants/tick-memory.ts";
import { LedRing, SAMPLE_RECORD } from "./test/led-ring.ts";
import type { AgreementMessage, RingAnnouncement } from "./wire.ts";

const RING = `${MAP_RING_PREFIX}map`;
const [B, C] = [2, 3] as [PeerId, PeerId];
const PEERS = {
  has: () => true,
  understands: () => true,
  addressOf: String,
  nameOf: (peer: PeerId) => " abc"[peer],
} as unknown as Peers;
const POSITION = new LedRing().replicated.position;

/** The protocol of node a, with the members b and c. It has started 20 seconds ago. */
class Harness extends Scripted<AgreementProtocol, AgreementEvent, number> {
  constructor() {
    super(
      () =>
        new AgreementProtocol({
          name: "a",
          address: "1" as Address,
          peers: PEERS,
          probeIntervalMs: 1000,
        }),
    );
    this.at(20_000).up(B, C);
  }

  /** The messages of the latest step to b. */
  get toB(): AgreementMessage[] {
    return this.effectsOf("post").flatMap(({ peer, message }) => (peer === B ? [message] : []));
  }

  get expectsB(): boolean | undefined {
    return this.history.effectsOf("expect").findLast(({ peer }) => peer === B)?.isExpected;
  }

  at(ms: number): this {
    return this.pause(ms - this.now);
  }

  hear(message: AgreementMessage, peer = B): this {
    return this.receive(peer, message);
  }

  open(more: Partial<OpenRingCommand> = {}) {
    return this.command({
      type: "open",
      ring: RING,
      rule: "majority",
      isEligible: true,
      weight: 1,
      wallMs: 0,
      isDormant: false,
      hasDisk: true,
      saved: undefined,
      ...more,
    });
  }

  ask(position = NO_POSITION, term = 0) {
    return this.hear({
      type: "canvass",
      ring: RING,
      rule: "majority",
      attempt: 1,
      term,
      position,
    });
  }

  announce(more: Partial<RingAnnouncement> = {}) {
    return this.hear(new LedRing().announcement({ ring: RING, ...more }));
  }
}

/** The vote file of a, with one record and these voters. */
function fileOf(names: string): Uint8Array {
  const { ring, replicated } = new LedRing("majority", names);
  for (const { process } of replicated.members) Object.assign(process!, { hasDisk: true });
  setRecord(replicated, SAMPLE_RECORD);
  return voterFileOf({ ...ring, name: RING });
}

function storing(names: string): Harness {
  const node = new Harness();
  node.command({ type: "stored", ring: RING, bytes: fileOf(names) });
  return node;
}

function restarted(): Harness {
  const node = storing("abc");
  node.open({ saved: fileOf("abc") });
  return node;
}

test("a node outside a ring names the ring's leader and voters until the ring ends", () => {
  const node = new Harness();
  node.announce({ historyId: 7, term: 3, witnesses: ["b", "c"], processes: ["pb", "pc"] });
  node.down(B, "left");
  expect(node.ask().toB).toMatchObject([
    {
      rule: "",
      attempt: 1,
      leaderName: "b",
      witnesses: ["c"],
      processes: ["pc"],
      announcedIn: { historyId: 7, term: 3 },
      isStarting: false,
    },
  ]);
  node.announce({ hasEnded: true });
  expect(node.history.eventsOf("ringAsked")).toHaveLength(2);
  expect(node.ask().toB).toMatchObject([{ leaderName: "", witnesses: [] }]);
});

test("a young process answers that it may still open the ring", () => {
  const node = new Harness();
  node.start();
  expect(node.ask().toB).toMatchObject([{ isStarting: true }]);
});

test("a message outside a session is dropped", () => {
  expect(new Harness().receive(B, { type: "dismiss", id: 1, name: "d" }, "link").toB).toEqual([]);
});

test("no map is bootstrapped while the vote files are being read", () => {
  const node = new Harness();
  node.command({ type: "readingVotes", isReading: true });
  expect([node.ask().toB, node.ask(POSITION).toB]).toMatchObject([[], [{ isStarting: true }]]);
  node.command({ type: "readingVotes", isReading: false });
  expect(node.ask().toB).toHaveLength(1);
});

test("the replicated state of a crashed process makes candidates wait, until it is discarded", () => {
  const node = storing("abc");
  expect([node.ask().toB, node.ask(POSITION).toB]).toMatchObject([
    [{ attempt: 0, offline: { name: "a", position: POSITION } }],
    [{ isStarting: true }],
  ]);
  node.command({ type: "discard", ring: RING });
  expect(node.ask().toB).toMatchObject([{ attempt: 1, isStarting: false }]);
});

test("a node passes on the most advanced crashed state, until the ring has a leader", () => {
  const node = new Harness();
  node.open({ hasDisk: false });
  for (const version of [1, 3, 2])
    node.hear(
      new LedRing().status("b", {
        ring: RING,
        attempt: 0,
        offline: { name: "b", rule: "majority", position: { ...POSITION, version } },
      }),
    );
  expect(node.ask().toB).toMatchObject([{ offline: { position: { version: 3 } } }]);
  node.announce();
  expect(node.ask().toB).toMatchObject([{ offline: undefined }]);
});

test("a file that is read after its ring was opened is outdated", () => {
  const node = restarted();
  node.command({ type: "stored", ring: RING, bytes: fileOf("abc") });
  expect(node.machine.hasCrashedLedger(RING)).toBe(false);
});

test("a vote for an outdated candidate carries the stored records, unless the ring has been opened", () => {
  const node = storing("bc");
  node.command({ type: "lent", ring: RING });
  expect(node.ask(NO_POSITION, 2).toB).toEqual([]);
  const read = {
    ...node.history.eventsOf("votesNeeded")[0]!,
    type: "votesRead",
    bytes: fileOf("bc"),
  } as const;
  expect(node.command(read).toB).toMatchObject([{ term: 1, copy: { records: [SAMPLE_RECORD] } }]);
  node.open();
  expect(node.command(read).toB).toEqual([]);
});

test("announced successors are reported for storage, and outlast the opening of an older file", () => {
  const node = storing("bc");
  const successors = { term: 2, names: ["d"] };
  node.announce({ witnesses: ["d"], processes: [""] });
  expect(node.history.eventsOf("ringContinued")).toMatchObject([{ successors }]);
  node.open({ saved: fileOf("bc") });
  expect(node.ask().toB).toMatchObject([{ copy: { successors } }]);
});

test("a node with a failing disk does not vote, and lets no candidate pass over its replicated state", () => {
  const node = restarted();
  node.command({ type: "saveFailed", ring: RING });
  expect([
    node.ask().toB,
    node.ask({ ...POSITION, term: 0 }).toB,
    node.ask(POSITION, 2).toB,
  ]).toMatchObject([[], [], [{ isVote: false, isStarting: true }]]);
});

test.for(["saved", "saveFailed"] as const)(
  "a closing ring waits for its last write, and keeps its copy: %s",
  (type) => {
    const node = restarted();
    node.ask(POSITION, 2);
    node.command({ type: "close", ring: RING });
    expect([node.history.eventsOf("ringLeft"), node.machine.deadline]).toEqual([[], NEVER]);
    expect(node.ask().toB).toMatchObject([{ copy: { position: POSITION } }]);
    node.command({ type, ring: RING, count: 1 });
    expect([node.history.eventsOf("ringLeft"), node.machine.ring(RING)]).toMatchObject([
      [{ wasAwake: true }],
      undefined,
    ]);
    expect(node.ask().toB).toMatchObject([{ copy: { position: POSITION } }]);
  },
);

test.for(["nothing", "a state", "a leader", "a candidate"])(
  "a dormant ring wakes only if it is in use: it finds %s",
  (sign) => {
    const node = new Harness();
    if (sign === "a leader") node.announce();
    node.open({ isDormant: true, saved: sign === "a state" ? fileOf("abc") : undefined });
    if (sign === "a candidate") node.ask();
    expect(node.machine.ring(RING)?.isDormant).toBe(sign === "nothing");
  },
);

test("a ring that is opened with another policy starts again", () => {
  const node = restarted();
  expect(node.open({ rule: "all" }).toB).toMatchObject([{ rule: "all", position: NO_POSITION }]);
});

test("a candidate asks a replaced process again", () => {
  expect(restarted().sessionDown(B, "replaced").toB).toMatchObject([{ type: "canvass" }]);
});

test("a follower keeps its link to the leader until the session ends", () => {
  const node = restarted();
  node.announce();
  expect(node.expectsB).toBe(true);
  node.sessionDown(B, "refused");
  expect([node.expectsB, node.machine.cluster.is("b", "gone")]).toEqual([false, true]);
  node.ask();
  expect(node.machine.cluster.is("b", "gone")).toBe(false);
});

test.for<[string, (node: Harness) => unknown]>([
  ["answers", (node) => node.hear({ type: "dismissed", id: 1, isKnown: false }).toB],
  ["dies", (node) => node.down(B).toB],
  ["loses its session", (node) => node.sessionDown(B, "refused").toB],
])("forceLeave of an unknown name completes once, when the last member %s", ([, act]) => {
  const node = new Harness();
  expect(node.command({ type: "dismiss", id: 1, name: "d" }).toB).toMatchObject([{ name: "d" }]);
  node.hear({ type: "dismissed", id: 1, isKnown: false }, C);
  expect(node.history.events).toEqual([]);
  act(node);
  act(node);
  expect(node.history.events).toEqual([{ type: "memberDismissed", id: 1, isKnown: false }]);
});

test.for([
  ["c", true],
  ["witness", true],
  ["a", false],
  ["d", false],
] as const)(
  "forceLeave of %s completes at once, because the name is another voter's: %s",
  ([name, isKnown]) => {
    const node = restarted();
    node.announce({ witnesses: ["witness"] });
    node.command({ type: "dismiss", id: 1, name });
    expect(node.history.eventsOf("memberDismissed").length > 0).toBe(isKnown);
    expect(node.hear({ type: "dismiss", id: 2, name }).toB).toEqual([
      { type: "dismissed", id: 2, isKnown },
    ]);
  },
);

test("a notice is acknowledged, invites a standby, and makes an open ring ask the leader", () => {
  const node = new Harness();
  const notice = {
    ...new LedRing().announcement({ ring: RING, wantsVoters: true }),
    leaderName: "b",
    serial: 1,
  };
  expect(node.hear({ type: "notice", id: 1, reach: 0, notice }).toB).toMatchObject([
    { type: "noticed" },
  ]);
  expect(node.history.events).toMatchObject([{ type: "ringAsked" }, { type: "standbyWanted" }]);
  node.open();
  expect(node.hear({ type: "notice", id: 2, reach: 0, notice }).toB.at(-1)).toMatchObject({
    type: "canvass",
    attempt: 0,
  });
});

/** A newcomer whose bootstrap has failed three times. Both members name these witnesses. */
function bootstrapping(witnesses: string[], node = new Harness()) {
  node.open({ hasDisk: false });
  const ring = node.machine.ring(RING)!;
  for (let i = 0; i < 10 && ring.failures < 3; i++) {
    node.wakeAt(node.machine.deadline);
    const status = new LedRing().status("b", {
      ring: RING,
      rule: "",
      position: NO_POSITION,
      attempt: ring.attempts,
      witnesses,
    });
    for (const peer of [B, C]) node.hear(status, peer);
  }
  return { node, ring };
}

test("forceLeave ends the wait for a missing witness", () => {
  const { node, ring } = bootstrapping(["d"]);
  expect(node.machine.haltOf(ring, NEVER).missing).toEqual(["d"]);
  node.command({ type: "dismiss", id: 1, name: "d" });
  expect([
    ring.awaited,
    node.machine.cluster.is("d", "dismissed"),
    node.history.eventsOf("memberDismissed"),
  ]).toMatchObject([undefined, true, [{ isKnown: true }]]);
});

test("a list from discovery brings forward an election that has waited for it", () => {
  const node = new Harness();
  node.command({ type: "listed", listing: undefined });
  bootstrapping([], node);
  const { deadline } = node.machine;
  const asOf = 0 as Instant;
  node.command({
    type: "listed",
    listing: { askedAt: asOf, asOf, hasSelf: true, addresses: [], refusing: [], overdue: [] },
  });
  expect(node.machine.deadline).toBeLessThan(deadline);
});

test("evidence of an exit brings forward a failed election", () => {
  const { node } = bootstrapping(["d"]);
  const { deadline } = node.machine;
  node.signal("processExited", C, { process: "c" });
  expect(node.machine.deadline).toBeLessThan(deadline);
  expect(node.machine.cluster.is("c", "gone")).toBe(true);
});

test("finding and losing a leader are each reported", () => {
  const node = restarted();
  node.announce();
  node.down(B);
  expect(node.history.eventsOf("ringChanged")).toHaveLength(3);
});

test("a node that is paused beyond its lease loses its lock at the next input", () => {
  const node = new Harness();
  for (const peer of [B, C]) node.down(peer, "left");
  node.open({ hasDisk: false });
  node.command({ type: "claim", ring: RING, claim: new LedRing().claim("a", "lock:x") });
  for (let ms = 21_000; ms <= 40_000; ms += 500) node.wakeAt(ms);
  expect([
    node.history.eventsOf("claimGranted").length,
    node.history.eventsOf("claimEnded"),
    node.machine.ring(RING)?.term,
  ]).toEqual([1, [], 1]);
  expect([40_000, 45_000].map((ms) => node.machine.mayAct(RING, ms as Instant))).toEqual([
    true,
    false,
  ]);
  node.wakeAt(45_000);
  expect(node.history.eventsOf("claimEnded")).toMatchObject([{ why: "leaseEnded" }]);
});

test("a ring can be opened again while its last write is in flight", () => {
  const node = restarted();
  node.ask(POSITION, 2);
  node.command({ type: "close", ring: RING });
  expect(node.open({ saved: fileOf("abc") }).toB).toMatchObject([{ type: "canvass" }]);
});

test("a node that has closed the ring, or whose disk fails, tells a leader that publishes to it", () => {
  const failing = restarted();
  failing.command({ type: "saveFailed", ring: RING });
  for (const node of [new Harness(), failing])
    expect(
      node.hear({ type: "publish", ring: RING, term: 1, change: new LedRing().change() }).toB,
    ).toMatchObject([{ rule: "" }]);
});

test("an announcement invites a standby only if its leader wants voters", () => {
  const node = new Harness();
  for (const wants of [false, true]) node.announce({ wantsVoters: wants });
  expect(node.history.eventsOf("standbyWanted")).toHaveLength(1);
});

/** Node a has the address 1, and has just met its first member. */
function withSeeds(...addresses: string[]): Harness {
  const node = new Harness();
  node.command({ type: "seeds", addresses: addresses as Address[] });
  node.up(B);
  return node;
}

/** Runs the timers until a time. Both members answer each poll as nodes that have just started. */
function runUntil(node: Harness, ms: number): string[] {
  const lines: string[] = [];
  while (node.machine.deadline <= ms) {
    const at = Math.max(20_000, node.machine.deadline);
    node.wakeAt(at);
    for (let ring; (ring = node.machine.ring(RING))?.role.election?.pending.size;) {
      const closed = { ring: RING, rule: "", position: NO_POSITION, term: 0, isStarting: true };
      const status = new LedRing().status("b", { ...closed, attempt: ring.attempts });
      for (const peer of [B, C]) node.hear(status, peer);
    }
    if (node.takeOnly("seedCallDue").events.length > 0) lines.push(`call ${at}`);
  }
  return lines;
}

const roleOf = (node: Harness) => node.machine.ring(RING)?.role.type;

test("a node with seeds bootstraps a ring 5 s after its first member, and then calls every 2 s", () => {
  const node = withSeeds("1", "2");
  node.open({ hasDisk: false });
  expect(runUntil(node, 24_999)).toEqual([]);
  expect(roleOf(node)).toBe("leaderless");
  expect(runUntil(node, 30_000)).toEqual(["call 25000", "call 27000", "call 29000"]);
  expect(roleOf(node)).toBe("leader");
  node.command({ type: "close", ring: RING });
  runUntil(node, 60_000);
  expect(node.machine.deadline).toBe(NEVER);
});

test("a node without seeds neither waits nor calls", () => {
  const node = new Harness();
  node.open({ hasDisk: false });
  expect(runUntil(node, 22_000)).toEqual([]);
  expect(roleOf(node)).toBe("leader");
});

test("a ring that silent seeds block calls them, and starts as soon as one refuses", () => {
  const node = withSeeds("7", "8", "9");
  node.open({ hasDisk: false });
  expect(runUntil(node, 28_000)).toEqual(
    [20_000, 22_000, 24_000, 26_000, 28_000].map((ms) => `call ${ms}`),
  );
  const halt = node.machine.haltOf(node.machine.ring(RING)!, NEVER);
  expect(`${halt.words}. ${halt.cure}`).toMatch(/addresses 7, 8, 9.*retired/u);
  node.at(28_000).signal("dialEnded", NO_PEER, { address: "8", isSilent: false });
  runUntil(node, 28_100);
  expect(roleOf(node)).toBe("leader");
});

test.for([24_999, 25_000])("a node counts as starting until its wait has ended: %i ms", (ms) => {
  expect(withSeeds("2").at(ms).ask().toB).toMatchObject([{ isStarting: ms < 25_000 }]);
});

const TRANSFER = {
  type: "ticks",
  ring: RING,
  ticks: [takenTick("tick:x", 1000)],
  forMs: 3000,
} as const;

test.for<[string, (node: Harness) => unknown]>([
  ["they expire", (node) => node.at(23_000)],
  ["the ring has a leader", (node) => node.announce().toB],
])("a node outside a ring sends its kept ticks with a vote until %s", ([, arrange]) => {
  const node = new Harness();
  node.hear(TRANSFER, C);
  expect(node.ask().toB, "a pre-vote").toMatchObject([{ ticks: [] }]);
  expect(node.ask(NO_POSITION, 1).toB).toMatchObject([{ ticks: TRANSFER.ticks }]);
  arrange(node);
  expect(node.ask(NO_POSITION, 1).toB).toMatchObject([{ ticks: [] }]);
});

test("a node passes on its kept ticks when it leaves, once, and not to their sender", () => {
  const node = new Harness();
  expect(node.hear(TRANSFER, C).toB).toEqual([]);
  expect(node.at(21_000).command({ type: "leave" }).toB).toEqual([{ ...TRANSFER, forMs: 2000 }]);
  expect(node.hear(TRANSFER, C).toB).toEqual([]);
  expect(node.hear({ ...TRANSFER, ring: "from b" }).toB).toEqual([]);
  expect(node.hear({ ...TRANSFER, ring: "from c" }, C).toB).toHaveLength(1);
});

test("a ring inherits the kept ticks of its own node", () => {
  const node = new Harness();
  node.hear(TRANSFER);
  node.open({ hasDisk: false });
  expect(node.machine.ring(RING)?.ticks).toMatchObject(TRANSFER.ticks);
  expect(node.machine.keptTicks.isEmpty).toBe(true);
});
