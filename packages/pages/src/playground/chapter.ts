/**
 * A chapter of the guided tour: a scenario, and frames, moments of it that each show one fact.
 *
 * Each frame finds its moment in the run itself, so that its text fits the picture.
 * @module
 */
import type { Run } from "./run.ts";

export interface Frame {
  /** Time in ms, or the round of a crowd. */
  readonly at: number;
  readonly title: string;
  readonly text: string;
}

/** A scenario of a chapter. Some chapters compare several. */
export interface Choice {
  readonly name: string;
  readonly scenario: string;
}

export interface Chapter {
  readonly id: string;
  readonly name: string;
  /** The scenarios of the chapter. It opens with the first one. */
  readonly choices: readonly Choice[];
  frames(run: Run): readonly Frame[];
  /** The result of a scenario in a few words, to compare several. */
  outcome(run: Run): string;
}
