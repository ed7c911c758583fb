import { expect, it } from "vitest";
import { Sfc32 } from "hearsay/kernel";
import type { PeerId } from "hearsay/kernel";
import { scaleFor } from "../experiment-plots.ts";
import { SPREAD } from "../anti-entropy/spread.ts";
import { defaultsOf } from "../option-table.ts";
import { PLACE_OPTIONS, placesOf } from "./places.ts";

const LINE = { ...defaultsOf(PLACE_OPTIONS), n: 5, topology: "line" } as const;
const peer = (index: number): PeerId => index as PeerId;

it("counts a message on every link of its path", () => {
  const places = placesOf(LINE, new Sfc32(1, 1));
  places?.count(peer(0), peer(3));
  places?.count(peer(4), peer(2));
  // Links 0–1, 1–2, 2–3 (twice) and 3–4, in two cycles.
  expect(places?.load(2)).toEqual({ linkLoad: [5 / 4 / 2], busiestLink: [1] });
});

it("refuses a choice by distance where nothing is near", () => {
  const flat = { ...LINE, topology: "all", choice: "distance" } as const;
  expect(() => placesOf(flat, new Sfc32(1, 1))).toThrow(/topology/u);
  expect(placesOf({ ...flat, choice: "neighbours" }, new Sfc32(1, 1))).toBeUndefined();
});

it("spares the links in the middle if near peers are preferred, and takes longer", () => {
  const of = (exponent: number) => {
    const line = { ...SPREAD.defaults, ...LINE, n: 60, choice: "distance", exponent } as const;
    return SPREAD.run(line, 1);
  };
  const [uniform, near] = [of(0), of(2)];
  expect(near["busiestLink"]?.[0]).toBeLessThan((uniform["busiestLink"]?.[0] as number) / 4);
  expect(near["lastCycles"]?.[0]).toBeGreaterThan(uniform["lastCycles"]?.[0] as number);
});

it("draws values that span powers of ten on a logarithmic axis", () => {
  expect(scaleFor([{ y: [250, 75, null] }, { y: [9, 2.3] }])).toBe("log");
  expect(scaleFor([{ y: [250, 75, 9] }])).toBe("linear");
  // Zero has no place there.
  expect(scaleFor([{ y: [250, 2, 0] }])).toBe("linear");
});
