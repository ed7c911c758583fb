import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { fromHex } from "../../../core/codec/test/vectors.ts";
import { Sfc32 } from "../../../core/kernel/index.ts";
import { decodeCoordinate, distance, encodeCoordinate, ORIGIN } from "./coordinate.ts";
import type { Coordinate } from "./coordinate.ts";
import { Vivaldi } from "./vivaldi.ts";

interface GoCoordinate {
  readonly Vec: readonly number[];
  readonly Error: number;
  readonly Adjustment: number;
  readonly Height: number;
}

interface Step {
  readonly node: string;
  readonly other: GoCoordinate;
  readonly result: GoCoordinate;
  readonly rttNs: number;
}

const oracle = JSON.parse(
  readFileSync(new URL("./test/oracle-vivaldi.json", import.meta.url), "utf8"),
) as { readonly steps: readonly Step[] };

const ours = ({ Vec, Error, Adjustment, Height }: GoCoordinate): Coordinate => {
  return { vec: Vec, error: Error, adjustment: Adjustment, height: Height };
};

test("moves as Serf's client does, step by step", () => {
  const vivaldi = new Vivaldi();
  expect(oracle.steps.length).toBeGreaterThan(20);
  for (const { node, other, result, rttNs } of oracle.steps) {
    vivaldi.update(node, ours(other), rttNs / 1e9, new Sfc32(1));
    const { vec, error, adjustment, height } = vivaldi.coordinate;
    const expected = ours(result);
    const pairs = [...vec, error, adjustment, height].map((value, i) => {
      const all = [...expected.vec, expected.error, expected.adjustment, expected.height];
      return [value, all[i] as number] as const;
    });
    for (const [value, wanted] of pairs) expect(value).toBeCloseTo(wanted, 12);
  }
});

test("is written on acks as Serf writes it", () => {
  const hex =
    "0184aa41646a7573746d656e74cb0000000000000000a54572726f72cb3ff8000000000000a6486569676874cb3ee4f8b588e368f1" +
    `a356656398${"cb0000000000000000".repeat(8)}`;
  expect(encodeCoordinate(ORIGIN)).toEqual(fromHex(hex));
  expect(decodeCoordinate(fromHex(hex))).toEqual(ORIGIN);
  for (const other of ["", "00", "01c0", "0181a356656391cb7ff8000000000000", "cafe"]) {
    expect(decodeCoordinate(fromHex(other))).toBeUndefined();
  }
});

/** Hosts on a plane with an access link each: distances that no point without height can have. */
function latencies(count: number, rng: Sfc32): number[][] {
  const hosts = Array.from({ length: count }, () => {
    return { x: rng.unit() * 0.08, y: rng.unit() * 0.04, access: 0.001 + rng.unit() * 0.01 };
  });
  return hosts.map((a) => hosts.map((b) => Math.hypot(a.x - b.x, a.y - b.y) + a.access + b.access));
}

describe("in a cluster with known latencies", () => {
  test("half of the estimates are within a tenth of the truth", () => {
    const rng = new Sfc32(7);
    const count = 60;
    const truth = latencies(count, rng);
    const nodes = Array.from({ length: count }, () => new Vivaldi());
    for (let round = 0; round < 300; round++) {
      for (const [i, node] of nodes.entries()) {
        const j = (i + 1 + rng.below(count - 1)) % count;
        // Queues on the way make some answers late.
        const noise = 1 + 0.1 * rng.unit() + (rng.below(20) === 0 ? rng.unit() : 0);
        const rtt = (truth[i]?.[j] as number) * noise;
        node.update(`n${j}`, (nodes[j] as Vivaldi).coordinate, rtt, rng);
      }
    }
    const errors = nodes.flatMap((a, i) =>
      nodes.slice(i + 1).map((b, k) => {
        const actual = truth[i]?.[i + 1 + k] as number;
        return Math.abs(distance(a.coordinate, b.coordinate) - actual) / actual;
      }),
    );
    const median = errors.toSorted((a, b) => a - b)[errors.length >> 1] as number;
    console.log(`median relative error: ${(100 * median).toFixed(1)} %`);
    expect(median).toBeLessThan(0.1);
  });
});
