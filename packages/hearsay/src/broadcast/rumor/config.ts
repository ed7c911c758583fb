/**
 * Options of rumor mongering: every choice that the paper leaves open.
 * @module
 */
import { checkInteger, optionError, withDefaults } from "../../kernel/index.ts";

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
  /** Ms of a cycle, in which a node contacts `fanout` peers. Range 1..600,000. @default 200 */
  readonly intervalMs: number;
  /**
   * `push`: a node sends its rumors. `pull`: it requests those of others. `pushpull` does both:
   * fast at the beginning and at the end, for a small packet in each cycle. @default "push"
   */
  readonly direction: "push" | "pull" | "pushpull";
  /** Peers contacted in a cycle. Range 1..64. @default 1 */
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
   * See `interest`. `Infinity` leaves the end to `expiry`. Range 1..1,000,000 or Infinity. @default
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
  /** Contacts that a node accepts in a cycle. Range 1..1,000,000 or Infinity. @default Infinity */
  readonly connectionLimit: number;
  /** Further peers that a node tries in a cycle after a refusal. Range 0..1,000,000. @default 0 */
  readonly huntLimit: number;
  /** When a node stops to spread a rumor in any case. @default "none" */
  readonly expiry: RumorExpiry;
  /** Bytes of one packet of rumors, and so of one rumor. Range 128..65,000. @default 1200 */
  readonly packetBytes: number;
  /**
   * Rumors spread at the same time. Beyond it, the oldest is given up (`tooManyRumors`). Range
   * 1..4096. @default 512
   */
  readonly maxHot: number;
  /**
   * Senders that are remembered. One that was silent for a minute is replaced; otherwise new ones
   * are ignored (`tooManyOrigins`). Range 1..1,048,576. @default 4096
   */
  readonly maxOrigins: number;
}

/** The defaults of `RumorConfig`. */
export const RUMOR_DEFAULTS: RumorConfig = {
  // The interval at which memberlist gossips in a LAN.
  intervalMs: 200,
  // The variant of Demers et al. 1987, section 1.4, table 1. There, k = 4 misses 0.36 % of 1,000
  // nodes, with 5.6 messages for each.
  direction: "push",
  fanout: 1,
  response: "feedback",
  interest: "counter",
  k: 4,
  resetOnNeed: true,
  minimization: false,
  judged: "cycleStart",
  connectionLimit: Infinity,
  huntLimit: 0,
  expiry: "none",
  // The packets of mail, and bounds on memory.
  packetBytes: 1200,
  maxHot: 512,
  maxOrigins: 4096,
};

/** The upper bound of counts in options: what a counter on the wire can hold. */
const LARGEST_COUNT = 1_000_000;

/** Configurations that are checked already. The nodes of an experiment share one. */
const RESOLVED = new WeakSet<object>([RUMOR_DEFAULTS]);

/** @throws HearsayError `ERR_OPTION` */
export function resolveRumorConfig(partial: Partial<RumorConfig> = RUMOR_DEFAULTS): RumorConfig {
  if (RESOLVED.has(partial)) return partial as RumorConfig;
  const config: RumorConfig = withDefaults(RUMOR_DEFAULTS, partial);
  checkInteger("intervalMs", config.intervalMs, 1, 600_000);
  checkChoice("direction", config.direction, ["push", "pull", "pushpull"]);
  checkInteger("fanout", config.fanout, 1, 64);
  checkChoice("response", config.response, ["blind", "feedback"]);
  checkChoice("interest", config.interest, ["coin", "counter"]);
  if (config.k !== Infinity) checkInteger("k", config.k, 1, LARGEST_COUNT);
  checkChoice("judged", config.judged, ["cycleStart", "atOnce"]);
  if (config.connectionLimit !== Infinity) {
    checkInteger("connectionLimit", config.connectionLimit, 1, LARGEST_COUNT);
  }
  checkInteger("huntLimit", config.huntLimit, 0, LARGEST_COUNT);
  checkExpiry(config.expiry);
  checkInteger("packetBytes", config.packetBytes, 128, 65_000);
  checkInteger("maxHot", config.maxHot, 1, 4096);
  checkInteger("maxOrigins", config.maxOrigins, 1, 1 << 20);
  const { direction, response, interest, minimization } = config;
  const bothCount = direction === "pushpull" && response === "feedback" && interest === "counter";
  if (minimization && !bothCount) {
    throw optionError("minimization", "false without pushpull, feedback and counter", true);
  }
  RESOLVED.add(config);
  return config;
}

function checkChoice(option: string, value: unknown, choices: readonly unknown[]): void {
  if (!choices.includes(value)) throw optionError(option, choices.join(" or "), value);
}

function checkExpiry(expiry: unknown): void {
  if (expiry === "none") return;
  const [entry, more] = Object.entries(expiry ?? {});
  const [unit = "", limit] = entry ?? [];
  if (more !== undefined || !["afterMs", "afterPushes", "afterRounds"].includes(unit)) {
    const rule = '"none" or one of { afterMs }, { afterPushes }, { afterRounds }';
    throw optionError("expiry", rule, JSON.stringify(expiry));
  }
  checkInteger(`expiry.${unit}`, limit, 1, Number.MAX_SAFE_INTEGER);
}
