/**
 * Hosts a million nodes with one machine, which has the data of all nodes in tables.
 *
 *     tenants     an object for each node      any protocol
 *     machines    one for all                  those with `at`: switching to another node is a number
 *
 * @module
 */
import type { PeerId, Peers, PeerSampler, Tenant } from "../../../hearsay/src/core/kernel/index.ts";

/**
 * A machine that can act for any node of a crowd, one at a time. It keeps the same data of all
 * nodes side by side, so switching to another node is cheap. A million objects would cost more than
 * the work itself.
 */
export interface CrowdMachine extends Tenant {
  /** Switches to this node. */
  at(node: PeerId): void;
  /**
   * Announces the nodes whose turns come next. The machine can read some data of each now, so that
   * the memory is loaded for several at once. This must have no effect.
   */
  fetch?(nodes: Uint32Array, from: number, to: number): void;
  /**
   * From now on, messages take no time, none is lost and none is observed. So the machine can do at
   * once what a request and its answer do to two nodes. The result must be the same.
   * @param reaches whether a node is alive; if so, the two messages are counted
   */
  exchangeDirectly?(reaches: (peer: PeerId) => boolean): void;
}

/** What the maker of machines receives. */
export interface CrowdMachineContext {
  readonly peers: Peers;
  /** Samples all live nodes except for the present one. */
  readonly oracle: PeerSampler;
}
