/** The memory for answers is bounded. */
import { expect, test } from "vitest";
import { parseAddress } from "../../../core/kernel/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import { KeptAnswers, MAX_KEPT_BYTES, MAX_KEPT_QUERIES } from "./kept-answers.ts";

test.each([
  [1, MAX_KEPT_QUERIES],
  [8192, MAX_KEPT_BYTES / 8192],
])("of responses with %i bytes, the %i that expire last are kept", (bytes, count) => {
  const kept = new KeptAnswers();
  const path = { requester: parseAddress("10.0.0.2:1"), relayFactor: 0, gapMs: 1 };
  const payload = new Uint8Array(bytes);
  for (let id = 0; id < count + 10; id++) {
    const answer = { type: "answer", ltime: 1, id, from: "self", flags: 0, payload } as const;
    kept.add(`${id}`, { ...path, deadline: id as Instant }, answer, { drop() {} });
  }
  expect([kept.unsent().length, kept.deadline]).toEqual([count, 10]);
});
