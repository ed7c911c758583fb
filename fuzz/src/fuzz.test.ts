/**
 * Gives every decoder a fixed number of hostile inputs, the same in every run of the gate. `npm run fuzz` runs
 * for hours.
 */
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DEFAULT_LAYER_LIMITS, readLayers } from "hearsay/internal";
import { describe, expect, test } from "vitest";
import { PACKET_BOMBS, STREAM_BOMBS } from "./bombs.ts";
import { attempt, Campaign } from "./campaign.ts";
import { Coverage } from "./coverage.ts";
import { readFinding, writeFinding } from "./finding.ts";
import { Mutator } from "./mutator.ts";
import type { Target } from "./target.ts";
import { packetSeeds } from "./targets/codec-targets.ts";
import { TARGETS } from "./targets/index.ts";

const SEED = 1;
/** The seed of a nightly run. This folder is compiled, so it cannot import `scripts/gate.mjs`. */
const NIGHTLY = process.env["HEARSAY_NIGHTLY"] || undefined;
/** How many changed inputs follow the seeds of a target. */
const MUTATIONS = NIGHTLY === undefined ? 64 : 768;

/** Of the preset `lan`. An input that blocks a node for longer fails a probe. */
const PROBE_TIMEOUT_MS = 500;

/** A busy machine makes the same input several times as slow, so the gate looks only for inputs that take seconds. */
const TRIED = TARGETS.map((one) => {
  return { ...one, maxMs: NIGHTLY === undefined ? 5000 : (one.maxMs ?? PROBE_TIMEOUT_MS) };
});

/**
 * These targets play a whole story for each input. The gate gives them one seed in so many, and the first of each type of message.
 */
const STRIDES: Readonly<Record<string, number>> = {
  agreement: 4,
  "node-packets": 13,
  "node-links": 13,
};
/** The first byte of hearsay's own messages. A letter and a kind follow. */
const OWN = 8;

async function thinned(target: Target): Promise<Target> {
  const stride = STRIDES[target.name];
  if (NIGHTLY !== undefined || stride === undefined) return target;
  const all = await target.seeds();
  const types = all.map((seed) => seed.subarray(0, seed[0] === OWN ? 3 : 1).join());
  const seeds = all.filter((_, i) => i % stride === 0 || types.indexOf(types[i] ?? "") === i);
  return { ...target, seeds: () => seeds };
}

describe("hostile input", () => {
  test.each(TRIED)("$name: $reads", async (whole) => {
    const target = await thinned(whole);
    const campaign = await Campaign.of(target, { seed: Number(NIGHTLY ?? SEED), batchSize: 1 });
    const inputs = (await target.seeds()).length + MUTATIONS;
    const { findings } = await campaign.run((so) => so.executions >= inputs);
    expect(findings.map(({ what, input }) => [what, Buffer.from(input).toString("hex")])).toEqual(
      [],
    );
  });

  test("what memberlist and Serf fell over is refused, or read, by every decoder", async () => {
    for (const target of TRIED.filter(({ shape }) => shape === "packet")) {
      for (const bomb of [...PACKET_BOMBS, ...STREAM_BOMBS]) {
        expect(
          await attempt(target, bomb),
          `${target.name} ${Buffer.from(bomb.subarray(0, 40)).toString("hex")}`,
        ).toBe(undefined);
      }
    }
  });
});

/** A target that fails for a compound with an empty part inside a compressed packet. */
const planted: Target = {
  name: "planted",
  reads: "packets, with a bug",
  shape: "packet",
  seeds: packetSeeds,
  run(input) {
    if (input[0] !== 9) return;
    readLayers(input, DEFAULT_LAYER_LIMITS, {
      message: () => {},
      drop(reason) {
        if (reason === "empty") throw new TypeError("planted");
      },
    });
  },
};

describe("the fuzz can fail", () => {
  const inputs = packetSeeds().filter((input) => input.length > 0 && input[0] !== 9);

  test("a planted bug is found, written out, and found again in what was written", async () => {
    const target = { ...planted, seeds: () => inputs };
    const campaign = await Campaign.of(target, { seed: SEED });
    const { findings, executions } = await campaign.run(
      (so) => so.findings.length > 0 || so.executions > 100_000,
    );
    const [finding] = findings;
    if (finding === undefined) throw new Error(`nothing was found in ${executions} inputs`);
    expect(finding.what).toMatch(/^TypeError: planted/u);
    const folder = mkdtempSync(join(tmpdir(), "hearsay-fuzz-"));
    try {
      const path = writeFinding(folder, finding);
      expect(readdirSync(folder)).toHaveLength(1);
      const { input } = readFinding(path);
      expect(await attempt(target, input)).toMatch(/^TypeError: planted/u);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  test("what takes too long, and what takes too much memory, is found", async () => {
    const slow = {
      ...planted,
      maxMs: 5,
      run() {
        const [used, end] = [process.cpuUsage(), performance.now() + 8];
        while (process.cpuUsage(used).user < 8000 || performance.now() < end);
      },
    };
    expect(await attempt(slow, new Uint8Array(1))).toMatch(/where 5 ms/u);
    // A collection of garbage hides growth. None can free more than all that is in use.
    const { heapUsed, external } = process.memoryUsage();
    const bytes = heapUsed + external + (16 << 20);
    const kept: Uint8Array[] = [];
    const large = {
      ...planted,
      maxBytes: 1 << 20,
      run: () => void kept.push(new Uint8Array(bytes)),
    };
    expect(await attempt(large, new Uint8Array(1))).toMatch(/1 MiB are the most/u);
  });

  test("the same seed makes the same inputs", () => {
    const made = [1, 1, 2].map((seed) => {
      const mutator = new Mutator(seed, "packet", inputs);
      return Array.from({ length: 100 }, () => Buffer.from(mutator.next()).toString("hex"));
    });
    expect(made[0]).toEqual(made[1]);
    expect(made[0]).not.toEqual(made[2]);
  });

  test("coverage tells what an input reaches that none has reached before", async () => {
    const coverage = new Coverage();
    const target = TARGETS[0] as Target;
    await attempt(target, Uint8Array.of(0));
    coverage.learn(coverage.take());
    await attempt(target, Uint8Array.of(0));
    expect(coverage.take()).toEqual([]);
    for (const input of inputs) await attempt(target, input);
    expect(coverage.take().length).toBeGreaterThan(0);
    coverage.stop();
  });
});
