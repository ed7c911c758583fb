/**
 * Shortens the sentence of a finding for a narrow column. Five long names would fill the column,
 * and the adjacent table lists all names anyway.
 * @module
 */
import type { Finding } from "hearsay";
import { nameList } from "../parts/amounts.ts";

/** The number of members that the full sentence of a finding names, chosen by eye. */
const MAX_LISTED = 5;

export function shortSentence({ sentence, about }: Pick<Finding, "sentence" | "about">): string {
  const more = about.length > MAX_LISTED ? ` and ${about.length - MAX_LISTED} more` : "";
  if (about.length < 3) return sentence;
  return sentence.replace(about.slice(0, MAX_LISTED).join(", ") + more, () => nameList(about));
}
