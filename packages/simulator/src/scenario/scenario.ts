/**
 * Runs scenario files, for tests, `hearsay sim run` and the playground.
 * @module
 */
import { runBlocks, ScenarioRunner } from "./scenario-runner.ts";
import type { LineRunner, ScenarioOptions } from "./scenario-runner.ts";
import { formatScenario, parseScenario } from "./scenario-text.ts";

/**
 * The scenario with its actual results below each `----`: equal to `text` if nothing has changed.
 * @throws ScenarioError for a command that cannot be read or carried out
 */
export function runScenario(text: string, options: ScenarioOptions = {}): string {
  return runScenarioWith(text, new ScenarioRunner(options));
}

/** The same as `runScenario`, with commands of your own. */
export function runScenarioWith(text: string, runner: LineRunner): string {
  const blocks = parseScenario(text);
  return formatScenario(blocks, runBlocks(blocks, runner));
}
