/**
 * Tells tests and checks whether they are part of the gate (the checks that every change must pass)
 * or of a nightly run.
 *
 * The gate must fail only when a change is wrong. Its seeds are therefore fixed, and it checks
 * whether something happens, not how soon. The nightly run uses fresh seeds, full sizes and time
 * limits. `HEARSAY_NIGHTLY=<seed>` turns any run into a nightly run.
 * @module
 */
import { existsSync } from "node:fs";
import { delimiter, resolve } from "node:path";

const given = process.env["HEARSAY_NIGHTLY"] ?? "";
if (!/^\d{0,9}$/u.test(given)) {
  throw new Error(`HEARSAY_NIGHTLY must be a seed of at most nine digits, and is "${given}"`);
}

export const isNightly = given !== "";

/** The seed of property tests and fuzzing, and the first seed of campaigns. */
export const SEED = isNightly ? Number(given) : 1;

/**
 * How long a test waits for something that must happen. Only a failing test reaches this timeout.
 */
export const PATIENCE_MS = 30_000;

/**
 * Chooses a size, such as a number of runs, that is smaller in the gate than in the nightly run.
 * @template T
 * @param {T} gate
 * @param {T} nightly
 * @returns {T}
 */
export function sized(gate, nightly) {
  return isNightly ? nightly : gate;
}

/** The number of groups into which the most expensive nightly tests are divided. */
const TURNS = 7;

/**
 * Whether to run a case or a size that takes minutes. Such cases are divided into groups, and a
 * complete nightly run has time for only one group, which its seed selects. A nightly step or file
 * that is run on its own runs all groups.
 * @param {number} turn The group. Any index is valid, because it wraps around.
 * @returns {boolean}
 */
export function hasTurn(turn) {
  return isNightly && (process.env["HEARSAY_TURNS"] !== "one" || turn % TURNS === SEED % TURNS);
}

/**
 * Returns the seeds for an assertion that must be true with every seed. `HEARSAY_SEEDS` overrides
 * the number of seeds and leaves out the regressions, so that a single seed can be repeated.
 * @param {number} gate The number of seeds in the gate.
 * @param {number} nightly The number of seeds in the nightly run.
 * @param {readonly number[]} [regressions] Seeds that have failed in the past. The gate and the
 * nightly run both add them.
 * @returns {number[]}
 */
export function seeds(gate, nightly, regressions = []) {
  const count = process.env["HEARSAY_SEEDS"];
  const length = Number(count ?? sized(gate, nightly));
  const consecutive = Array.from({ length }, (_, i) => SEED + i);
  return count === undefined ? [...new Set([...consecutive, ...regressions])] : consecutive;
}

/**
 * Returns a real-time limit that is part of an assertion. A busy machine can miss any such limit,
 * so only the nightly run enforces it.
 * @param {number} ms
 * @param {number} [patienceMs] The minimum time that the gate allows.
 * @returns {number}
 */
export function promptly(ms, patienceMs = PATIENCE_MS) {
  return sized(Math.max(ms, patienceMs), ms);
}

/**
 * Options for a node on real sockets: `createNode({ ...LOOPBACK, name })`. The gate extends the
 * timeouts, because the preset `local` allows one second for a join and 200 ms for a ping, which a
 * busy machine can exceed. The node is unencrypted, so that Serf and raw sockets can be its peers.
 */
export const LOOPBACK = /** @type {const} */ ({
  bind: "127.0.0.1:0",
  secret: false,
  preset: "local",
  membership: sized({ streamTimeoutMs: PATIENCE_MS, probeTimeoutMs: 500 }, {}),
});

/**
 * Whether tests must be skipped because this machine lacks something. With `CI=true` it throws
 * instead.
 * @param {string | undefined} why A description of what is missing, or `undefined` if nothing is.
 * @returns {boolean}
 */
export function lacks(why) {
  if (why === undefined) return false;
  if (process.env["CI"] === "true") throw new Error(`${why}, and with CI=true nothing is skipped`);
  process.stderr.write(`SKIPPED: ${why}\n`);
  return true;
}

/**
 * Like `lacks`, for a program on the PATH: `test.skipIf(lacksProgram("zsh"))`. `.ci/run` must
 * install the program.
 * @param {string} program
 * @param {string} [source] The package that provides the program.
 * @param {string} [distribution] The distribution that provides that package.
 * @returns {boolean}
 */
export function lacksProgram(program, source = program, distribution = "Debian") {
  const file = process.platform === "win32" ? `${program}.exe` : program;
  const folders = (process.env["PATH"] ?? "").split(delimiter);
  const isThere = folders.some((folder) => existsSync(resolve(folder, file)));
  return lacks(isThere ? undefined : `${program} is not installed (${distribution}: ${source})`);
}
