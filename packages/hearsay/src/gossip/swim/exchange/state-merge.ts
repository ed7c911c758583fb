/**
 * Merges the state of another member: row by row, by the rules for single claims.
 *
 *     alive           an alive claim
 *     left            a leave
 *     suspect, dead   a rumour: the member gets time to refute
 *
 * The state was checked as a whole before: see `state-check.ts`.
 * @see docs/protocols/swim.md, state exchange
 * @module
 */
import type { Address } from "../../../core/kernel/index.ts";
import type { Claims } from "../claims/claims.ts";
import type { MemberTable } from "../members/member-table.ts";
import { NODE_STATE } from "../wire.ts";
import type { Alive, PushNodeState } from "../wire.ts";
import { TableRow } from "./state-stream.ts";

/** Merges some rows of the state that came from `from`. */
export function mergeRows(
  rows: readonly PushNodeState[],
  from: Address,
  table: MemberTable,
  claims: Claims,
): void {
  const source = { via: "pushPull", address: from } as const;
  for (const row of rows) {
    if (row instanceof TableRow && isKnown(row, table)) continue;
    const { name: node, incarnation } = row;
    switch (row.state) {
      case NODE_STATE.alive:
        claims.handleAlive(claimOf(row), source);
        break;
      case NODE_STATE.left: {
        const claim = { type: "dead", incarnation, node, from: node } as const;
        claims.handleDead(claim, source);
        break;
      }
      default: {
        const rumour = row.state === NODE_STATE.dead ? "dead" : "suspect";
        claims.handleStateRow({ node, incarnation }, rumour, source);
      }
    }
  }
}

/** Whether a row repeats the very claim that the table has for an alive member. */
function isKnown({ aliveClaim, incarnation, state, peer }: TableRow, table: MemberTable): boolean {
  // A lookup by name would double the time. The same claim object proves that the id is right.
  const guess = table.byPeer(peer);
  const member = guess?.aliveClaim === aliveClaim ? guess : table.get(aliveClaim.node);
  const isAlive = state === NODE_STATE.alive && member?.state === "alive";
  return isAlive && member.aliveClaim === aliveClaim && incarnation <= member.incarnation;
}

/** The row as an alive claim; the member's original claim if the row has it. */
function claimOf(row: PushNodeState): Alive {
  const { name: node, addr, port, meta, incarnation, versions } = row;
  if (row instanceof TableRow && row.aliveClaim.incarnation === incarnation) return row.aliveClaim;
  return { type: "alive", incarnation, node, addr, port, meta, versions };
}
