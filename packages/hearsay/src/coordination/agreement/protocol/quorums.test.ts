import { expect, test } from "vitest";
import { isQuorum } from "./quorums.ts";
import type { QuorumRule } from "./quorums.ts";

test.for<[QuorumRule, string[], string[]]>([
  ["majority", ["", "10", "011", "1001"], ["01", "100", "0110"]],
  ["oldest", ["1", "10", "011", "10001", "0111"], ["0", "01", "100", "01110"]],
  ["all", ["011"], ["10"]],
  ["none", ["111"], ["110"]],
  ["arbiter", ["11"], ["110"]],
  [2, ["00011"], ["10"]],
  [4, ["011"], ["1100"]],
])(
  "under %s, %j are quorums and %j are not (the oldest voter first)",
  ([rule, quorums, others]) => {
    const decides = (voters: string) =>
      isQuorum(
        rule,
        Array.from(voters, (digit) => digit === "1"),
      );
    expect([...quorums, ...others].filter(decides)).toEqual(quorums);
  },
);
