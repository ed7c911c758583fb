/**
 * A virtual cluster with hosts, a network and a clock. A seed determines every random decision.
 *
 *     const world = new World({ seed: 7, network: { latencyMs: [1, 10], loss: 0.05 } });
 *     world.add("a", { tenants: (context) => [ … ] });
 *     world.command("a", "membership", { … });
 *     world.run(1500);
 *     world.events        the events of the nodes, with their times
 *
 * A world works with any tenants. The same seed and the same calls produce the same events in every
 * JavaScript engine. A step is one input of a machine: a datagram, an input of a stream, an expired
 * deadline, or a command.
 * @module
 */
import { tenantNamed } from "../../../hearsay/src/runtime/options/own-tenants.ts";
import type {
  CommandOf,
  EventOf,
  NameArgument,
  TenantNamed,
} from "../../../hearsay/src/runtime/driver/protocol-types.ts";
import {
  crc32,
  matchingStreams,
  PlainEnvelope,
  StreamEnvelope,
} from "../../../hearsay/src/core/codec/index.ts";
import { PeerTable } from "../../../hearsay/src/core/composition/index.ts";
import type { NodeMachine, NodeStats } from "../../../hearsay/src/core/composition/index.ts";
import type { RecentTroubles } from "../../../hearsay/src/runtime/driver/recent-troubles.ts";
import { later, NEVER, optionError, parseAddress } from "../../../hearsay/src/core/kernel/index.ts";
import type {
  Address,
  Command,
  Instant,
  Saved,
  Tenant,
} from "../../../hearsay/src/core/kernel/index.ts";
import type { NetworkCounts } from "../network/network-counts.ts";
import type { Network } from "../network/network.ts";
import { way } from "../network/place.ts";
import { rngOfSeed } from "../time/seed.ts";
import type { Timeline } from "../time/timeline.ts";
import { Fleet, unknownNameError } from "./fleet.ts";
import { HostedMachine } from "./hosted-machine.ts";
import type { MachineSurroundings } from "./hosted-machine.ts";
import type { NodeCounts } from "./node-counts.ts";
import type { HostCounts, Memory, NodeEnvelopes, NodeSpec } from "./node-spec.ts";
import { Trace } from "./trace.ts";
import type { PauseOptions } from "./pause-options.ts";
import type { WorldLinks } from "./world-links.ts";
import type { WorldEvent, WorldOptions } from "./world-options.ts";
import { checkLiteral } from "../option-tables.ts";
import { warnOnce } from "./warnings.ts";
import { NODE_SPEC_OPTIONS } from "./node-spec.ts";
import { WORLD_OPTIONS } from "./world-options.ts";

/** Counters of one node since its last start. */
export interface WorldNodeStats extends NodeStats, HostCounts {}

/**
 * Runs protocols deterministically on virtual hosts. Pass the types of the protocols, as in
 * `new World<RumorMongering>(…)`, so that the compiler checks commands and narrows events.
 */
export class World<T extends Tenant = Tenant> {
  /** The events that nodes have reported, oldest first. */
  readonly events: WorldEvent<EventOf<T>>[] = [];
  readonly network: Network;
  /** Injects network faults between named nodes. */
  readonly links: WorldLinks;
  readonly #fleet: Fleet;
  readonly #timeline: Timeline;
  readonly #nodes = new Map<string, HostedMachine>();
  readonly #surroundings: MachineSurroundings;
  #peers: PeerTable | undefined;
  #steps = 0;

  /** @throws HearsayError `ERR_OPTION` */
  constructor(options: WorldOptions<T>) {
    WORLD_OPTIONS.resolve(options);
    const { seed, network, wire, epochSeconds, keepEvents = true, onEvent, onStep } = options;
    const originMs = epochSeconds === undefined ? undefined : 1000 * epochSeconds;
    const fleet = new Fleet({ rng: rngOfSeed(seed), network, wire, originMs });
    this.#fleet = fleet;
    this.#timeline = fleet.timeline;
    this.network = fleet.network;
    this.links = fleet.links;
    this.#peers = options.peers === "each" ? undefined : new PeerTable();
    this.#surroundings = {
      fleet,
      envelopes: (node) => {
        const { packets, streams } = options.envelopes?.(node) ?? plainEnvelopes();
        return { packets, streams: matchingStreams(packets, streams, warnOnce) };
      },

      peers: () => this.#peers ?? new PeerTable(),

      trace: options.trace === undefined ? undefined : new Trace(options.trace, { seed }),
      ownPeers: this.#peers === undefined,
      stepped: (node, input) => {
        this.#steps++;
        onStep?.(node, input);
      },
      sent: options.onSend,
      record: (node, event) => {
        const entry = { at: this.now, node, event: event as EventOf<T> };
        if (keepEvents) this.events.push(entry);
        onEvent?.(entry);
      },
    };
  }

  /** The virtual milliseconds since the world was created. */
  get now(): Instant {
    return this.#timeline.now;
  }

  /** The number of inputs that all nodes have handled. */
  get steps(): number {
    return this.#steps;
  }

  /**
   * The number of inputs that a node has handled, across restarts. The node's state changes only
   * when this number changes.
   */
  inputsOf(name: string): number {
    return this.#node(name).inputs;
  }

  /** The names of all nodes, in the order in which they were added. */
  get names(): readonly string[] {
    return this.#fleet.names;
  }

  /** Adds a node and starts it. */
  add(name: string, spec: NodeSpec): void {
    checkLiteral(NODE_SPEC_OPTIONS, spec);
    if (this.#nodes.has(name)) throw optionError("name", "a name that no other node has", name);
    const address = spec.address ?? this.#fleet.nextAddress;
    this.#fleet.claim(address);
    const node = new HostedMachine(this.#fleet.add(name, address), spec, this.#surroundings);
    this.#nodes.set(name, node);
    node.start();
  }

  /**
   * Sends a command to one of a node's protocols.
   * @throws HearsayError `ERR_STATE` if the node is down
   */
  command<Name extends string>(
    name: string,
    tenant: NameArgument<T, Name>,
    command: CommandOf<T, Name>,
  ): void;
  command(name: string, tenant: string, command: Command): void {
    this.#node(name).command(tenant, command);
  }

  /**
   * Returns a protocol of a node's latest process, so that you can read its state.
   * @throws HearsayError `ERR_OPTION` for an unknown node or protocol
   */
  tenant<Name extends string>(name: string, tenant: NameArgument<T, Name>): TenantNamed<T, Name>;
  tenant(name: string, tenant: string): unknown {
    return tenantNamed(this.#node(name).tenants, tenant);
  }

  /** Kills a node's process, as `kill -9` does. Its idle streams end with a FIN. */
  crash(name: string): void {
    this.#node(name).kill();
  }

  /**
   * Kills a node's process and removes its address, as the end of a container does. Dials are
   * refused for `refusedMs`, by default 50. Then nothing answers, until a node starts there again.
   */
  vanish(name: string, refusedMs?: number): void {
    checkTime(refusedMs ?? 0);
    this.crash(name);
    this.#fleet.get(name).vanish(refusedMs);
  }

  /**
   * Restarts a TCP proxy in front of a node. Both ends of each of the node's streams get a FIN, and
   * dials to and from the node are refused for `downMs`. Datagrams pass.
   */
  restartProxy(name: string, downMs: number): void {
    checkTime(downMs);
    this.#fleet.get(name).restartProxy(downMs);
  }

  /**
   * Restarts a crashed node as a new process, at a new address if one is given. `memory` selects
   * what the application finds on its disk: `"none"`, `"whole"`, `"old"` or `"torn"`.
   * @throws HearsayError `ERR_STATE` if the node is running, or if `memory` is given but the node
   *   stores nothing; `ERR_ADDRESS_IN_USE`
   */
  restart(name: string, address?: Address, memory: Memory = "none"): void {
    this.#node(name).start(address, memory);
  }

  /**
   * Saves every running node, and continues with restored copies. The run must not change as a
   * result, so use this method to test `save` and `restore` of your own protocols.
   * @param through transforms the saved data, for example by writing and reading a file @default
   *   no transformation
   * @throws HearsayError `ERR_STATE` if a protocol cannot be saved
   */
  renew(through: <T extends Saved>(saved: T) => T = (saved) => saved): void {
    const shared = this.#peers === undefined ? undefined : new PeerTable();
    const tables = new Map<PeerTable, PeerTable>();
    const running = [...this.#nodes.values()].filter(({ host }) => host.alive);
    const restores = running.map((node) => {
      const peers = shared ?? new PeerTable();
      tables.set(node.peers as PeerTable, peers);
      return node.renew(peers, through);
    });
    for (const [old, fresh] of tables) fresh.restore(through(old.save()));
    for (const restore of restores) restore();
    this.#fleet.counts.renewed += running.length;
    this.#peers = shared;
  }

  /** The time on a node's wall clock, in milliseconds since 1970. It is never negative. */
  wallMsOf(name: string): number {
    return Math.max(0, this.#fleet.epochMs() + this.#fleet.get(name).clock.wallMs);
  }

  /**
   * Moves a node's wall clock. The application sees the change immediately, and the node's state
   * machine sees it at the next start.
   */
  jumpClock(name: string, ms: number): void {
    if (!Number.isFinite(ms)) throw optionError("ms", "a time", ms);
    this.#fleet.get(name).clock.jump(ms);
    this.#fleet.counts.jumps++;
  }

  /**
   * Makes a node's monotonic clock run fast by a fraction of up to 0.5, or slow if the fraction is
   * negative.
   */
  drift(name: string, share: number): void {
    this.#fleet.get(name).drift(share);
  }

  /**
   * Makes other nodes see a node at a different address, as behind NAT. The node is then reachable
   * at both addresses. Omit the address to remove the NAT.
   * @throws HearsayError `ERR_ADDRESS_IN_USE`
   */
  rewrite(name: string, seenAs?: Address): void {
    this.#fleet.rewrite(this.#fleet.get(name), seenAs);
  }

  /** Returns an external address for a node: 203.0.113.1:7946 and so on. */
  outsideOf(name: string): Address {
    const { index } = this.#fleet.get(name);
    return parseAddress(`203.0.${113 + Math.floor(index / 254)}.${1 + (index % 254)}:7946`);
  }

  /** The address at which other nodes see a node. */
  seenAs(name: string): Address {
    return this.#fleet.get(name).seenAs;
  }

  /** Sets the wall clock of the world to `seconds` since 1970. Nodes read it when they start. */
  setEpoch(seconds: number): void {
    this.#fleet.originMs = 1000 * (seconds - Math.floor(this.now / 1000));
  }

  /** Calls `act` after `ms`. With 0, calls it after the current event. */
  after(ms: number, act: () => void): void {
    this.#timeline.schedule(later(this.now, ms), { due: act });
  }

  /**
   * Pauses a node's process, as SIGSTOP does, for `forMs` or until `resume`. Inputs are queued
   * until the socket's buffer is full.
   */
  pause(name: string, forMs?: number, options?: PauseOptions): void {
    const node = this.#node(name);
    const { host } = node;
    checkTime(forMs ?? 0);
    node.pause(options);
    if (forMs === undefined) return;
    const { pauses } = host;
    this.after(forMs, () => {
      if (host.pauses === pauses) host.resume();
    });
  }

  /**
   * Resumes a paused process, as SIGCONT does. The process handles its queued inputs first, and
   * then its overdue timer.
   */
  resume(name: string): void {
    this.#node(name).resume();
  }

  /**
   * Makes a node take `ms` to handle each input, as on an overloaded machine. 0 restores the normal
   * speed.
   */
  slow(name: string, ms: number): void {
    if (!(ms >= 0 && ms < Infinity)) throw optionError("ms", "a time of 0 or more", ms);
    this.#fleet.get(name).loop.slow(ms);
  }

  /**
   * Blocks a node's event loop for `forMs` in every `everyMs`, by default half of the time. 0
   * clears the fault.
   */
  stall(name: string, forMs: number, everyMs?: number): void {
    this.#fleet.get(name).stall(forMs, everyMs);
  }

  /** The same as `links.partition`. */
  partition(groups: readonly (readonly string[])[]): void {
    this.links.partition(groups);
  }

  /** Cuts the link from `from` to `to`, in that direction only. */
  cut(from: string, to: string): void {
    this.links.cut(way([from], [to]));
  }

  /** The same as `links.repair`. */
  repair(): void {
    this.links.repair();
  }

  /** Clears all network and node faults, but does not restart crashed nodes. */
  calm(): void {
    this.#fleet.calm();
  }

  /** Delivers bytes to a node as one datagram that claims to come from `from`. */
  inject(from: Address, to: string, bytes: Uint8Array): void {
    this.#fleet.udp.inject(from, this.#fleet.get(to).address, bytes);
  }

  /** Runs the next event. Returns false if there is no event. */
  step(): boolean {
    return this.#timeline.step();
  }

  /** Advances virtual time by `ms`. */
  run(ms: number): void {
    checkTime(ms);
    this.#timeline.run(later(this.now, ms));
  }

  /**
   * Advances virtual time until `predicate` returns true, or for at most `maxMs`. The predicate is
   * checked after every event.
   */
  runUntil(predicate: () => boolean, maxMs: number): boolean {
    checkTime(maxMs);
    const end = later(this.now, maxMs);
    if (predicate()) return true;
    while (this.#timeline.nextAt <= end && this.#timeline.nextAt < NEVER) {
      this.#timeline.step();
      if (predicate()) return true;
    }
    this.#timeline.advanceTo(end);
    return false;
  }

  /** Whether the node's process is running. A paused process counts as running. */
  isAlive(name: string): boolean {
    return this.#fleet.get(name).alive;
  }

  /** Whether a node is paused. */
  isPaused(name: string): boolean {
    return this.#fleet.get(name).loop.isPaused;
  }

  /** The current address of a node, or its last address if the node is down. */
  addressOf(name: string): Address {
    return this.#fleet.get(name).address;
  }

  /**
   * The state machine of a node.
   * @throws HearsayError `ERR_STATE` if the node is down
   */
  machine(name: string): NodeMachine {
    return this.#node(name).machine;
  }

  /** The senders that a node has rejected recently, and the node's pauses. */
  troubles(name: string): RecentTroubles {
    return this.#node(name).troubles;
  }

  /** The value of a node's monotonic clock. */
  clockOf(name: string): Instant {
    return this.#fleet.get(name).now;
  }

  /** Counters of a node. @throws HearsayError `ERR_STATE` if the node is down */
  stats(name: string): WorldNodeStats {
    const { machine, counts } = this.#node(name);
    return { ...machine.stats(), ...counts };
  }

  /** Counters of the network since the world began. */
  get counts(): NetworkCounts {
    return this.network.counts;
  }

  /** Counters of node faults since the world began. */
  get nodeCounts(): NodeCounts {
    return { ...this.#fleet.counts };
  }

  #node(name: string): HostedMachine {
    const node = this.#nodes.get(name);
    if (node === undefined) throw unknownNameError(name);
    return node;
  }
}

function checkTime(ms: number): void {
  if (!(ms >= 0)) throw optionError("ms", "a time of 0 or more", ms);
}

/** This envelope is stateless, so all nodes share one instance. */
const PLAIN_PACKETS = /* @__PURE__ */ new PlainEnvelope(crc32);

function plainEnvelopes(): NodeEnvelopes {
  return { packets: PLAIN_PACKETS, streams: new StreamEnvelope() };
}
