/**
 * The networks of a host, for a node that must choose which address to advertise.
 * @module
 */
import type { Address } from "../../core/kernel/index.ts";

/** The host's addresses in this interface all have port 0. */
export interface HostNetworks {
  /** The addresses at which the node's sockets can be reached, the most likely one first. */
  readonly addresses: readonly [Address, ...Address[]];
  /** Whether the first address is only a guess among several networks. */
  readonly isAmbiguous: boolean;
  /**
   * Returns the source address of the host's route to `peer`, or `undefined` if there is no route.
   * No packet is sent.
   */
  sourceFor(peer: Address): Promise<Address | undefined>;
  /** The largest packet that fits the MTU of the address's interface, if the host knows it. */
  maxPacketBytes(address: Address): number | undefined;
}
