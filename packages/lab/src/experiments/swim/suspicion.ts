/**
 * Measures how long a suspected member has to refute the suspicion, depending on the number of
 * confirmations.
 *
 * A single state machine receives `alive` messages about the other members, then the suspicion and
 * its confirmations. It runs until it declares the suspect dead.
 * @see Lifeguard §III.B
 * @module
 */
import { PeerTable } from "hearsay/composition";
import { addressBytes, addressPort, RecordedEffects } from "hearsay/internal";
import { NO_PEER, parseAddress, Sfc32 } from "hearsay/kernel";
import type { Address, ChannelSet, Incarnation, Instant } from "hearsay/kernel";
import { Membership } from "hearsay/membership";
import type { MemberEvent } from "hearsay";
import type { MembershipMessage } from "hearsay/internal";
import type { MembershipOptions } from "hearsay/membership";
import type { Experiment } from "../experiment.ts";

export interface SuspicionParameters {
  readonly n: number;
  /** The number of members that confirm the suspicion immediately after it is raised. */
  readonly confirmations: number;
  readonly membership: MembershipOptions;
}

/**
 * The maximum time, in milliseconds, that the experiment waits for the suspicion to time out. After
 * that the run ends without a value. The limit exists only so that a broken run ends.
 */
const MAX_MS = 3_600_000;

const SUSPECT = "m1";

export const SUSPICION: Experiment<SuspicionParameters> = {
  name: "suspicion",
  description:
    "one node suspects a member, other nodes confirm the suspicion, and the member does not refute it",
  measures: { ms: "time from the suspicion to the declaration of death, ms" },
  defaults: { n: 128, confirmations: 0, membership: {} },
  docs: {
    n: "members",
    confirmations: "members that confirm the suspicion at once",
  },

  run({ n, confirmations, membership: config }, seed) {
    const rng = new Sfc32(seed, 0x73757370);
    const effects = new RecordedEffects<MembershipMessage>();
    const address = addressOf(0);
    const init = { name: "m0", address, peers: new PeerTable(), config, now: 0 as Instant };
    const machine = new Membership({ ...init, firstIncarnation: ONE });
    let now = 0 as Instant;
    const receive = (message: MembershipMessage): void => {
      const input = { from: addressOf(2), peer: NO_PEER, carrier: "datagram" } as const;
      machine.handle({ type: "message", message, ...input }, now, rng, effects);
      effects.take();
    };
    machine.handle({ type: "start", channels: 0 as ChannelSet }, now, rng, effects);
    for (let i = 1; i < n; i++) receive(aliveMessage(i));
    for (let accuser = 2; accuser < 3 + confirmations; accuser++) {
      receive({ type: "suspect", incarnation: ONE, node: SUSPECT, from: `m${accuser}` });
    }
    while (machine.deadline <= MAX_MS) {
      now = machine.deadline;
      machine.handle({ type: "timeout" }, now, rng, effects);
      const isDead = effects.take().some((effect) => {
        if (effect.type !== "notify") return false;
        const event = effect.event as MemberEvent;
        return event.type === "fail" && event.member.name === SUSPECT;
      });
      if (isDead) return { ms: [now] };
    }
    return { ms: [] };
  },
};

const ONE = 1 as Incarnation;
/** memberlist's port. */
const PORT = 7946;

function addressOf(index: number): Address {
  return parseAddress(`10.0.${index >> 8}.${index & 255}:${PORT}`);
}

function aliveMessage(index: number): MembershipMessage {
  const address = addressOf(index);
  const where = { addr: addressBytes(address), port: addressPort(address) };
  const versions = Uint8Array.of(1, 5, 2, 2, 5, 4);
  return {
    type: "alive",
    incarnation: ONE,
    node: `m${index}`,
    ...where,
    meta: undefined,
    versions,
  };
}
