/**
 * Rings that two sides have bootstrapped before they knew each other. Both act until they meet, so the usual properties begin to hold
 * only when one ring has settled. Until then, these are checked.
 * @module
 */
import type { AgreementEvent } from "../../../../protocols/locks/agreement/index.ts";
import type { ModelNode } from "./model-node.ts";
import { Violation } from "./properties.ts";

/** It is replaced, never changed. */
export interface SeparateRings {
  /** By node, the ring in which it has acted; 0 if there is none, or it has reported its loss. */
  readonly lineages: readonly number[];
  /** The greatest token of each lineage. */
  readonly tokens: readonly (readonly [lineage: number, token: number])[];
}

export const NO_RINGS: SeparateRings = { lineages: [], tokens: [] };

export function afterEvent(
  rings: SeparateRings,
  i: number,
  { ring }: ModelNode,
  event: AgreementEvent,
): SeparateRings {
  if (event.type === "ringMemoryLost") return withLineage(rings, i, 0);
  if (event.type !== "claimGranted") return rings;
  const lineage = ring!.ledger!.position.lineage;
  const token = Math.max(event.token, new Map(rings.tokens).get(lineage) ?? 0);
  return { ...rings, tokens: [...new Map(rings.tokens).set(lineage, token)] };
}

export function afterStep(
  rings: SeparateRings,
  i: number,
  { name, ring }: ModelNode,
): SeparateRings {
  if (ring?.ledger === undefined || !ring.isCommitted) return rings;
  const { lineage } = ring.ledger.position;
  const before = rings.lineages[i] ?? 0;
  if (before === 0) return withLineage(rings, i, lineage);
  if (before === lineage) return rings;
  throw new Violation("a split brain is reported", `${name} has changed rings silently`);
}

/** One ring has settled. A resource that has seen a token of the other ring must not refuse the present holders for ever. */
export function checkMerged({ tokens }: SeparateRings, nodes: readonly ModelNode[]): void {
  const { position, grants } = nodes.find(({ ring }) => ring?.role.lead !== undefined)!.ring!
    .ledger!;
  const foreign = tokens
    .filter(([lineage]) => lineage !== position.lineage)
    .map(([, token]) => token);
  for (const { key, token } of grants.values()) {
    if (token <= Math.max(0, ...foreign)) throw new Violation("tokens grow across rings", key);
  }
}

/** The node may have been the only one that knew the tokens of its ring, or of a ring that it has given up. */
export function afterCrash(rings: SeparateRings, i: number): SeparateRings {
  return withLineage({ ...rings, tokens: [] }, i, 0);
}

function withLineage(rings: SeparateRings, i: number, lineage: number): SeparateRings {
  const length = Math.max(i + 1, rings.lineages.length);
  return {
    ...rings,
    lineages: Array.from({ length }, (_, k) => (k === i ? lineage : (rings.lineages[k] ?? 0))),
  };
}
