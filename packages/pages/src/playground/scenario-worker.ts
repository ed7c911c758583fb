/**
 * The page's client for the web worker that runs scenarios.
 * @module
 */
import type { Run } from "./run.ts";

export type Question =
  | { readonly type: "run"; readonly text: string }
  | { readonly type: "load"; readonly nodes: number }
  | {
      readonly type: "explain";
      readonly text: string;
      readonly at: number;
      readonly observer: string;
      readonly about: string;
    };

export type Answer =
  | { readonly id: number; readonly value: unknown }
  | { readonly id: number; readonly failure: string };

export interface ScenarioWorker {
  ask<T>(question: Question): Promise<T>;
  /** Terminates the worker immediately. Pending requests never settle. */
  close(): void;
}

const NO_WORKER = "The simulator (worker.js) did not load. Reload the page.";

export function openWorker(): ScenarioWorker {
  const thread = new Worker("worker.js", { type: "module" });
  const waiting = new Map<number, (answer: Answer) => void>();
  let questions = 0;
  thread.addEventListener("message", ({ data }: MessageEvent<Answer>) => {
    waiting.get(data.id)?.(data);
    waiting.delete(data.id);
  });
  // The worker catches the errors of scenarios, so this event means that its script did not load.
  let isBroken = false;
  const failAll = (): void => {
    isBroken = true;
    for (const [id, settle] of waiting) settle({ id, failure: NO_WORKER });
    waiting.clear();
  };
  thread.addEventListener("error", failAll);
  return {
    ask: <T>(question: Question) => {
      const id = ++questions;
      // A worker always has the origin of this page.
      // oxlint-disable-next-line unicorn/require-post-message-target-origin
      thread.postMessage({ id, question });
      return new Promise<T>((resolve, reject) => {
        waiting.set(id, (answer) => {
          if ("failure" in answer) reject(new Error(answer.failure));
          else resolve(answer.value as T);
        });
        if (isBroken) failAll();
      });
    },
    close: () => thread.terminate(),
  };
}

/** The worker that runs all scenarios. Long measurements start a separate worker. */
let worker = openWorker();

/** A cache of the latest runs, because users who compare scenarios switch between them. */
const runs = new Map<string, Promise<Run>>();
/** The cache holds more runs than any chapter has scenarios. */
const MAX_RUNS = 12;

/** The scenarios whose runs the worker has not finished. */
const unfinished = new Set<string>();

export function runText(text: string): Promise<Run> {
  const known = runs.get(text);
  if (known !== undefined) return known;
  const run = worker.ask<Run>({ type: "run", text }).finally(() => unfinished.delete(text));
  unfinished.add(text);
  runs.set(text, run);
  const [oldest] = runs.keys();
  if (runs.size > MAX_RUNS && oldest !== undefined) runs.delete(oldest);
  return run;
}

/**
 * Stops the unfinished runs, whose promises then never settle. A large cluster can take a minute,
 * and the next scenario would have to wait for it.
 */
export function abandonRuns(): void {
  if (unfinished.size === 0) return;
  worker.close();
  worker = openWorker();
  for (const text of unfinished) runs.delete(text);
  unfinished.clear();
}

export const explainAt = (
  text: string,
  at: number,
  observer: string,
  about: string,
): Promise<string[]> => worker.ask({ type: "explain", text, at, observer, about });
