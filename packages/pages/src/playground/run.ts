/**
 * Runs any scenario: of a cluster, in ms, or of a crowd, in rounds.
 * @module
 */
import { isCrowdScenario } from "@hearsay/lab/crowds";
import { runCrowd } from "./run-crowd.ts";
import type { CrowdRun } from "./run-crowd.ts";
import { runStory } from "./run-story.ts";
import type { StoryRun } from "./run-story.ts";

export type Run = StoryRun | CrowdRun;

export function runText(text: string): Run {
  return isCrowdScenario(text) ? runCrowd(text) : runStory(text)[0];
}
