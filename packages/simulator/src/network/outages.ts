/**
 * The outages of single hosts that only TCP notices: a proxy that is down, and an address that has
 * vanished with its container.
 * @module
 */
import { addressHost } from "../../../hearsay/src/core/kernel/index.ts";
import type { Address } from "../../../hearsay/src/core/kernel/index.ts";

export class Outages {
  readonly #clock: { readonly now: number };
  /** The time at which the proxy of each host is back, by the host's index. */
  readonly #proxies = new Map<number, number>();
  /** The time from which nothing answers at each address. */
  readonly #vanished = new Map<Address, number>();

  constructor(clock: { readonly now: number }) {
    this.#clock = clock;
  }

  stopProxy(host: number, forMs: number): void {
    this.#proxies.set(host, this.#clock.now + forMs);
  }

  restoreProxies(): void {
    this.#proxies.clear();
  }

  isProxyDown(host: number): boolean {
    return this.#clock.now < (this.#proxies.get(host) ?? 0);
  }

  vanish(address: Address, afterMs: number): void {
    if (!this.#vanished.has(address)) this.#vanished.set(address, this.#clock.now + afterMs);
  }

  /** Restores all ports of an IP address. Returns whether any of them had vanished. */
  appear(address: Address): boolean {
    const { size } = this.#vanished;
    for (const other of this.#vanished.keys()) {
      if (addressHost(other) === addressHost(address)) this.#vanished.delete(other);
    }
    return this.#vanished.size < size;
  }

  hasVanished(address: Address): boolean {
    return this.#vanished.size > 0 && this.#clock.now >= (this.#vanished.get(address) ?? Infinity);
  }
}
