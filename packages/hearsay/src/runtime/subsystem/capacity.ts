/**
 * How much of a limit a feature uses.
 * @module
 */

/** The usage of one limit of a node. docs/sizing.md lists the kinds. */
export interface Capacity {
  /** What is limited, such as `mapKeys`. Later versions may add kinds. */
  readonly kind: string;
  /** The name of the map or ring. It is absent if the limit applies to the whole node. */
  readonly name?: string | undefined;
  /**
   * The amount in use. It can exceed `limit`, because a replica accepts writes that other nodes
   * have acknowledged.
   */
  readonly used: number;
  readonly limit: number;
}
