/** The campaign of sessions with a secret, under the checker of nonces. */
import { afterEach, describe, expect, test, vi } from "vitest";
import { SEED, seeds } from "../../../../scripts/gate.mjs";
import type { Ports } from "../../../hearsay/src/runtime/host/clock.ts";
import type { NoiseCipher } from "../../../hearsay/src/core/codec/index.ts";
import { NoiseHandshake } from "../../../hearsay/src/core/codec/index.ts";
import { nodeAead, CountingNonces } from "../../../hearsay/src/runtime/platform/aead.ts";
import { nodeNoise } from "../../../hearsay/src/runtime/platform/noise.ts";
import { Nonces } from "../checkers/nonces.ts";
import { CountedNonces } from "../secrets/virtual-aead.ts";
import { watchedAead, watchedNoise } from "../secrets/watched-ciphers.ts";
import { sessionTrial } from "../test/session-trial.ts";
import { runCampaign } from "./program-campaign.ts";
import { runTrial } from "./trial.ts";
import type { Trial } from "./trial.ts";

const HOUR_MS = 3_600_000;
const SECRET = "c2VjcmV0LW9mLXRoZS1jYW1wYWlnbi0wMTIzNDU2Nzg5";
const RESTARTS = "cluster n1..n3 seed=1\nrun 3s\nrestart n2\nrun 3s\nrestart n1\nrun 3s";

type Change = (ports: Ports, name: string) => Partial<Ports>;

const newTally = () => ({ values: 0, requests: 0, breaks: 0, endings: 0, relays: 0, nonces: 0 });

function encryptedTrial(
  seed: number,
  mood: "mild" | "wild",
  tally = newTally(),
  change?: Change,
): Trial {
  const trial = sessionTrial(seed, mood, tally);
  const checker = new Nonces();
  const check = (): void => {
    const violation = checker.step();
    if (violation !== undefined) throw new Error(`nonces: a node ${violation}`);
  };
  return {
    ...trial,
    options: { ...trial.options, secret: SECRET },
    makeNode(options, given) {
      const ports = { ...given, ...change?.(given, options.name) };
      const note = (key: string, nonce: Uint8Array) => checker.encrypted(options.name, key, nonce);
      const [aead, noise] = [watchedAead(ports.aead!, note), watchedNoise(ports.noise!, note)];
      return trial.makeNode!(options, { ...ports, aead, noise });
    },
    always: (cluster) => (check(), trial.always?.(cluster)),
    async check(cluster) {
      await trial.check?.(cluster);
      check();
      tally.nonces += checker.looks;
    },
  };
}

afterEach(() => void vi.restoreAllMocks());

test(
  "under all faults, no key and nonce are used twice",
  async () => {
    const tally = newTally();
    const options = { seeds: seeds(4, 25).length, firstSeed: SEED };
    await runCampaign((seed) => encryptedTrial(seed, "wild", tally), options);
    expect(tally.nonces).toBeGreaterThan(5000);
  },
  HOUR_MS,
);

test(
  "encrypted sessions lose nothing while links break, and continue through a relay",
  async () => {
    const tally = newTally();
    const options = {
      nodes: [3, 6] as const,
      faults: [],
      seeds: seeds(3, 25).length,
      firstSeed: SEED,
    };
    await runCampaign((seed) => encryptedTrial(seed, "mild", tally), options);
    expect(Math.min(tally.relays, tally.breaks)).toBeGreaterThan(0);
  },
  HOUR_MS,
);

const errorOf = async (change?: Change) => {
  const { error } = await runTrial(encryptedTrial(1, "wild", newTally(), change), RESTARTS);
  return error === undefined ? undefined : String(error);
};

test("the real ciphers and nonces repeat no pair across restarts", async () => {
  const real: Change = () => ({ aead: nodeAead, noise: nodeNoise, nonces: new CountingNonces() });
  expect(await errorOf(real)).toBeUndefined();
});

describe("a planted fault is found:", () => {
  const REUSE = /nonces: a node reuses a key and a nonce/u;

  test("nonces that start again after a restart", async () => {
    const change: Change = (_, name) => ({ nonces: new CountedNonces(1000 + Number(name[1])) });
    const steady = encryptedTrial(1, "mild", newTally(), change);
    expect((await runTrial(steady, "cluster n1..n3 seed=1")).error).toBeUndefined();
    expect(await errorOf(change)).toMatch(REUSE);
  });

  test("an ephemeral key pair that is used twice", async () => {
    const change: Change = ({ noise }) => {
      const pair = noise!.keyPair();
      return { noise: { ...noise!, keyPair: () => pair } };
    };
    expect(await errorOf(change)).toMatch(REUSE);
  });

  test("transport messages whose counter does not advance", async () => {
    const { split } = NoiseHandshake.prototype;
    const stuck = (cipher: NoiseCipher): NoiseCipher => ({
      encrypt: (_, ...rest) => cipher.encrypt(0, ...rest),
      decrypt: (_, ...rest) => cipher.decrypt(0, ...rest),
    });
    vi.spyOn(NoiseHandshake.prototype, "split").mockImplementation(function (this: NoiseHandshake) {
      const { sending, receiving } = split.call(this);
      return { sending: stuck(sending), receiving: stuck(receiving) };
    });
    expect(await errorOf()).toMatch(REUSE);
  });
});
