/**
 * Describes a feature that has too many members, for its `trouble` event and its finding.
 * @module
 */

/** A use of a feature that contacts each of its members directly. */
export interface FanOut {
  readonly feature: keyof typeof FEATURES;
  /** The name of the channel, map or ring. */
  readonly name?: string;
  /** The number of members involved, including this node. */
  readonly members: number;
}

type Wording = readonly [subject: string, unit: string, cure: string];

const FEATURES: Readonly<
  Record<"presence" | "channel" | "durableMap" | "ring" | "export" | "work", Wording>
> = {
  presence: ["presence", "members", "Use tags or `node.state` instead, or split the cluster"],
  channel: ["the channel", "members", "Use topics or requests instead, or split the cluster"],
  durableMap: ["the durable map", "replicas", "Open the map on fewer members"],
  ring: ["the ring", "voters", "Use the ring, and its jobs, locks or updates, on fewer members"],
  export: [
    "an export of the map",
    "replicas",
    "If exports time out, open the map on fewer members",
  ],
  work: ["`node.work()`", "members", "Check its result for members that have not answered"],
};

export function describeOversize(
  { feature, name, members }: FanOut,
  limit: number,
): { problem: string; cure: string } {
  const [subject, unit, cure] = FEATURES[feature];
  const named = name === undefined ? subject : `${subject} ${JSON.stringify(name)}`;
  const problem = `${named} involves ${members} ${unit}, but is designed for at most ${limit}, because it contacts each one directly`;
  return { problem, cure };
}

/** Returns the remedy for a feature. A member with a later version may name an unknown feature. */
export function oversizeRemedy(feature: string): string {
  const isKnown = Object.hasOwn(FEATURES, feature);
  return isKnown ? FEATURES[feature as FanOut["feature"]][2] : "See that member's log";
}
