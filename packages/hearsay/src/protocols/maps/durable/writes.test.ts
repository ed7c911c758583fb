/** Writes that meet failures or stale rows. `durable.test.ts` has the other transcripts. */
import { expect, test } from "vitest";
import { ScriptedNode, storedRow } from "./test/scripted-node.ts";

const ADD = { type: "add", amount: 1, ttlMs: undefined } as const;

test.for([
  [true, false],
  [false, true],
  [false, false],
])("a write stays uncertain if any attempt may have run: %s, %s", (attempts) => {
  const node = new ScriptedNode();
  const id = node.operate(ADD);
  for (const mayHaveRun of attempts) {
    node.next("write").fail(mayHaveRun);
    node.advance(200);
  }
  node.refuse(storedRow("k", 1, "5"));
  if (node.isCalling("write")) node.commit(2);
  expect(node.outcome(id)).toMatchObject(
    attempts.includes(true) ? { mayHaveRun: true } : { sum: 6 },
  );
});

test.for([
  ["5", { sum: 6 }],
  ["true", { code: "ERR_HANDLER" }],
] as const)(
  "an addition to a cached non-number depends on the database's value %s",
  ([value, outcome]) => {
    const node = new ScriptedNode(storedRow("k", 1, "true"));
    const id = node.operate(ADD);
    node.next("read").answer([storedRow("k", 2, value)]);
    if (node.isCalling("write")) node.commit(3);
    expect(node.outcome(id)).toMatchObject(outcome);
  },
);
