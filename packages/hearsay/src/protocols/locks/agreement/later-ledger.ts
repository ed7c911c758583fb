/**
 * Voters that a recovery has given up can return with their disks, and still be a quorum of their old view. They must not
 * elect a leader while another member has the recovered ledger: that leader would take a later term, and replace it.
 *
 * Without a recovery, such a member has only the first publication of its term, so the same quorum can elect that member.
 * @see docs/decisions/0091-a-recovery-takes-its-term-from-the-clock.md
 * @module
 */
import { isOfLaterTerm } from "./ledger.ts";
import type { LedgerPosition } from "./ledger.ts";
import { ledgerPositionOf } from "./ring-state.ts";
import type { RingState } from "./ring-state.ts";

/** A member has shown the position of its ledger, or `NO_POSITION` if it is lost. */
export function noteLedgerOf(ring: RingState, name: string, position: LedgerPosition): void {
  if (ring.disk.isUsed && isOfLaterTerm(position, ledgerPositionOf(ring)))
    ring.laterLedger = { name, position };
  else if (ring.laterLedger?.name === name) ring.laterLedger = undefined;
}

/** A member whose ledger is of a later term than this node's. */
export function laterLedgerHolder(ring: RingState): string | undefined {
  const { laterLedger } = ring;
  return laterLedger && isOfLaterTerm(laterLedger.position, ledgerPositionOf(ring))
    ? laterLedger.name
    : undefined;
}
