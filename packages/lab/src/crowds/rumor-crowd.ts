/**
 * Spreads a rumor in a crowd. A node is susceptible until it receives the rumor, infective while it
 * forwards the rumor, and removed once it has stopped.
 *
 *     susceptible ─ receives it ─▶ infective ─ sends it to k nodes that already have it ─▶ removed
 *
 * @see Demers et al. 1987, section 1.4
 * @module
 */
import { checkNames, resolveRumorConfig, RUMOR_DEFAULTS } from "hearsay/internal";
import { RumorMongering } from "hearsay/broadcast";
import { HearsayError } from "hearsay/kernel";
import type { PeerId } from "hearsay/kernel";
import { Crowd } from "hearsay/sim";
import { CrowdTraffic } from "../experiments/crowd/crowd-traffic.ts";
import { countsText, allNodes, optionsFrom, ROUND_MS } from "./crowd-protocol.ts";
import type { CrowdProtocol, CrowdSetup, CrowdView, NodeState } from "./crowd-protocol.ts";

export class RumorCrowd implements CrowdProtocol {
  readonly crowd: Crowd;
  readonly traffic = new CrowdTraffic((node) => this.crowd.tenant(node, 0));
  readonly #rumors: RumorMongering[] = [];
  readonly #reached = new Set<PeerId>();

  /** @throws HearsayError `ERR_OPTION` */
  constructor({ size, seed, loss, settings }: CrowdSetup) {
    const { intervalMs: _, ...defaults } = RUMOR_DEFAULTS;
    const given = optionsFrom(settings, defaults);
    checkNames(given, defaults);
    const config = resolveRumorConfig({ ...given, intervalMs: ROUND_MS });
    this.crowd = new Crowd({
      seed,
      size,
      loss,
      onMessage: (from, _to, message) => this.traffic.count(from, message),
      tenants: ({ name, oracle }) => {
        const rumor = new RumorMongering({ name, epoch: 1, sampler: oracle, config });
        this.#rumors.push(rumor);
        return [rumor];
      },
      onEvent: (node, { type }) => {
        if (type === "delivered") this.#reached.add(node);
      },
    });
    this.crowd.round(0);
  }

  publish(node: PeerId): void {
    if (!this.isFinished()) {
      throw new HearsayError(
        "ERR_STATE",
        "the previous rumor is still spreading; use run until over first",
      );
    }
    this.#reached.clear();
    const command = { type: "publish", topic: "t", payload: new Uint8Array(8) };
    this.crowd.command(node, this.crowd.tenant(node, 0).name, command);
  }

  round(): void {
    this.crowd.round(ROUND_MS);
  }

  isFinished(): boolean {
    return this.crowd.live.every((node) => this.#rumors[node]?.hotCount === 0);
  }

  view(): CrowdView {
    const states = allNodes(this.crowd).map((node): NodeState => {
      if (!this.crowd.isAlive(node)) return "dead";
      if (!this.#reached.has(node)) return "susceptible";
      return this.#rumors[node]?.hotCount === 0 ? "removed" : "infective";
    });
    return { states, text: countsText(states, ["susceptible", "infective", "removed"]) };
  }
}
