/**
 * The faults that one run of the tenant suite injects, and the violations that it finds. The spies
 * of all nodes share it.
 * @module
 */
import type {
  Message,
  MessageType,
  NodeEvent,
  Rng,
} from "../../../hearsay/src/core/kernel/index.ts";
import { Diagnosis } from "./diagnosis.ts";

/** The rules that the spies check in every scenario. */
export type Rule =
  | "messages"
  | "datagramSize"
  | "audience"
  | "peers"
  | "unknownPeers"
  | "deadline"
  | "earlyTimeout"
  | "lateTimeout"
  | "answers"
  | "exchanges";

export interface TenantTrialOptions {
  /** The random source that decides when faults are injected. */
  readonly rng: Rng;
  /** The size of the largest message that fits into a datagram. */
  readonly datagramBytes: number;
  /** Whether an event says that a peer has failed. */
  readonly blames: (event: NodeEvent) => boolean;
  /** The member that does not run the protocol. */
  readonly bystander: string;
  /** Delivers an early timeout after one in this many inputs. @default none */
  readonly earlyTimeouts?: number;
  /** Fails a stream at one in this many stream inputs. @default none */
  readonly failures?: number;
  /** Whether each message is encoded, decoded again, and kept as a sample. @default false */
  readonly reads?: boolean;
  /** Whether messages are frozen, so that modifying a message throws. @default false */
  readonly freezes?: boolean;
  /** Whether received chunks are overwritten after the tenant has returned. @default false */
  readonly poisons?: boolean;
}

/** A message that was sent, as bytes. */
export interface Sample {
  readonly type: MessageType;
  readonly bytes: Uint8Array;
}

/**
 * The number is large enough to cover the rare fields of a message type, and small enough that all
 * samples can be tried.
 */
const SAMPLES_PER_TYPE = 40;
/**
 * The limit on the length of a chain of replies. It is far more than an update needs to reach all
 * nodes, and a longer chain would often be ended by a lost packet.
 */
const MAX_ANSWERS = 50;
/**
 * The limit is a hundred times the injected flood. Without it, replies that multiply would exhaust
 * the memory.
 */
const MAX_REPLIES_PER_TICK = 10_000;
const SHOWN_LETTERS = 400;

export class TenantTrial {
  readonly options: TenantTrialOptions;
  /** Each effect with its input, in order. */
  readonly log: string[] = [];
  readonly samples: Sample[] = [];
  /** The number of replies that all nodes have sent in the current tick of the scenario. */
  replies = 0;
  readonly #breaches = new Map<Rule, string>();
  readonly #sampled = new Map<string, number>();
  /**
   * For each message, the length of the chain of messages that caused it. It is known only if
   * messages are transported as objects.
   */
  readonly #causes = new WeakMap<Message, number>();

  constructor(options: TenantTrialOptions) {
    this.options = options;
  }

  /** Returns true with a probability of 1 in `odds`. */
  happens(odds: number | undefined): boolean {
    return odds !== undefined && this.options.rng.below(odds) === 0;
  }

  /** Records a violation, if it is the first violation of its rule. */
  breach(rule: Rule, what: string): void {
    if (!this.#breaches.has(rule)) this.#breaches.set(rule, what);
  }

  isBreached(rule: Rule): boolean {
    return this.#breaches.has(rule);
  }

  /** Throws the first recorded violation of these rules, if there is one. */
  expectNone(...rules: readonly Rule[]): void {
    for (const rule of rules) {
      const what = this.#breaches.get(rule);
      if (what !== undefined) throw new Error(what);
    }
  }

  /** Throws at the first difference from another run. */
  expectSame(other: TenantTrial): void {
    const length = Math.max(this.log.length, other.log.length);
    for (let step = 0; step < length; step++) {
      const [mine, its] = [this.log[step], other.log[step]];
      if (mine === its) continue;
      throw new Error(
        `step ${step} differs between two runs. In the first run it was\n  ${shown(mine)}\nand in the second run\n  ${shown(its)}`,
      );
    }
  }

  /**
   * Records that a message was sent. `cause` is the message that was being handled at the time, if
   * any.
   */
  answer(message: Message, cause: Message | undefined): void {
    if (cause !== undefined && ++this.replies > MAX_REPLIES_PER_TICK) {
      throw new Diagnosis(
        `"${message.type}" messages multiply: the nodes sent a burst of ${MAX_REPLIES_PER_TICK} replies`,
        "every received message is forwarded; forward a message only if it is new",
      );
    }
    const causes = cause === undefined ? 0 : (this.#causes.get(cause) ?? 0) + 1;
    this.#causes.set(message, causes);
    if (causes < MAX_ANSWERS) return;
    const what = `a chain of ${causes} messages, each a reply to the previous message, continues with "${message.type}"`;
    this.breach("answers", what);
  }

  sample(type: MessageType, bytes: Uint8Array): void {
    const count = this.#sampled.get(type.type) ?? 0;
    this.#sampled.set(type.type, count + 1);
    if (count < SAMPLES_PER_TYPE) this.samples.push({ type, bytes });
  }
}

function shown(line = "the end"): string {
  return line.length > SHOWN_LETTERS ? `${line.slice(0, SHOWN_LETTERS)} …` : line;
}
