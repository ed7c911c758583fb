/**
 * The networks of a host, for a node that must choose which address to advertise.
 * @module
 */
import type { Address } from "../../core/kernel/index.ts";

/** All addresses of the host have the port 0. @internal */
export interface HostNetworks {
  /** The addresses that reach the node's sockets. The likeliest is first. */
  readonly addresses: readonly [Address, ...Address[]];
  /** Whether the first address is a mere guess among several networks. */
  readonly isAmbiguous: boolean;
  /** The source address of the host's route to `peer`; `undefined` without a route. It sends nothing. */
  sourceFor(peer: Address): Promise<Address | undefined>;
  /** The largest packet that fits the MTU of the address's interface, if the host knows it. */
  maxPacketBytes(address: Address): number | undefined;
}
