import { expect, test } from "vitest";
import { text } from "../../core/codec/index.ts";
import { HybridClock } from "./hlc.ts";
import { LWWMap } from "./lww-map.ts";

const NOW = 1_800_000_000_000;
const HOUR_MS = 3_600_000;

const replica = (name: string) =>
  new LWWMap<string>({ replica: name, clock: new HybridClock(), value: text });

test.each([HOUR_MS, -HOUR_MS])(
  "a repeated write loses to a later write in flight (%i ms)",
  (offMs) => {
    // The name "z" wins a tie.
    const [writer, other] = [replica("z"), replica("a")];
    other.merge(writer.set("k", "early", NOW + offMs), NOW + Math.max(0, offMs));
    const later = other.set("k", "later", NOW + 100);
    const repeated = writer.rewrite("k", "repeated", NOW, NOW + 200);
    expect(writer.get("k")).toBe("repeated");
    writer.merge(later, NOW + HOUR_MS);
    other.merge(repeated, NOW + HOUR_MS);
    expect([writer.get("k"), other.get("k")]).toEqual(["later", "later"]);
  },
);
