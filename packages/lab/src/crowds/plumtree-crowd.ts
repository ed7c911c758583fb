/**
 * Runs Plumtree in a crowd. A message takes one round to cross a link.
 *
 *     first message    floods all links; the links that deliver it first form a tree
 *     later messages   travel along the tree; the other links carry only announcements
 *     a dead node      its neighbours request the announced messages, which repairs the tree
 *
 * @see Leitão, Pereira, Rodrigues 2007, Epidemic Broadcast Trees
 * @module
 */
import { Plumtree } from "hearsay/broadcast";
import {
  checkNames,
  PLUMTREE_DEFAULTS,
  randomRegular,
  resolvePlumtreeConfig,
} from "hearsay/internal";
import type { Delivered } from "hearsay/broadcast";
import { HearsayError, Sfc32 } from "hearsay/kernel";
import type { PeerId } from "hearsay/kernel";
import { Crowd } from "hearsay/sim";
import { FIXED_LINKS, FixedLinks } from "../experiments/crowd/graphs.ts";
import { CrowdTraffic } from "../experiments/crowd/crowd-traffic.ts";
import { allNodes, optionsFrom, ROUND_MS } from "./crowd-protocol.ts";
import type {
  CrowdLink,
  CrowdMessage,
  CrowdProtocol,
  CrowdSetup,
  CrowdView,
  NodeState,
} from "./crowd-protocol.ts";

/**
 * `degree` is the number of links per node. A node waits five rounds for an announced message
 * before it requests the message.
 */
const DEFAULTS = { ...PLUMTREE_DEFAULTS, degree: 4, graftAfterMs: 500, graftAgainMs: 200 };
/** The number of rounds until all links are up, which takes two round trips. */
const FIRST_ROUNDS = 4;

export class PlumtreeCrowd implements CrowdProtocol {
  readonly crowd: Crowd;
  readonly traffic = new CrowdTraffic((node) => this.crowd.tenant(node, 1));
  readonly #graph: readonly (readonly number[])[];
  /** The round in which the latest message reached each node. */
  readonly #reached = new Map<PeerId, number>();
  #round = 0;
  #messages: CrowdMessage[] = [];
  #payloads = 0;
  #others = 0;

  /** @throws HearsayError `ERR_OPTION` */
  constructor({ size, seed, loss, settings }: CrowdSetup) {
    if (loss > 0) {
      throw new HearsayError(
        "ERR_OPTION",
        "loss: Plumtree's links are reliable; omit this option, or kill nodes instead",
      );
    }
    const given = { ...DEFAULTS, ...optionsFrom(settings, DEFAULTS) };
    checkNames(given, DEFAULTS);
    const { degree, ...options } = given;
    const config = resolvePlumtreeConfig(options);
    if (!Number.isInteger(degree) || degree < 2 || degree >= size || (degree * size) % 2 === 1) {
      const expected =
        "degree: expected at least 2, less than the number of nodes, and an even number";
      throw new HearsayError("ERR_OPTION", `${expected} of link ends, got ${degree}`);
    }
    this.#graph = randomRegular(size, degree, new Sfc32(seed, 1));
    this.crowd = new Crowd({
      seed,
      size,
      latencyMs: ROUND_MS,
      tenants: ({ self, name }) => [
        new FixedLinks(this.#graph[self] as readonly PeerId[]),
        new Plumtree({ name, epoch: 1, overlay: FIXED_LINKS, config }),
      ],
      onMessage: (from, to, message) => {
        const { type } = message;
        this.traffic.count(from, message);
        this.#messages.push({ from, to, type });
        if (type === "gossip") this.#payloads++;
        else this.#others++;
      },
      onEvent: (node, event) => {
        if ((event as Delivered).type === "delivered") this.#reached.set(node, this.#round);
      },
    });
    this.crowd.run(FIRST_ROUNDS * ROUND_MS);
  }

  publish(node: PeerId): void {
    this.#reached.clear();
    this.#payloads = 0;
    this.#others = 0;
    const command = { type: "publish", topic: "t", payload: new Uint8Array(8) };
    this.crowd.command(node, "plumtree", command);
  }

  round(): void {
    this.#round++;
    this.#messages = [];
    this.crowd.run(ROUND_MS);
  }

  /**
   * A round without messages does not end the broadcast while some nodes still wait for an
   * announced message.
   */
  isFinished(): boolean {
    const { live } = this.crowd;
    const count = live.filter((node) => this.#reached.has(node)).length;
    return this.#messages.length === 0 && (count === 0 || count === live.length);
  }

  view(): CrowdView {
    const states = allNodes(this.crowd).map((node): NodeState => {
      if (!this.crowd.isAlive(node)) return "dead";
      const at = this.#reached.get(node);
      if (at === undefined) return "susceptible";
      return at === this.#round ? "infective" : "removed";
    });
    const links = this.#links();
    const reached = states.filter((state) => state === "infective" || state === "removed").length;
    const tree = links.filter(({ isTree }) => isTree).length;
    const parts = [
      `${reached} of ${this.crowd.live.length} reached`,
      `${this.#payloads} copies`,
      `${this.#others} other messages`,
      `${tree} links carry payloads`,
    ];
    return { states, links, messages: this.#messages, text: parts.join("   ") };
  }

  /**
   * Returns the links between live nodes. A link belongs to the tree if both of its ends send
   * payloads on it.
   */
  #links(): CrowdLink[] {
    const eager = allNodes(this.crowd).map((node) =>
      this.crowd.isAlive(node) ? (this.crowd.tenant(node, 1) as Plumtree).eager : [],
    );
    return this.#graph.flatMap((neighbours, from) =>
      neighbours.flatMap((to): CrowdLink[] => {
        if (to < from || !this.crowd.isAlive(from as PeerId) || !this.crowd.isAlive(to as PeerId))
          return [];
        const isTree =
          eager[from]?.includes(to as PeerId) === true &&
          eager[to]?.includes(from as PeerId) === true;
        return [{ from, to, isTree }];
      }),
    );
  }
}
