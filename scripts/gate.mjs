/**
 * What tests and checks need to know about the run that they are in.
 *
 * The gate fails only when a change is wrong: its seeds are fixed, and it asks whether something
 * happens, not how soon. The nightly run has fresh seeds, full sizes and bounds on time.
 * `HEARSAY_NIGHTLY=<seed>` makes any run a nightly one.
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

/** How long a test waits for something that must happen. Only a test that fails waits so long. */
export const PATIENCE_MS = 30_000;

/**
 * A size, such as a number of runs, that is smaller in the gate.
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
 * Whether to run a case or a size that takes minutes. A complete nightly run has time for only one
 * group of them, which its seed selects. A step or a file that runs alone has all groups.
 * @param {number} turn The group. Any index will do, because it wraps around.
 * @returns {boolean}
 */
export function hasTurn(turn) {
  return isNightly && (process.env["HEARSAY_TURNS"] !== "one" || turn % TURNS === SEED % TURNS);
}

/**
 * Seeds for a claim that must hold with every seed. `HEARSAY_SEEDS` overrides their number, and
 * leaves out the regressions, so that one seed can be repeated alone.
 * @param {number} gate How many the gate runs.
 * @param {number} nightly How many the nightly run does.
 * @param {readonly number[]} [regressions] Seeds that once failed. The gate and the nightly run both add them.
 * @returns {number[]}
 */
export function seeds(gate, nightly, regressions = []) {
  const count = process.env["HEARSAY_SEEDS"];
  const length = Number(count ?? sized(gate, nightly));
  const consecutive = Array.from({ length }, (_, i) => SEED + i);
  return count === undefined ? [...new Set([...consecutive, ...regressions])] : consecutive;
}

/**
 * A bound on real time that is part of a claim. A busy machine can miss any such bound, so only the
 * nightly run holds the code to it.
 * @param {number} ms
 * @param {number} [patienceMs] What the gate allows at least.
 * @returns {number}
 */
export function promptly(ms, patienceMs = PATIENCE_MS) {
  return sized(Math.max(ms, patienceMs), ms);
}

/**
 * Options of a node on real sockets: `createNode({ ...LOOPBACK, name })`. The preset `local` gives
 * a join one second and a ping 200 ms, which a busy machine can miss.
 */
export const LOOPBACK = /** @type {const} */ ({
  bind: "127.0.0.1:0",
  preset: "local",
  membership: sized({ streamTimeoutMs: PATIENCE_MS, probeTimeoutMs: 500 }, {}),
});

/**
 * Whether tests must be skipped because this machine lacks something. With `CI=true` it throws
 * instead.
 * @param {string | undefined} why What is missing; `undefined` if nothing is.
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
 * install it.
 * @param {string} program
 * @param {string} [source] The package that has it.
 * @param {string} [distribution] Where that package is from.
 * @returns {boolean}
 */
export function lacksProgram(program, source = program, distribution = "Debian") {
  const file = process.platform === "win32" ? `${program}.exe` : program;
  const folders = (process.env["PATH"] ?? "").split(delimiter);
  const isThere = folders.some((folder) => existsSync(resolve(folder, file)));
  return lacks(isThere ? undefined : `${program} is not installed (${distribution}: ${source})`);
}
