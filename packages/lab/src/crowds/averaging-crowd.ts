/**
 * Computes an average in a crowd. Each node starts with its own number (node 7 with the value 7),
 * and in each exchange two nodes replace their values with the mean of both.
 * @see Jelasity, Montresor, Babaoglu 2005
 * @module
 */
import { Averaging } from "hearsay/aggregation";
import { checkNames, resolveAveragingConfig } from "hearsay/internal";
import { HearsayError } from "hearsay/kernel";
import type { PeerId } from "hearsay/kernel";
import { Crowd } from "hearsay/sim";
import { allNodes, ROUND_MS } from "./crowd-protocol.ts";
import { CrowdTraffic } from "../experiments/crowd/crowd-traffic.ts";
import type { CrowdProtocol, CrowdSetup, CrowdView } from "./crowd-protocol.ts";

const AGGREGATE = "x";
/**
 * The number of rounds after which the protocol restarts from the initial values. Convergence takes
 * far fewer rounds.
 */
const EPOCH = 1000;
/**
 * The nodes have converged when their values differ by less than this fraction of the mean. The
 * value is far above rounding errors.
 */
const PRECISION = 1e-6;

export class AveragingCrowd implements CrowdProtocol {
  readonly crowd: Crowd;
  readonly traffic = new CrowdTraffic((node) => this.crowd.tenant(node, 0));

  /** @throws HearsayError `ERR_OPTION` */
  constructor({ size, seed, loss, settings }: CrowdSetup) {
    checkNames(Object.fromEntries(settings), { seed, loss });
    const config = resolveAveragingConfig({ intervalMs: ROUND_MS, replyMs: 50, cycles: EPOCH });
    this.crowd = new Crowd({
      seed,
      size,
      loss,
      onMessage: (from, _to, message) => this.traffic.count(from, message),
      tenants: ({ oracle }) => [new Averaging({ sampler: oracle, config })],
    });
    this.crowd.round(0);
    for (const node of allNodes(this.crowd)) {
      const command = { type: "contribute", aggregate: AGGREGATE, value: node + 1, leads: false };
      this.crowd.command(node, "averaging", command);
    }
  }

  publish(): void {
    throw new HearsayError(
      "ERR_STATE",
      "publish is not available in a crowd that computes an average",
    );
  }

  round(): void {
    this.crowd.round(ROUND_MS);
  }

  isFinished(): boolean {
    const { least, most, mean } = momentsOf(this.crowd.live.map((node) => this.#valueOf(node)));
    return most - least <= PRECISION * mean;
  }

  view(): CrowdView {
    const nodes = allNodes(this.crowd);
    const states = nodes.map((node) => (this.crowd.isAlive(node) ? "alive" : "dead"));
    const values = nodes.map((node) => this.#valueOf(node));
    const { least, most, mean } = momentsOf(
      values.filter((_, node) => this.crowd.isAlive(node as PeerId)),
    );
    const text = `mean ${rounded(mean)}   from ${rounded(least)} to ${rounded(most)}`;
    return { states, values, text };
  }

  /** Returns a node's current value, or its last value if the node is dead. */
  #valueOf(node: PeerId): number {
    const machine = this.crowd.tenant(node, 0) as Averaging;
    return machine.result(AGGREGATE, this.crowd.now, true)?.mean ?? NaN;
  }
}

function momentsOf(values: readonly number[]): { least: number; most: number; mean: number } {
  let [least, most, sum] = [Infinity, -Infinity, 0];
  for (const value of values) {
    least = Math.min(least, value);
    most = Math.max(most, value);
    sum += value;
  }
  return { least, most, mean: sum / values.length };
}

function rounded(value: number): string {
  return value.toFixed(2);
}
