/**
 * Runs a scenario under all checkers.
 * @module
 */
import { Codec } from "../checkers/codec.ts";
import { Incarnations, Metadata } from "../checkers/identities.ts";
import { Keys } from "../checkers/keys.ts";
import { Nonces } from "../checkers/nonces.ts";
import { Traffic } from "../checkers/traffic.ts";
import { allCheckers, Violated, Watch } from "../checkers/watch.ts";
import type { Checker, Violation } from "../checkers/checker.ts";
import { runScenario } from "../scenario/scenario.ts";
import type { StoryWire } from "../scenario/scenario-runner.ts";
import { optionNames } from "../option-tables.ts";

/** Options of `checkStory`. */
export interface StoryOptions {
  /** How packets are transported. @default "objects" */
  readonly wire?: StoryWire;
  /** The checkers that observe every step. @default a new checker of every kind */
  readonly checkers?: readonly Checker[];
}

const STORY_OPTIONS = optionNames<StoryOptions>({
  wire: "objects, bytes or sealed",
  checkers: "an array of checkers",
});

/** The result of `checkStory`. */
export interface StoryReport {
  /** The violation that a checker found, if any. */
  readonly violation?: Violation;
  readonly steps: number;
  readonly virtualMs: number;
  /** Counters of the node faults and network faults that occurred. */
  readonly fired: Readonly<Record<string, number>>;
  /** The number of comparisons that each checker made. */
  readonly looks: Readonly<Record<string, number>>;
  /** The time from the last fault until all nodes agreed, if the scenario waits for agreement. */
  readonly agreedAfterMs?: number;
}

/**
 * Runs a scenario under checkers, and ignores the expected results in its text.
 * @throws ScenarioError for a command that cannot be parsed or executed
 */
export function checkStory(text: string, options: StoryOptions = {}): StoryReport {
  STORY_OPTIONS.resolve(options);
  const { wire = "objects", checkers = checkersOf(text, wire) } = options;
  const watch = new Watch(checkers);
  let violation: Violation | undefined;
  try {
    runScenario(text, { wire, watch });
  } catch (error) {
    const cause = error instanceof Violated ? error : (error as Error).cause;
    if (!(cause instanceof Violated)) throw error;
    ({ violation } = cause);
  }
  const { cluster } = watch;
  const world = cluster?.world;
  const { agreedAfterMs } = watch;
  return {
    steps: world?.steps ?? 0,
    virtualMs: world?.now ?? 0,
    fired: { ...cluster?.faultCounts },
    looks: watch.looks,
    ...(violation !== undefined && { violation }),
    ...(agreedAfterMs !== undefined && { agreedAfterMs }),
  };
}

/**
 * Returns the checkers that apply to this run. If packets are corrupted, incarnations cannot be
 * checked, because a memberlist probe that is sent alone has no checksum and can arrive with any
 * incarnation. Without encoding there is nothing to decode, and without encryption no node lacks a
 * key.
 */
function checkersOf(text: string, wire: StoryWire): Checker[] {
  const [head = ""] = text.match(/^cluster .*/m) ?? [];
  const isSealed = wire === "sealed" || / key=/.test(head);
  const isEncoded = isSealed || wire === "bytes" || / label=/.test(head);
  const hasParts = / (?:topics|maps|state|detector|aggregates)=/.test(head);
  const isDamaged = !isSealed && /^corrupt (?!0%)/m.test(text);
  return allCheckers().filter((one) => {
    if (one instanceof Incarnations || one instanceof Metadata) return !isDamaged;
    // This checker models only the traffic of the membership protocol.
    if (one instanceof Traffic) return !hasParts;
    if (one instanceof Nonces) return isSealed;
    if (one instanceof Keys) return isSealed || / label=/.test(head);
    return isEncoded || !(one instanceof Codec);
  });
}
