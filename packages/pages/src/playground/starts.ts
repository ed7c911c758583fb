/**
 * The initial scenarios of free play, one for each protocol.
 * @module
 */
import { commandLines } from "./scenario-lines.ts";

export const FIRST_SCENARIO =
  "cluster n1..n6 preset=local seed=7 latency=20ms watches=true\nrun 20s";

export const STARTS: readonly (readonly [protocol: string, scenario: string])[] = [
  ["Membership", FIRST_SCENARIO],
  ["Rumor", "crowd 400 rumor k=3 seed=7\npublish n1\nrun until over max 100 rounds"],
  [
    "Anti-entropy",
    "crowd 400 anti-entropy direction=pushPull seed=7\npublish n1\nrun until over max 100 rounds",
  ],
  [
    "Plumtree",
    "crowd 30 plumtree degree=4 seed=7\npublish n1\nrun 10 rounds\npublish n1\nrun 10 rounds",
  ],
  ["Average", "crowd 400 average seed=7\nrun 20 rounds"],
];

/** The name of the protocol that a scenario shows, or `undefined` if its first command is invalid. */
export function protocolOf(scenario: string): string | undefined {
  const kindOf = (text: string): string | undefined => {
    const [verb, , name] = commandLines(text)[0]?.text.split(/\s+/u) ?? [];
    return verb === "crowd" ? `crowd ${name}` : verb;
  };
  const kind = kindOf(scenario);
  return STARTS.find(([, start]) => kindOf(start) === kind)?.[0];
}
