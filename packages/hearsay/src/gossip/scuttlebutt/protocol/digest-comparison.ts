/**
 * Compares a peer's digests with the local table, to find which side is newer for each owner.
 *
 *     peer     a@7  b@3  ·         local   a@5  b@9  c@2
 *              │    │    └ c is missing from a complete range, so all of c must be sent
 *              │    └ the versions of b after 3 must be sent
 *              └ the peer has a newer version of a
 * @module
 */
import type { PeerLag } from "./delta-packing.ts";
import { compareDigests } from "./state-table.ts";
import type { StateTable } from "./state-table.ts";
import type { StateDigest } from "./wire.ts";

export interface DigestComparison {
  /** The state that the peer lacks. */
  readonly lags: PeerLag[];
  /** The owners for which the peer has newer state, which can include the peer and this node. */
  readonly ahead: StateDigest[];
}

/** The range that covers all hashes. */
export const ALL_OWNERS: readonly number[] = [0, 0xffff_ffff];

/**
 * Compares a peer's digests with the local table. The peer lacks each owner in `ranges` that it has
 * not listed.
 */
export function compareWithTable(
  table: StateTable,
  digests: readonly StateDigest[],
  ranges: readonly number[],
): DigestComparison {
  const lags: PeerLag[] = [];
  const ahead: StateDigest[] = [];
  const named = new Set<string>();
  for (const digest of digests) {
    const { owner } = digest;
    if (named.has(owner)) continue;
    named.add(owner);
    if (!table.isLive(owner)) continue;
    const state = table.get(owner);
    if (state === undefined || compareDigests(state, digest) < 0) ahead.push(digest);
    const lag = lagOf(table, digest);
    if (lag !== undefined) lags.push(lag);
  }
  for (const state of table.unnamed(ranges, named)) lags.push({ state, from: 0 });
  return { lags, ahead };
}

/** The part of an owner's state that a node with this version lacks. */
export function lagOf(
  table: StateTable,
  { owner, generation, version }: StateDigest,
): PeerLag | undefined {
  const state = table.get(owner);
  if (state === undefined || state.generation < generation) return undefined;
  const from = state.generation === generation ? version : 0;
  return from < state.version ? { state, from } : undefined;
}

/** Like `lagOf` for several owners, without duplicates. */
export function lagsOf(table: StateTable, wants: readonly StateDigest[]): PeerLag[] {
  return compareWithTable(table, wants, []).lags;
}

/**
 * Returns the request for an owner's state. It starts at this node's version, or at 0 if the
 * generation differs.
 */
export function wantOf(table: StateTable, { owner, generation }: StateDigest): StateDigest {
  const state = table.get(owner);
  return { owner, generation, version: state?.generation === generation ? state.version : 0 };
}
