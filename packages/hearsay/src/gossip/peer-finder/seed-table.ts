/**
 * Tracks what is running at each listed address, and which of these nodes are the overlay's
 * contacts.
 * @module
 */
import { SECOND_MS } from "../../core/kernel/index.ts";
import type { Address, Instant } from "../../core/kernel/index.ts";
import type { Contact, PeerEntry } from "../overlay/index.ts";
import { notify } from "./context.ts";
import type { FinderContext } from "./context.ts";
import { PHASE } from "./wire.ts";
import type { Inquired, InquiryReply } from "./wire.ts";
import type { KnownPeers } from "./known-peers.ts";

/**
 * The maximum number of seeds that a gossip node uses at a time. If the list is longer, the node
 * chooses seeds at random.
 */
export const MAX_GOSSIP_SEEDS = 8;
/** How long a list may be stale. DNS can return only former instances for as long as 30 s. */
export const STALE_LIST_MS: number = 45 * SECOND_MS;

/**
 * The result of asking an address. `silent` means that a peer may be running there, and `foreign`
 * that the node that answered cannot be a peer.
 */
export type Outcome = "untried" | "answered" | "silent" | "refused" | "closed" | "foreign" | "own";

export interface Seed {
  /** The listed address, which may differ from the address that the node advertises. */
  readonly address: Address;
  /** The time at which the address appeared in the list. */
  readonly listedAt: Instant;
  outcome: Outcome;
  reason: string;
  /**
   * The latest reply. It is kept while the address is silent, and cleared when the port refuses
   * connections.
   */
  reply: InquiryReply | undefined;
  /** The time at which the latest inquiry was sent. */
  askedAt: number;
  /**
   * The time at which the address became silent. It is set only for a contact, or if the provider
   * lists all instances.
   */
  silentSince: Instant | undefined;
}

export interface SeedTableOptions {
  readonly self: PeerEntry;
  readonly overlay: string;
  readonly known: KnownPeers;
  readonly source: "none" | "seeds" | "discovery";
  /** See `Discovery.listsAll`. */
  readonly listsAll: boolean;
  readonly streamsOnly: boolean;
}

export class SeedTable {
  /** The latest addresses that have answered `join()`. They count as listed. */
  joined: readonly Address[] = [];
  readonly #options: SeedTableOptions;
  readonly #seeds = new Map<Address, Seed>();
  /**
   * The contacts, ordered from the oldest to the newest. A contact that is gone stays until it is
   * replaced, so that probes find the next process at its address.
   */
  readonly #contacts = new Map<Seed, PeerEntry>();

  constructor(options: SeedTableOptions) {
    this.#options = options;
  }

  get all(): Seed[] {
    return [...this.#seeds.values()];
  }

  get contacts(): Seed[] {
    return [...this.#contacts.keys()];
  }

  get liveContacts(): Seed[] {
    return this.contacts.filter((seed) => this.outcomeOf(seed) === "answered");
  }

  /**
   * The seeds that are silent and have not closed. Only contacts count, unless the provider lists
   * all instances.
   */
  get silent(): Seed[] {
    return this.all.filter(
      (one) => one.silentSince !== undefined && this.outcomeOf(one) === "silent",
    );
  }

  /**
   * Returns the entry of an address. For an address that is not in the table, returns a new entry
   * without adding it.
   */
  at(address: Address, now: Instant): Seed {
    const outcome = address === this.#options.self.address ? "own" : "untried";
    const blank = {
      reason: "is this node",
      reply: undefined,
      askedAt: -Infinity,
      silentSince: undefined,
    };
    return this.#seeds.get(address) ?? { address, listedAt: now, outcome, ...blank };
  }

  add(seed: Seed): Seed {
    this.#seeds.set(seed.address, seed);
    return seed;
  }

  /** Forgets the addresses that are no longer listed. */
  keep(listed: ReadonlySet<Seed>): void {
    for (const [address, seed] of this.#seeds) {
      if (listed.has(seed) || this.joined.includes(address)) continue;
      this.#seeds.delete(address);
      this.#contacts.delete(seed);
    }
  }

  /**
   * Clears `silentSince` for closed processes, so that their silence does not count when a new
   * process at the address cancels the departure.
   */
  forgetSilenceOfClosed(): void {
    for (const seed of this.#seeds.values()) {
      if (seed.silentSince !== undefined && this.outcomeOf(seed) === "closed")
        seed.silentSince = undefined;
    }
  }

  outcomeOf(seed: Seed): Outcome {
    const { outcome, reply } = seed;
    if (outcome === "answered")
      return this.#options.known.departures.has(reply?.run ?? 0) ? "closed" : outcome;
    return (outcome === "silent" || outcome === "refused") && this.#hasClosed(seed)
      ? "closed"
      : outcome;
  }

  /** Whether a graceful close explains why the address does not answer. */
  #hasClosed(seed: Seed): boolean {
    const { address } = seed.reply ?? seed;
    const { known, source } = this.#options;
    const closedAt = known.departures.closedAt({ address });
    if (closedAt === undefined) return false;
    // A closing node does not let an earlier departure explain a silent address, because a later
    // process there may be partitioned.
    if (seed.outcome === "silent" && known.isClosing && closedAt < known.recheckedAt) return false;
    // If a provider adds the address this long after the departure, the address belongs to a new
    // instance.
    return source !== "discovery" || seed.listedAt < closedAt + STALE_LIST_MS;
  }

  /**
   * Records the result of an inquiry. Returns whether the answer came from a node that can be a
   * peer.
   */
  record(
    seed: Seed,
    result: Inquired["result"] | "no answer yet",
    now: Instant,
  ): result is InquiryReply {
    [seed.outcome, seed.reason] = this.#classify(result);
    if (seed.outcome === "silent") {
      // Track the silence of a seed that is no contact only if the provider lists all instances. A
      // static list can name a former instance forever.
      const isContact = seed.reply !== undefined && this.#contacts.has(seed);
      if (isContact || this.#options.listsAll) seed.silentSince ??= now;
      return false;
    }
    seed.silentSince = undefined;
    seed.reply = seed.outcome === "answered" ? (result as InquiryReply) : undefined;
    return this.outcomeOf(seed) === "answered";
  }

  /** Makes a listed node a contact. Only a node that is ready displaces a running contact. */
  adopt(seed: Seed, { name, address, phase }: InquiryReply, context: FinderContext): void {
    const { known, streamsOnly } = this.#options;
    const contacts = this.#contacts;
    const hasPeer = known.hasPeer();
    if (this.#seeds.get(seed.address) !== seed || (hasPeer && contacts.get(seed)?.name === name))
      return;
    if (!contacts.has(seed) && contacts.size >= MAX_GOSSIP_SEEDS) {
      const lost = this.contacts.find((one) => this.outcomeOf(one) !== "answered");
      if (lost === undefined && phase !== PHASE.ready && !this.joined.includes(seed.address))
        return;
      contacts.delete(lost ?? (this.contacts[0] as Seed));
    }
    contacts.set(seed, { name, address });
    // Omit the name, so that the overlay probes the seed with a datagram, and referrals can spread
    // the joins of a mass start over other nodes. Also, only that probe makes a node with peers
    // connect to the seed, which merges two clusters.
    const all = [...contacts].map(([{ outcome }, { address: at, name: expects }]): Contact =>
      streamsOnly && !hasPeer && outcome === "answered"
        ? { address: at, expects, name: expects }
        : { address: at, expects },
    );
    notify(context, { type: "contacts", contacts: all });
  }

  /**
   * Called when a new process has appeared at this advertised address. The process is trusted only
   * if a fresh list still leads to it.
   */
  onReplaced(address: Address): void {
    for (const seed of this.#seeds.values()) {
      if ((this.#contacts.get(seed) ?? seed.reply ?? seed).address !== address) continue;
      this.#contacts.delete(seed);
      Object.assign(seed, { outcome: "untried", reply: undefined, silentSince: undefined });
    }
  }

  #classify(result: InquiryReply | string): [Outcome, string] {
    const { self, overlay } = this.#options;
    if (typeof result === "string") return [result === "refused" ? result : "silent", result];
    if (result.address === self.address) {
      if (result.name === self.name) return ["own", "is this node"];
      return [
        "foreign",
        `advertises ${self.address}, as this node does; set advertise on both nodes`,
      ];
    }
    if (result.name === self.name) return ["foreign", "has the same name as this node"];
    // The reason is reported only if the node has closed since this answer.
    return result.overlay === overlay
      ? ["answered", "has closed"]
      : ["foreign", "uses another protocol"];
  }
}
