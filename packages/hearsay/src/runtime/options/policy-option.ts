/**
 * The option `policy` of rings, jobs, locks and maps. This file only validates the option;
 * coordination/ implements the policies.
 * @module
 */
import { checkInteger, checkNames, option, optionError } from "../../core/kernel/index.ts";
import type { Arbiter, OptionRow } from "../../core/kernel/index.ts";

/**
 * Decides which sides of a partition continue to work:
 *
 * - `"all"`: every side
 * - `"majority"`: the side with a majority of the voters
 * - `"oldest"`: the side with the oldest voter
 * - `"none"`: no side
 * - `{ quorum }`: each side with at least that many members
 * - `{ arbiter }`: the side that the arbiter chooses
 *
 * `"listed-majority"` works like `"majority"`, but also recovers a lost quorum if the missing
 * voters have crashed, have restarted at their addresses, or have been unlisted for 20 s.
 */
export type RingPolicy =
  | "all"
  | "majority"
  | "listed-majority"
  | "oldest"
  | "none"
  | { readonly quorum: number }
  | { readonly arbiter: Arbiter };

const POLICIES: ReadonlySet<unknown> = new Set<RingPolicy>([
  "all",
  "majority",
  "listed-majority",
  "oldest",
  "none",
]);

/** The value of `quorum` in a policy. A larger quorum is refused. */
const MAX_QUORUM = 65_536;

const EXPECTED_POLICY = `${[...POLICIES].join(", ")}, { quorum: number } or { arbiter }`;

/** The option table row for `policy`, which rings, jobs, locks and maps share. */
export const POLICY_OPTION: OptionRow<RingPolicy | undefined> = option.parsed<
  RingPolicy | undefined
>(EXPECTED_POLICY, (_, policy) => checkPolicy(policy as RingPolicy), undefined);

function checkPolicy(policy: RingPolicy): RingPolicy {
  if (typeof policy !== "object" || policy === null) {
    if (POLICIES.has(policy)) return policy;
    throw optionError("policy", EXPECTED_POLICY, policy);
  }
  if ("arbiter" in policy) {
    checkNames(policy, { arbiter: true }, "policy");
    const { read, swap } = (policy.arbiter ?? {}) as Partial<Arbiter>;
    if (typeof read === "function" && typeof swap === "function") return policy;
    throw optionError("policy.arbiter", "an object with read and swap", policy.arbiter);
  }
  if ("swap" in policy) throw optionError("policy", "{ arbiter }", "the arbiter itself");
  checkNames(policy, { quorum: true }, "policy");
  checkInteger("policy.quorum", policy.quorum, 1, MAX_QUORUM);
  return policy;
}
