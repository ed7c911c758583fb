/**
 * Classes of faults that occur in few seeds. They use a separate random stream, so that the plans
 * of all other seeds are unaffected.
 *
 *     swizzle    clog a · clog b · clog c ─▶ unclog b · unclog c · unclog a
 *                the nodes are unclogged in another order, and stale updates arrive in bursts
 *     namesake   n3 is alive, and another node starts with the name n3
 *
 * @see FoundationDB, Simulation and Testing: swizzle-clogging
 * @module
 */
import type { Rng } from "../../../hearsay/src/core/kernel/index.ts";
import { MIN_LIVE } from "./fault.ts";
import type { Fault } from "./fault.ts";

/** The limits allow combinations of faults, but keep the plans short. */
const MAX_SWIZZLED = 6;
const MAX_NAMESAKES = 2;
/**
 * The possible waits between two clogs or two unclogs. They add up to seconds, and some are shorter
 * than a probe.
 */
const STEPS_MS = [100, 300, 1000, 2000] as const;

const swizzle: Fault = {
  name: "swizzle",
  commands: (planned, rng) => {
    const names = planned.some(planned.all, MAX_SWIZZLED);
    const clogs = shuffled(names, rng).map((name) => `clog ${name}`);
    const unclogs = shuffled(names, rng).map((name) => `unclog ${name}`);
    const all = [...clogs, ...unclogs];
    const wait = (): string => `run ${STEPS_MS[rng.below(STEPS_MS.length)]}ms`;
    return all.flatMap((command, i) => (i < all.length - 1 ? [command, wait()] : [command]));
  },
};

/**
 * Starts a second node with the name of a live node, as happens when a machine is cloned. The
 * second node runs until the faults stop.
 */
const namesake: Fault = {
  name: "namesake",
  commands: (planned) => {
    if (planned.live.length <= MIN_LIVE || planned.outsiders.length >= MAX_NAMESAKES) return [];
    const [name, claimed, via] = [
      planned.outsider(),
      planned.one(planned.live),
      planned.one(planned.live),
    ];
    planned.set(name, "outsider");
    return [`add ${name} as ${claimed}`, ...planned.keysOf([name]), `join ${name} ${via}`];
  },
};

function shuffled(names: readonly string[], rng: Rng): string[] {
  const left = [...names];
  return names.map(() => left.splice(rng.below(left.length), 1)[0] as string);
}

export const RARE_FAULTS: readonly Fault[] = [swizzle, namesake];
