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
import { optionNames } from "../option-names.ts";

/** Options of one run of a scenario under checkers. */
export interface StoryOptions {
  /** How packets travel. @default "objects" */
  readonly wire?: StoryWire;
  /** Checkers that watch every step. @default new ones of every kind */
  readonly checkers?: readonly Checker[];
}

const STORY_OPTIONS = optionNames<StoryOptions>({
  wire: "objects, bytes or sealed",
  checkers: "an array of checkers",
});

/** The result of one run of a scenario under checkers. */
export interface StoryReport {
  /** What a checker found wrong, if anything. */
  readonly violation?: Violation;
  readonly steps: number;
  readonly virtualMs: number;
  /** Counters of the faults that happened to nodes and between them. */
  readonly fired: Readonly<Record<string, number>>;
  /** How often each checker had something to compare. */
  readonly looks: Readonly<Record<string, number>>;
  /** Time from the last fault until all agreed, if the scenario waits for that. */
  readonly agreedAfterMs?: number;
}

/**
 * Runs the text of a scenario. Its expected results are ignored.
 * @throws ScenarioError for a command that cannot be read or carried out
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
 * Leaves out checkers that cannot judge this run. With corrupted packets, a lone probe of
 * memberlist has no checksum and can name any incarnation. Without encoding there is nothing to
 * decode, and without encryption no node lacks a key.
 */
function checkersOf(text: string, wire: StoryWire): Checker[] {
  const [head = ""] = text.match(/^cluster .*/m) ?? [];
  const isSealed = wire === "sealed" || / key=/.test(head);
  const isEncoded = isSealed || wire === "bytes" || / label=/.test(head);
  const hasParts = / (?:topics|maps|state|detector|aggregates)=/.test(head);
  const isDamaged = !isSealed && /^corrupt (?!0%)/m.test(text);
  return allCheckers().filter((one) => {
    if (one instanceof Incarnations || one instanceof Metadata) return !isDamaged;
    // This checker only knows the traffic of membership.
    if (one instanceof Traffic) return !hasParts;
    if (one instanceof Nonces) return isSealed;
    if (one instanceof Keys) return isSealed || / label=/.test(head);
    return isEncoded || !(one instanceof Codec);
  });
}
