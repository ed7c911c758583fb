/**
 * The options of a ring.
 * @module
 */
import type { QuorumRule } from "../protocol/index.ts";
import { HearsayError, option, optionError, callOptionTable } from "../../../core/kernel/index.ts";
import type { Arbiter, OptionRow, OptionTable } from "../../../core/kernel/index.ts";
import type { OwnerRules } from "../../../cluster/ownership/index.ts";
import { checkShortText } from "../../../runtime/options/request-options.ts";
import type { Resolved } from "../../../runtime/options/option-helpers.ts";
import { asObject } from "../../../runtime/options/option-helpers.ts";
import type { RingPolicy } from "../../../runtime/options/policy-option.ts";
import { POLICY_OPTION } from "../../../runtime/options/policy-option.ts";

/**
 * Options of `node.ring`. Use the same options on every node, because nodes with different options
 * choose different owners.
 */
export interface RingOptions {
  /**
   * Restricts ownership to members with these tags, such as `{ role: "worker" }`. In memory, those
   * members own keys even if they have not opened the ring.
   * @default the members that have opened the ring or have a handler with its name
   */
  readonly tags?: Readonly<Record<string, string>>;
  /**
   * The name of the tag that holds a member's weight. A member with `cores: "8"` owns twice as many
   * keys as a member with `cores: "4"`, and a member with `"0"` owns no keys. Members without the
   * tag have weight 1.
   * @default all members have the same weight
   */
  readonly weightTag?: string;
  /**
   * Whether the cluster remembers the members that have opened the ring, with their zones, until
   * they leave or are removed. The options of `ring.owners` need this. Give the members fixed names.
   * @default false
   */
  readonly preferenceLists?: boolean;
  /**
   * Which sides of a partition continue to assign owners and run work. With `"all"`, every side
   * continues; with `"majority"` or `"listed-majority"`, the side with a majority of the voters;
   * with `"oldest"`, the side with the oldest member; with `"none"`, no side; with `{ quorum: 3 }`,
   * each side with at least three members; and with `{ arbiter }`, the side that the arbiter
   * chooses. See docs/advanced/quorums.md.
   * @default the database's arbiter if the node has a `database`; otherwise "listed-majority" for
   * jobs and ticks, and "all" for keys
   */
  readonly policy?: RingPolicy;
}

export interface ResolvedRingOptions extends OwnerRules {
  /** The policy of the ring's agreement, and thus of its jobs, locks and ticks. */
  readonly policy: RingPolicy;
  readonly rule: QuorumRule;
  /**
   * Whether the program or its database has chosen a policy that can exclude a side of a partition.
   * Only a strict ring leases its keys, grants locks and stores its votes. In any other ring, keys
   * follow the member list, and agreement starts with the first job or tick.
   */
  readonly isStrict: boolean;
  /** Whether the program has named no policy, so that the ring has the inherited or default policy. */
  readonly isDefault: boolean;
  /** This node's role in a ring that a lock has opened. Such a ring accepts standby voters. */
  readonly locks?: "user" | "standby";
  /** Set if the arbiter is the node's database, which then also stores the ticks. */
  readonly claimsRows?: boolean;
  readonly preferenceLists: boolean;
  /** A string that is equal for equal options. */
  readonly fingerprint: string;
}

/**
 * The maximum size, in bytes, of a ring's name. Longer ones are refused with `ERR_OPTION`. The
 * limit is the same as for a topic.
 */
const MAX_RING_BYTES = 128;

/** The definition of the `tags` option, which jobs and locks also have. */
export const TAGS_OPTION: OptionRow<RingOptions["tags"]> = option.parsed<RingOptions["tags"]>(
  "an object of strings",
  (name, tags) => {
    if (typeof tags !== "object" || tags === null) throw optionError(name, "an object", tags);
    for (const [tag, value] of Object.entries(tags)) {
      if (typeof value !== "string") throw optionError(`${name}.${tag}`, "text", value);
    }
    return tags as RingOptions["tags"];
  },
  undefined,
);

/** The definition of the `ring` option of jobs and locks. */
export const RING_NAME_OPTION: OptionRow<string | undefined> = option.parsed<string | undefined>(
  `a string of 1 to ${MAX_RING_BYTES} bytes`,
  (_, name) => (checkRingName(name), name as string),
  undefined,
);

export const RING_OPTIONS: OptionTable<Resolved<RingOptions>> = callOptionTable<
  Resolved<RingOptions>
>(
  {
    tags: TAGS_OPTION,
    weightTag: option.rule(
      "the name of a tag",
      (tag) => typeof tag === "string" && tag !== "",
      undefined,
    ),
    preferenceLists: option.boolean(false),
    policy: POLICY_OPTION,
  },
  { group: "ring" },
);

/**
 * @param inherited the policy of a ring whose options have none, such as the database's arbiter
 * @throws HearsayError `ERR_OPTION`
 */
export function resolveRingOptions(
  options: RingOptions,
  inherited?: RingPolicy,
): ResolvedRingOptions {
  const resolved = RING_OPTIONS.resolve(asObject(options));
  const { tags = {}, weightTag, preferenceLists = false, policy: given } = resolved;
  const chosen = given ?? inherited;
  const policy = chosen ?? "listed-majority";
  const isStrict = chosen !== undefined && chosen !== "all";
  const sorted = Object.entries(tags).sort(([a], [b]) => (a < b ? -1 : 1));
  const rule = ruleOf(policy);
  const fingerprint = JSON.stringify([
    sorted,
    weightTag,
    chosen ? policyName(chosen) : "default",
    ...(preferenceLists ? ["preferenceLists"] : []),
  ]);
  const own = typeof policy === "object" ? { ...policy } : policy;
  const isDefault = given === undefined;
  return {
    tags: new Map(sorted),
    weightTag,
    preferenceLists,
    policy: own,
    rule,
    isStrict,
    isDefault,
    fingerprint,
  };
}

/** Returns a policy as a string, such as `listed-majority`, `arbiter` or `quorum 3`. */
export function policyName(policy: RingPolicy): string {
  if (typeof policy === "string") return policy;
  return "arbiter" in policy ? "arbiter" : `quorum ${policy.quorum}`;
}

export function arbiterOf(policy: RingPolicy | undefined): Arbiter | undefined {
  return typeof policy === "object" && "arbiter" in policy ? policy.arbiter : undefined;
}

function ruleOf(policy: RingPolicy): QuorumRule {
  if (typeof policy === "object") return "arbiter" in policy ? "arbiter" : policy.quorum;
  return policy === "listed-majority" ? "majority" : policy;
}

/** @throws HearsayError `ERR_OPTION` */
export function checkRingName(name: unknown): void {
  checkShortText("ring", name, MAX_RING_BYTES);
}

/**
 * Checks the options of a ring that is opened again. An open ring keeps its options, so the caller
 * must either omit them or pass the same options.
 * @throws HearsayError `ERR_OPTION`
 */
export function checkSameRing(
  name: string,
  open: ResolvedRingOptions,
  asked: RingOptions,
  inherited: RingPolicy | undefined,
): void {
  const { fingerprint } = resolveRingOptions(asked, inherited);
  if (Object.keys(asked).length === 0 || fingerprint === open.fingerprint) return;
  const message = `ring ${name} is already open with different options: use the same options, or another name`;
  const details = { option: "options", expected: open.fingerprint, received: fingerprint };
  throw new HearsayError("ERR_OPTION", message, details);
}
