/**
 * Push-pull averaging: pairs of nodes average their estimates, until each has the mean of all
 * values.
 *
 *     a, in its cycle    exchange ──▶    b     subtracts half of the difference from its estimate
 *                      ◀── change              a adds it, so the sum of both estimates is conserved
 *
 *     epoch 6 ▏cycle 0 … 29▕ ── result ──▶ epoch 7 ▏with newly sampled values …
 *              ▲ a node that gets a message of a later epoch joins it at its start, or waits for the next
 *
 * Guarantee: as long as no answer is lost, all nodes converge to the mean of the values that they
 * had at the start of the epoch. Each cycle multiplies the variance between them by 1 / (2 √e) =
 * 0.303, regardless of the cluster's size. A lost answer or a crashed node shifts the mean a
 * little, until the epoch ends.
 *
 * It runs in synchronous rounds or on each node's own clock. A node that waits for an answer does
 * not answer others, so exchanges rarely cross. If they do, the sums stay exact, because answers
 * carry differences.
 * @see Jelasity, Montresor, Babaoglu 2005, Gossip-based aggregation in large dynamic networks
 * @module
 */
import { utf8Size } from "../../../core/codec/index.ts";
import {
  assertNever,
  earlier,
  later,
  NEVER,
  NO_PEER,
  restoreState,
  saveState,
} from "../../../core/kernel/index.ts";
import type {
  Instant,
  PeerId,
  PeerSampler,
  Rng,
  Saved,
  Tenant,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../../../core/kernel/index.ts";
import type { AggregateResult } from "./aggregate-result.ts";
import { MAX_AGGREGATES, resolveAveragingConfig } from "./config.ts";
import type { AveragingConfig } from "./config.ts";
import type { AveragingCommand, Contribution } from "./contribution.ts";
import { EpochState } from "./epoch-state.ts";
import { EpochTable } from "./epoch-table.ts";
import { isValue } from "./limits.ts";
import { AVERAGING_CHANNEL, AVERAGING_MESSAGES, MAX_AGGREGATE_NAME, MAX_WANTED } from "./wire.ts";
import type { AveragingMessage, Elsewhere, Exchange } from "./wire.ts";

/** Options of `Averaging`. */
export interface AveragingOptions {
  /** The peers for exchanges. */
  readonly sampler: PeerSampler;
  /** Options that differ from the defaults. */
  readonly config?: Partial<AveragingConfig>;
  /** Simulated nodes to reserve room for; see `at`. @default 1 */
  readonly nodes?: number;
}

/** An epoch of an aggregate has ended on this node. */
export interface Aggregated {
  readonly type: "aggregated";
  readonly result: AggregateResult;
}

/** An epoch ends soon: a value that is contributed now counts in the next. */
export interface ValueWanted {
  readonly type: "valueWanted";
  readonly aggregate: string;
}

/**
 * So many cycles before an epoch ends, the application is asked for its next value. Other nodes may
 * begin the next epoch that much earlier.
 */
const VALUE_CYCLES_AHEAD = 3;

type Effects = TenantEffects<AveragingMessage>;

const WIRE: TenantWire<AveragingMessage> = {
  channel: AVERAGING_CHANNEL,
  messages: AVERAGING_MESSAGES,
};

export class Averaging implements Tenant<AveragingMessage, AveragingCommand> {
  readonly #config: AveragingConfig;
  readonly #sampler: PeerSampler;
  private readonly table: EpochTable;
  readonly #state: EpochState;
  /** The index of this node in the table; 0 outside the simulator. */
  #node = 0;
  #events: (Aggregated | ValueWanted)[] | undefined = undefined;
  #reaches: ((peer: PeerId) => boolean) | undefined = undefined;

  constructor({ sampler, config, nodes = 1 }: AveragingOptions) {
    this.#config = resolveAveragingConfig(config);
    this.#sampler = sampler;
    this.table = new EpochTable(nodes);
    this.#state = new EpochState(this.table);
  }

  get name(): string {
    return "averaging";
  }

  /** Messages and channel of this protocol. */
  get wire(): TenantWire<AveragingMessage> {
    return WIRE;
  }

  get deadline(): Instant {
    const state = this.#state;
    if (!state.first(this.#node)) return NEVER;
    let { deadline } = state;
    while (state.next()) deadline = earlier(deadline, state.deadline);
    return deadline;
  }

  /** Names of the aggregates that this node takes part in. */
  get aggregates(): readonly string[] {
    const names: string[] = [];
    const state = this.#state;
    for (let is = state.first(this.#node); is; is = state.next()) names.push(state.aggregate);
    return names;
  }

  /** For large simulations, in which many nodes share one machine: selects the node to act as. */
  at(node: number): void {
    this.#node = node;
  }

  /** For large simulations: prefetches the state of these nodes into the CPU's cache. */
  fetch(nodes: Uint32Array, from: number, to: number): void {
    this.table.fetch(nodes, from, to);
  }

  /** For large simulations: plain exchanges change both nodes directly, without messages. */
  exchangeDirectly(reaches: (peer: PeerId) => boolean): void {
    this.#reaches = reaches;
  }

  /** The result of the last epoch. Without one, or with `underWay`, the estimate of this epoch. */
  result(aggregate: string, now: Instant, underWay = false): AggregateResult | undefined {
    return this.#find(aggregate)?.result(now, underWay);
  }

  /** Only the current mean: cheaper than `result` when many nodes are read. */
  mean(aggregate: string): number | undefined {
    return this.#find(aggregate)?.mean;
  }

  /** Whether an on-demand aggregate is idle, because no node wants its results. */
  isAsleep(aggregate: string): boolean {
    return this.#find(aggregate)?.isAsleep === true;
  }

  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  handle(
    input: TenantInput<AveragingMessage, AveragingCommand>,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    switch (input.type) {
      case "message":
        this.#onMessage(input.message, input.peer, now, rng, effects);
        break;
      case "timeout":
        this.#onTimeout(now, rng, effects);
        break;
      case "command":
        this.#onCommand(input.command, now, rng, effects);
        break;
      case "start":
        // A simulated node that restarts loses its state.
        while (this.#state.first(this.#node)) this.#state.delete(this.#node);
        return;
      default:
        return;
    }
    if (this.#events === undefined) return;
    const events = this.#events;
    this.#events = undefined;
    for (const event of events) effects.notify(event);
  }

  /** Events are emitted after all state is settled, so that their handlers may read it. */
  #queueEvent(event: Aggregated | ValueWanted): void {
    (this.#events ??= []).push(event);
  }

  /** The application's answer goes into the next epoch. */
  #askForValue({ aggregate }: EpochState): void {
    this.#queueEvent({ type: "valueWanted", aggregate });
  }

  #find(aggregate: string): EpochState | undefined {
    return this.#state.find(this.#node, aggregate) ? this.#state : undefined;
  }

  #onCommand(command: AveragingCommand, now: Instant, rng: Rng, effects: Effects): void {
    const { aggregate } = command;
    const state = this.#find(aggregate);
    switch (command.type) {
      case "contribute":
        return this.#contribute(command, state, now, rng, effects);
      case "withdraw":
        return state?.delete(this.#node);
      case "want":
        if (state !== undefined) this.#onWant(state, now, rng);
        return;
      default:
        assertNever(command);
    }
  }

  #contribute(
    contribution: Contribution,
    known: EpochState | undefined,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    const { aggregate, value, onDemand } = contribution;
    if (value !== undefined && !isValue(value)) return effects.drop("notAValue");
    if (utf8Size(aggregate) > MAX_AGGREGATE_NAME) return effects.drop("nameTooLong");
    if (known !== undefined) return known.contribute(contribution);
    if (this.aggregates.length >= MAX_AGGREGATES) return effects.drop("tooManyAggregates");
    const state = this.#state;
    state.add(this.#node, contribution);
    if (onDemand === true) return;
    // At a random time, so that nodes that start together do not exchange together.
    state.deadline = later(now, 1 + rng.below(this.#config.intervalMs));
    state.begin(0, 0, this.#sampler.size, this.#config, now, rng);
  }

  /** The application wants the next results. */
  #onWant(state: EpochState, now: Instant, rng: Rng): void {
    state.want(state.nextEpoch + MAX_WANTED);
    if (!state.isAsleep) return;
    state.wait(state.nextEpoch);
    state.wakeOthers();
    state.deadline = later(now, 1 + rng.below(this.#config.intervalMs));
    this.#askForValue(state);
  }

  #onTimeout(now: Instant, rng: Rng, effects: Effects): void {
    const state = this.#state;
    for (let is = state.first(this.#node); is; is = state.next()) {
      if (now >= state.deadline) this.#cycle(state, now, rng, effects);
    }
  }

  /** One cycle of this node: begins the next epoch if it is due, and then an exchange. */
  #cycle(state: EpochState, now: Instant, rng: Rng, effects: Effects): void {
    const { intervalMs, cycles } = this.#config;
    state.deadline = later(now, intervalMs);
    if (state.isWaiting || state.cycle >= cycles) {
      if (!state.isWaiting) this.#settle(state, now);
      if (!state.isWanted) return state.sleep();
      this.#begin(state, state.nextEpoch, 0, now, rng);
    }
    if (state.advance() === cycles - VALUE_CYCLES_AHEAD) this.#askForValue(state);
    // If the node gave up on an answer, the sum over all nodes would change.
    if (state.awaitsAnswer(this.#config, now)) return;
    const peer = state.partner(this.#sampler, rng);
    if (peer === undefined) return;
    if (this.#reaches !== undefined && state.exchange(peer, this.#reaches, rng)) return;
    effects.send(peer, state.ask(peer, this.#config, now, rng));
  }

  #settle(state: EpochState, now: Instant): void {
    const result = state.settle(now, this.#config);
    if (result !== undefined) this.#queueEvent({ type: "aggregated", result });
  }

  #begin(state: EpochState, epoch: number, cycle: number, now: Instant, rng: Rng): void {
    state.begin(epoch, cycle, this.#sampler.size, this.#config, now, rng);
  }

  #onMessage(
    message: AveragingMessage,
    from: PeerId,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    if (from === NO_PEER) return effects.drop("stranger");
    const { aggregate } = message;
    const state = this.#find(aggregate);
    switch (message.type) {
      case "exchange":
        if (state === undefined) return effects.send(from, { type: "absent", aggregate });
        return this.#onExchange(state, message, from, now, rng, effects);
      case "change":
        if (state?.matchAnswer(message, from, this.#config, now) !== true) {
          return effects.drop("notAsked");
        }
        if (!state.take(message)) effects.drop("outOfBounds");
        return;
      case "elsewhere":
        if (state === undefined || message.epoch <= state.epoch) return;
        return this.#follow(state, message, from, now, rng, effects);
      case "absent":
        if (state?.asks(from) !== true) return effects.drop("notAsked");
        state.giveUp();
        return state.setAbsent(from, true);
      default:
        assertNever(message);
    }
  }

  #onExchange(
    state: EpochState,
    message: Exchange,
    from: PeerId,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    if (!state.accepts(message)) return effects.drop("outOfBounds");
    const hasCrossed = state.outranks(message, from);
    if (!hasCrossed && state.isOpenFor(message, now))
      return this.#answer(state, message, from, effects);
    state.setAbsent(from, false);
    if (message.epoch > state.epoch || state.rewindsTo(message.epoch, from)) {
      this.#follow(state, message, from, now, rng, effects);
    }
    if (state.isWaiting) return effects.drop("waiting");
    const { aggregate, epoch } = state;
    if (message.epoch > epoch) return;
    if (message.epoch < epoch || state.isAsleep) {
      // A sleeping node has finished its epoch.
      const cycle = state.isAsleep ? this.#config.cycles : state.cycle;
      return effects.send(from, { type: "elsewhere", aggregate, epoch, cycle });
    }
    state.want(epoch + message.wanted);
    if (hasCrossed || state.isBusy(now)) {
      const { replyMs } = this.#config;
      if (state.asks(from)) state.jitter(rng.below(replyMs + 1) - (replyMs >> 1), now);
      return effects.drop("busy");
    }
    this.#answer(state, message, from, effects);
  }

  #answer(state: EpochState, message: Exchange, from: PeerId, effects: Effects): void {
    const change = state.answer(message);
    if (change === undefined) effects.drop("outOfBounds");
    else effects.send(from, change);
  }

  /** Joins a later epoch if at most a third of it is over. Otherwise waits for the one after it. */
  #follow(
    state: EpochState,
    message: Exchange | Elsewhere,
    from: PeerId,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    const { epoch, cycle } = message;
    if (!state.acceptsEpoch(epoch, from)) return effects.drop("farAhead");
    // The number of wanted epochs now counts from the peer's epoch.
    if (epoch > state.nextEpoch && !state.isAsleep) state.want(epoch + state.wanted);
    // Only afterwards, or each new node would prolong an aggregate that no node reads any more.
    if (message.type === "exchange") state.want(epoch + message.wanted);
    const { cycles, intervalMs } = this.#config;
    const { isAsleep, isWaiting } = state;
    if (3 * cycle <= cycles) {
      if (!isAsleep && !isWaiting) this.#settle(state, now);
      this.#begin(state, epoch, cycle, now, rng);
      if (!isAsleep) return;
      state.wakeOthers();
      state.deadline = later(now, 1 + rng.below(intervalMs));
      return this.#askForValue(state);
    }
    if (isWaiting && state.nextEpoch > epoch) return;
    state.wait(epoch + 1);
    const left = Math.max(1, cycles - cycle);
    state.deadline = later(now, left * intervalMs + rng.below(intervalMs));
    this.#askForValue(state);
  }
}
