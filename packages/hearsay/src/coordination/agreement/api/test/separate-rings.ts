/**
 * Rings that two sides have bootstrapped before they knew each other. Both act until they meet, so the usual properties begin to hold
 * only when one ring has settled. Until then, these are checked.
 * @module
 */
import type { AgreementEvent } from "../../protocol/index.ts";
import type { ModelNode } from "./model-node.ts";
import { Violation } from "./properties.ts";

/** It is replaced, never changed. */
export interface SeparateRings {
  /** By node, the ring in which it has acted; 0 if there is none, or it has reported its loss. */
  readonly historyIds: readonly number[];
  /** The greatest token of each history id. */
  readonly tokens: readonly (readonly [historyId: number, token: number])[];
}

export const NO_RINGS: SeparateRings = { historyIds: [], tokens: [] };

export function afterEvent(
  rings: SeparateRings,
  i: number,
  { ring }: ModelNode,
  event: AgreementEvent,
): SeparateRings {
  if (event.type === "ringMemoryLost") return withHistoryId(rings, i, 0);
  if (event.type !== "claimGranted") return rings;
  const historyId = ring!.replicated!.position.historyId;
  const token = Math.max(event.token, new Map(rings.tokens).get(historyId) ?? 0);
  return { ...rings, tokens: [...new Map(rings.tokens).set(historyId, token)] };
}

export function afterStep(
  rings: SeparateRings,
  i: number,
  { name, ring }: ModelNode,
): SeparateRings {
  if (ring?.replicated === undefined || !ring.isCommitted) return rings;
  const { historyId } = ring.replicated.position;
  const before = rings.historyIds[i] ?? 0;
  if (before === 0) return withHistoryId(rings, i, historyId);
  if (before === historyId) return rings;
  throw new Violation("a split brain is reported", `${name} has changed rings silently`);
}

/** One ring has settled. A resource that has seen a token of the other ring must not refuse the present holders for ever. */
export function checkMerged({ tokens }: SeparateRings, nodes: readonly ModelNode[]): void {
  const { position, grants } = nodes.find(({ ring }) => ring?.role.lead !== undefined)!.ring!
    .replicated!;
  const foreign = tokens
    .filter(([historyId]) => historyId !== position.historyId)
    .map(([, token]) => token);
  for (const { key, token } of grants.values()) {
    if (token <= Math.max(0, ...foreign)) throw new Violation("tokens grow across rings", key);
  }
}

/** The node may have been the only one that knew the tokens of its ring, or of a ring that it has given up. */
export function afterCrash(rings: SeparateRings, i: number): SeparateRings {
  return withHistoryId({ ...rings, tokens: [] }, i, 0);
}

function withHistoryId(rings: SeparateRings, i: number, historyId: number): SeparateRings {
  const length = Math.max(i + 1, rings.historyIds.length);
  return {
    ...rings,
    historyIds: Array.from({ length }, (_, k) =>
      k === i ? historyId : (rings.historyIds[k] ?? 0),
    ),
  };
}
