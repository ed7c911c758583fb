import { expect, test } from "vitest";
import { ANTI_ENTROPY_MESSAGES } from "../../gossip/anti-entropy/wire.ts";
import { mayWait } from "./pacer.ts";

test("of anti-entropy's messages, only searches and comparisons wait for the pacer", () => {
  const paced = ANTI_ENTROPY_MESSAGES.filter(({ prefix }) => mayWait(Uint8Array.from(prefix)));
  expect(paced.map(({ type }) => type)).toEqual([
    "comparison",
    "syncRequest",
    "syncResponse",
    "summary",
  ]);
});
