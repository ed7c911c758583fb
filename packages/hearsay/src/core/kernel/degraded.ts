/**
 * The contract by which protocols learn which members are degraded.
 * @see docs/protocols/degradation.md
 * @module
 */

/**
 * The live members that count as degraded, which may include this node. Nodes with the same
 * member list have the same set. The signal `degradedChanged` follows each change. The set is a
 * hint for placing work, and safety must not depend on it.
 */
export interface DegradedMembers {
  /** A change replaces the set, so a reader can detect changes by identity. */
  readonly names: ReadonlySet<string>;
  /** Whether every member supports degradation, and this node has not turned it off. */
  readonly isEnabled?: boolean;
}
