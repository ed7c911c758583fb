/**
 * The initial scenarios of free play, one for each protocol.
 * @module
 */

export const FIRST_SCENARIO = "cluster n1..n6 preset=local seed=7 latency=20ms\nrun 20s";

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

/** The name of the protocol that a scenario shows. */
export function protocolOf(scenario: string): string {
  const first = scenario.split("\n").find((line) => /^\s*[^#\s]/u.test(line)) ?? "";
  const [, name = ""] = /^\s*crowd \d+ ([\w-]+)/u.exec(first) ?? [];
  const found = STARTS.find(([, start]) => name !== "" && start.includes(` ${name} `));
  return found?.[0] ?? "Membership";
}
