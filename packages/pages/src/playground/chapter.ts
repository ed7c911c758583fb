/**
 * A chapter of the guided tour. It consists of a scenario and of frames, which are moments of the
 * scenario that each illustrate one fact.
 *
 * The time of each frame is computed from the run, so that the frame's text matches the picture.
 * @module
 */
import type { Run } from "./run.ts";

export interface Frame {
  /** The time in milliseconds, or the round if the scenario is a crowd. */
  readonly at: number;
  readonly title: string;
  readonly text: string;
}

/** A scenario of a chapter. Some chapters compare several scenarios. */
export interface Choice {
  readonly name: string;
  readonly scenario: string;
}

export interface Chapter {
  readonly id: string;
  readonly name: string;
  /** The scenarios of the chapter. The chapter opens with the first scenario. */
  readonly choices: readonly Choice[];
  frames(run: Run): readonly Frame[];
  /** Summarizes the result of a scenario in a few words, so that scenarios can be compared. */
  outcome(run: Run): string;
}
