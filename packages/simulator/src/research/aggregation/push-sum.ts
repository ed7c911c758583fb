/**
 * Push-sum: in each round, every node sends half of its sum and weight to one peer, and never waits
 * for a response.
 *
 *     round   sum, weight ──▶ half stays, half goes to one peer     estimate = sum / weight
 *
 *     mean    every node has weight 1
 *     sum     one node has weight 1
 *     count   one node has weight 1, and every node has value 1
 *
 * Guarantee: without message loss, the totals of the sums and of the weights stay constant, and
 * every estimate converges to total sum / total weight. Each round halves the variance. A lost
 * message removes both its sum and its weight, so the estimates change a little but do not shrink.
 * A received message takes effect in the next round. A round is either one instant, when rounds are
 * synchronous, or one interval of the node's own timer.
 * @see Kempe, Dobra, Gehrke 2003, Gossip-based computation of aggregate information, section 2
 * @module
 */
import {
  checkParts,
  later,
  NEVER,
  NO_PEER,
  optionError,
  restoreState,
  saveState,
} from "../../../../hearsay/src/core/kernel/index.ts";
import type {
  Command,
  Instant,
  PeerSampler,
  Rng,
  Saved,
  Tenant,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../../../../hearsay/src/core/kernel/index.ts";
import { resolvePushSumConfig } from "./push-sum-config.ts";
import type { PushSumConfig } from "./push-sum-config.ts";
import { isValue } from "../../../../hearsay/src/gossip/aggregation/protocol/limits.ts";
import { PUSH_SUM_CHANNEL, PUSH_SUM_MESSAGES } from "./push-sum-wire.ts";
import type { Half } from "./push-sum-wire.ts";

/** Options of `PushSum`. */
export interface PushSumOptions {
  /** The aggregate to compute. Messages for other aggregates are ignored. */
  readonly aggregate: string;
  /** This node's initial value. The command `contribute` changes the value for later epochs. */
  readonly value: number;
  /** This node's weight, in `0..1`. @default 1 */
  readonly weight?: number;
  /** Chooses the peers to exchange with. */
  readonly sampler: PeerSampler;
  /** Options that differ from the defaults. */
  readonly config?: Partial<PushSumConfig>;
}

/** Replaces the value that this node contributes. */
export interface PushSumContribution extends Command {
  readonly type: "contribute";
  readonly value: number;
}

/** A node's current estimate. */
export interface PushSumEstimate {
  readonly epoch: number;
  /** The estimate, or `undefined` until this node has received some weight. */
  readonly value: number | undefined;
  /** How much the last round changed the estimate, or `undefined` in the first round. */
  readonly error: number | undefined;
  /** The age of the values on which the estimate is based, in milliseconds. */
  readonly ageMs: number;
}

/** Emitted when an epoch ends on this node. */
export interface Summed {
  readonly type: "summed";
  readonly aggregate: string;
  readonly estimate: PushSumEstimate;
}

const WIRE: TenantWire<Half> = { channel: PUSH_SUM_CHANNEL, messages: PUSH_SUM_MESSAGES };
const LAST_EPOCH = 0xffff_ffff;

export class PushSum implements Tenant<Half, PushSumContribution> {
  readonly name: string = "pushSum";
  readonly wire: TenantWire<Half> = WIRE;
  deadline: Instant = NEVER;
  readonly #aggregate: string;
  readonly #initialWeight: number;
  readonly #sampler: PeerSampler;
  readonly #config: PushSumConfig;
  private value: number;
  private beganAt = 0 as Instant;
  private epoch = 0;
  private cycle = 0;
  private sum: number;
  private weight: number;
  /** The sum that was received at the current instant. It takes effect in the next round. */
  private inboxSum = 0;
  private inboxWeight = 0;
  private inboxAt: Instant = -Infinity as Instant;
  private before: number | undefined;

  constructor(options: PushSumOptions) {
    const {
      aggregate,
      value,
      weight = 1,
      sampler,
      config,
    } = checkParts(options, { aggregate: true, value: true, weight: true, config: true });
    const remedy = 'On a node, pass { ...context, aggregate: "load", value: 1 }';
    if (typeof aggregate !== "string") throw optionError("aggregate", "a name", aggregate, remedy);
    if (!isValue(value)) throw optionError("value", "a finite number", value, remedy);
    this.#aggregate = aggregate;
    this.value = value;
    this.#initialWeight = weight;
    this.#sampler = sampler;
    this.#config = resolvePushSumConfig(config);
    this.sum = value;
    this.weight = weight;
  }

  /** This node's share of the total sum and the total weight. */
  get mass(): { readonly sum: number; readonly weight: number } {
    return { sum: this.sum + this.inboxSum, weight: this.weight + this.inboxWeight };
  }

  /** Returns the current estimate, which is this node's sum divided by its weight. */
  estimate(now: Instant): PushSumEstimate {
    const { sum, weight } = this.mass;
    const value = weight > 0 ? sum / weight : undefined;
    const hasBoth = value !== undefined && this.before !== undefined;
    const error = hasBoth ? Math.abs(value - (this.before as number)) : undefined;
    return { epoch: this.epoch, value, error, ageMs: Math.max(0, now - this.beganAt) };
  }

  /** The state as plain data. */
  save(): Saved {
    return saveState(this);
  }

  /** Restores a saved state into a new object with the same options. */
  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  handle(
    input: TenantInput<Half, PushSumContribution>,
    now: Instant,
    rng: Rng,
    effects: TenantEffects<Half, Summed>,
  ): void {
    switch (input.type) {
      case "message":
        return this.#onHalf(input.message, now, effects);
      case "timeout":
        return this.#onTimeout(now, rng, effects);
      case "command":
        if (!isValue(input.command.value)) return effects.drop("notAValue");
        this.value = input.command.value;
        return;
      case "start":
        this.beganAt = now;
        this.deadline = later(now, 1 + rng.below(this.#config.intervalMs));
        return;
      default:
        return;
    }
  }

  #onTimeout(now: Instant, rng: Rng, effects: TenantEffects<Half, Summed>): void {
    if (now < this.deadline) return;
    this.deadline = later(now, this.#config.intervalMs);
    if (this.cycle >= this.#config.cycles && this.epoch < LAST_EPOCH) {
      this.#begin(this.epoch + 1, 0, now, effects);
    }
    this.cycle++;
    this.before = this.estimate(now).value;
    this.#mergeInbox(now);
    const [peer] = this.#sampler.sample(1, NO_PEER, rng);
    if (peer === undefined) return;
    this.sum /= 2;
    this.weight /= 2;
    effects.send(peer, {
      type: "half",
      aggregate: this.#aggregate,
      epoch: this.epoch,
      cycle: this.cycle,
      sum: this.sum,
      weight: this.weight,
    });
  }

  #onHalf(half: Half, now: Instant, effects: TenantEffects<Half, Summed>): void {
    const { aggregate, epoch, cycle, sum, weight } = half;
    if (aggregate !== this.#aggregate) return effects.drop("unknownAggregate");
    if (!isValue(sum) || !(weight >= 0 && isValue(weight))) return effects.drop("outOfBounds");
    if (epoch < this.epoch) return effects.drop("pastEpoch");
    if (epoch > this.epoch) this.#begin(epoch, cycle, now, effects);
    // Drop a message that would make the sum overflow.
    if (!isValue(this.mass.sum + sum)) return effects.drop("outOfBounds");
    this.#mergeInbox(now);
    this.inboxSum += sum;
    this.inboxWeight += weight;
    this.inboxAt = now;
  }

  #begin(epoch: number, cycle: number, now: Instant, effects: TenantEffects<Half, Summed>): void {
    const estimate = this.estimate(now);
    this.epoch = epoch;
    this.cycle = cycle;
    this.beganAt = now;
    this.sum = this.value;
    this.weight = this.#initialWeight;
    this.inboxSum = 0;
    this.inboxWeight = 0;
    this.before = undefined;
    effects.notify<Summed>({ type: "summed", aggregate: this.#aggregate, estimate });
  }

  #mergeInbox(now: Instant): void {
    if (this.inboxAt === now) return;
    this.sum += this.inboxSum;
    this.weight += this.inboxWeight;
    this.inboxSum = 0;
    this.inboxWeight = 0;
  }
}
