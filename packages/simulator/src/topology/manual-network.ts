/**
 * Runs a protocol step by step. The caller acts as the network, and decides which effects take
 * place.
 * @module
 */
import type { CommandOf, EventOf } from "../../../hearsay/src/runtime/driver/protocol-types.ts";
import { PeerTable } from "../../../hearsay/src/core/composition/index.ts";
import {
  checkInteger,
  checkNames,
  HearsayError,
  instant,
  NEVER,
  NO_PEER,
  optionError,
  RecordedEffects,
  RELEASE,
} from "../../../hearsay/src/core/kernel/index.ts";
import type {
  Command,
  Instant,
  Message,
  NodeEvent,
  PeerId,
  Rng,
  Tenant,
  TenantEffect,
  TenantInput,
  TenantWire,
} from "../../../hearsay/src/core/kernel/index.ts";
import { addressOfIndex } from "../network/address-book.ts";
import type { Graph } from "../research/overlay/index.ts";
import { rngOfSeed } from "../time/seed.ts";
import { unknownNameError } from "../world/fleet.ts";
import { channelsOf, checkGraph, makeProtocol, OVERLAY, topologyContexts } from "./topology.ts";
import type { TopologyContext } from "./topology.ts";

/** Options of `ManualNetwork`. */
export interface ManualNetworkOptions<T extends Tenant = Tenant> {
  /** The names of the nodes. */
  readonly nodes: readonly string[];
  /** Creates the protocol of a node. */
  readonly protocol: (context: TopologyContext) => T;
  /** The neighbours of each node, as indexes into `nodes`. @default all other nodes */
  readonly topology?: Graph;
  /** The random seed, a whole number in `0..2**32-1`. @default 1 */
  readonly seed?: number;
}

/** An effect of the protocol `T`, with the names of its node and of the peer that it concerns. */
export type ManualEffect<T extends Tenant = Tenant> = (
  | Exclude<TenantEffect<T["wire"] extends TenantWire<infer M> ? M : Message>, { type: "notify" }>
  | { readonly type: "notify"; readonly event: EventOf<T> }
) & { readonly node: string; readonly to: string | undefined };

/** The maximum number of nodes in the complete graph of a `ManualNetwork`, which announces every link. */
const MAX_COMPLETE_NODES = 5000;

interface ManualNode {
  readonly peer: PeerId;
  readonly protocol: Tenant;
  readonly events: NodeEvent[];
}

/**
 * A set of nodes without I/O or timers. Each call returns the effects that it caused, and a message
 * arrives only when you pass its effect to `deliver`.
 */
export class ManualNetwork<T extends Tenant = Tenant> {
  /** The effects that the nodes caused when they started and learnt their neighbours. */
  readonly initialEffects: readonly ManualEffect<T>[];
  readonly #peers = new PeerTable();
  readonly #nodes = new Map<string, ManualNode>();
  readonly #rng: Rng;
  #now = instant(0);

  /** @throws HearsayError `ERR_OPTION` */
  constructor(options: ManualNetworkOptions<T>) {
    const { nodes, protocol, topology, seed = 1 } = options;
    checkNames(options, { nodes, protocol, topology, seed });
    if (!Array.isArray(nodes) || nodes.length === 0 || new Set(nodes).size < nodes.length) {
      throw optionError("nodes", "a list of distinct names", nodes);
    }
    if (topology === undefined) checkInteger("nodes.length", nodes.length, 1, MAX_COMPLETE_NODES);
    else if (checkGraph(topology) !== nodes.length)
      throw optionError("topology", `a graph of ${nodes.length} nodes`, topology.length);
    this.#rng = rngOfSeed(seed);
    const ids = nodes.map((name, index) => this.#peers.intern(name, addressOfIndex(index)));
    const contextOf = topologyContexts(topology, this.#peers, ids);
    const contexts = ids.map((peer, index) => {
      const context = contextOf(index);
      const node = { peer, protocol: makeProtocol(protocol, context), events: [] };
      this.#nodes.set(context.name, node);
      this.#peers.setChannels(peer, channelsOf(node.protocol));
      this.#peers.setRelease(peer, RELEASE);
      return context;
    });
    this.initialEffects = contexts.flatMap((context) => this.#start(context));
  }

  /** The time in milliseconds, which only `tick` advances. */
  get now(): Instant {
    return this.#now;
  }

  /** The protocol of a node. */
  protocol(node: string): T {
    return this.#node(node).protocol as T;
  }

  /** The events that a node has emitted, oldest first. */
  events(node: string): EventOf<T>[] {
    return [...this.#node(node).events] as EventOf<T>[];
  }

  /** Gives a command to a node, and returns the effects. */
  command(node: string, command: CommandOf<T>): ManualEffect<T>[] {
    return this.#handle(node, { type: "command", command: command as Command });
  }

  /** Advances the time to the node's next timer, if it has a timer, and returns the effects. */
  tick(node: string): ManualEffect<T>[] {
    const { deadline } = this.#node(node).protocol;
    if (deadline === NEVER) return [];
    if (deadline > this.#now) this.#now = deadline;
    return this.#handle(node, { type: "timeout" });
  }

  /**
   * Carries out these effects, and returns the effects that they cause. Omit an effect to lose its
   * message, or repeat an effect to duplicate its message.
   * @throws HearsayError `ERR_STATE` for effects of exchanges, sessions and piggybacked gossip
   */
  deliver(effects: readonly ManualEffect<T>[]): ManualEffect<T>[] {
    return effects.flatMap((effect) => this.#carryOut(effect as ManualEffect));
  }

  #start({ name, neighbours }: TopologyContext): ManualEffect<T>[] {
    const inputs: TenantInput[] = [{ type: "start", channels: channelsOf(this.protocol(name)) }];
    for (const peer of neighbours) {
      inputs.push({ type: "signal", signal: { type: "neighbourUp", peer, overlay: OVERLAY } });
    }
    return inputs.flatMap((input) => this.#handle(name, input));
  }

  #carryOut(effect: ManualEffect): ManualEffect<T>[] {
    switch (effect.type) {
      case "send":
      case "sendTo":
        return [effect.message, effect.second].flatMap((message) => this.#receive(effect, message));
      case "sendLinked":
        return this.#receive(effect, effect.message);
      case "link":
        return this.#handle(effect.node, { type: "linkUp", peer: effect.peer });
      case "awaitLink":
        return this.#handle(effect.node, { type: "linkFree", peer: effect.peer });
      case "unlink":
      case "signal":
      case "notify":
      case "drop":
        return [];
      default:
        throw new HearsayError(
          "ERR_STATE",
          `a ManualNetwork cannot carry out the effect "${effect.type}"; run this protocol in a World`,
        );
    }
  }

  #receive({ type, node, to }: ManualEffect, message: Message | undefined): ManualEffect<T>[] {
    if (to === undefined || message === undefined) return [];
    const { peer } = this.#node(node);
    const from = this.#peers.addressOf(peer);
    const carrier = type === "sendLinked" ? "link" : "datagram";
    return this.#handle(to, { type: "message", message, peer, from, carrier });
  }

  #handle(node: string, input: TenantInput): ManualEffect<T>[] {
    const { protocol, events } = this.#node(node);
    const recorded = new RecordedEffects();
    protocol.handle(input, this.#now, this.#rng, recorded);
    const effects: ManualEffect[] = [];
    for (const effect of recorded.take()) {
      if (effect.type === "notify") events.push(effect.event);
      const peer = this.#peerOf(effect);
      const to = peer === NO_PEER ? undefined : this.#peers.nameOf(peer);
      effects.push({ ...effect, node, to } as ManualEffect);
    }
    return effects as ManualEffect<T>[];
  }

  #peerOf(effect: TenantEffect): PeerId {
    if (effect.type === "sendTo") return this.#peers.at(effect.address);
    if (effect.type === "dial") return this.#peers.at(effect.to);
    return "peer" in effect ? effect.peer : NO_PEER;
  }

  #node(name: string): ManualNode {
    const node = this.#nodes.get(name);
    if (node === undefined) throw unknownNameError(name);
    return node;
  }
}
