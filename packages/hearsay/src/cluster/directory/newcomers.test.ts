import { expect, test } from "vitest";
import { PeerTable } from "../../core/composition/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import { MemberRing } from "./member-ring.ts";
import { Newcomers } from "./newcomers.ts";
import type { RowChanges } from "./wire.ts";

test("only the repetition of a survey ignores newcomers, and a later survey does not", () => {
  const newcomers = new Newcomers(new MemberRing("self", new PeerTable(), () => ""));
  const isRepeatedFor = (newcomer: string): boolean => {
    newcomers.beginMulticast({ base: 0, keys: ["news"] } as unknown as RowChanges);
    newcomers.onIntroduced(newcomer, 0 as Instant);
    newcomers.onUp(newcomer);
    return newcomers.endMulticast();
  };
  expect(["x", "y", "z"].map(isRepeatedFor)).toEqual([true, false, true]);
});
