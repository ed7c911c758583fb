/**
 * Simulates one broadcast in a `World`, and measures it round by round.
 * @module
 */
import {
  checkInteger,
  checkNames,
  HearsayError,
  isBytes,
  MINUTE_MS,
  optionError,
  RELEASE,
} from "../../../hearsay/src/core/kernel/index.ts";
import type {
  Instant,
  Message,
  PeerId,
  Peers,
  Rng,
  Tenant,
  TenantEffects,
  TenantInput,
} from "../../../hearsay/src/core/kernel/index.ts";
import type { PublishCommand } from "../../../hearsay/src/gossip/broadcast/index.ts";
import { addressOfIndex } from "../network/address-book.ts";
import type { NetworkCounts } from "../network/network-counts.ts";
import type { NetworkOptions } from "../network/network-options.ts";
import type { Graph } from "../research/overlay/index.ts";
import { World } from "../world/world.ts";
import { FixedOverlay } from "./fixed-overlay.ts";
import { channelsOf, checkGraph, FACTORY, makeProtocol, topologyContexts } from "./topology.ts";
import type { TopologyContext } from "./topology.ts";

/** Options of `simulateBroadcast`. */
export interface BroadcastSimulation {
  /** The random seed, a whole number in `0..2**32-1`. @default 1 */
  readonly seed?: number;
  /**
   * The neighbours of each node, or a number of nodes that are all neighbours of each other: at most
   * 100,000, or 500 with `links`.
   */
  readonly topology: Graph | number;
  /**
   * Creates the protocol of a node. The protocol must accept the command `publish`, and emit the
   * event `delivered`.
   */
  readonly protocol: (context: TopologyContext) => Tenant<Message, PublishCommand>;
  /** Whether neighbours keep a connection, which `Flood` and `Plumtree` need. @default false */
  readonly links?: boolean;
  /**
   * The loss, delay and duplication of the network.
   * @default a reliable network with a latency of 1 ms
   */
  readonly network?: NetworkOptions;
  /** The network partitions, which may overlap in time. @default none */
  readonly partitions?: readonly {
    /** Groups of node indexes that cannot reach each other. Other nodes are not affected. */
    readonly groups: readonly (readonly number[])[];
    /** The partition begins after this many rounds. @default 0 */
    readonly fromRound?: number;
    /** The partition heals after this many rounds. @default never */
    readonly untilRound?: number;
  }[];
  /** The index of the node that publishes. @default 0 */
  readonly origin?: number;
  /** The published bytes. @default one byte */
  readonly payload?: Uint8Array;
  /**
   * The duration of a round in milliseconds. Set it to the protocol's gossip interval.
   * @default 200
   */
  readonly roundMs?: number;
  /** The run ends when every node is reached, or after this many rounds. @default 100 */
  readonly maxRounds?: number;
  /** Runs exactly this many rounds, even after every node is reached. Replaces `maxRounds`. */
  readonly rounds?: number;
  /**
   * The number of earlier messages that the origin publishes before the measured message, for
   * example to form Plumtree's tree. Each runs without partitions until it has reached every
   * node or `maxRounds`, and then for 100 more rounds. The result omits these rounds and their traffic.
   * @default 0
   */
  readonly warmUp?: number;
}

/** The result of `simulateBroadcast`. */
export interface BroadcastReport {
  /** The number of nodes. */
  readonly nodes: number;
  /** The number of nodes that delivered the publication, including its origin. */
  readonly reach: number;
  /** The indexes of the nodes that did not deliver the publication. */
  readonly unreached: readonly number[];
  /** The number of rounds that ran. */
  readonly rounds: number;
  /**
   * The number of the protocol's messages: all that were sent in datagrams, and all that arrived on
   * links.
   */
  readonly messages: number;
  /** The totals at the end of each round, starting with round 1. */
  readonly history: readonly {
    readonly round: number;
    readonly reach: number;
    readonly messages: number;
  }[];
  /** Counters of the network, such as lost and duplicated datagrams. */
  readonly network: NetworkCounts;
  /** The number of messages that the nodes dropped, by reason. */
  readonly drops: Readonly<Record<string, number>>;
}

interface Settings extends Required<Omit<BroadcastSimulation, "rounds" | "topology">> {
  readonly nodes: number;
  /** `undefined` for the complete graph. */
  readonly graph: Graph | undefined;
}

/** The maximum number of nodes in the complete graph of `simulateBroadcast`. A node takes 12 KB. */
const MAX_COMPLETE_NODES = 100_000;
/** The largest complete graph whose pairs of nodes are linked or announced, which is quadratic work. */
const MAX_LINKED_NODES = 500;
const MAX_ROUNDS = 1_000_000;
const MAX_WARM_UP = 1000;
/** Duplicates, prunes and rumors continue after a message has reached every node. */
const SETTLING_ROUNDS = 100;
const nameOf = (index: number): string => `n${index}`;
const indexesOf = (count: number): number[] => Array.from({ length: count }, (_, index) => index);

/**
 * Publishes one message with a broadcast protocol, and returns its reach, rounds and messages.
 * @throws HearsayError `ERR_OPTION`
 */
export function simulateBroadcast(options: BroadcastSimulation): BroadcastReport {
  const settings = resolveSettings(options);
  const { nodes, partitions } = settings;
  const run = new BroadcastRun(settings);
  const { world, reached } = run;
  const history: BroadcastReport["history"][number][] = [];
  const earlier = run.warmUp();
  const applyPartitions = partitioner(world, partitions);
  applyPartitions(0);
  run.publish();
  for (let round = 1; round <= settings.maxRounds; round++) {
    if (options.rounds === undefined && reached.size === nodes) break;
    world.run(settings.roundMs);
    history.push({ round, reach: reached.size, messages: run.messages });
    applyPartitions(round);
  }
  const drops = totalDrops(world);
  if (!run.hasDialed && "noLink" in drops) {
    throw optionError("links", "true, because the protocol sends on links", options.links);
  }
  return {
    nodes,
    reach: reached.size,
    unreached: indexesOf(nodes).filter((index) => !reached.has(nameOf(index))),
    rounds: history.length,
    messages: run.messages,
    history,
    network: since(world.counts, earlier.network),
    drops: Object.fromEntries(
      Object.entries(since(drops, earlier.drops)).filter(([, count]) => count > 0),
    ),
  };
}

/**
 * One simulation: a world whose connected nodes run the protocol, and the counters for the report.
 */
class BroadcastRun {
  readonly world: World;
  readonly reached = new Set<string>();
  messages = 0;
  hasDialed = false;
  readonly #settings: Settings;
  readonly #overlays: FixedOverlay[] = [];
  /** The numbers of all delivered publications, and of those before the latest publication. */
  readonly #numbers = new Set<unknown>();
  #earlierNumbers = new Set<unknown>();
  #contextOf: ((index: number) => TopologyContext) | undefined;
  #protocolName = "";

  constructor(settings: Settings) {
    this.#settings = settings;
    this.world = new World({
      seed: settings.seed,
      network: settings.network,
      keepEvents: false,
      onEvent: ({ node, event }) => {
        if (event.type !== "delivered") return;
        if ("number" in event) {
          // A repair can deliver an earlier publication at any time.
          if (this.#earlierNumbers.has(event.number)) return;
          this.#numbers.add(event.number);
        }
        this.reached.add(node);
      },
      onSend: ({ packet }) => {
        if (packet === undefined) this.hasDialed = true;
        else this.messages += packet.parts.length;
      },
    });
    for (let index = 0; index < settings.nodes; index++) this.#add(index);
    for (const overlay of this.#overlays) {
      if (this.world.runUntil(() => overlay.isReady, MINUTE_MS)) continue;
      const message =
        "network: the links did not open within a minute; lower the loss, the latency or the number of neighbours";
      throw new HearsayError("ERR_OPTION", message, { option: "network" });
    }
  }

  /** Spreads the earlier messages, and returns the counters that the report must omit. */
  warmUp(): { readonly network?: NetworkCounts; readonly drops?: Record<string, number> } {
    const { warmUp, nodes, maxRounds, roundMs } = this.#settings;
    if (warmUp === 0) return {};
    for (let count = 0; count < warmUp; count++) {
      this.publish();
      this.world.runUntil(() => this.reached.size === nodes, maxRounds * roundMs);
      this.world.run(SETTLING_ROUNDS * roundMs);
    }
    return { network: this.world.counts, drops: totalDrops(this.world) };
  }

  publish(): void {
    const { origin, payload } = this.#settings;
    this.messages = 0;
    this.reached.clear();
    this.#earlierNumbers = new Set(this.#numbers);
    this.world.command(nameOf(origin), this.#protocolName, {
      type: "publish",
      topic: "t",
      payload,
    });
  }

  #add(index: number): void {
    const { protocol, links, origin } = this.#settings;
    this.world.add(nameOf(index), {
      tenants: ({ peers }) => {
        const context = (this.#contextOf ??= this.#contexts(peers))(index);
        const tenant = makeProtocol(protocol, context);
        peers.setChannels(context.peerOf(index), channelsOf(tenant));
        peers.setRelease(context.peerOf(index), RELEASE);
        if (index === origin) this.#protocolName = tenant.name;
        const overlay = new FixedOverlay(this.#announced(context), links);
        this.#overlays.push(overlay);
        return [new LinkCounter(tenant, this), overlay];
      },
    });
  }

  #contexts(peers: Peers): (index: number) => TopologyContext {
    const { graph, nodes } = this.#settings;
    const ids = indexesOf(nodes).map((node) => peers.intern(nameOf(node), addressOfIndex(node)));
    return topologyContexts(graph, peers, ids);
  }

  /**
   * The neighbours that get a `neighbourUp` signal. In a large complete graph that is only the next
   * node, which suffices to notice a protocol that needs `links`.
   */
  #announced({ index, neighbours, peerOf }: TopologyContext): readonly PeerId[] {
    const { graph, nodes } = this.#settings;
    if (graph !== undefined || nodes <= MAX_LINKED_NODES) return neighbours;
    return [peerOf((index + 1) % nodes)];
  }
}

/**
 * Wraps a tenant to count the messages that it receives on links. The world cannot count them,
 * because it sees only the bytes of a link.
 */
class LinkCounter implements Tenant {
  readonly name: string;
  readonly wire: Tenant["wire"];
  readonly #tenant: Tenant;
  readonly #counts: { messages: number };

  constructor(tenant: Tenant, counts: { messages: number }) {
    this.name = tenant.name;
    this.wire = tenant.wire;
    this.#tenant = tenant;
    this.#counts = counts;
  }

  get deadline(): Instant {
    return this.#tenant.deadline;
  }

  handle(input: TenantInput, now: Instant, rng: Rng, effects: TenantEffects): void {
    if (input.type === "message" && input.carrier === "link") this.#counts.messages++;
    this.#tenant.handle(input, now, rng, effects);
  }

  handleSession(...args: Parameters<NonNullable<Tenant["handleSession"]>>): void {
    this.#tenant.handleSession?.(...args);
  }
}

function resolveSettings(options: BroadcastSimulation): Settings {
  if (typeof options !== "object" || options === null) {
    throw optionError(
      "options",
      `an object such as { topology: 100, protocol: ${FACTORY} }`,
      options,
    );
  }
  const { seed = 1, protocol, links = false, network = {}, partitions = [], origin = 0 } = options;
  const {
    payload = Uint8Array.of(1),
    roundMs = 200,
    rounds,
    maxRounds = 100,
    warmUp = 0,
  } = options;
  const given = { seed, protocol, links, network, partitions, origin, payload, roundMs, warmUp };
  checkNames(options, { ...given, topology: options.topology, rounds, maxRounds });
  const nodes = checkTopology(options.topology, links);
  const graph = typeof options.topology === "number" ? undefined : options.topology;
  const last = nodes - 1;
  if (!isBytes(payload)) throw optionError("payload", "a Uint8Array", payload);
  if (!(roundMs > 0 && roundMs < Infinity))
    throw optionError("roundMs", "a positive time", roundMs);
  checkInteger("origin", origin, 0, last);
  checkInteger("warmUp", warmUp, 0, MAX_WARM_UP);
  checkInteger(rounds === undefined ? "maxRounds" : "rounds", rounds ?? maxRounds, 0, MAX_ROUNDS);
  for (const partition of partitions) {
    const { groups, fromRound = 0, untilRound = MAX_ROUNDS } = partition;
    checkNames(partition, { groups, fromRound, untilRound }, "partitions");
    if (!Array.isArray(groups) || groups.length < 2)
      throw optionError("groups", "two or more lists of node indexes", groups);
    for (const index of groups.flat()) checkInteger("groups", index, 0, last);
    if (new Set(groups.flat()).size < groups.flat().length)
      throw optionError("groups", "lists that name each node at most once", groups);
    checkInteger("fromRound", fromRound, 0, MAX_ROUNDS - 1);
    checkInteger("untilRound", untilRound, fromRound + 1, MAX_ROUNDS);
  }
  return { ...given, nodes, graph, maxRounds: rounds ?? maxRounds };
}

/** Returns the number of nodes. */
function checkTopology(topology: Graph | number, links: boolean): number {
  if (typeof topology !== "number") return checkGraph(topology);
  if (topology > MAX_COMPLETE_NODES) {
    const rule = `at most ${MAX_COMPLETE_NODES} nodes; use a Crowd for more`;
    throw optionError("topology", rule, topology);
  }
  checkInteger("topology", topology, 1, MAX_COMPLETE_NODES);
  if (!links || topology <= MAX_LINKED_NODES) return topology;
  const rule = `at most ${MAX_LINKED_NODES} nodes, because links connect every pair; omit links, or pass a sparse graph such as smallWorld()`;
  throw optionError("topology", rule, topology);
}

/** Returns the function that starts and heals partitions after a round. */
function partitioner(world: World, partitions: Settings["partitions"]): (round: number) => void {
  const heals: (() => void)[] = [];
  return (round) => {
    for (const [at, { groups, fromRound = 0 }] of partitions.entries()) {
      if (round !== fromRound) continue;
      heals[at] = world.links.separate(groups.map((group) => group.map(nameOf)));
    }
    // Heal last, because a healed link releases its waiting data immediately.
    for (const [at, { untilRound }] of partitions.entries()) {
      if (round === untilRound) heals[at]?.();
    }
  };
}

function totalDrops(world: World): Record<string, number> {
  const drops: Record<string, number> = {};
  for (const name of world.names) {
    for (const [reason, count] of Object.entries(world.stats(name).drops)) {
      drops[reason] = (drops[reason] ?? 0) + count;
    }
  }
  return drops;
}

/** Returns how much each counter has grown. */
function since<T extends Record<keyof T, number>>(counts: T, earlier: Partial<T> = {}): T {
  const grown = { ...counts };
  for (const name of Object.keys(grown) as (keyof T)[]) {
    (grown[name] as number) -= earlier[name] ?? 0;
  }
  return grown;
}
