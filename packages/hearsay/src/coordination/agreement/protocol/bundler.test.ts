import { expect, test } from "vitest";
import { Scripted } from "../../../core/composition/test/scripted.ts";
import type { PeerId, Peers } from "../../../core/kernel/index.ts";
import { AgreementProtocol } from "./agreement.ts";
import { Bundler } from "./bundler.ts";
import type { AgreementEvent } from "./events.ts";
import { MAX_BUNDLED } from "./limits.ts";
import { snapshotOf } from "./replicated-state.ts";
import { LedRing } from "./test/led-ring.ts";
import type { AgreementMessage, Bundle } from "./wire.ts";

const B = 2 as PeerId;
const PEERS = {
  has: () => true,
  understands: () => true,
  addressOf: String,
  nameOf: () => "b",
} as unknown as Peers;
const RINGS = ["x", "y", "z"];
const HEARTBEAT = { term: 1, round: 1, stamp: undefined, version: 1, leaseMs: 5000, graceMs: 6000 };

/** The protocol of node a, which has three rings open. The test plays the member b. */
class Harness extends Scripted<AgreementProtocol, AgreementEvent, number> {
  constructor(isEligible: boolean) {
    super(() => new AgreementProtocol({ name: "a", peers: PEERS, probeIntervalMs: 1000 }));
    this.now = 20_000;
    const settings = { rule: "majority", isEligible, weight: 1, wallMs: 0, hasDisk: false };
    for (const ring of RINGS) this.command({ type: "open", ring, ...settings } as never);
  }

  /** Returns the messages that the node sends in response. */
  hear(message: object): AgreementMessage[] {
    return this.receive(B, message as AgreementMessage).messages;
  }
}

/** Node a leads the rings, and b follows them without a vote. */
function leading(): Harness {
  const node = new Harness(true);
  node.run(5000);
  for (const ring of RINGS) {
    const { term } = node.machine.ring(ring)!;
    const settings = { isEligible: false, weight: 1, isClosing: false };
    const state = { id: 0, floor: 0, strangersFloor: 0, stamp: 0, claims: [], ticks: [] };
    const ids = { voterId: 2, run: 12 };
    node.hear({ type: "enrol", ring, term, ...ids, settings, ...state });
  }
  return node;
}

/** Node a follows b in all rings. */
function following(): Harness {
  const node = new Harness(false);
  const led = new LedRing();
  for (const ring of RINGS) {
    const sent = node.hear(led.announcement({ ring, term: 1, historyId: 5 }));
    expect(sent).toMatchObject([{ type: "enrol", readsBundles: true }]);
    node.hear({ type: "publish", ring, term: 1, change: snapshotOf(led.replicated) });
  }
  return node;
}

const heartbeats = (...parts: object[]): object => ({
  type: "heartbeats",
  parts: Array.from(parts, (part) => ({ ...HEARTBEAT, ...part })),
});

test("a leader sends the heartbeats of all its rings in one message", () => {
  const parts = RINGS.map((ring) => ({ ring }));
  expect(leading().run(500).messages).toMatchObject([{ type: "heartbeats", parts }]);
});

test("an answer in a bundle counts only for its own ring", () => {
  const node = leading();
  const [{ parts }] = node.run(500).messages as [Bundle];
  const answers = parts.map(({ ring, term }) => ({ ring, term, version: 1, round: 1, stamp: 7 }));
  node.hear({ type: "answers", parts: answers.slice(1) });
  const stampIn = (ring: string) =>
    node.machine.ring(ring)!.role.lead!.followers.get("b")!.latest.stamp;
  expect(RINGS.map(stampIn)).toEqual([0, 7, 7]);
});

test("a follower answers a bundle with a bundle, and takes each ring's lease from its part", () => {
  const node = following();
  const sent = node.hear(
    heartbeats({ ring: "x", stamp: 19_000 }, { ring: "y" }, { ring: "z", stamp: 18_000, round: 4 }),
  );
  const parts = [{ ring: "x", round: 1 }, { ring: "y" }, { ring: "z", round: 4 }];
  expect(sent).toMatchObject([{ type: "answers", parts }]);
  const leases = RINGS.map((ring) => node.machine.ring(ring)!.leaseUntil);
  expect(leases).toEqual([24_000, undefined, 23_000]);
});

test.for([
  ["is of another term", { ring: "y", term: 0 }],
  ["is for a ring that is not open", { ring: "closed" }],
] as const)("a part that %s gets a status, and the answers keep their order", ([, part]) => {
  expect(following().hear(heartbeats({ ring: "x" }, part, { ring: "z" }))).toMatchObject([
    { type: "accepted", ring: "x" },
    { type: "status", ring: part.ring },
    { type: "accepted", ring: "z" },
  ]);
});

test("a bundle has no more parts than its receiver accepts", () => {
  const [bundler, sent] = [new Bundler(), [] as AgreementMessage[]];
  const effects = { post: (_: PeerId, message: AgreementMessage) => void sent.push(message) };
  const message = { type: "heartbeat", ring: "r", ...HEARTBEAT } as const;
  bundler.collect(effects, () => {
    for (let i = 0; i < MAX_BUNDLED + 2; i++)
      bundler.send(B, { to: "b", message, count: 0, mayWait: false }, effects);
  });
  expect(sent.map((bundle) => (bundle as Bundle).parts.length)).toEqual([MAX_BUNDLED, 2]);
});
