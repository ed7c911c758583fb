/**
 * The summary table of `npm run bench`. Each benchmark reports its headline figures, and the runner
 * prints them together.
 * @module
 */
import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { digits, table } from "./measure.mjs";

/** The environment variable that names the file in which the runner collects the figures. */
export const GOALS_FILE = "HEARSAY_BENCH_GOALS";

/**
 * A figure that misses its goal should at least be within this factor of its floor, which is the
 * figure of a minimal program.
 */
const NEAR_FLOOR = 1.3;

/**
 * Reports a figure and its goal to the runner. In `goal`, `times` is the upper limit of the ratio
 * of hearsay's figure to the peer's figure, or the lower limit with `atLeast`. `atMost` limits
 * hearsay's figure itself, and `floor` is the figure of a minimal program. A figure without a limit
 * is only reported.
 * @param {string} what the name of the figure, including its unit
 * @param {number} ours
 * @param {{ peer?: string, theirs?: number, times?: number, atMost?: number, atLeast?: boolean,
 * floor?: number }} goal
 */
export function reportGoal(what, ours, goal) {
  const file = process.env[GOALS_FILE];
  if (file !== undefined) appendFileSync(file, `${JSON.stringify({ what, ours, ...goal })}\n`);
}

export function printGoals(file) {
  if (!existsSync(file)) return;
  const goals = readFileSync(file, "utf8").trim().split("\n");
  table(
    ["figure", "hearsay", "peer", "ratio", "to floor", "goal"],
    goals.map((line) => rowOf(JSON.parse(line))),
  );
}

function rowOf({ what, ours, peer, theirs, times, atMost, atLeast, floor }) {
  const ratio = ours / theirs;
  const hasPeer = Number.isFinite(ratio);
  const compared = hasPeer ? [`${peer} ${digits(theirs)}`, ratio.toFixed(2)] : ["", ""];
  const toFloor = ours / floor;
  const floorRatio = Number.isFinite(toFloor) ? toFloor.toFixed(2) : "";
  const figures = [what, digits(ours), ...compared, floorRatio];
  if (times === undefined && atMost === undefined) return [...figures, "none"];
  const limit = `${atLeast ? "≥" : "≤"} ${atMost === undefined ? `${times} times` : digits(atMost)}`;
  const isMet = atMost === undefined ? (atLeast ? ratio >= times : ratio <= times) : ours <= atMost;
  const miss = (atLeast ? 1 / toFloor : toFloor) <= NEAR_FLOOR ? "near the floor" : "missed";
  const verdict = atMost === undefined && !hasPeer ? "no peer" : isMet ? "met" : miss;
  return [...figures, `${limit}: ${verdict}`];
}
