/**
 * What runs at each listed address, and which of these nodes are the overlay's contacts.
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

/** Seeds that a gossip node uses at a time. It chooses at random from a longer list. */
export const MAX_GOSSIP_SEEDS = 8;
/** DNS can list only former instances for 30 s. */
export const STALE_LIST_MS: number = 45 * SECOND_MS;

/** `silent`: a peer may be running there. `foreign`: a node answers that cannot be a peer. */
export type Outcome = "untried" | "answered" | "silent" | "refused" | "closed" | "foreign" | "own";

export interface Seed {
  /** It may differ from the address that the node advertises. */
  readonly address: Address;
  /** When the address has appeared in the list. */
  readonly listedAt: Instant;
  outcome: Outcome;
  reason: string;
  /** The latest answer, until the port refuses connections. */
  reply: InquiryReply | undefined;
  /** The start of the latest inquiry. */
  askedAt: number;
  /** When a contact, or an instance of a complete list, became silent. */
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
  /** The oldest first. A contact that is gone stays until it is replaced, so that probes find its next run. */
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

  /** The contacts and the instances of a complete list that are silent, and have not closed. */
  get silent(): Seed[] {
    return this.all.filter(
      (one) => one.silentSince !== undefined && this.outcomeOf(one) === "silent",
    );
  }

  /** Returns the entry of an address, which is new if the address is not listed. */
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

  /** The silence of a closed run must not count when a new run there cancels the departure. */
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
    // A departure ends one run. The next run may be behind a partition, and needs the hand-overs.
    if (seed.outcome === "silent" && known.isClosing && closedAt < known.recheckedAt) return false;
    // A provider that adds the address so much later has given it to a new instance.
    return source !== "discovery" || seed.listedAt < closedAt + STALE_LIST_MS;
  }

  /** Returns whether a node has answered that can be a peer. */
  record(
    seed: Seed,
    result: Inquired["result"] | "no answer yet",
    now: Instant,
  ): result is InquiryReply {
    [seed.outcome, seed.reason] = this.#classify(result);
    if (seed.outcome === "silent") {
      // A static seed can be stale for good, whereas a complete list drops former instances.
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
    // Without a name, the overlay probes the seed with a datagram, and can spread a mass start over other nodes.
    // Only that probe makes a node with peers connect to the seed, which merges two clusters.
    const all = [...contacts].map(([{ outcome }, { address: at, name: expects }]): Contact =>
      streamsOnly && !hasPeer && outcome === "answered"
        ? { address: at, expects, name: expects }
        : { address: at, expects },
    );
    notify(context, { type: "contacts", contacts: all });
  }

  /** A new run has this advertised address. It is trusted only if a new list still leads there. */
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
    // The reason appears in a report only after the node has closed.
    return result.overlay === overlay
      ? ["answered", "has closed"]
      : ["foreign", "uses another protocol"];
  }
}
