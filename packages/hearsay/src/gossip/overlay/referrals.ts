/**
 * Answers probes, and introduces the nodes that send them to each other. Nodes that share a contact
 * thus meet even if they are in separate overlays, and the contact does not become a hub.
 * @module
 */
import type { Instant, Rng } from "../../core/kernel/index.ts";
import { MAX_REFERRALS } from "./contact-wire.ts";
import type { ContactProbe, ProbeReply } from "./contact-wire.ts";
import type { PeerEntry } from "./peer-entry.ts";

/** Senders of recent probes that a node remembers. Beyond the limit, the oldest is forgotten. */
const MAX_VISITORS = 1024;
/** A node that probed longer ago than this is too likely to have exited. */
const VISITOR_MS = 5000;
/** A contact is busy after `MAX_REFERRALS` probes within this time, which covers a join's walks. */
const BUSY_MS = 500;

export class Referrals {
  readonly #self: PeerEntry;
  /** The oldest first. */
  private readonly visitors: { readonly entry: PeerEntry; readonly at: Instant }[] = [];

  constructor({ name, address }: PeerEntry) {
    this.#self = { name, address };
  }

  answer({ number, sender, target }: ContactProbe, now: Instant, rng: Rng): ProbeReply {
    const { visitors } = this;
    while (now - (visitors[0]?.at ?? now) > VISITOR_MS) visitors.shift();
    const referrals = new Set<PeerEntry>();
    for (let i = 0; i < MAX_REFERRALS; i++) {
      const entry = visitors[rng.below(visitors.length + 1)]?.entry ?? this.#self;
      if (entry.address !== sender.address) referrals.add(entry);
    }
    const isBusy = now - (visitors.at(-MAX_REFERRALS)?.at ?? -Infinity) < BUSY_MS;
    // A probe for an earlier node at this address may come from an unrelated overlay.
    const isVisitor = target === undefined || target === this.#self.name;
    if (isVisitor && visitors.push({ entry: sender, at: now }) > MAX_VISITORS) visitors.shift();
    return { type: "probeReply", number, sender: this.#self, isBusy, referrals: [...referrals] };
  }
}
