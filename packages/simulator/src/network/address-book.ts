/**
 * The address of each host, and the address at which other hosts see it.
 *
 *     address    belongs to the host whose process listens there, or last listened there
 *     seenAs     a second address, if NAT rewrites the first address
 *
 * A host can take over the address of a dead host, but not the address of a live host.
 * @module
 */
import { HearsayError } from "../../../hearsay/src/core/kernel/index.ts";
import type { Address } from "../../../hearsay/src/core/kernel/index.ts";

/** A host with an address. */
export interface AddressOwner {
  readonly address: Address;
  readonly seenAs: Address;
  readonly alive: boolean;
}

export class AddressBook<T extends AddressOwner> {
  readonly #owners = new Map<Address, T>();

  at(address: Address): T | undefined {
    return this.#owners.get(address);
  }

  /**
   * Returns whether an address is free or is being taken over from a dead host.
   * @throws HearsayError `ERR_ADDRESS_IN_USE`
   */
  check(address: Address): "free" | "takenOver" {
    const owner = this.#owners.get(address);
    if (owner === undefined) return "free";
    if (!owner.alive && owner.address === address) return "takenOver";
    throw new HearsayError(
      "ERR_ADDRESS_IN_USE",
      `the address ${address} is already in use by another node`,
      {
        option: "address",
        received: address,
      },
    );
  }

  enter(address: Address, owner: T): void {
    this.#owners.set(address, owner);
  }

  /** Removes an address, if the host still owns it. */
  leave(address: Address, owner: T): void {
    if (this.#owners.get(address) === owner) this.#owners.delete(address);
  }
}

/** Returns 10.0.0.1:7946 for the first host, and so on. */
export function addressOfIndex(index: number): Address {
  const n = index + 1;
  return `10.${(n >>> 16) & 255}.${(n >>> 8) & 255}.${n & 255}:7946` as Address;
}
