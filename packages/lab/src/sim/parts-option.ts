/**
 * Parses the option for what the nodes of a campaign have beside membership.
 *
 *     none given       each part in one seed of eight
 *     maps,state       these in every seed, and no other
 *     none             only membership
 *
 * @module
 */
import type { CampaignOptions } from "hearsay/sim";
import { expected } from "@hearsay/terminal";

export type Parts = Required<Omit<CampaignOptions, "nodes" | "wire" | "maxTries">>;

const PARTS = ["topics", "maps", "state", "detector", "aggregates"] as const;

/** @throws UsageError */
export function partsOf(text: string | undefined): Partial<Parts> {
  if (text === undefined) return {};
  const words = text === "none" ? [] : text.split(",");
  const strange = words.find((word) => !(PARTS as readonly string[]).includes(word));
  if (strange !== undefined) {
    throw expected("--with", `none, or some of ${PARTS.join(",")}`, text);
  }
  return Object.fromEntries(PARTS.map((word) => [word, words.includes(word)]));
}
