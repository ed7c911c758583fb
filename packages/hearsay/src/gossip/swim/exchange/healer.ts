/**
 * The healer contacts lost members and seeds, so that a partition heals without an operator. A
 * _lost_ member is a dead member that this node still tries to reach. In every interval:
 *
 *     ping some lost members by name ──ack──▶ state exchange ──▶ second exchange, soon after
 *     `seedsWanted` ──▶ the host resolves the seeds ──▶ state exchange with some non-members
 *
 * Another node may have taken over a lost member's address. The ping carries the expected name, and
 * a node with another name does not answer, so two clusters never merge because an address was
 * reused. Seeds have no name. The operator has declared that they belong to the cluster, so they
 * are contacted as in a join.
 *
 * In the first exchange, each side learns that the other side considered it dead. The second
 * exchange, after gossip has had time to spread, delivers the refutations.
 *
 * All members of a large cluster lose the same members, and share the work of contacting them: the
 * interval grows with the ratio of alive to lost members, and the whole cluster starts at most
 * `CLUSTER_ROUNDS` rounds per interval.
 * @see docs/protocols/healing.md
 * @module
 */
import { earlier, later, LazyMap, LazySet, NEVER } from "../../../core/kernel/index.ts";
import type { Address, ExchangeId, Instant, ProbeSeq, Rng } from "../../../core/kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import type { SeedsWantedEvent } from "../events.ts";
import type { LostMembers } from "../members/lost-members.ts";
import type { PingNumbers } from "../probing/ping-numbers.ts";

export type HealerConfig = Pick<
  MembershipConfig,
  "reconnectIntervalMs" | "reconnectNodes" | "probeIntervalMs" | "gossipIntervalMs"
>;

/**
 * The maximum number of rounds that the whole cluster starts in one interval. The number is low
 * because one answer heals a partition and permanently dead members should cost little, but high
 * enough that a few lost packets do not delay healing.
 */
const CLUSTER_ROUNDS = 8;
/**
 * The number of gossip rounds between the two exchanges with a lost member, which gives a
 * refutation time to spread.
 */
const SECOND_EXCHANGE_GOSSIPS = 10;
/**
 * The maximum number of concurrent state exchanges with dead members; each exchange holds a whole
 * state in memory. Further exchanges are postponed to a later round (`tooManyExchanges`).
 */
const MAX_EXCHANGES = 16;
/**
 * The number of missing seeds that `callSeeds` dials, and of live seeds to which it announces this
 * node. A few are enough, because restarted seeds inform each other.
 */
const CALLED_SEEDS = 3;
/**
 * The number of missing seeds to which `callSeeds` announces this node. An announcement costs only
 * one datagram, and most of these seeds may have been retired.
 */
const ANNOUNCED_SEEDS = 64;

export interface HealerNeeds {
  readonly lost: LostMembers;
  /** Whether the host answers `seedsWanted`. */
  readonly hasSeeds: boolean;
  /** Returns the number of alive members, excluding this node. */
  alive(): number;
  isAliveAt(address: Address): boolean;
  readonly numbers: PingNumbers;
}

export interface HealerEffects {
  /** Sends a ping to the node at `address`, which answers only if its name is `name`. */
  pingAt(address: Address, name: string, seq: ProbeSeq): void;
  /** Opens a state exchange as a join does. The result is reported to `handleExchanged`. */
  openExchange(address: Address): ExchangeId;
  notify(event: SeedsWantedEvent): void;
  drop(reason: string): void;
}

interface SecondExchange {
  readonly at: Instant;
  readonly address: Address;
}

export class Healer {
  readonly #config: HealerConfig;
  readonly #needs: HealerNeeds;
  private next: Instant = NEVER;
  private lastAt = -Infinity as Instant;
  private lossesSeen = 0;
  /** The number of seeds that were not members at the last lookup. */
  private unjoined = 0;
  /**
   * The addresses of the lost members that were pinged. Their acks are accepted until
   * `answersUntil`.
   */
  private readonly pinged = new LazyMap<ProbeSeq, Address>();
  private answersUntil: Instant = NEVER;
  /** The first exchanges that are in flight. */
  private readonly open = new LazyMap<ExchangeId, Address>();
  /** The scheduled second exchanges, ordered by time. */
  private readonly secondExchanges: SecondExchange[] = [];
  /**
   * The seeds that `callSeeds` is dialing, or that have answered without becoming members, as
   * happens with a member's second address. `callSeeds` dials them again once the number of members
   * has changed.
   */
  private readonly called = new LazySet<Address>();
  private aliveAtCall = 0;

  constructor(config: HealerConfig, needs: HealerNeeds) {
    this.#config = config;
    this.#needs = needs;
  }

  /** When `handleTimeout` must next be called. */
  get deadline(): Instant {
    return earlier(this.next, this.secondExchanges[0]?.at ?? NEVER);
  }

  start(now: Instant, rng: Rng): void {
    this.#schedule(now, rng);
  }

  stop(): void {
    this.next = NEVER;
    this.secondExchanges.length = 0;
  }

  /** Must be called after every input, because a newly lost member may require an earlier round. */
  reconsider(now: Instant, rng: Rng): void {
    const { losses } = this.#needs.lost;
    if (losses === this.lossesSeen) return;
    this.lossesSeen = losses;
    if (this.next === NEVER) return;
    const candidate = later(now, rng.below(this.#intervalMs));
    const soonest = later(this.lastAt, this.#config.reconnectIntervalMs / 2);
    this.next = earlier(this.next, candidate < soonest ? soonest : candidate);
  }

  handleAck(seq: ProbeSeq, now: Instant, effects: HealerEffects): void {
    const address = this.pinged.get(seq);
    if (address === undefined) return;
    this.pinged.delete(seq);
    if (now > this.answersUntil) effects.drop("lateAck");
    else this.#exchange(address, effects);
  }

  /**
   * Opens exchanges with some of the seeds that are not members. `addresses` are the current
   * addresses of all seeds.
   */
  handleSeeds(addresses: readonly Address[], rng: Rng, effects: HealerEffects): void {
    const unjoined = addresses.filter((address) => !this.#needs.isAliveAt(address));
    this.unjoined = unjoined.length;
    if (this.next === NEVER) return;
    for (const address of takeRandom(unjoined, this.#config.reconnectNodes, rng))
      this.#exchange(address, effects);
  }

  /**
   * Dials missing seeds outside the periodic rounds, and returns the seeds that should be sent this
   * node's alive claim. The claim reaches a seed that has restarted so quickly that it still counts
   * as alive, and a seed whose host has come up while a dial was waiting for its timeout.
   */
  callSeeds(addresses: readonly Address[], rng: Rng, effects: HealerEffects): Address[] {
    const alive = addresses.filter((address) => this.#needs.isAliveAt(address));
    const missing = addresses.filter((address) => !this.#needs.isAliveAt(address));
    const isSameSize = this.aliveAtCall === this.#needs.alive();
    this.aliveAtCall = this.#needs.alive();
    for (const address of this.called)
      if (!isSameSize || !missing.includes(address)) this.called.delete(address);
    const undialed = missing.filter((address) => !this.called.has(address));
    // Half of `MAX_EXCHANGES` is reserved for lost members.
    const count = Math.min(CALLED_SEEDS, MAX_EXCHANGES / 2 - this.open.size);
    for (const address of takeRandom(undialed, count, rng)) {
      this.called.add(address);
      this.#exchange(address, effects);
    }
    return [...takeRandom(alive, CALLED_SEEDS, rng), ...takeRandom(missing, ANNOUNCED_SEEDS, rng)];
  }

  handleExchanged(exchange: ExchangeId, failed: boolean, now: Instant): void {
    const address = this.open.get(exchange);
    if (address === undefined) return;
    this.open.delete(exchange);
    if (failed) this.called.delete(address);
    if (failed || this.next === NEVER || this.secondExchanges.length >= MAX_EXCHANGES) return;
    const at = later(now, SECOND_EXCHANGE_GOSSIPS * this.#config.gossipIntervalMs);
    this.secondExchanges.push({ at, address });
  }

  handleTimeout(now: Instant, rng: Rng, effects: HealerEffects): void {
    while ((this.secondExchanges[0]?.at ?? NEVER) <= now) {
      effects.openExchange((this.secondExchanges.shift() as { address: Address }).address);
    }
    if (now < this.next) return;
    this.lastAt = now;
    for (const seq of this.pinged.keys()) this.#needs.numbers.release(seq);
    this.pinged.clear();
    this.answersUntil = later(now, this.#config.probeIntervalMs);
    for (const { name, address } of this.#needs.lost.take(this.#config.reconnectNodes, now)) {
      const seq = this.#needs.numbers.next("healer");
      this.pinged.set(seq, address);
      effects.pingAt(address, name, seq);
    }
    if (this.#needs.hasSeeds) effects.notify({ type: "seedsWanted" });
    this.#schedule(now, rng);
  }

  #exchange(address: Address, effects: HealerEffects): void {
    if (this.open.size >= MAX_EXCHANGES) return effects.drop("tooManyExchanges");
    this.open.set(effects.openExchange(address), address);
  }

  /**
   * Schedules the next round after a random delay between half an interval and a whole interval.
   */
  #schedule(now: Instant, rng: Rng): void {
    const half = Math.ceil(this.#intervalMs / 2);
    this.next = later(now, half + rng.below(half));
  }

  get #intervalMs(): number {
    const missing = Math.max(1, this.#needs.lost.size + this.unjoined);
    const scale = Math.max(1, this.#needs.alive() / Math.min(missing, CLUSTER_ROUNDS));
    return Math.floor(this.#config.reconnectIntervalMs * scale);
  }
}

/** Removes up to `count` random addresses from the array, and returns them. */
function takeRandom(addresses: Address[], count: number, rng: Rng): Address[] {
  const taken: Address[] = [];
  while (taken.length < count && addresses.length > 0)
    taken.push(...addresses.splice(rng.below(addresses.length), 1));
  return taken;
}
