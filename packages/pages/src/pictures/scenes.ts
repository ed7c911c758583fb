/**
 * Runs the playground's scenes, so that a picture and its scene show the same run.
 * @module
 */
import { runCrowdScenario } from "@hearsay/lab/crowds";
import type { CrowdMoment } from "@hearsay/lab/crowds";
import { reached } from "../playground/crowd-counts.ts";
import { CHAPTERS } from "../playground/tour.ts";

/**
 * Asserts that a value exists, so that a changed run fails instead of producing an incomplete
 * picture.
 */
export function found<T>(value: T | undefined): T {
  if (value === undefined) throw new Error("BUG: the run lacks something that its picture shows");
  return value;
}

/** The chapter's first scenario that has this setting, such as `k=3`. */
export function scenarioOf(chapter: string, setting: string = ""): string {
  const { choices } = found(CHAPTERS.find(({ id }) => id === chapter));
  return found(choices.find(({ scenario }) => scenario.includes(setting))).scenario;
}

/**
 * Returns the state of the crowd after each round. Unlike the playground, this function does not
 * limit the number of nodes.
 */
export function roundsOf(scenario: string): readonly CrowdMoment[] {
  const rounds: CrowdMoment[] = [];
  runCrowdScenario(scenario, (moment) => {
    rounds[moment.round] = moment;
  });
  return rounds;
}

export function shareOf(moment: CrowdMoment): number {
  return reached(moment) / moment.states.length;
}

/** Returns the rounds up to and including the round in which the last node receives the message. */
export function untilAll(rounds: readonly CrowdMoment[]): readonly CrowdMoment[] {
  return rounds.slice(0, roundOfShare(rounds, 1) + 1);
}

export function roundOfShare(rounds: readonly CrowdMoment[], share: number): number {
  return found(rounds.find((moment) => shareOf(moment) >= share)).round;
}

/** Formats a list such as `3, 9 and 10`. */
export function listed(values: readonly number[]): string {
  return new Intl.ListFormat("en-GB").format(values.map(String));
}
