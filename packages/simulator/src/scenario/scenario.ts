/**
 * Runs scenario files, for tests, `hearsay sim run` and the playground.
 * @module
 */
import { runBlocks, ScenarioRunner } from "./scenario-runner.ts";
import type { LineRunner, ScenarioOptions } from "./scenario-runner.ts";
import { formatScenario, parseScenario } from "./scenario-text.ts";

/**
 * Runs a scenario, and returns its text with the actual results below each `----`. The returned
 * text equals `text` if all results are as expected.
 * @throws ScenarioError for a command that cannot be parsed or executed
 */
export function runScenario(text: string, options: ScenarioOptions = {}): string {
  return runScenarioWith(text, new ScenarioRunner(options));
}

/** Like `runScenario`, but uses your own runner, which can add commands. */
export function runScenarioWith(text: string, runner: LineRunner): string {
  const blocks = parseScenario(text);
  return formatScenario(blocks, runBlocks(blocks, runner));
}
