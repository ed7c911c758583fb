/**
 * What a seed decides about a history of agreement, before its faults.
 * @module
 */
import { Sfc32 } from "../../../../hearsay/src/core/kernel/index.ts";

export const POLICIES = ["majority", "arbiter", "oldest", "quorum", "all", "none"] as const;

export interface Setup {
  readonly seed: number;
  readonly nodes: number;
  readonly policy: (typeof POLICIES)[number] | "listed-majority";
  /** Members that must run: more than half of the most that ever do, for a fixed quorum. */
  readonly least: number;
  /** On a slow network, more faults strike while a change is under way. */
  readonly latencyMs: readonly [number, number];
  readonly hasDisks: boolean;
  /** Whether the nodes call `add` and `update`. */
  readonly hasMap: boolean;
  /** Whether there are only deployments and other steps of an operator. */
  readonly isOrderly: boolean;
  /** Whether discovery lists every instance and reports exits. Otherwise the nodes have seeds. */
  readonly hasList: boolean;
}

const DRAWN = ["majority", "majority", "arbiter", ...POLICIES] as const;

export function setupOf(seed: number, [fewest, most]: readonly [number, number]): Setup {
  const rng = new Sfc32(seed, 28);
  const nodes = fewest + Math.min(rng.below(most - fewest + 1), rng.below(most - fewest + 3));
  const isListed = seed % (2 * DRAWN.length) === DRAWN.lastIndexOf("majority");
  const policy = isListed ? "listed-majority" : (DRAWN[seed % DRAWN.length] as Setup["policy"]);
  // A deployment runs one node more for a while.
  const least = policy === "quorum" ? ((nodes + 1) >> 1) + 1 : 1;
  const hasDisks = rng.below(2) === 0;
  const hasMap = rng.below(3) === 0 && policy !== "all";
  const isOrderly = rng.below(6) === 0;
  const latencyMs = isOrderly || rng.below(3) === 0 ? ([1, 5] as const) : ([10, 90] as const);
  const hasList = rng.below(4) > 0;
  return { seed, nodes, policy, least, latencyMs, hasDisks, hasMap, isOrderly, hasList };
}
