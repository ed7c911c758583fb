/**
 * The sentence of a finding for a narrow column: five long names would fill it, and the table beside it has them all.
 * @module
 */
import type { Finding } from "hearsay";
import { nameList } from "../parts/amounts.ts";

/** A finding lists the first few members that it is about. */
const MOST_LISTED = 5;

export function shortSentence({ sentence, about }: Pick<Finding, "sentence" | "about">): string {
  const more = about.length > MOST_LISTED ? ` and ${about.length - MOST_LISTED} more` : "";
  if (about.length < 3) return sentence;
  return sentence.replace(about.slice(0, MOST_LISTED).join(", ") + more, () => nameList(about));
}
