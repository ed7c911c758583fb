/**
 * The wall clocks of other replicas, which count as votes on the cluster time. The _origin_ of a
 * clock is the time that it showed when this node's monotonic clock was 0.
 * @see docs/protocols/maps.md#clocks
 * @module
 */
import { HASHER, HOUR_MS, LazyMap } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";

/**
 * Wall clocks of other nodes that a node remembers. Beyond the limit, the oldest reading is
 * removed.
 */
const MAX_CLOCKS = 1024;
/**
 * How long the clock of a lost replica still votes against a change of the time, so that a
 * partitioned node does not form a majority by itself.
 */
const CLOCK_MEMORY_MS = HOUR_MS;
/**
 * A reading counts as recent for this time, which is long enough for gossip nodes to relay it
 * across their cluster.
 */
const RECENT_MS = 15_000;

/** A reading of a node's wall clock, as gossip nodes relay it. */
export interface RelayedClock {
  /** The id of the node whose clock was read. See `clockIdOf`. */
  readonly id: number;
  readonly wallMs: number;
  /** The time since the reading. */
  readonly agoMs: number;
}

interface Vote {
  readonly wallMs: number;
  readonly receivedAt: number;
  /** The time of the first reading since the clock last jumped. */
  readonly firstAt: number;
  /** Whether any reading since the last jump has been relayed. */
  isRelayed: boolean;
}

/** A hash of a node's name, so that the lowest ids are a uniform sample of the nodes. */
export function clockIdOf(node: string): number {
  return HASHER.begin(6).text(node).high >>> 0;
}

export class ClockVotes {
  readonly #maxDriftMs: number;
  readonly #replicas: () => ReadonlySet<string>;
  /** The votes by clock id, ordered from the oldest reading to the latest. */
  private readonly votes = new LazyMap<number, Vote>();
  /**
   * The time at which this node first received relayed readings, which come from replicas that
   * `replicas` does not list.
   */
  private relayedSince: number | undefined = undefined;

  /**
   * @param replicas returns the replicas that are known to be running: live members, or neighbours
   */
  constructor(maxDriftMs: number, replicas: () => ReadonlySet<string>) {
    this.#maxDriftMs = maxDriftMs;
    this.#replicas = replicas;
  }

  agree(one: number, other: number): boolean {
    return Math.abs(one - other) <= this.#maxDriftMs;
  }

  has(id: number, now: Instant): boolean {
    return now - (this.votes.get(id)?.receivedAt ?? -Infinity) <= CLOCK_MEMORY_MS;
  }

  record(id: number, wallMs: number, receivedAt: number): void {
    const { votes } = this;
    const last = votes.get(id);
    const { firstAt, isRelayed } =
      last !== undefined && this.agree(originOf(last), wallMs - receivedAt)
        ? last
        : { firstAt: receivedAt, isRelayed: false };
    votes.delete(id);
    votes.set(id, { wallMs, receivedAt, firstAt, isRelayed });
    if (votes.size > MAX_CLOCKS) votes.delete(votes.keys().next().value as number);
  }

  /** Records the relayed readings that are newer than the known readings. */
  merge(clocks: readonly RelayedClock[], now: Instant): void {
    this.relayedSince ??= now;
    for (const { id, wallMs, agoMs } of clocks) {
      const [last, receivedAt] = [this.votes.get(id), now - agoMs];
      // Each hop makes a reading appear newer by its latency, so `agoMs` is used to order two
      // readings only if the clock has jumped between them.
      const isNewer =
        last === undefined ||
        (this.agree(originOf(last), wallMs - receivedAt)
          ? wallMs > last.wallMs
          : wallMs !== last.wallMs && receivedAt > last.receivedAt);
      if (isNewer) this.record(id, wallMs, receivedAt);
    }
  }

  /**
   * Returns the readings with the lowest ids, and forgets the remaining readings unless they belong
   * to neighbours.
   */
  sample(count: number, now: Instant): RelayedClock[] {
    const running = this.#running();
    const sample: RelayedClock[] = [];
    for (const [id, { wallMs, receivedAt }] of [...this.votes].sort(([a], [b]) => a - b)) {
      const agoMs = Math.ceil(now - receivedAt);
      if (sample.length < count && agoMs <= CLOCK_MEMORY_MS) sample.push({ id, wallMs, agoMs });
      else if (!running.has(id)) this.votes.delete(id);
    }
    return sample;
  }

  /** Returns whether the clock is new, or has jumped, since the last call. */
  markRelayed(id: number): boolean {
    const vote = this.votes.get(id) as Vote;
    const isNew = !vote.isRelayed;
    vote.isRelayed = true;
    return isNew;
  }

  /** Returns whether a recent reading disagrees with the time that has this origin. */
  isDisputed(origin: number, now: Instant): boolean {
    return [...this.votes.values()].some(
      (vote) => now - vote.receivedAt <= RECENT_MS && !this.agree(originOf(vote), origin),
    );
  }

  /**
   * Returns whether a majority of clocks agrees with the time that has this origin. Only running
   * nodes can vote for the time. Lost replicas can vote against it, and replicas whose clocks are
   * unknown always vote against it. `wall` is the origin of this node's wall clock.
   */
  hasMajority(origin: number, wall: number, now: Instant): boolean {
    const ayes: (readonly [id: number, vote: Vote])[] = [];
    const counted = new Set<number>();
    let lead = this.agree(wall, origin) ? 1 : -1;
    for (const [id, vote] of this.votes) {
      if (now - vote.receivedAt > CLOCK_MEMORY_MS) continue;
      counted.add(id);
      if (this.agree(originOf(vote), origin)) ayes.push([id, vote]);
      else lead--;
    }
    // Return early if possible, because listing the replicas of all maps is expensive.
    if (lead + ayes.length <= 0) return false;
    const running = this.#running();
    for (const id of running) if (!counted.has(id)) lead--;
    const ayesAt = (at: number): number =>
      ayes.filter(([id, vote]) => vote.firstAt <= at && (at <= vote.receivedAt || running.has(id)))
        .length;
    if (lead + ayesAt(Infinity) > 0) return true;
    // A gossip node does not know which distant nodes are still running. It counts the nodes that
    // were running at the same recent moment, so that a series of short jobs with a wrong clock
    // cannot form a majority.
    const fromAt = Math.max(this.relayedSince ?? Infinity, now - RECENT_MS);
    return ayes.some(([, { receivedAt }]) => receivedAt >= fromAt && lead + ayesAt(receivedAt) > 0);
  }

  #running(): Set<number> {
    return new Set(Array.from(this.#replicas(), clockIdOf));
  }
}

function originOf({ wallMs, receivedAt }: Vote): number {
  return wallMs - receivedAt;
}
