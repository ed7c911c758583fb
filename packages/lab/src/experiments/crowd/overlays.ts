/**
 * The overlays that broadcasts run on, which determine how the nodes of a crowd get their
 * neighbours.
 *
 *     hyparview      nodes join one by one through the first node, then shuffle for some cycles
 *     randomLinks    a few links to random live nodes, as in a cluster with full membership
 *     line, ring, …  the links of a fixed graph
 *
 * @module
 */
import type { PeerId, Rng, Tenant } from "hearsay/kernel";
import {
  HYPARVIEW,
  HYPARVIEW_DEFAULTS,
  RANDOM_LINKS,
  RANDOM_LINKS_DEFAULTS,
  resolveHyParViewConfig,
} from "hearsay/internal";
import { HyParView, RandomLinks } from "hearsay/overlay";
import type { Graph, HyParViewConfig, RandomLinksConfig } from "hearsay/overlay";
import type { Crowd, CrowdContext } from "hearsay/sim";
import { number, share, whole, word } from "../option-table.ts";
import type { OptionSpec, ParametersOf } from "../option-table.ts";
import { FIXED_LINKS, FixedLinks, topologyOf } from "./graphs.ts";

const D = HYPARVIEW_DEFAULTS;

export const HYPARVIEW_OPTIONS = {
  activeSize: whole(D.activeSize, "size of the active view: links that a node keeps"),
  passiveSize: whole(
    D.passiveSize,
    "size of the passive view: peers that a node knows without a link",
  ),
  activeWalk: whole(D.activeWalk, "hops of a join's random walk (ARWL)"),
  passiveWalk: whole(
    D.passiveWalk,
    "hops left when the walk adds the new node to a passive view (PRWL)",
  ),
  shuffleActive: whole(D.shuffleActive, "active peers in a shuffle (ka)"),
  shufflePassive: whole(D.shufflePassive, "passive peers in a shuffle (kp)"),
  shuffleIntervalMs: number(D.shuffleIntervalMs, "time between two shuffles, one cycle, ms"),
  neighbourTimeoutMs: number(D.neighbourTimeoutMs, "time for a peer to become a neighbour, ms"),
  keepAliveMs: number(D.keepAliveMs, "time between heartbeats on a link, ms; 0 for none"),
  swapMs: number(
    D.swapMs,
    "time after which a neighbour is replaced by a passive peer, ms; 0 for never",
  ),
} satisfies Record<keyof HyParViewConfig, OptionSpec>;

export const JOIN_OPTIONS = {
  joinEveryMs: number(20, "time between two joins, ms"),
  joinThrough: word("first", ["first", "any"], "the node through which a new node joins"),
  settleCycles: whole(50, "cycles before the measurement"),
} satisfies Record<string, OptionSpec>;

const R = RANDOM_LINKS_DEFAULTS;

const RANDOM_LINKS_OPTIONS = {
  spareLinks: whole(R.spareLinks, "random links of a node, beyond ln n"),
  maxWanted: whole(R.maxWanted, "maximum number of random links that a node looks for"),
  retryMs: number(R.retryMs, "time until a node without peers to ask tries again, ms"),
  renewMs: number(R.renewMs, "time after which a random link is replaced, ms; 0 for never"),
} satisfies Record<keyof Omit<RandomLinksConfig, "neighbourTimeoutMs">, OptionSpec>;

export const OVERLAY_OPTIONS = {
  overlay: word(
    "hyparview",
    ["hyparview", "randomLinks", "line", "ring", "grid", "regular", "smallWorld"],
    "the overlay whose links carry the broadcast",
  ),
  degree: whole(4, "links of a node, in the graphs regular and smallWorld", { least: 2 }),
  rewiring: share(0.1, "share of random links in a small world"),
  ...HYPARVIEW_OPTIONS,
  ...JOIN_OPTIONS,
  ...RANDOM_LINKS_OPTIONS,
} satisfies Record<string, OptionSpec>;

type OverlayParameters = ParametersOf<typeof OVERLAY_OPTIONS> & { readonly n: number };

/** The overlay of a crowd. It runs as the first tenant of each node. */
export interface Overlay {
  /** The name of the overlay in signals. */
  readonly name: string;
  /** The initial number of nodes in the crowd. The remaining nodes join later. */
  readonly size: number;
  readonly tenant: (context: CrowdContext) => Tenant;
  /** Runs the crowd until the overlay has formed. */
  form(crowd: Crowd, pick: () => PeerId): void;
}

export function overlayOf(parameters: OverlayParameters, rng: Rng): Overlay {
  const { overlay, n, settleCycles, shuffleIntervalMs } = parameters;
  const settle = (crowd: Crowd): void => crowd.run(settleCycles * shuffleIntervalMs);
  if (overlay === "hyparview") {
    // The papers measure broadcasts on an overlay that does not probe its lost peers.
    const tenant = hyparviewTenants(parameters, { rejoinMs: 0 });
    return {
      name: HYPARVIEW,
      size: 1,
      tenant,
      form: (crowd, pick) => joinAll(crowd, parameters, pick),
    };
  }
  if (overlay === "randomLinks") {
    const { spareLinks, maxWanted, retryMs, renewMs, neighbourTimeoutMs } = parameters;
    const config = { spareLinks, maxWanted, retryMs, renewMs, neighbourTimeoutMs };
    return {
      name: RANDOM_LINKS,
      size: n,
      tenant: ({ peers, oracle }) => new RandomLinks({ peers, sampler: oracle, config }),
      form: (crowd) => {
        for (const node of crowd.live) crowd.command(node, RANDOM_LINKS, { type: "wake" });
        settle(crowd);
      },
    };
  }
  const graph = topologyOf(overlay, parameters, rng);
  return {
    name: FIXED_LINKS,
    size: graph.length,
    tenant: ({ self }) => new FixedLinks((graph[self] ?? []) as readonly PeerId[]),
    form: settle,
  };
}

export type HyParViewParameters = ParametersOf<typeof HYPARVIEW_OPTIONS>;
export type OverlayJoinParameters = ParametersOf<typeof JOIN_OPTIONS>;

/**
 * Returns the factory for the HyParView tenants of all nodes. The tenants share their immutable
 * configuration.
 */
export function hyparviewTenants(
  parameters: HyParViewParameters,
  options: { readonly rejoinMs?: number } = {},
): (context: CrowdContext) => Tenant {
  const names = Object.keys(HYPARVIEW_OPTIONS) as (keyof HyParViewConfig)[];
  const given = Object.fromEntries(names.map((option) => [option, parameters[option]]));
  const config = resolveHyParViewConfig(given);
  return ({ self, name, peers }) =>
    new HyParView({ self: { name, address: peers.addressOf(self) }, peers, config, ...options });
}

/** Lets nodes join one after the other until there are `n`, and then lets the overlay settle. */
export function joinAll(
  crowd: Crowd,
  {
    n,
    joinEveryMs,
    joinThrough,
    settleCycles,
    shuffleIntervalMs,
  }: HyParViewParameters & OverlayJoinParameters & { readonly n: number },
  pick: () => PeerId,
): void {
  while (crowd.peers.size < n) {
    const contact = joinThrough === "first" ? (0 as PeerId) : pick();
    const { peers } = crowd;
    const contacts = [{ name: peers.nameOf(contact), address: peers.addressOf(contact) }];
    const join = { type: "join", contacts };
    crowd.command(crowd.add(), HYPARVIEW, join);
    crowd.run(joinEveryMs);
  }
  crowd.run(settleCycles * shuffleIntervalMs);
}

/**
 * Returns the view of each live node. A peer is given as its index in the crowd's list of live
 * nodes, or as -1 if it is dead.
 */
export function viewsOf(crowd: Crowd, view: "active" | "passive", index = 0): Graph {
  const places = new Map(crowd.live.map((node, place) => [node, place]));
  return crowd.live.map((node) =>
    (crowd.tenant(node, index) as HyParView)[view].members.map((peer) => places.get(peer) ?? -1),
  );
}
