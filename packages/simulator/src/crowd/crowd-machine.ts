/**
 * Hosts a million nodes with one state machine, which stores the data of all nodes in tables.
 *
 *     option      objects              works with
 *     tenants     one for each node    any protocol
 *     machines    one for all nodes    protocols with `at`, which selects a node by its number
 *
 * @module
 */
import type { PeerId, Peers, PeerSampler, Tenant } from "../../../hearsay/src/core/kernel/index.ts";

/**
 * A state machine that acts for every node of a crowd, one node at a time. It stores the data of
 * all nodes in shared arrays, so switching nodes is cheap. A million separate objects would cost
 * more than the simulation itself.
 */
export interface CrowdMachine extends Tenant {
  /** Selects the node for which the machine acts from now on. */
  at(node: PeerId): void;
  /**
   * Announces the nodes that run next, so that the machine can prefetch their data from memory.
   * This method must have no visible effect.
   */
  fetch?(nodes: Uint32Array, from: number, to: number): void;
  /**
   * Announces that messages are now instantaneous, reliable and unobserved. The machine may then
   * apply a request and its response to both nodes directly, provided that the result is the same.
   * @param reaches returns whether a node is alive, and counts the two messages if it is
   */
  exchangeDirectly?(reaches: (peer: PeerId) => boolean): void;
}

/** The argument of the option `machines`. */
export interface CrowdMachineContext {
  readonly peers: Peers;
  /** A sampler over all live nodes except the current node. */
  readonly oracle: PeerSampler;
}
