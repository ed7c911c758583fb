/**
 * `@hearsay/adapters/effect-cluster`: an Effect cluster learns within seconds which runners are
 * dead, without Kubernetes.
 *
 * @example
 * ```ts
 * import { createRunners } from "@hearsay/adapters/effect-cluster";
 * import { Effect, Layer } from "effect";
 * import { RunnerHealth } from "effect/cluster";
 *
 * const runners = createRunners({ host: "web-1.example", port: 34431 });
 * const isAlive = (runner) => Effect.sync(() => runners.isAlive(runner));
 * const RunnerHealthLive = Layer.succeed(RunnerHealth.RunnerHealth, { isAlive });
 * ```
 * @module
 */
import { checkInteger, optionError } from "hearsay/internal";
import { Runners } from "../effect-cluster/runners.ts";
import type { RunnerPlace } from "../effect-cluster/runners.ts";
import { programNode } from "../node/program-node.ts";
import type { NodeOrOptions } from "../node/program-node.ts";

export { Runners } from "../effect-cluster/runners.ts";
export type { RunnerPlace } from "../effect-cluster/runners.ts";
export type { NodeOrOptions } from "../node/program-node.ts";

/**
 * Tracks which runners are alive, for the `RunnerHealth` service. Call it on every runner.
 * @param node your node, or options for a node that the adapter starts and closes; by default,
 * `sharedNode()`
 * @param runner the address at which other runners reach this runner
 * @throws HearsayError `ERR_OPTION`
 */
export function createRunners(node: NodeOrOptions, runner: RunnerPlace): Runners;
/** Tracks which runners are alive, using `sharedNode()`. */
export function createRunners(runner: RunnerPlace): Runners;
export function createRunners(...args: [NodeOrOptions, RunnerPlace] | [RunnerPlace]): Runners {
  const [node, runner] = args.length === 1 ? [undefined, ...args] : args;
  // The other runners would consider a runner with a wrong address dead.
  if (typeof runner?.host !== "string") {
    throw optionError("runner.host", "the host of this runner's RunnerAddress", runner?.host);
  }
  checkInteger("runner.port", runner.port, 0, 65_535);
  return new Runners(programNode(node), runner);
}
