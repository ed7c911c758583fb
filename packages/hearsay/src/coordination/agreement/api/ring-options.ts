/**
 * The options of a ring.
 * @module
 */
import type { QuorumRule } from "../protocol/index.ts";
import {
  checkInteger,
  checkNames,
  HearsayError,
  option,
  optionError,
  callOptionTable,
} from "../../../core/kernel/index.ts";
import type { AbortOptions, Arbiter, OptionRow, OptionTable } from "../../../core/kernel/index.ts";
import type { OwnerRules } from "../../../cluster/ownership/index.ts";
import { checkShortText } from "../../../runtime/options/request-options.ts";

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
 * `"listed-majority"` works like `"majority"`, but also recovers a lost quorum 20 s after discovery
 * has stopped listing the missing voters. If those voters are only partitioned, both sides can then
 * work.
 */
export type RingPolicy =
  | "all"
  | "majority"
  | "listed-majority"
  | "oldest"
  | "none"
  | { readonly quorum: number }
  | { readonly arbiter: Arbiter };

/**
 * Options of `node.ring`. Use the same options on every node, because nodes with different options
 * choose different owners.
 */
export interface RingOptions {
  /**
   * Restricts ownership to members with these tags, such as `{ role: "worker" }`. Set it if some
   * members, such as agents, do not run your program.
   * @default all members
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
   * Which sides of a partition continue to assign owners and run work. With `"all"`, every side
   * continues; with `"majority"`, the side with a majority of the voters; with
   * `"oldest"`, the side with the oldest member; with `"none"`, no side; with `{ quorum: 3 }`, each
   * side with at least three members; and with `{ arbiter }`, the side that the arbiter chooses.
   * See docs/advanced/quorums.md.
   * @default "all", or the database's arbiter if the node has a `database`
   */
  readonly policy?: RingPolicy;
}

/** @internal */
export interface ResolvedRingOptions extends OwnerRules {
  readonly policy: RingPolicy;
  readonly rule: QuorumRule;
  /** Set in a ring that a lock has opened, and that takes standby voters. */
  readonly locks?: "user" | "standby";
  /** Set if the arbiter is that of the node's database, which then also has the ticks. */
  readonly claimsRows?: boolean;
  /** The same string for the same options. */
  readonly fingerprint: string;
}

const POLICIES: ReadonlySet<unknown> = new Set<RingPolicy>([
  "all",
  "majority",
  "listed-majority",
  "oldest",
  "none",
]);
/** The quorum of a policy. A larger quorum is refused. */
const MAX_QUORUM = 65_536;

/**
 * Bytes of a ring's name. Longer ones are refused with `ERR_OPTION`. The limit is the same as for a
 * topic.
 */
const MAX_RING_BYTES = 128;

const EXPECTED_POLICY = `${[...POLICIES].join(", ")}, { quorum: number } or { arbiter }`;

/** The row of the option `policy`, which jobs, locks and maps also have. @internal */
export const POLICY_OPTION: OptionRow<RingPolicy | undefined> = option.parsed<
  RingPolicy | undefined
>(EXPECTED_POLICY, (_, policy) => (ruleOf(policy as RingPolicy), policy as RingPolicy), undefined);

/** The row of the option `tags`, which jobs and locks also have. @internal */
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

/** The row of the option `ring` of jobs and locks. @internal */
export const RING_NAME_OPTION: OptionRow<string | undefined> = option.parsed<string | undefined>(
  `a string of 1 to ${MAX_RING_BYTES} bytes`,
  (_, name) => (checkRingName(name), name as string),
  undefined,
);

/** The row of the option `signal`. @internal */
export const SIGNAL_OPTION: OptionRow<AbortOptions["signal"]> = option.rule(
  "an AbortSignal",
  (signal) => typeof (signal as AbortOptions["signal"])?.addEventListener === "function",
  undefined,
);

/** Options after their table has resolved them: those without a default are `undefined`. @internal */
export type Resolved<T, Defaulted extends keyof T = never> = {
  readonly [K in keyof Required<T>]: K extends Defaulted ? NonNullable<T[K]> : T[K] | undefined;
};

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
    policy: POLICY_OPTION,
  },
  { group: "ring" },
);

/** The last argument of a call. @throws HearsayError `ERR_OPTION` if it is not an object */
export function asObject<T>(options: T, expected = "an object"): T {
  if (typeof options === "object" && options !== null) return options;
  throw optionError("options", expected, options);
}

/** @throws HearsayError `ERR_OPTION` */
export function resolveRingOptions(
  options: RingOptions,
  defaultPolicy: RingPolicy = "all",
): ResolvedRingOptions {
  const { tags = {}, weightTag, policy = defaultPolicy } = RING_OPTIONS.resolve(asObject(options));
  const sorted = Object.entries(tags).sort(([a], [b]) => (a < b ? -1 : 1));
  const rule = ruleOf(policy);
  const fingerprint = JSON.stringify([sorted, weightTag, rule]);
  const own = typeof policy === "object" ? { ...policy } : policy;
  return { tags: new Map(sorted), weightTag, policy: own, rule, fingerprint };
}

/** @internal */
export function arbiterOf(policy: RingPolicy): Arbiter | undefined {
  return typeof policy === "object" && "arbiter" in policy ? policy.arbiter : undefined;
}

function ruleOf(policy: RingPolicy): QuorumRule {
  if (typeof policy !== "object" || policy === null) {
    if (policy === "listed-majority") return "majority";
    if (POLICIES.has(policy)) return policy;
    throw optionError("policy", EXPECTED_POLICY, policy);
  }
  if ("arbiter" in policy) {
    checkNames(policy, { arbiter: true }, "policy");
    const { read, swap } = (policy.arbiter ?? {}) as Partial<Arbiter>;
    if (typeof read === "function" && typeof swap === "function") return "arbiter";
    throw optionError("policy.arbiter", "an object with read and swap", policy.arbiter);
  }
  if ("swap" in policy) throw optionError("policy", "{ arbiter }", "the arbiter itself");
  checkNames(policy, { quorum: true }, "policy");
  checkInteger("policy.quorum", policy.quorum, 1, MAX_QUORUM);
  return policy.quorum;
}

/** @throws HearsayError `ERR_OPTION` */
export function checkRingName(name: unknown): void {
  checkShortText("ring", name, MAX_RING_BYTES);
}

/**
 * A ring that is open already keeps its options. A caller that opens it again may leave them out or
 * give the same.
 * @throws HearsayError `ERR_OPTION`
 */
export function checkSameRing(
  name: string,
  open: ResolvedRingOptions,
  asked: RingOptions,
  defaultPolicy: RingPolicy,
): void {
  const { fingerprint } = resolveRingOptions(asked, defaultPolicy);
  if (Object.keys(asked).length === 0 || fingerprint === open.fingerprint) return;
  const message = `ring ${name} is already open with different options: use the same options, or another name`;
  const details = { option: "options", expected: open.fingerprint, received: fingerprint };
  throw new HearsayError("ERR_OPTION", message, details);
}
