/**
 * What a node without a leader has learned about the ring, and what it waits for.
 * @module
 */
import { isLeased } from "../quorums.ts";
import type { RecoveryFindings, RingStep } from "../ring-state.ts";

/** The findings of an election. An absent field was not examined, and keeps its previous value. */
export type ElectionFindings = Partial<Pick<RecoveryFindings, "awaited" | "obstacle">>;

export function noteFindings(state: RecoveryFindings, findings: ElectionFindings): void {
  Object.assign(state, findings);
}

export function awaitMembers(state: RecoveryFindings, names: readonly string[]): void {
  state.awaited = names.length > 0 ? names : undefined;
}

/**
 * Another member has a replicated state, so this node waits for that member's ring to elect a
 * leader.
 */
export function awaitElection(state: RecoveryFindings): void {
  state.awaited = [];
}

/** Clears the findings. Called when the node has found a leader. */
export function stopAwaiting(state: RecoveryFindings): void {
  state.awaited = undefined;
  state.obstacle = undefined;
}

export function noteSighting(state: RecoveryFindings, name: string, historyId: number): void {
  state.sighted = { name, historyId };
}

export function forgetSighting(state: RecoveryFindings): void {
  state.sighted = undefined;
}

/**
 * Reports a loss of state if this node saw an earlier, leaderless ring whose last member has gone
 * before this node could be admitted.
 */
export function reportLostPredecessor(
  { ring, cluster, notify }: RingStep,
  historyId: number,
): void {
  const { sighted, rule } = ring;
  forgetSighting(ring);
  if (sighted === undefined || sighted.historyId === historyId || !isLeased(rule)) return;
  // A member that leaves a halted ring cannot end that ring, so only a disk passes its state on.
  const isKept = ring.memory.ended.historyId === sighted.historyId || ring.disk.isUsed;
  if (cluster.is(sighted.name, "gone") && !(isKept && cluster.is(sighted.name, "ended")))
    notify({ type: "ringMemoryLost", cause: "restarted", names: [sighted.name] });
}
