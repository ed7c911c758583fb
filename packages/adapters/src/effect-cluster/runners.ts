/**
 * Derives which runners of an Effect cluster are alive from the membership of a hearsay cluster.
 *
 *     runner 10.0.0.1:34431 ── tag of its node ──▶ all members
 *     member is dead ──▶ its runner is dead
 *
 * @module
 */
import { endWithNode } from "../node/program-node.ts";
import type { ProgramNode } from "../node/program-node.ts";

/** The address at which Effect reaches a runner, such as a `RunnerAddress`. */
export interface RunnerPlace {
  readonly host: string;
  readonly port: number;
}

/** The member tag that holds the address of the member's runner. */
const RUNNER_TAG = "effect-runner";

export class Runners {
  readonly #program: ProgramNode;
  /** Resolves when this node knows its cluster, and the cluster knows this runner. */
  readonly ready: Promise<void>;
  readonly #close: () => Promise<void>;
  #isReady = false;
  #isClosed = false;

  constructor(program: ProgramNode, runner: RunnerPlace) {
    this.#program = program;
    this.#close = endWithNode(program, RUNNER_TAG, () => {
      this.#isClosed = true;
    });
    this.ready = this.#announce(runner);
    // The node reports a failed start itself.
    this.ready.catch(() => {});
  }

  /**
   * Returns whether a runner is alive. Before this node knows its cluster and after `close`, all
   * runners count as alive, because a false report would move shards away from a working runner.
   */
  isAlive(runner: RunnerPlace): boolean {
    if (!this.#isReady || this.#isClosed) return true;
    const address = textOf(runner);
    return this.#program.node.members().some(({ state, tags }) => {
      return (state === "alive" || state === "suspect") && tags.get(RUNNER_TAG) === address;
    });
  }

  /**
   * Marks the dead runners in the result of `RunnerStorage.getRunners` as unhealthy. Without this,
   * a single runner checks the health of all runners, and its own crash goes unnoticed for half a
   * minute.
   */
  withHealth<R extends { readonly address: RunnerPlace }>(
    listed: readonly (readonly [runner: R, isHealthy: boolean])[],
  ): [runner: R, isHealthy: boolean][] {
    return listed.map(([runner, isHealthy]) => [runner, isHealthy && this.isAlive(runner.address)]);
  }

  /** Closes the node if the adapter created it. */
  close(): Promise<void> {
    return this.#close();
  }

  async #announce(runner: RunnerPlace): Promise<void> {
    const { node, started } = this.#program;
    await started;
    await node.setTags({ ...Object.fromEntries(node.local.tags), [RUNNER_TAG]: textOf(runner) });
    await node.ready();
    this.#isReady = true;
  }
}

function textOf({ host, port }: RunnerPlace): string {
  return `${host}:${port}`;
}
