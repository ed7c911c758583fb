/**
 * The sentence of a finding for a narrow column: five long names would fill it, and the table beside it has them all.
 * @module
 */
import type { Finding } from "hearsay";
import { nameList } from "../parts/amounts.ts";

/** A finding lists the first few members that it is about. Chosen by eye. */
const MAX_LISTED = 5;

export function shortSentence({ sentence, about }: Pick<Finding, "sentence" | "about">): string {
  const more = about.length > MAX_LISTED ? ` and ${about.length - MAX_LISTED} more` : "";
  if (about.length < 3) return sentence;
  return sentence.replace(about.slice(0, MAX_LISTED).join(", ") + more, () => nameList(about));
}
