/**
 * Parses the `--with` option, which selects the protocols that the nodes of a campaign run in
 * addition to membership.
 *
 *     option absent    each part runs in one of every eight seeds
 *     maps,state       exactly these parts run in every seed
 *     none             only membership runs
 *
 * @module
 */
import type { CampaignOptions } from "hearsay/internal";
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
