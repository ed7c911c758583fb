/**
 * Sends a series of broadcasts over an overlay while nodes crash. All protocols that broadcast over
 * links share this experiment.
 *
 *     form the overlay ──▶ cycle ──▶ … ──▶ cycle
 *     cycle: kill (pauseMs) ─ publish and spread (spreadMs) ─ membership (restCycles)
 *
 * Each protocol adds its own options and creates its own tenant: see `flood/flood.ts` and
 * `plumtree/plumtree.ts`.
 * @module
 */
import { Sfc32 } from "hearsay/kernel";
import type { PeerId, Tenant } from "hearsay/kernel";
import type { Delivered } from "hearsay/broadcast";
import { Crowd } from "hearsay/sim";
import type { CrowdContext } from "hearsay/sim";
import { experiment } from "../experiment.ts";
import type { Experiment, PlotSpec, Sample } from "../experiment.ts";
import { number, whole, word } from "../option-table.ts";
import type { OptionSpec, OptionTable, ParametersOf } from "../option-table.ts";
import { anyOf, FAILURE_OPTIONS, killSome, NETWORK_OPTIONS, networkOf } from "./crowd-options.ts";
import { OVERLAY_OPTIONS, overlayOf } from "./overlays.ts";
import type { Overlay } from "./overlays.ts";
import { reportProgress } from "../../workers/parts.ts";

const COMMON_OPTIONS = {
  n: whole(1000, "nodes", { least: 2, most: 16_000_000 }),
  broadcasts: whole(20, "broadcasts, one in each cycle", { least: 1 }),
  unmeasured: whole(0, "broadcasts that build the tree before the measurement"),
  senders: word("one", ["one", "any"], "the publisher: always the same node, or a random node"),
  payloadBytes: whole(8, "size of a payload, bytes"),
  pauseMs: number(0, "time between the crashes and the broadcast, ms"),
  spreadMs: number(1000, "time for a broadcast to spread, ms"),
  restCycles: number(1, "cycles of membership after each broadcast"),
  ...FAILURE_OPTIONS,
  ...NETWORK_OPTIONS,
  ...OVERLAY_OPTIONS,
} satisfies Record<string, OptionSpec>;

export type BroadcastParameters = ParametersOf<typeof COMMON_OPTIONS>;

interface Broadcaster<T extends OptionTable> {
  readonly name: string;
  readonly description: string;
  readonly options: T;
  /** Returns the factory for the tenants of all nodes. The tenants share their immutable data. */
  tenants(parameters: ParametersOf<T>, overlay: string): (context: CrowdContext) => Tenant;
  /** The message types that carry payloads. All other types are control messages. */
  readonly payloads: readonly string[];
  readonly plots?: readonly PlotSpec<BroadcastParameters>[];
  /** A few sentences that explain what the plots show. */
  readonly lesson?: string;
  /**
   * Returns the neighbours to which a node sends payloads. It is defined only for protocols that
   * build a tree.
   */
  readonly eager?: (tenant: Tenant) => readonly PeerId[];
}

const MEASURES = {
  reliability: "share of the live nodes that a broadcast reached",
  payloads: "copies of the payload sent to live nodes, per broadcast",
  control: "other messages of the protocol, per broadcast",
  rmr: "relative message redundancy: copies per node reached, beyond the first",
  sentRmr: "relative message redundancy, with copies sent to dead nodes",
  lastHops: "last delivery hop: links to the farthest node",
  lastMs: "time until the last node received the broadcast, ms",
  wire: "messages of the overlay itself, per node and cycle",
  broadcast: "number of the broadcast",
  reached: "share of the live nodes that the broadcast reached",
  redundancy: "relative message redundancy of the broadcast",
  hop: "links crossed",
  within: "share of the live nodes reached within this number of links",
  parent: "number of a node's parent in the tree, or -1",
} as const;

const PLOTS: readonly PlotSpec<BroadcastParameters>[] = [
  { kind: "curve", title: "Reliability", x: "broadcast", y: "reached" },
  { kind: "curve", title: "Redundancy", x: "broadcast", y: "redundancy" },
];

const TREE: PlotSpec = {
  kind: "tree",
  title: "The tree after the last broadcast",
  parents: "parent",
};

/** The experiment for a protocol that broadcasts over the links of an overlay. */
export function broadcastExperiment<const T extends OptionTable>(
  broadcaster: Broadcaster<T>,
): Experiment<ParametersOf<T> & BroadcastParameters> {
  const { name, description, lesson, options, plots = [], eager } = broadcaster;
  const { parent: _, ...withoutTree } = MEASURES;
  const made = experiment(
    { ...COMMON_OPTIONS, ...(options as OptionTable) },
    {
      name,
      description,
      ...(lesson !== undefined && { lesson }),
      measures: eager === undefined ? withoutTree : MEASURES,
      plots: [
        {
          kind: "curve",
          title: "Infection",
          x: "hop",
          y: "within",
          stays: true,
          theory: { name: "random graph", at: randomGraphCurve },
        },
        ...PLOTS,
        ...(eager === undefined ? [] : [TREE]),
        ...plots,
      ] as PlotSpec[],
      check: (parameters) => {
        const { n } = parameters as unknown as BroadcastParameters;
        const few = { ...(parameters as object), n: Math.min(n, FEW) };
        return new BroadcastLab(broadcaster, few as never, 1);
      },
      run: (parameters, seed) => new BroadcastLab(broadcaster, parameters as never, seed).run(),
    },
  );
  return made as unknown as Experiment<ParametersOf<T> & BroadcastParameters>;
}

/**
 * The size of the crowd that is built only to validate the parameters. A crowd of this size is
 * built quickly.
 */
const FEW = 100;

/** The counters of the current broadcast. */
class Watch {
  reached = 0;
  payloads = 0;
  sent = 0;
  control = 0;
  overlay = 0;
  lastAt = 0;
  /** The number of nodes reached, indexed by hop count. */
  readonly hops: number[] = [];
}

class BroadcastLab<T extends OptionTable> {
  readonly #crowd: Crowd;
  readonly #overlay: Overlay;
  readonly #parameters: ParametersOf<T> & BroadcastParameters;
  readonly #rng: Sfc32;
  readonly #sender: PeerId;
  readonly #values: Record<keyof typeof MEASURES, number[]>;
  readonly #eager: Broadcaster<T>["eager"];
  #watch = new Watch();

  constructor(
    { tenants, payloads, eager }: Broadcaster<T>,
    parameters: ParametersOf<T> & BroadcastParameters,
    seed: number,
  ) {
    const isPayload = new Set(payloads);
    const isOwn = new Set<string>();
    const overlay = overlayOf(parameters, new Sfc32(seed, 2));
    const broadcaster = tenants(parameters, overlay.name);
    this.#eager = eager;
    this.#overlay = overlay;
    this.#parameters = parameters;
    this.#rng = new Sfc32(seed, 1);
    this.#sender = 0 as PeerId;
    const names = Object.keys(MEASURES).filter((name) => eager !== undefined || name !== "parent");
    this.#values = Object.fromEntries(names.map((name) => [name, [] as number[]])) as never;
    this.#crowd = new Crowd({
      seed,
      size: overlay.size,
      ...networkOf(parameters),
      tenants: (context) => {
        const broadcast = broadcaster(context);
        for (const { type } of broadcast.wire.messages) isOwn.add(type);
        return [overlay.tenant(context), broadcast];
      },
      onMessage: (_from, to, { type }) => {
        const watch = this.#watch;
        if (!isOwn.has(type)) watch.overlay++;
        else if (!isPayload.has(type)) watch.control++;
        else {
          watch.sent++;
          if (this.#crowd.isAlive(to)) watch.payloads++;
        }
      },
      onEvent: (_, event) => {
        if (event.type !== "delivered") return;
        const { hops } = event as Delivered;
        const watch = this.#watch;
        watch.reached++;
        watch.lastAt = this.#crowd.now;
        watch.hops[hops] = (watch.hops[hops] ?? 0) + 1;
      },
    });
  }

  run(): Sample {
    const { broadcasts, unmeasured, pauseMs, spreadMs, restCycles, shuffleIntervalMs } =
      this.#parameters;
    const crowd = this.#crowd;
    this.#overlay.form(crowd, () => anyOf(crowd, this.#rng));
    for (let i = 0; i < unmeasured + broadcasts; i++) {
      this.#kill(i - unmeasured);
      crowd.run(pauseMs);
      this.#watch = new Watch();
      const began = crowd.now;
      this.#publish();
      crowd.run(spreadMs);
      const spread = this.#watch;
      this.#watch = new Watch();
      crowd.run(Math.max(0, restCycles * shuffleIntervalMs - spreadMs - pauseMs));
      if (i >= unmeasured) this.#note(spread, i - unmeasured, began);
      reportProgress((i + 1) / (unmeasured + broadcasts));
    }
    if (this.#eager !== undefined) this.#values.parent = this.#parents(this.#eager);
    return this.#values;
  }

  /**
   * Returns each node's parent in the tree, by following from the publisher the links that carry
   * payloads in both directions.
   */
  #parents(eagerOf: (tenant: Tenant) => readonly PeerId[]): number[] {
    const crowd = this.#crowd;
    const parents = Array.from({ length: crowd.peers.size }, () => -1);
    const eager = (node: PeerId): readonly PeerId[] =>
      crowd.isAlive(node) ? eagerOf(crowd.tenant(node, 1)) : [];
    // The loop also visits nodes that it adds.
    const seen = new Set([this.#sender]);
    for (const node of seen) {
      for (const peer of eager(node)) {
        if (seen.has(peer) || !eager(peer).includes(node)) continue;
        seen.add(peer);
        parents[peer] = node;
      }
    }
    return parents;
  }

  #kill(broadcast: number): void {
    const { n, killShare, killAt, killEach, killFor } = this.#parameters;
    if (broadcast === killAt) killSome(this.#crowd, Math.round(killShare * n), this.#rng);
    if (broadcast >= 0 && broadcast < killFor) killSome(this.#crowd, killEach, this.#rng);
  }

  #publish(): void {
    const { senders, payloadBytes } = this.#parameters;
    const crowd = this.#crowd;
    const isSame = senders === "one" && crowd.isAlive(this.#sender);
    const node = isSame ? this.#sender : anyOf(crowd, this.#rng);
    const payload = new Uint8Array(payloadBytes);
    const publish = { type: "publish", topic: "t", payload };
    crowd.command(node, crowd.tenant(node, 1).name, publish);
  }

  #note(watch: Watch, broadcast: number, began: number): void {
    const values = this.#values;
    const live = this.#crowd.live.length;
    const { restCycles } = this.#parameters;
    const others = Math.max(1, watch.reached - 1);
    const reached = watch.reached / live;
    const rmr = watch.payloads / others - 1;
    values.reliability.push(reached);
    values.payloads.push(watch.payloads);
    values.control.push(watch.control);
    values.rmr.push(rmr);
    values.sentRmr.push(watch.sent / others - 1);
    values.lastHops.push(watch.hops.length - 1);
    values.lastMs.push(watch.lastAt - began);
    values.wire.push((watch.overlay + this.#watch.overlay) / live / Math.max(1, restCycles));
    values.broadcast.push(broadcast);
    values.reached.push(reached);
    values.redundancy.push(rmr);
    let within = 0;
    for (let hop = 0; hop < watch.hops.length; hop++) {
      within += (watch.hops[hop] ?? 0) / live;
      values.hop.push(hop);
      values.within.push(within);
    }
  }
}

/**
 * Computes the fraction of nodes within each number of hops of a node in a random regular graph.
 * The probability that a node is not within h hops is the probability that none of its neighbours
 * is within h - 1 hops.
 */
function randomGraphCurve(
  { n, overlay, activeSize, degree: fixed }: BroadcastParameters,
  x: readonly number[],
): readonly number[] {
  if (overlay !== "hyparview" && overlay !== "regular") return x.map(() => NaN);
  const degree = overlay === "regular" ? fixed : activeSize;
  const max = x.at(-1) ?? 0;
  const notYet = 1 - 1 / n;
  const curve = [1 / n];
  let edge = notYet;
  for (let hop = 1; hop <= max; hop++) {
    curve.push(1 - notYet * edge ** degree);
    edge = notYet * edge ** (degree - 1);
  }
  return x.map((hop) => curve[hop] ?? NaN);
}
