/**
 * The packer fills every outgoing datagram with gossip updates from all tenants.
 *
 *     ├─ the main message ─┤├─ half for guaranteed queues ─┤├─ equal shares for other queues ─┤
 *
 * Competing queues share the space by deficit round robin (Shreedhar and Varghese 1995). If a
 * queue's next message is too large, the queue's unused space is added to its next share, so large
 * messages do not starve. Leftover space goes to any queue with a message that fits.
 * @module
 */
import { MAX_COMPOUND_PARTS } from "../codec/index.ts";
import type { PeerId } from "../kernel/index.ts";
import { Outgoing, Packet, packetOverhead } from "./packet.ts";
import type { PacketDraft, TransmitQueue } from "./transmit-queue.ts";

export interface PackerQueue {
  readonly queue: TransmitQueue;
  readonly share: "guaranteed" | "shared";
}

/** The size of one part's length prefix in a compound message. */
const PART_OVERHEAD = packetOverhead(3) - packetOverhead(2);
/** The size of a compound header without its length prefixes. */
const BASE_OVERHEAD = packetOverhead(2) - 2 * PART_OVERHEAD;

export class Packer {
  readonly #queues: readonly (PackerQueue | undefined)[];
  readonly #packetBytes: number;
  private readonly deficits: number[];
  private packets = 0;

  /**
   * @param queues the queues, indexed by tenant. The caller may add missing queues later.
   * @param packetBytes the size of a datagram without its envelope
   */
  constructor(queues: readonly (PackerQueue | undefined)[], packetBytes: number) {
    this.#queues = queues;
    this.#packetBytes = packetBytes;
    this.deficits = queues.map(() => 0);
  }

  /**
   * Builds a packet for `to`: `first` if given, `second` if it fits, then as much gossip as fits.
   * Returns `undefined` if there is nothing to send.
   * @param readable whether the receiver can read a tenant's gossip
   * @param spent collects the keys that a tenant's queue has sent for the last time
   */
  fill(
    to: PeerId,
    first: Outgoing | undefined,
    readable: (tenant: number) => boolean,
    spent: (tenant: number) => string[],
    second?: Outgoing,
  ): Packet | undefined {
    const parts: Outgoing[] = first === undefined ? [] : [first];
    const draft = {
      number: this.packets++,
      to,
      parts,
      maxParts: MAX_COMPOUND_PARTS,
      perPart: PART_OVERHEAD,
    };
    let fixed = first === undefined ? BASE_OVERHEAD : BASE_OVERHEAD + PART_OVERHEAD + first.size;
    if (second !== undefined && fixed + PART_OVERHEAD + second.size <= this.#packetBytes) {
      parts.push(second);
      fixed += PART_OVERHEAD + second.size;
    }
    const active = this.#activeTenants(readable);
    let left = this.#packetBytes - fixed;
    if (active.length > 0 && left > 0) {
      const budget = left;
      for (const tenant of active) {
        const credit = Math.min(
          (this.deficits[tenant] as number) + this.#share(tenant, active, budget),
          budget,
        );
        const used = this.#takeFrom(tenant, draft, Math.min(credit, left), spent);
        left -= used;
        const emptied = (this.#queues[tenant] as PackerQueue).queue.length === 0;
        this.deficits[tenant] = emptied ? 0 : credit - used;
      }
      for (const tenant of active) left -= this.#takeFrom(tenant, draft, left, spent);
    }
    const [opening, ...others] = parts;
    return opening === undefined ? undefined : new Packet(opening, others);
  }

  #takeFrom(
    tenant: number,
    draft: PacketDraft,
    budget: number,
    spent: (tenant: number) => string[],
  ): number {
    return (this.#queues[tenant] as PackerQueue).queue.take(draft, budget, spent(tenant));
  }

  /**
   * Returns the tenants that have gossip for this receiver, starting with those that have a
   * guaranteed share.
   */
  #activeTenants(readable: (tenant: number) => boolean): number[] {
    const active: number[] = [];
    for (const share of ["guaranteed", "shared"] as const) {
      for (const [i, tenant] of this.#queues.entries()) {
        if (tenant?.share === share && tenant.queue.length > 0 && readable(i)) active.push(i);
      }
    }
    return active;
  }

  #share(tenant: number, active: readonly number[], budget: number): number {
    const own = (this.#queues[tenant] as PackerQueue).share;
    const peers = active.filter((i) => (this.#queues[i] as PackerQueue).share === own).length;
    const alone = peers === active.length;
    return Math.floor((alone ? budget : budget / 2) / peers);
  }
}
