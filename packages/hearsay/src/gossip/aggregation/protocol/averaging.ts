/**
 * Push-pull averaging: pairs of nodes average their estimates until every node has the mean of all
 * values.
 *
 *     a, in its cycle  ── exchange ──▶  b subtracts half of the difference from its estimate
 *                      ◀── change ────  a adds that half, so the sum of the estimates is conserved
 *
 *     epoch 6 ▏cycle 0 … 29▕ ── result ──▶ epoch 7 ▏with newly sampled values …
 *
 * A node that receives a message from a later epoch joins that epoch if it has only just started,
 * and otherwise waits for the following epoch.
 *
 * Guarantee: as long as no response is lost, all nodes converge to the mean of the values that they
 * had at the start of the epoch. Each cycle multiplies the variance between the nodes by 1 / (2 √e)
 * = 0.303, regardless of the cluster's size. A lost response or a crashed node shifts the mean
 * slightly, until the epoch ends.
 *
 * The protocol runs in synchronous rounds or on each node's own clock. A node that is waiting for a
 * response does not answer other nodes, so exchanges rarely overlap. If they do, the sums stay
 * exact, because responses carry differences.
 * @see Jelasity, Montresor, Babaoglu 2005, Gossip-based aggregation in large dynamic networks
 * @module
 */
import { utf8Size } from "../../../core/codec/index.ts";
import {
  checkParts,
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
  /** The sampler that provides the partners for exchanges. */
  readonly sampler: PeerSampler;
  /** Options that differ from the defaults. */
  readonly config?: Partial<AveragingConfig>;
  /** The number of simulated nodes to allocate state for; see `at`. @default 1 */
  readonly nodes?: number;
}

/** An epoch of an aggregate has ended on this node. */
export interface Aggregated {
  readonly type: "aggregated";
  readonly result: AggregateResult;
}

/** The current epoch ends soon. A value that is contributed now counts in the next epoch. */
export interface ValueWanted {
  readonly type: "valueWanted";
  readonly aggregate: string;
}

/**
 * The number of cycles before the end of an epoch at which the application is asked for its next
 * value. Other nodes may begin the next epoch that many cycles earlier.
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

  constructor(options: AveragingOptions) {
    const { sampler, config, nodes = 1 } = checkParts(options, { config: true, nodes: true });
    this.#config = resolveAveragingConfig(config);
    this.#sampler = sampler;
    this.table = new EpochTable(nodes);
    this.#state = new EpochState(this.table);
  }

  get name(): string {
    return "averaging";
  }

  /** The messages and the channel of this protocol. */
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

  /** The names of the aggregates that this node takes part in. */
  get aggregates(): readonly string[] {
    const names: string[] = [];
    const state = this.#state;
    for (let is = state.first(this.#node); is; is = state.next()) names.push(state.aggregate);
    return names;
  }

  /**
   * Selects the node to act as, in large simulations in which many nodes share one state machine.
   */
  at(node: number): void {
    this.#node = node;
  }

  /** Prefetches the state of the given nodes into the CPU cache, to speed up large simulations. */
  fetch(nodes: Uint32Array, from: number, to: number): void {
    this.table.fetch(nodes, from, to);
  }

  /**
   * Makes simple exchanges update both nodes directly, without messages, to speed up large
   * simulations.
   */
  exchangeDirectly(reaches: (peer: PeerId) => boolean): void {
    this.#reaches = reaches;
  }

  /**
   * Returns the result of the last epoch. Returns the estimate of the current epoch instead if
   * there is no result yet, or if `inProgress` is true.
   */
  result(aggregate: string, now: Instant, inProgress = false): AggregateResult | undefined {
    return this.#find(aggregate)?.result(now, inProgress);
  }

  /** Returns only the current mean, which is cheaper than `result` when many nodes are read. */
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

  /**
   * Events are emitted only after all state has been updated, so that their handlers can read it.
   */
  #queueEvent(event: Aggregated | ValueWanted): void {
    (this.#events ??= []).push(event);
  }

  /** Asks the application for the value to use in the next epoch. */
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
    // Start at a random time, so that nodes that start together do not exchange at the same time.
    state.deadline = later(now, 1 + rng.below(this.#config.intervalMs));
    state.begin(0, 0, this.#sampler.size, this.#config, now, rng);
  }

  /** Handles the application's request for the next results, and wakes the aggregate if needed. */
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

  /** Runs one cycle: begins the next epoch if it is due, and then starts an exchange. */
  #cycle(state: EpochState, now: Instant, rng: Rng, effects: Effects): void {
    const { intervalMs, cycles } = this.#config;
    state.deadline = later(now, intervalMs);
    if (state.isWaiting || state.cycle >= cycles) {
      if (!state.isWaiting) this.#settle(state, now);
      if (!state.isWanted) return state.sleep();
      this.#begin(state, state.nextEpoch, 0, now, rng);
    }
    if (state.advance() === cycles - VALUE_CYCLES_AHEAD) this.#askForValue(state);
    // Keep waiting for a late response, because discarding it would change the sum over all nodes.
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

  /**
   * Joins a peer's later epoch if at most a third of that epoch has passed. Otherwise waits for the
   * following epoch.
   */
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
    // Count the epochs that this node wants from the peer's epoch instead of its own.
    if (epoch > state.nextEpoch && !state.isAsleep) state.want(epoch + state.wanted);
    // Apply the peer's request only after the step above. Otherwise each new node would prolong an
    // aggregate that no node reads any more.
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
