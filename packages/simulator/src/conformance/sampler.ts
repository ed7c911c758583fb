/**
 * The conformance suite for peer samplers.
 *
 * The suite needs no test runner: each case is a name and a function that throws if the sampler
 * breaks the rule. Randomness is checked with a chi-square test at a significance level of 1 in
 * 10,000 on each side, because a distribution that is too even is not random either. All random
 * choices come from fixed seeds, so the results never change.
 *
 * @example
 * const subject = { make: (size) => stageOfMySampler(size) };
 * for (const { name, run } of samplerConformance(subject)) test(name, run);
 * @module
 */
import { NO_PEER, Sfc32 } from "../../../hearsay/src/core/kernel/index.ts";
import type { PeerId, PeerSampler, Rng } from "../../../hearsay/src/core/kernel/index.ts";
import { expectFair, pairShares } from "./fairness.ts";

/** A sampler under test, and the peers that it draws from. */
export interface SamplerStage {
  readonly sampler: PeerSampler;
  /** All peers that the sampler can draw, each once. */
  readonly candidates: readonly PeerId[];
  /**
   * The relative probability with which each candidate is drawn. Further peers in a sample are
   * drawn from the remaining candidates with the same weights.
   * @default equal weights
   */
  readonly weights?: readonly number[];
  /**
   * Removes a candidate permanently, as if it had died, and releases the last reference to its row
   * in the peer table.
   */
  remove?(peer: PeerId): void;
}

/** Creates the sampler under test. */
export interface SamplerSubject {
  /** Creates a sampler with `size` candidates. Every call must give the same result. */
  make(size: number): SamplerStage;
}

/** One test of the suite. */
export interface SamplerCase {
  readonly name: string;
  /** Runs the test, and throws if it fails. */
  run(): void;
}

/**
 * With these numbers, each of the 66 pairs is drawn about 360 times, which is enough for a
 * chi-square test.
 */
const SIZE = 12;
const DRAWS = 24_000;
const MANY = 1000;

/** Returns the conformance tests for a `PeerSampler`. */
export function samplerConformance(subject: SamplerSubject): readonly SamplerCase[] {
  const named = (name: string, check: (stage: SamplerStage, rng: Rng) => void): SamplerCase => {
    return { name, run: () => check(subject.make(SIZE), new Sfc32(7)) };
  };
  return [
    named("size is the number of candidates", checkSize),
    named("peers of a sample are distinct, and as many as requested", checkDistinct),
    named("a sample larger than the number of peers has all peers", checkAll),
    named(
      "the excluded peer is not drawn, and excluding an unknown peer changes nothing",
      checkExcept,
    ),
    {
      name: "the sample is empty if there are no peers, or only the excluded peer",
      run: () => checkFew(subject),
    },
    named("the caller may keep and modify the returned array", checkArray),
    {
      name: "the same seed gives the same samples, and sampling does not change the sampler",
      run: () => checkSeed(subject),
    },
    named(
      "single draws have the expected distribution, and are not more even than chance",
      checkSingle,
    ),
    named(
      "single draws with an excluded peer have the expected distribution",
      checkSingleBesideExcept,
    ),
    named("pairs have the expected distribution", checkPairs),
    named("larger samples contain all peers equally often", checkSeveral),
    { name: "a removed peer is not drawn again", run: () => checkRemoved(subject) },
  ];
}

function checkSize({ sampler, candidates }: SamplerStage): void {
  expect(sampler.size === candidates.length, `size is ${sampler.size}, not ${candidates.length}`);
}

function checkDistinct({ sampler, candidates }: SamplerStage, rng: Rng): void {
  for (let i = 0; i < MANY; i++) {
    const count = i % (candidates.length + 1);
    const sample = sampler.sample(count, NO_PEER, rng);
    expectDistinct(sample, candidates);
    expect(sample.length === count, `${sample.length} peers, expected ${count}`);
  }
}

function checkAll({ sampler, candidates }: SamplerStage, rng: Rng): void {
  for (const more of [0, 1, 1000]) {
    const sample = sampler.sample(candidates.length + more, NO_PEER, rng);
    expectDistinct(sample, candidates);
    expect(sample.length === candidates.length, `${sample.length} of ${candidates.length}`);
  }
}

function checkExcept({ sampler, candidates }: SamplerStage, rng: Rng): void {
  const unknownPeer = (Math.max(...candidates) + 1) as PeerId;
  for (const except of candidates) {
    for (const count of [1, 2, candidates.length - 1, candidates.length]) {
      const sample = sampler.sample(count, except, rng);
      expectDistinct(sample, candidates);
      expect(!sample.includes(except), `the excluded peer ${except} was drawn`);
      const wanted = Math.min(count, candidates.length - 1);
      expect(
        sample.length === wanted,
        `${sample.length} peers with one peer excluded, expected ${wanted}`,
      );
    }
    const all = sampler.sample(candidates.length, unknownPeer, rng);
    expect(all.length === candidates.length, `${all.length} peers with an unknown peer excluded`);
  }
}

function checkFew(subject: SamplerSubject): void {
  const rng = new Sfc32(7);
  const { sampler, candidates } = subject.make(1);
  const [only = NO_PEER] = candidates;
  expect(sampler.sample(1, NO_PEER, rng)[0] === only, "the only peer was not drawn");
  expect(
    sampler.sample(3, only, rng).length === 0,
    "the only peer was drawn although it was excluded",
  );
  expect(sampler.sample(0, NO_PEER, rng).length === 0, "a peer was drawn for an empty sample");
  const none = subject.make(0);
  expect(none.sampler.size === 0, "a sampler without peers has a size other than 0");
  expect(
    none.sampler.sample(3, NO_PEER, rng).length === 0,
    "a peer was drawn from an empty sampler",
  );
}

function checkArray({ sampler, candidates }: SamplerStage, rng: Rng): void {
  const first = sampler.sample(3, NO_PEER, rng);
  const copy = [...first];
  const second = sampler.sample(3, NO_PEER, rng);
  expect(first !== second && first.join() === copy.join(), "a later sample changed an earlier one");
  const all = sampler.sample(SIZE, NO_PEER, rng);
  all.fill(NO_PEER);
  second.length = 0;
  expect(sampler.size === candidates.length, "changing a sample changed the sampler");
  expectDistinct(sampler.sample(SIZE, NO_PEER, rng), candidates);
}

function checkSeed(subject: SamplerSubject): void {
  const drawn = (rng: Rng, before: number): string => {
    const { sampler } = subject.make(SIZE);
    const other = new Sfc32(99);
    for (let i = 0; i < before; i++) sampler.sample(i % (SIZE + 2), NO_PEER, other);
    return Array.from({ length: 50 }, (_, i) => sampler.sample(i % 5, NO_PEER, rng).join()).join(
      ";",
    );
  };
  const expected = drawn(new Sfc32(1), 0);
  expect(drawn(new Sfc32(1), 0) === expected, "one seed gave two different sequences of samples");
  expect(drawn(new Sfc32(1), 101) === expected, "earlier samples changed later ones");
  expect(drawn(new Sfc32(2), 0) !== expected, "a different seed gave the same samples");
}

function checkSingle({ sampler, candidates, weights }: SamplerStage, rng: Rng): void {
  const counts = new Map(candidates.map((peer) => [peer, 0]));
  for (let i = 0; i < DRAWS; i++) tally(counts, sampler.sample(1, NO_PEER, rng));
  expectFair("single draws", [...counts.values()], weights ?? candidates.map(() => 1));
}

function checkSingleBesideExcept(stage: SamplerStage, rng: Rng): void {
  const { sampler, candidates, weights = candidates.map(() => 1) } = stage;
  const left = 2;
  const except = candidates[left] as PeerId;
  const counts = new Map(candidates.filter((peer) => peer !== except).map((peer) => [peer, 0]));
  for (let i = 0; i < DRAWS; i++) tally(counts, sampler.sample(1, except, rng));
  expectFair("draws with an excluded peer", [...counts.values()], weights.toSpliced(left, 1));
}

function checkPairs(stage: SamplerStage, rng: Rng): void {
  const { sampler, candidates, weights = candidates.map(() => 1) } = stage;
  const places = new Map(candidates.map((peer, place) => [peer, place]));
  const n = candidates.length;
  const counts = new Uint32Array(n * n);
  for (let i = 0; i < DRAWS; i++) {
    const [a = 0, b = 0] = sampler
      .sample(2, NO_PEER, rng)
      .map((peer) => places.get(peer) as number)
      .toSorted((x, y) => x - y);
    counts[a * n + b] = (counts[a * n + b] as number) + 1;
  }
  const shares = pairShares(weights);
  expectFair(
    "pairs",
    shares.map(({ a, b }) => counts[a * n + b] as number),
    shares.map(({ share }) => share),
  );
}

function checkSeveral({ sampler, candidates, weights }: SamplerStage, rng: Rng): void {
  // With unequal weights, the expected distribution of larger samples has no simple form.
  // `checkPairs` covers weights.
  if (weights !== undefined) return;
  for (const size of [3, SIZE - 1]) {
    const counts = new Map(candidates.map((peer) => [peer, 0]));
    for (let i = 0; i < DRAWS; i++) tally(counts, sampler.sample(size, NO_PEER, rng));
    // Sampling without replacement makes the counts vary less than those of single draws.
    const spread = (SIZE - size) / (SIZE - 1);
    expectFair(
      `samples of ${size}`,
      [...counts.values()],
      candidates.map(() => 1),
      spread,
    );
  }
}

function checkRemoved(subject: SamplerSubject): void {
  const rng = new Sfc32(7);
  const stage = subject.make(SIZE);
  if (stage.remove === undefined) return;
  const left = [...stage.candidates];
  while (left.length > 0) {
    const gone = left.splice(rng.below(left.length), 1)[0] as PeerId;
    stage.remove(gone);
    expect(
      stage.sampler.size === left.length,
      `size is ${stage.sampler.size}, expected ${left.length}`,
    );
    for (const size of [1, 2, SIZE]) {
      const sample = stage.sampler.sample(size, NO_PEER, rng);
      expectDistinct(sample, left);
      expect(sample.length === Math.min(size, left.length), `${sample.length} of ${left.length}`);
    }
  }
}

function tally(counts: Map<PeerId, number>, sample: readonly PeerId[]): void {
  for (const peer of sample) counts.set(peer, (counts.get(peer) ?? 0) + 1);
}

function expectDistinct(sample: readonly PeerId[], candidates: readonly PeerId[]): void {
  expect(new Set(sample).size === sample.length, `[${sample.join()}] has a peer twice`);
  for (const peer of sample)
    expect(candidates.includes(peer), `${peer} is not a peer of this sampler`);
}

function expect(condition: boolean, failure: string): asserts condition {
  if (!condition) throw new Error(failure);
}
