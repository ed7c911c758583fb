/**
 * Sentences that both forms of the demo print.
 * @module
 */
import type { AggregateJson } from "../answers/aggregates.ts";
import type { Belief, Verdict } from "./model.ts";

export function verdictText(verdict: Verdict, observers: number): string {
  switch (verdict.type) {
    case "forming":
      return "forming";
    case "differ":
      return `opinions differ about ${names(verdict.about)}`;
    case "suspicion":
      return `under suspicion: ${names(verdict.about)}`;
    case "unnoticed":
      return `not noticed yet: ${names(verdict.about)}`;
    case "agree":
      return `${agreement(observers)}: ${countText(verdict.counts)}`;
  }
}

function agreement(observers: number): string {
  if (observers === 1) return "the last one knows";
  return observers === 2 ? "both agree" : `all ${observers} agree`;
}

/** Formats counts such as `4 alive, 1 dead`. */
export function countText(counts: Readonly<Record<Belief, number>>): string {
  const states = ["alive", "suspect", "dead", "left"] as const;
  const parts = states
    .filter((state) => counts[state] > 0)
    .map((state) => `${counts[state]} ${state}`);
  return parts.join(", ");
}

/**
 * Formats a line such as `total memory, as n2 estimates it: 305 MB in 5 processes, 61 MB each (60
 * to 64)`.
 */
export function memoryText({ sum, count, mean, min, max }: AggregateJson, from: string): string {
  const mega = (bytes: number): string => (bytes / 1e6).toFixed(0);
  const whole =
    sum === undefined || count === undefined
      ? ""
      : `${mega(sum)} MB in ${count.toFixed(0)} processes, `;
  return `total memory, as ${from} estimates it: ${whole}${mega(mean)} MB each (${mega(min)} to ${mega(max)})`;
}

/**
 * The instructions for starting a cluster by hand, printed after the demo's cluster has stopped.
 */
export const NEXT_STEPS = `Run a cluster by hand, an agent in each of two terminals, and ask it in a third:

  npx hearsay agent --name a --bind 127.0.0.1:7950 --http 127.0.0.1:7990
  npx hearsay agent --name b --bind 127.0.0.1:7951 --http 127.0.0.1:7991 --join 127.0.0.1:7950
  npx hearsay members --http 127.0.0.1:7990
`;

/** The instructions for joining the running demo cluster. */
export function invitation(address: string, http: string): readonly string[] {
  // The command needs two lines to fit on the screen, and the line continuation character depends
  // on the shell.
  const [terminal, continuation] =
    process.platform === "win32" ? ["PowerShell", "`"] : ["terminal", "\\"];
  return [
    `Join this cluster from another ${terminal}, in the same folder:`,
    "",
    `  npx hearsay agent --name me --bind 127.0.0.1:7950 --http 127.0.0.1:7990 ${continuation}`,
    `    --secret false --preset local --join ${address}`,
    "",
    "List the members as the new agent sees them, and as an agent of the demo does:",
    "",
    "  npx hearsay members --http 127.0.0.1:7990",
    `  npx hearsay members --http ${http}`,
    "",
    "Ctrl-C makes the new agent leave; after kill -9, the others detect its failure.",
  ];
}

function names(list: readonly string[]): string {
  return list.length <= 4
    ? list.join(", ")
    : `${list.slice(0, 3).join(", ")} and ${list.length - 3} more`;
}
