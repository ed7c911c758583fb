/**
 * Runs anti-entropy in a crowd: in each round, every node compares its store with the store of one
 * peer.
 *
 *     push       the node sends the entries that the peer lacks
 *     pull       the node fetches the entries that it lacks
 *     pushPull   the node does both
 *
 * @see Demers et al. 1987, section 1.3
 * @module
 */
import { checkNames } from "hearsay/internal";
import type { PeerId } from "hearsay/kernel";
import type { KeyedComparisonOptions } from "hearsay/anti-entropy";
import type { Crowd } from "hearsay/sim";
import { Replicas } from "../experiments/anti-entropy/replicas.ts";
import { CrowdTraffic } from "../experiments/crowd/crowd-traffic.ts";
import { countsText, allNodes, optionsFrom, ROUND_MS } from "./crowd-protocol.ts";
import type { CrowdProtocol, CrowdSetup, CrowdView, NodeState } from "./crowd-protocol.ts";

const DEFAULTS: KeyedComparisonOptions = { direction: "pushPull", strategy: "ranges" };

export class ReplicaCrowd implements CrowdProtocol {
  readonly crowd: Crowd;
  readonly traffic = new CrowdTraffic((node) => this.crowd.tenant(node, 0));
  readonly #replicas: Replicas;
  /** The number of updates published so far. Each update writes a new key. */
  #updates = 0;

  /** @throws HearsayError `ERR_OPTION` */
  constructor({ size, seed, loss, settings }: CrowdSetup) {
    const comparison = { ...DEFAULTS, ...optionsFrom(settings, DEFAULTS) };
    checkNames(comparison, DEFAULTS);
    this.#replicas = new Replicas({
      n: size,
      seed,
      cycleMs: ROUND_MS,
      newsFanout: 0,
      newsHops: 0,
      network: {
        loss,
        onMessage: (from, _to, message) => this.traffic.count(from, message),
      },
      comparison,
    });
    this.crowd = this.#replicas.crowd;
    this.#replicas.open(true);
  }

  publish(node: PeerId): void {
    this.#replicas.mutate(node, { type: "set", key: `news-${++this.#updates}`, value: "v" });
  }

  round(): void {
    this.crowd.round(ROUND_MS);
  }

  isFinished(): boolean {
    const count = this.crowd.live.filter((node) => this.#has(node)).length;
    return count === 0 || count === this.crowd.live.length;
  }

  view(): CrowdView {
    const states = allNodes(this.crowd).map((node): NodeState => {
      if (!this.crowd.isAlive(node)) return "dead";
      return this.#has(node) ? "infective" : "susceptible";
    });
    return { states, text: countsText(states, ["susceptible", "infective"]) };
  }

  #has(node: PeerId): boolean {
    return this.#replicas.store(node).get(`news-${this.#updates}`) !== undefined;
  }
}
