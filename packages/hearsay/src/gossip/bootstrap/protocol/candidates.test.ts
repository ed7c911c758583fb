import { expect, test } from "vitest";
import { parseAddress, Sfc32 } from "../../../core/kernel/index.ts";
import { Candidates } from "./candidates.ts";

test("an address waits until its first join begins, but not for a retry", () => {
  const candidates = new Candidates();
  const listed = ["10.0.0.1:1", "10.0.0.2:1"].map((text) => parseAddress(text));
  const rng = new Sfc32(1);
  candidates.renew(listed, []);
  candidates.draw(1, rng);
  expect(candidates.hasWaiting).toBe(true);
  candidates.draw(2, rng);
  expect(candidates.hasWaiting).toBe(false);

  for (const address of listed) candidates.end(address, "silent");
  candidates.renew(listed, []);
  expect(candidates.hasWaiting).toBe(false);
  expect(candidates.draw(2, rng)).toHaveLength(2);
});
