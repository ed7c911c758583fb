/**
 * What a seed decides about a history of agreement, before its faults.
 * @module
 */
import { Sfc32 } from "../../../../hearsay/src/core/kernel/index.ts";
import { pickOne } from "../../campaign/planning.ts";

export const POLICIES = ["majority", "arbiter", "oldest", "quorum", "all", "none"] as const;

/** Without a provider that lists every instance, a new ring with a quorum waits this long. */
export const NEW_RING_MS = 5000;

/** Addresses that are configured once, and stay the same whoever runs. */
export interface Start {
  /**
   * The option `seeds`, a fixed list as `discovery`, or `seeds` on all nodes but the first. With
   * `join`, no node has seeds, and the others call `node.join()` with the first node. With
   * `joinSeed`, that first node is its own seed.
   */
  readonly by: "seeds" | "list" | "firstNode" | "join" | "joinSeed";
  /** How many of the first nodes the addresses name. */
  readonly count: number;
  /** Further addresses, of machines that no longer exist. They stay silent. */
  readonly retired: number;
}

/** What happens before the first use of the rings: see `late-plan.ts`. */
export type Late = "partition" | "removal" | "restart" | "rollout";

export interface Setup {
  readonly seed: number;
  readonly nodes: number;
  /** With `default`, the program passes no policy. */
  readonly policy: (typeof POLICIES)[number] | "listed-majority" | "default";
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
  /** Histories with neither this nor a list have seeds that run. */
  readonly start?: Start;
  /** Set if an instance opens its rings only at the command `open`. */
  readonly late?: Late;
}

const DRAWN = ["majority", "majority", "arbiter", ...POLICIES] as const;

export function setupOf(seed: number, [fewest, max]: readonly [number, number]): Setup {
  const rng = new Sfc32(seed, 28);
  const nodes = fewest + Math.min(rng.below(max - fewest + 1), rng.below(max - fewest + 3));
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

/** A history of starts. The policies are those that promise one holder with seeds. */
export function startSetupOf(seed: number, range: readonly [number, number]): Setup {
  const rng = new Sfc32(seed, 29);
  const setup = setupOf(seed, range);
  const { nodes } = setup;
  const policy =
    rng.below(4) > 0 ? "majority" : pickOne(["arbiter", "oldest", "none"] as const, rng);
  const by = pickOne(["seeds", "seeds", "seeds", "list", "list", "firstNode"] as const, rng);
  const some = 1 + rng.below(Math.min(3, nodes - 1));
  const count = by === "firstNode" ? 1 : by === "list" && rng.below(3) > 0 ? nodes : some;
  const retired = by === "firstNode" || rng.below(5) > 0 ? 0 : pickOne([1, 1, nodes], rng);
  const own = { least: 1, hasDisks: rng.below(4) === 0, isOrderly: false, hasList: false };
  return { ...setup, ...own, policy, start: { by, count, retired } };
}

/** Whether the policy also covers keys and locks. Otherwise keys follow gossip, and locks are refused. */
export function hasLeasedKeys({ policy }: Setup): boolean {
  return policy !== "all" && policy !== "default";
}

/** How long the first ring waits for running voters, beyond the time that it takes with a list. */
export function newRingMsOf({ hasList, policy }: Setup): number {
  const isAtOnce = policy === "all" || policy === "arbiter" || policy === "listed-majority";
  return hasList || isAtOnce ? 0 : NEW_RING_MS;
}
