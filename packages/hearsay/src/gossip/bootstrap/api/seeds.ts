/**
 * Joins the seeds when the node starts, and retries until a seed answers. Whenever the membership
 * protocol asks for the seeds later, their names are resolved again.
 *
 *     start ──▶ joining ──a seed answered──▶ joined ──"seedsWanted"──▶ resolved ──▶ ask
 *                │  ▲                          ▲                                    │
 *                └──┘ no answer: retry later   └────────────────────────────────────┘
 * @module
 */
import type { Address, Instant, Rng } from "../../../core/kernel/index.ts";
import { HearsayError, later, RESPONSE_MS, shortenedValue } from "../../../core/kernel/index.ts";
import { isGossipSeed, OTHER_KIND_REMEDY } from "../../../core/kernel/index.ts";
import type { Membership } from "../../swim/index.ts";
import { DEFAULT_PORT } from "../../../runtime/options/network-options.ts";
import { noop } from "../../../runtime/noop.ts";
import type { Clock, Logger, Resolver } from "../../../runtime/host/clock.ts";

/** The result of `node.join`. */
export interface JoinResult {
  /** The addresses that answered. */
  readonly contacted: readonly Address[];
  readonly failed: readonly {
    readonly address: string;
    readonly reason: string;
    readonly detail?: string;
  }[];
}

/** The source from which a node learns of other nodes: its seeds, or its `discovery`. */
export interface SeedSource {
  /** The addresses that could not be joined yet, for diagnosis. */
  readonly failed: JoinResult["failed"];
  /** The error of the latest discovery lookup, if that lookup failed or timed out. */
  readonly lookupError?: Error | undefined;
  /** Called when a ring is waiting for a newer list of the instances. */
  listWanted?(): void;
  /**
   * Announces this node to the seeds. A ring requests this because the seeds may have restarted.
   */
  call?(): void;
  /** Called when the membership protocol has added a member. */
  memberJoined?(): void;
  /** Starts to join in the background. */
  start(): void;
  /**
   * Called when the membership protocol needs the addresses of the seeds, to find lost or unknown
   * members.
   */
  wanted(): unknown;
  /**
   * Joins the instances that have just started, until one of them is ready. Resolves with
   * descriptions of the waits that timed out.
   */
  findSuccessor?(departed: readonly Address[]): Promise<string[]>;
  /**
   * Ends the search for a successor, which would otherwise wait indefinitely for a starting
   * instance.
   */
  endSearch?(): void;
  /** Called when the program has explicitly joined the members at these addresses. */
  joinedByHand?(addresses: readonly Address[]): void;
  /** Stops, and removes the registration of this node. */
  withdraw?(): Promise<void>;
  stop(): void;
}

export interface SeedsOptions {
  readonly seeds: readonly string[];
  readonly retryMs: number;
  readonly clock: Clock;
  readonly resolver: Resolver;
  readonly logger: Logger;
  /** Called if no seed has answered. All seeds are retried after `retryMs`. */
  readonly unanswered: (failed: JoinResult["failed"], retryMs: number) => void;
  /** Called if the only seed is this node itself, so there is no other node to wait for. */
  readonly isFirst: () => void;
  /** This node's address. A seed list that all nodes share contains it too. */
  readonly self: Address;
  readonly join: (addresses: readonly Address[]) => Promise<JoinResult>;
  /** Whether this node knows another live member. */
  readonly hasOthers: () => boolean;
  /** Whether this node knows members, but only from gossip. */
  readonly lacksList: () => boolean;
  /** Exchanges state with a member. */
  readonly fetchList: () => Promise<unknown>;
  /** Passes the current addresses of the seeds to the membership protocol. */
  readonly ask: (addresses: readonly Address[]) => void;
  /** Announces this node to the seeds at the given addresses, which may have restarted. */
  readonly call: (addresses: readonly Address[]) => void;
  /**
   * Called with an empty list at the start, and then with the addresses of the seeds after each
   * lookup and each explicit join.
   */
  readonly resolved: (addresses: readonly Address[]) => void;
  /** Called after `resolved` when an explicit join has succeeded, so the node has met a member. */
  readonly joined: () => void;
  readonly rng: Pick<Rng, "unit">;
}

// A delay of up to 32 times `seedRetryMs` avoids hammering absent seeds, and still finds a seed
// that returns.
/** How many times the delay between two attempts to reach a seed doubles. */
const MAX_DOUBLINGS = 5;

/**
 * The time after which a node that has not joined prints a warning, even without a listener. Nodes
 * that start together have found each other by then, and the operator is still watching.
 */
export const QUIET_START_MS = 3000;

/**
 * The number of explicitly joined addresses that count as seeds. Beyond the limit, the address that
 * was joined longest ago is forgotten.
 */
const MAX_JOINED = 16;

export class Seeds implements SeedSource {
  failed: JoinResult["failed"] = [];
  readonly #options: SeedsOptions;
  #cancel: (() => void) | undefined;
  #stopped = false;
  /**
   * Whether a lookup or the first join is in progress, in which case `wanted` returns immediately.
   */
  #busy = false;
  #tries = 0;
  #addresses: readonly Address[] = [];
  #joined: readonly Address[] = [];
  #isCalling = false;
  #cancelFetch: (() => void) | undefined;

  constructor(options: SeedsOptions) {
    this.#options = options;
  }

  start(): void {
    if (this.#options.seeds.length === 0) return;
    this.#options.resolved([]);
    void this.#try();
  }

  async wanted(): Promise<void> {
    if (this.#busy || this.#stopped) return;
    this.#busy = true;
    const { logger, ask } = this.#options;
    const { addresses, unresolved } = await this.#lookUp();
    this.#busy = false;
    if (this.#stopped) return;
    if (unresolved.length > 0) logger.debug({ unresolved }, "not all seeds could be resolved");
    ask(addresses);
  }

  /**
   * Announces this node to the seeds. While a lookup hangs, or no name resolves, the last known
   * addresses are used.
   */
  async call(): Promise<void> {
    if (!this.#isCalling) {
      this.#isCalling = true;
      await this.#lookUp();
      this.#isCalling = false;
    }
    if (!this.#stopped) this.#options.call(this.#allAddresses);
  }

  /**
   * Fetches a whole member list if the node knows members only from gossip, and no list arrives
   * soon. Only a whole list makes the node ready, and its seeds may be down.
   */
  memberJoined(): void {
    const { clock, lacksList, fetchList } = this.#options;
    if (this.#stopped || this.#cancelFetch !== undefined || !lacksList()) return;
    const fetch = async (): Promise<void> => {
      if (lacksList()) await fetchList().catch(noop);
      this.#cancelFetch = undefined;
      this.memberJoined();
    };
    this.#cancelFetch = clock.wake(later(clock.now(), RESPONSE_MS), () => void fetch());
  }

  /**
   * Treats explicitly joined addresses as seeds. A node at such an address may have no seeds
   * itself, and would bootstrap a second ring after a restart unless the rings call it.
   */
  joinedByHand(addresses: readonly Address[]): void {
    const earlier = this.#joined.filter((address) => !addresses.includes(address));
    this.#joined = [...earlier, ...addresses].slice(-MAX_JOINED);
    this.#options.resolved(this.#allAddresses);
    this.#options.joined();
  }

  stop(): void {
    this.#stopped = true;
    this.#cancel?.();
    this.#cancelFetch?.();
  }

  get #allAddresses(): readonly Address[] {
    return [...new Set([...this.#addresses, ...this.#joined])];
  }

  async #lookUp(): ReturnType<typeof resolveAll> {
    const { seeds, resolver, resolved } = this.#options;
    const result = await resolveAll(seeds, resolver);
    if (result.addresses.length > 0 && !this.#stopped) {
      this.#addresses = result.addresses;
      resolved(this.#allAddresses);
    }
    return result;
  }

  async #try(): Promise<void> {
    const { logger, self, seeds, join } = this.#options;
    this.#busy = true;
    const { addresses, unresolved } = await this.#lookUp();
    const others = addresses.filter((address) => address !== self);
    if (this.#stopped) return;
    if (others.length === 0 && addresses.length > 0 && unresolved.length === 0) {
      this.#busy = false;
      this.failed = [];
      logger.info({ seeds }, "the only seed is this node: waiting to be joined");
      return this.#options.isFirst();
    }
    if (this.#tries === 0)
      this.failed = others.map((address) => ({ address, reason: "no answer yet" }));
    const result = await join(others).catch(() => undefined);
    if (this.#stopped) return;
    const failed = [...unresolved, ...(result?.failed ?? [])];
    if (result !== undefined && result.contacted.length > 0) {
      this.failed = [];
      const hasOthers = this.#options.hasOthers();
      this.#busy = !hasOthers && failed.length > 0;
      if (hasOthers) return;
      // The node has reached itself, under an address other than the one that it advertises.
      if (!this.#busy) return this.#options.isFirst();
    }
    this.#tries++;
    this.failed = failed;
    const waitMs = seedDelayMs(this.#options.retryMs, this.#tries, this.#options.rng);
    this.#options.unanswered(failed, waitMs);
    const at: Instant = later(this.#options.clock.now(), waitMs);
    this.#cancel = this.#options.clock.wake(at, () => void this.#try());
  }
}

// The count is checked first, because `livingPeers` decodes the tags of all members.
/** Whether another member is alive or suspect. */
export function knowsOthers(membership: Membership): boolean {
  return membership.aliveCount > 1 || membership.livingPeers().length > 0;
}

/** Returns an error that lists each seed with its failure, and suggests a remedy. */
export function noSeedAnswered(
  failed: JoinResult["failed"],
  retryMs: number,
  seed = "seed",
): HearsayError {
  const reasons = failed.map(describeFailure).join("; ");
  const seconds = Math.ceil(retryMs / 1000);
  const isOtherKind = failed.some(isGossipSeed);
  const remedy = isOtherKind
    ? OTHER_KIND_REMEDY
    : `The node keeps retrying, next in ${seconds} s. This is expected while an instance starts, or after it has crashed. If this persists, check the addresses, the firewall, the label, and the secret or keys`;
  return new HearsayError("ERR_JOIN", `no ${seed} answered (${reasons}). ${remedy}`, {
    expected: isOtherKind
      ? "a node of createNode, an agent or Serf"
      : "an address of a running member",
    received: failed.map(({ address }) => address),
  });
}

/** Formats a failed join, for example as `10.0.0.7:7946: refused`. */
export function describeFailure({ address, reason, detail }: JoinResult["failed"][number]): string {
  return `${shortenedValue(address)}: ${reason}${detail === undefined ? "" : `, ${detail}`}`;
}

/**
 * Returns the delay before the next attempt, which doubles each time. The jitter keeps nodes that
 * restart together from retrying at the same time.
 */
export function seedDelayMs(retryMs: number, tries: number, rng: Pick<Rng, "unit">): number {
  const backoff = 1 << Math.min(tries - 1, MAX_DOUBLINGS);
  return Math.ceil(retryMs * backoff * (0.5 + rng.unit() / 2));
}

/** Resolves all seeds concurrently. The results keep the order of the seeds. */
export async function resolveAll(
  texts: readonly string[],
  resolver: Resolver,
): Promise<{ addresses: Address[]; unresolved: { address: string; reason: string }[] }> {
  const addresses = new Set<Address>();
  const unresolved: { address: string; reason: string }[] = [];
  const results = await Promise.allSettled(
    Array.from(texts, async (text) => resolver.resolve(text, DEFAULT_PORT)),
  );
  for (const [i, result] of results.entries()) {
    if (result.status === "fulfilled") for (const address of result.value) addresses.add(address);
    else unresolved.push({ address: texts[i] as string, reason: (result.reason as Error).message });
  }
  return { addresses: [...addresses], unresolved };
}
