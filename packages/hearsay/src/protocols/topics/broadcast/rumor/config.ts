/**
 * Options of rumor mongering: every choice that the paper leaves open.
 * @module
 */
import type { OptionTable } from "../../../../core/kernel/index.ts";
import { checkInteger, option, optionError, optionTable } from "../../../../core/kernel/index.ts";
import { countOrInfinity } from "../publication.ts";

/**
 * When a node stops spreading a rumor in any case: never, after a time, after so many pushes, or
 * after so many cycles.
 */
export type RumorExpiry =
  | "none"
  | { readonly afterMs: number }
  | { readonly afterPushes: number }
  | { readonly afterRounds: number };

/** How rumors spread and when they end, the same on every node. */
export interface RumorConfig {
  /** Ms of a cycle, in which a node contacts `fanout` peers. @default 200 */
  readonly intervalMs: number;
  /**
   * `push`: a node sends its rumors. `pull`: it requests those of others. `pushpull` does both:
   * fast at the beginning and at the end, for a small packet in each cycle. @default "push"
   */
  readonly direction: "push" | "pull" | "pushpull";
  /** Peers contacted in a cycle. @default 1 */
  readonly fanout: number;
  /**
   * Which contacts count: `blind`, all; `feedback`, those that already knew the rumor. @default
   * "feedback"
   */
  readonly response: "blind" | "feedback";
  /**
   * When a node stops to spread a rumor: `counter`, after `k` such contacts; `coin`, at each with
   * probability 1/k. @default "counter"
   */
  readonly interest: "coin" | "counter";
  /**
   * See `interest`. `Infinity` leaves the end to `expiry`. @default
   * 4
   */
  readonly k: number;
  /**
   * Whether a contact that needed the rumor sets the counter to 0. For `counter` and `feedback`
   * only. @default true
   */
  readonly resetOnNeed: boolean;
  /**
   * If both nodes know a rumor, only the smaller counter grows, or both if they are equal. For
   * `pushpull`, `feedback` and `counter` only. @default false
   */
  readonly minimization: boolean;
  /**
   * `cycleStart`: a contact counts by what the receiver knew when the cycle began, once for each
   * cycle. `atOnce`: by what it knew at that moment. @default "cycleStart"
   */
  readonly judged: "cycleStart" | "atOnce";
  /** Contacts that a node accepts in a cycle. @default Infinity */
  readonly connectionLimit: number;
  /** Further peers that a node tries in a cycle after a refusal. @default 0 */
  readonly huntLimit: number;
  /** When a node stops to spread a rumor in any case. @default "none" */
  readonly expiry: RumorExpiry;
  /** Bytes of one packet of rumors, and so of one rumor. @default 1200 */
  readonly packetBytes: number;
  /**
   * Rumors spread at the same time. Beyond it, the oldest is given up (`tooManyRumors`). @default 512
   */
  readonly maxHot: number;
  /**
   * Senders that are remembered. One that was silent for a minute is replaced; otherwise new ones
   * are ignored (`tooManyOrigins`). @default 4096
   */
  readonly maxOrigins: number;
}

const EXPIRIES = '"none" or one of { afterMs }, { afterPushes }, { afterRounds }';

export const RUMOR_OPTIONS: OptionTable<RumorConfig> = optionTable<RumorConfig>(
  {
    // The interval at which memberlist gossips in a LAN.
    intervalMs: option.integer(1, 600_000, 200),
    // The variant of Demers et al. 1987, section 1.4, table 1. There, k = 4 misses 0.36 % of 1,000
    // nodes, with 5.6 messages for each.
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
