/**
 * Runs scenarios in a thread of their own, so that the page stays responsive.
 * @module
 */
import { isCrowdScenario } from "@hearsay/lab/crowds";
import type { Run } from "./run.ts";
import { runCrowd } from "./run-crowd.ts";
import { loadOf, runCluster } from "./run-cluster.ts";
import type { Explain } from "./run-cluster.ts";
import type { Answer, Question } from "./scenario-worker.ts";

/** The nodes of the latest cluster stay in memory, so that they can explain what they saw. */
let latest: { readonly text: string; readonly explain: Explain } | undefined;

function run(text: string): Run {
  if (isCrowdScenario(text)) return runCrowd(text);
  latest = undefined;
  const [scenario, explain] = runCluster(text);
  latest = { text, explain };
  return scenario;
}

function answer(question: Question): unknown {
  if (question.type === "run") return run(question.text);
  if (question.type === "load") return loadOf(question.nodes);
  const { text, at, observer, about } = question;
  if (latest?.text !== text) run(text);
  return latest?.explain(at, observer, about);
}

addEventListener("message", ({ data }: MessageEvent<{ id: number; question: Question }>) => {
  const { id, question } = data;
  let result: Answer;
  try {
    result = { id, value: answer(question) };
  } catch (error) {
    result = { id, failure: (error as Error).message };
  }
  postMessage(result);
});
