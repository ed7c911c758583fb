/**
 * Notifies the nodes that may remember this node that it is closing gracefully, and introduces them
 * to each other, because this node may be the only connection between them.
 *
 * Nodes that close at the same time learn of each other's departures and peers only through these
 * notifications. A node that learns of another departure therefore repeats its inquiry to a few
 * nodes that keep running, and passes on everything that it knows.
 * @module
 */
import { later, NEVER, RESPONSE_MS, ROUND_TRIP_MS } from "../../core/kernel/index.ts";
import type { Address, Instant } from "../../core/kernel/index.ts";
import { notify } from "./context.ts";
import type { FinderContext } from "./context.ts";
import { DEPARTURES, MAX_INTRODUCED } from "./wire.ts";
import type { PeerInquiries } from "./inquiries.ts";
import type { KnownPeers } from "./known-peers.ts";

/**
 * The maximum number of nodes that a closing gossip node notifies of its departure. Further nodes
 * learn of the departure from the notified nodes.
 */
const MAX_NOTIFIED = 64;
const WITNESSES = 4;
/**
 * The numbers of departures and peers in the first and in the repeated inquiry. Both inquiries fit
 * into the 8 KiB that a node accepts.
 */
export const FIRST: Counts = { departures: DEPARTURES.few, peers: MAX_INTRODUCED };
export const REPEATED: Counts = { departures: DEPARTURES.most, peers: MAX_INTRODUCED / 2 };

interface Counts {
  readonly departures: number;
  readonly peers: number;
}

export class Leave {
  deadline: Instant = NEVER;
  readonly #inquiries: PeerInquiries;
  readonly #known: KnownPeers;
  readonly #version: number;
  readonly #open = new Set<Address>();
  readonly #staying: Address[] = [];
  #isRepeating = false;

  constructor(inquiries: PeerInquiries, known: KnownPeers) {
    this.#inquiries = inquiries;
    this.#known = known;
    this.#version = known.version;
  }

  tell(addresses: readonly Address[], context: FinderContext): void {
    const names = new Map<Address, string>();
    for (const { address, name } of this.#known.running)
      if (!names.has(address)) names.set(address, name);
    const counts = this.#isRepeating ? REPEATED : FIRST;
    const peers = [...names].slice(0, counts.peers).map(([address, name]) => ({ name, address }));
    const waitMs = Math.min(RESPONSE_MS, Math.max(ROUND_TRIP_MS, this.#inquiries.replyMs));
    this.deadline = later(context.now, waitMs);
    for (const address of [...new Set(addresses)].slice(0, MAX_NOTIFIED)) {
      this.#open.add(address);
      const receiver = names.get(address);
      const question = {
        to: address,
        departures: counts.departures,
        ...(receiver && { receiver, peers }),
      };
      this.#inquiries.ask(question, context, (result) => {
        this.#open.delete(address);
        if (typeof result === "string") return;
        if (!this.#known.departures.has(result.run)) this.#staying.push(address);
      });
    }
  }

  advance(context: FinderContext): void {
    if (this.deadline === NEVER || (this.#open.size > 0 && context.now < this.deadline)) return;
    if (!this.#isRepeating) {
      this.#isRepeating = true;
      const hasLearnt = this.#known.version > this.#version;
      this.tell(hasLearnt ? this.#staying.slice(0, WITNESSES) : [], context);
      if (this.#open.size > 0) return;
    }
    this.deadline = NEVER;
    notify(context, { type: "left" });
  }
}
