/**
 * Compares a digest of one node with the table of another, to find which is newer for each owner.
 *
 *     theirs   a@7  b@3  ·         ours   a@5  b@9  c@2
 *              │    │    └ missing in a range that is complete: all of c must be sent
 *              │    └ b must be sent from 3 on
 *              └ they are newer
 *
 * @module
 */
import type { Debt } from "./delta-packing.ts";
import { compareDigests } from "./state-table.ts";
import type { StateTable } from "./state-table.ts";
import type { StateDigest } from "./wire.ts";

export interface Standings {
  /** What they lack. */
  readonly debts: Debt[];
  /** The owners of which the peer knows more, itself and this node included. */
  readonly ahead: StateDigest[];
}

/** The range that is all hashes. */
export const ALL_OWNERS: readonly number[] = [0, 0xffff_ffff];

/** Compares their digests with ours. In the ranges, what they have not named they do not know. */
export function standings(
  table: StateTable,
  digests: readonly StateDigest[],
  ranges: readonly number[],
): Standings {
  const debts: Debt[] = [];
  const ahead: StateDigest[] = [];
  const named = new Set<string>();
  for (const digest of digests) {
    const { owner } = digest;
    if (named.has(owner)) continue;
    named.add(owner);
    if (!table.isLive(owner)) continue;
    const state = table.get(owner);
    if (state === undefined || compareDigests(state, digest) < 0) ahead.push(digest);
    const debt = debtOf(table, digest);
    if (debt !== undefined) debts.push(debt);
  }
  for (const state of table.unnamed(ranges, named)) debts.push({ state, from: 0 });
  return { debts, ahead };
}

/** What a node lacks of an owner of which it has this version. */
export function debtOf(
  table: StateTable,
  { owner, generation, version }: StateDigest,
): Debt | undefined {
  const state = table.get(owner);
  if (state === undefined || state.generation < generation) return undefined;
  const from = state.generation === generation ? version : 0;
  return from < state.version ? { state, from } : undefined;
}

/** The same of several, each owner once. */
export function debtsOf(table: StateTable, wants: readonly StateDigest[]): Debt[] {
  return standings(table, wants, []).debts;
}

/** The own version for an owner of which a peer knows more: none, if its run is another. */
export function wantOf(table: StateTable, { owner, generation }: StateDigest): StateDigest {
  const state = table.get(owner);
  return { owner, generation, version: state?.generation === generation ? state.version : 0 };
}
