import { expect, test } from "vitest";
import { parseAddress, restoreState, saveState } from "../../../core/kernel/index.ts";
import type { Incarnation } from "../../../core/kernel/index.ts";
import { aliveClaimAt, StoredClaim } from "./member.ts";

const claimAt = (text: string) => aliveClaimAt("a", parseAddress(text), 1 as Incarnation);

test.each(["0.0.0.0:1", "10.1.2.3:1", "255.254.128.200:1", "[fd00::1]:1"])(
  "the claim at %s is an ordinary message, also when it is copied or restored",
  (address) => {
    const claim = claimAt(address);
    const stored = new StoredClaim(claim);
    const machine = { claim: new StoredClaim(claimAt("10.9.9.9:1")) };
    restoreState(machine, saveState({ claim: stored }));
    for (const one of [stored, machine.claim]) {
      expect(structuredClone(one)).toEqual(claim);
      expect(one.isAt(claim.addr, 1)).toBe(true);
      expect(one.isAt(claim.addr, 2)).toBe(false);
      expect(one.isAt(Uint8Array.of(10, 9, 9, 9), 1)).toBe(false);
      expect(one.isAt(new Uint8Array(0), 1)).toBe(false);
    }
  },
);
