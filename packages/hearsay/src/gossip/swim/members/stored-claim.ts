/**
 * An alive claim in the form in which the member table stores it. An IPv4 address is a number,
 * because an array of four bytes is larger than the rest of the claim.
 *
 * `addr` is an own, enumerable property all the same: the claim is also a message, which programs
 * may copy or compare. A restored claim has it as bytes.
 * @module
 */
import { Slab, stateClass } from "../../../core/kernel/index.ts";
import type { Incarnation } from "../../../core/kernel/index.ts";
import { equalBytes } from "../versions.ts";
import type { Alive } from "../wire.ts";

const IPV4_BYTES = 4;

/** Holds 64 IPv6 addresses. A buffer for each would take six times their size. */
const LONG_IPS = /* @__PURE__ */ new Slab(1 << 10);

export class StoredClaim implements Alive {
  static {
    stateClass("StoredClaim", this);
  }

  /** One getter for all claims, so that they share a hidden class. */
  static readonly #ipv4Addr: PropertyDescriptor = {
    enumerable: true,
    get(this: StoredClaim): Uint8Array {
      const addr = new Uint8Array(IPV4_BYTES);
      for (let i = 0; i < IPV4_BYTES; i++) addr[i] = (this.#ipv4 as number) >> (8 * i);
      return addr;
    },
  };

  readonly type = "alive" as const;
  readonly incarnation: Incarnation;
  readonly node: string;
  declare readonly addr: Uint8Array;
  readonly port: number;
  readonly meta: Uint8Array | undefined;
  readonly versions: Uint8Array;
  readonly #ipv4: number | undefined;

  constructor({ incarnation, node, addr, port, meta, versions }: Omit<Alive, "type">) {
    this.incarnation = incarnation;
    this.node = node;
    this.port = port;
    this.meta = meta;
    this.versions = versions;
    if (addr.length === IPV4_BYTES) {
      this.#ipv4 = numberOf(addr);
      Object.defineProperty(this, "addr", StoredClaim.#ipv4Addr);
    } else this.addr = LONG_IPS.copyOf(addr);
    // Nodes share claims, so `restoreState` must replace a claim instead of overwriting it.
    Object.freeze(this);
  }

  /** Whether the claim has this address, in the same form. */
  isAt(addr: Uint8Array, port: number): boolean {
    if (port !== this.port) return false;
    const ipv4 = #ipv4 in this ? this.#ipv4 : undefined;
    if (ipv4 === undefined) return equalBytes(this.addr, addr);
    return addr.length === IPV4_BYTES && numberOf(addr) === ipv4;
  }
}

function numberOf(addr: Uint8Array): number {
  let ip = 0;
  for (let i = 0; i < IPV4_BYTES; i++) ip |= (addr[i] as number) << (8 * i);
  return ip;
}
