/**
 * Options of rumor mongering, which select among the variants in the paper.
 * @module
 */
import type { OptionTable } from "../../core/kernel/index.ts";
import { checkInteger, option, optionError, optionTable } from "../../core/kernel/index.ts";
import { countOrInfinity } from "../broadcast/publication.ts";

/**
 * A limit after which a node stops spreading a rumor regardless of feedback: none, or a given time,
 * number of pushes or number of cycles.
 */
export type RumorExpiry =
  | "none"
  | { readonly afterMs: number }
  | { readonly afterPushes: number }
  | { readonly afterRounds: number };

/** How rumors spread and when they stop. Use the same options on every node. */
export interface RumorConfig {
  /**
   * The length of a cycle in milliseconds. In each cycle, a node contacts `fanout` peers.
   * @default 200
   */
  readonly intervalMs: number;
  /**
   * With `push`, a node sends its rumors to peers. With `pull`, it requests their rumors.
   * `pushpull` does both, which is fast in both the early and the late phase, and costs a small
   * packet in each cycle.
   * @default "push"
   */
  readonly direction: "push" | "pull" | "pushpull";
  /** The number of peers contacted in each cycle. @default 1 */
  readonly fanout: number;
  /**
   * Which contacts count towards stopping a rumor: all contacts with `blind`, or only peers that
   * already knew the rumor with `feedback`.
   * @default "feedback"
   */
  readonly response: "blind" | "feedback";
  /**
   * How a node decides to stop spreading a rumor. With `counter`, it stops after `k` counted
   * contacts. With `coin`, it stops with probability 1/k at each counted contact.
   * @default "counter"
   */
  readonly interest: "coin" | "counter";
  /** The parameter of `interest`. With `Infinity`, only `expiry` stops a rumor. @default 4 */
  readonly k: number;
  /**
   * Whether contacting a peer that did not know the rumor resets the counter to 0. This option
   * applies only to `counter` with `feedback`.
   * @default true
   */
  readonly resetOnNeed: boolean;
  /**
   * Whether only the node with the smaller counter increments it when both nodes know a rumor.
   * Equal counters are both incremented. It applies only to `pushpull` with `feedback` and
   * `counter`.
   * @default false
   */
  readonly minimization: boolean;
  /**
   * How a node decides whether a contact was unnecessary. With `cycleStart`, it decides once per
   * cycle, based on what the receiver knew when the cycle began. With `atOnce`, it decides based on
   * what the receiver knew at the moment of contact.
   * @default "cycleStart"
   */
  readonly judged: "cycleStart" | "atOnce";
  /** The maximum number of contacts that a node accepts in a cycle. @default Infinity */
  readonly connectionLimit: number;
  /**
   * The number of other peers that a node tries in a cycle after a peer refuses the contact.
   * @default 0
   */
  readonly huntLimit: number;
  /**
   * A limit after which a node stops spreading a rumor regardless of `interest`.
   * @default "none"
   */
  readonly expiry: RumorExpiry;
  /** The maximum size of a packet in bytes, which also limits the size of a rumor. @default 1200 */
  readonly packetBytes: number;
  /**
   * The maximum number of rumors that a node spreads at the same time. Beyond it, the oldest rumor
   * is dropped (`tooManyRumors`). A gossip node's default is 4096.
   * @default 512
   */
  readonly maxHot: number;
  /**
   * The maximum number of tracked publishers. At the limit, a publisher that has been silent for a
   * minute is replaced; otherwise, new publishers are ignored (`tooManyOrigins`). A gossip node
   * uses `repair.maxOrigins` instead.
   * @default 4096
   */
  readonly maxOrigins: number;
}

const EXPIRIES = '"none" or one of { afterMs }, { afterPushes }, { afterRounds }';

export const RUMOR_OPTIONS: OptionTable<RumorConfig> = optionTable<RumorConfig>(
  {
    // The interval at which memberlist gossips in a LAN.
    intervalMs: option.integer(1, 600_000, 200),
    // The defaults select the variant of Demers et al. 1987, section 1.4, table 1. In that table, k
    // = 4 misses 0.36 % of 1,000 nodes and sends 5.6 messages per node.
    direction: option.oneOf(["push", "pull", "pushpull"], "push"),
    fanout: option.integer(1, 64, 1),
    response: option.oneOf(["blind", "feedback"], "feedback"),
    interest: option.oneOf(["coin", "counter"], "counter"),
    k: countOrInfinity(4),
    resetOnNeed: option.unchecked("true or false", true),
    minimization: option.unchecked("true or false", false),
    judged: option.oneOf(["cycleStart", "atOnce"], "cycleStart"),
    connectionLimit: countOrInfinity(Infinity),
    huntLimit: option.integer(0, 1_000_000, 0),
    expiry: option.parsed<RumorExpiry>(EXPIRIES, parseExpiry, "none"),
    packetBytes: option.integer(128, 65_000, 1200),
    maxHot: option.integer(1, 4096, 512),
    maxOrigins: option.integer(1, 1 << 20, 4096),
  },
  {
    isShared: true,
    check: ({ direction, response, interest, minimization }) => {
      const bothCount =
        direction === "pushpull" && response === "feedback" && interest === "counter";
      if (!minimization || bothCount) return;
      throw optionError("minimization", "false without pushpull, feedback and counter", true);
    },
  },
);

/** The defaults of `RumorConfig`. */
export const RUMOR_DEFAULTS: RumorConfig = RUMOR_OPTIONS.defaults;

/** @throws HearsayError `ERR_OPTION` */
export function resolveRumorConfig(partial?: Partial<RumorConfig>): RumorConfig {
  return RUMOR_OPTIONS.resolve(partial);
}

/** The rumor options that `createGossip` uses. Repair delivers the rumors that expire too early. */
export const GOSSIP_RUMOR: Partial<RumorConfig> = {
  fanout: 2,
  maxHot: 4096,
  expiry: { afterMs: 10_000 },
};

function parseExpiry(name: string, expiry: unknown): RumorExpiry {
  if (expiry === "none") return expiry;
  const [entry, more] = Object.entries(expiry ?? {});
  const [unit = "", limit] = entry ?? [];
  if (more !== undefined || !["afterMs", "afterPushes", "afterRounds"].includes(unit)) {
    throw optionError(name, EXPIRIES, JSON.stringify(expiry));
  }
  checkInteger(`${name}.${unit}`, limit, 1, Number.MAX_SAFE_INTEGER);
  return expiry as RumorExpiry;
}
