/**
 * The information that a protocol receives about its position in a fixed topology.
 * @module
 */
import {
  checkInteger,
  optionError,
  parseChannels,
} from "../../../hearsay/src/core/kernel/index.ts";
import type {
  ChannelSet,
  PeerId,
  Peers,
  PeerSampler,
  Tenant,
} from "../../../hearsay/src/core/kernel/index.ts";
import { NeighbourSampler } from "../research/overlay/index.ts";
import type { Graph } from "../research/overlay/index.ts";
import { CompleteGraph } from "./complete-graph.ts";

/** The argument of the option `protocol` of `ManualNetwork` and `simulateBroadcast`. */
export interface TopologyContext {
  /** The node's name. */
  readonly name: string;
  /** The node's index in the topology. */
  readonly index: number;
  /** The epoch that identifies this process of the node in the ids of its publications. */
  readonly epoch: number;
  /** The peer table, which contains every node. */
  readonly peers: Peers;
  /** The node's neighbours in the topology. */
  readonly neighbours: readonly PeerId[];
  /** A sampler over the node's neighbours. */
  readonly sampler: PeerSampler;
  /** Returns the peer of the node with this index. */
  readonly peerOf: (index: number) => PeerId;
}

/**
 * The name of the overlay that `Flood` and `Plumtree` use by default. The fixed topology takes that
 * overlay's place.
 */
export const OVERLAY = "hyparview";

/** Checks a graph, and returns its number of nodes. @throws HearsayError `ERR_OPTION` */
export function checkGraph(topology: Graph): number {
  if (
    !Array.isArray(topology) ||
    topology.length === 0 ||
    !topology.every((row) => Array.isArray(row))
  ) {
    throw optionError("topology", "a number of nodes, or the neighbours of each node", topology);
  }
  for (const [index, neighbours] of topology.entries()) {
    const option = `topology[${index}]`;
    for (const other of neighbours) checkInteger(option, other, 0, topology.length - 1);
    if (new Set([index, ...neighbours]).size <= neighbours.length) {
      throw optionError(option, "distinct indexes of other nodes", neighbours);
    }
  }
  return topology.length;
}

/**
 * Returns the function that creates the context of a node.
 * @param graph `undefined` for the complete graph
 * @param ids the peer of each node
 */
export function topologyContexts(
  graph: Graph | undefined,
  peers: Peers,
  ids: readonly PeerId[],
): (index: number) => TopologyContext {
  const peerOf = (node: number): PeerId => {
    checkInteger("index", node, 0, ids.length - 1);
    return ids[node] as PeerId;
  };
  const complete = graph === undefined ? new CompleteGraph(ids) : undefined;
  return (index) => {
    const neighbours = complete?.neighboursOf(index) ?? (graph?.[index] ?? []).map(peerOf);
    const sampler = complete?.samplerOf(index) ?? new NeighbourSampler(neighbours);
    const name = peers.nameOf(peerOf(index));
    return { name, index, epoch: 1, peers, neighbours, sampler, peerOf };
  };
}

/** An example of the option `protocol`, for error messages. */
export const FACTORY = "(context) => new RumorMongering(context)";

/** Calls the option `protocol`. @throws HearsayError `ERR_OPTION` if it creates no protocol */
export function makeProtocol<T extends Tenant>(
  protocol: (context: TopologyContext) => T,
  context: TopologyContext,
): T {
  const expected = `a function that returns a protocol, such as ${FACTORY}`;
  if (typeof protocol !== "function") throw optionError("protocol", expected, protocol);
  if (protocol.prototype?.handle !== undefined) {
    throw optionError("protocol", expected, `class ${protocol.name}`);
  }
  const tenant = protocol(context);
  if (Array.isArray(tenant?.wire?.messages)) return tenant;
  throw optionError("protocol", expected, protocol, "This function returned something else");
}

/** The channels that a node with this protocol announces. */
export function channelsOf({ wire }: Tenant): ChannelSet {
  return parseChannels([wire.channel ?? "", ...(wire.capabilities ?? [])].join(""));
}
