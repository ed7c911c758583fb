/**
 * A virtual cluster: hosts, a network and a clock. Everything follows from a seed.
 *
 *     const world = new World({ seed: 7, network: { latencyMs: [1, 10], loss: 0.05 } });
 *     world.add("a", { tenants: (context) => [ … ] });
 *     world.command("a", "membership", { … });
 *     world.run(1500);
 *     world.events        the events of the nodes, with times
 *
 * A world works with any tenants. The same seed and the same calls give the same events, in every
 * engine. A step is one input of a machine: a datagram, an input of a stream, a due deadline, a
 * command.
 * @module
 */
import { crc32, PlainEnvelope, StreamEnvelope } from "../../codec/index.ts";
import { PeerTable } from "../../composition/index.ts";
import type { NodeMachine, NodeStats } from "../../composition/index.ts";
import type { RecentTroubles } from "../../diagnosis/index.ts";
import { later, NEVER, optionError, parseAddress, Sfc32 } from "../../kernel/index.ts";
import type { Address, Command, Instant, Saved } from "../../kernel/index.ts";
import { addressOfIndex } from "../network/address-book.ts";
import { Hosts } from "./hosts.ts";
import type { NetworkCounts } from "../network/network-counts.ts";
import { Network } from "../network/network.ts";
import { FirstNodeCounts } from "./node-counts.ts";
import type { NodeCounts } from "./node-counts.ts";
import type { HostSurroundings } from "./host-surroundings.ts";
import type { HostCounts, Memory, NodeEnvelopes, NodeSpec } from "./node-spec.ts";
import { Trace } from "./trace.ts";
import { VirtualTcp } from "../network/tcp.ts";
import { Timeline } from "../time/timeline.ts";
import { VirtualUdp } from "../network/udp.ts";
import { VirtualHost } from "./virtual-host.ts";
import { WorldLinks } from "./world-links.ts";
import type { WorldEvent, WorldOptions } from "./world-options.ts";
import { way } from "../network/place.ts";

/** Counters of one node since its last start. */
export interface WorldNodeStats extends NodeStats, HostCounts {}

/** How fast or slow the clock of a node can be. */
const MAX_DRIFT = 0.5;
const FIRST_EPOCH_SECONDS = 1_700_000_000;

export class World {
  /** The events that nodes have reported, oldest first. */
  readonly events: WorldEvent[] = [];
  readonly network: Network;
  /** Faults of the network, by the names of nodes. */
  readonly links: WorldLinks;
  readonly #timeline = new Timeline();
  readonly #root: Sfc32;
  readonly #udp: VirtualUdp;
  readonly #tcp: VirtualTcp;
  #peers: PeerTable | undefined;
  #epochSeconds: number;
  readonly #surroundings: HostSurroundings;
  readonly #keepsEvents: boolean;
  readonly #onEvent: ((event: WorldEvent) => void) | undefined;
  readonly #onStep: WorldOptions["onStep"];
  readonly #nodeCounts = new FirstNodeCounts();
  readonly #hosts = new Hosts(this.#nodeCounts);
  #steps = 0;

  /** @throws HearsayError `ERR_OPTION` */
  constructor(options: WorldOptions) {
    const { seed } = options;
    if (!Number.isInteger(seed) || seed < 0 || seed > 0xffff_ffff) {
      throw optionError("seed", "a whole number in 0..2**32-1", seed);
    }
    this.#root = new Sfc32(seed);
    this.network = new Network(this.#root.fork(), options.network, this.#timeline);
    const hostAt = (address: Address): VirtualHost | undefined => this.#hosts.at(address);
    this.#udp = new VirtualUdp(this.#timeline, this.network, hostAt, options.wire ?? "bytes");
    this.#tcp = new VirtualTcp(this.#timeline, this.network, hostAt);
    this.links = new WorldLinks(this.network, {
      indexOf: (name) => this.#hosts.get(name).index,
      after: (ms, act) => this.after(ms, act),
      freed: () => {
        this.#tcp.flush();
        this.#udp.flush();
      },
    });
    this.#peers = options.peers === "each" ? undefined : new PeerTable();
    this.#onEvent = options.onEvent;
    this.#onStep = options.onStep;
    this.#keepsEvents = options.keepEvents ?? true;
    this.#epochSeconds = options.epochSeconds ?? FIRST_EPOCH_SECONDS;
    this.#surroundings = {
      timeline: this.#timeline,
      udp: this.#udp,
      tcp: this.#tcp,
      envelopes: options.envelopes ?? plainEnvelopes,
      nodeCounts: this.#nodeCounts,
      peers: () => this.#peers ?? new PeerTable(),
      epochMs: () => 1000 * this.#epochSeconds + this.now,
      trace: options.trace === undefined ? undefined : new Trace(options.trace, { seed }),
      ownPeers: this.#peers === undefined,
      stepped: (node, input) => {
        this.#steps++;
        this.#onStep?.(node, input);
      },
      sent: options.onSend,
      record: (node, event) => this.#record({ at: this.now, node, event }),
    };
  }

  /** Virtual ms since the world began. */
  get now(): Instant {
    return this.#timeline.now;
  }

  /** Number of inputs of all machines. */
  get steps(): number {
    return this.#steps;
  }

  /**
   * Number of inputs of a node, over all its runs. While it stays the same, nothing in the node has
   * changed.
   */
  inputsOf(name: string): number {
    return this.#hosts.get(name).inputs;
  }

  /** Names of all nodes, in the order in which they were added. */
  get names(): readonly string[] {
    return this.#hosts.names;
  }

  /** Adds a node and starts it. */
  add(name: string, spec: NodeSpec): void {
    if (this.#hosts.has(name)) throw optionError("name", "a name that no other node has", name);
    const index = this.#hosts.size;
    const address = spec.address ?? addressOfIndex(index);
    this.#hosts.claim(address);
    const rng = this.#root.fork();
    const host = new VirtualHost(name, index, address, spec, rng, this.#surroundings);
    this.#hosts.enter(host);
    host.start(address);
  }

  /**
   * Sends a command to a tenant of a node. @throws HearsayError `ERR_STATE` if the node is down
   */
  command(name: string, tenant: string, command: Command): void {
    this.#hosts.get(name).command(tenant, command);
  }

  /** Ends a node's process as `kill -9` does. Its streams are reset. */
  crash(name: string): void {
    this.#hosts.get(name).kill();
  }

  /**
   * Starts a crashed node again, as a new process, at another address if one is given. `memory`
   * says what its application finds on its disk: `"none"`, `"whole"`, `"old"` or `"torn"`.
   * @throws HearsayError `ERR_STATE` if it runs, or stores nothing; `ERR_ADDRESS_IN_USE`
   */
  restart(name: string, address?: Address, memory: Memory = "none"): void {
    const host = this.#hosts.get(name);
    const home = address ?? host.address;
    host.checkStart(memory);
    this.#hosts.move(host, home);
    host.start(home, memory);
  }

  /**
   * Saves every running node and continues with restored ones. This must change nothing: use it to
   * test `save` and `restore` of your own tenants.
   * @param through changes the data on the way, such as through a file @default nothing
   * @throws HearsayError `ERR_STATE` if a tenant cannot be saved
   */
  renew(through: <T extends Saved>(saved: T) => T = (saved) => saved): void {
    const shared = this.#peers === undefined ? undefined : new PeerTable();
    this.#hosts.renew(through, shared);
    this.#peers = shared;
  }

  /** What the wall clock of a node shows, in ms since 1970; never less than 0. */
  wallMsOf(name: string): number {
    return Math.max(0, 1000 * this.#epochSeconds + this.now + this.#hosts.get(name).clock.wallMs);
  }

  /**
   * Moves the wall clock of a node. Its application sees that at once, its machine at the next
   * start.
   */
  jumpClock(name: string, ms: number): void {
    if (!Number.isFinite(ms)) throw optionError("ms", "a time", ms);
    this.#hosts.get(name).clock.jump(ms);
    this.#nodeCounts.jumps++;
  }

  /** Makes a node's monotonic clock fast by a share of up to 0.5, or slow if it is negative. */
  drift(name: string, share: number): void {
    if (!(Math.abs(share) <= MAX_DRIFT)) throw optionError("share", "-0.5..0.5", share);
    this.#hosts.get(name).drift(share);
    if (share !== 0) this.#nodeCounts.drifts++;
  }

  /**
   * Makes others see a node at another address, as behind NAT. It is then reachable at both.
   * Without an address, this ends.
   * @throws HearsayError `ERR_ADDRESS_IN_USE`
   */
  rewrite(name: string, seenAs?: Address): void {
    this.#hosts.rewrite(this.#hosts.get(name), seenAs);
  }

  /** An outside address for a node: 203.0.113.1:7946 and so on. */
  outsideOf(name: string): Address {
    const { index } = this.#hosts.get(name);
    return parseAddress(`203.0.${113 + Math.floor(index / 254)}.${1 + (index % 254)}:7946`);
  }

  /** The address at which others see a node. */
  seenAs(name: string): Address {
    return this.#hosts.get(name).seenAs;
  }

  /** Sets the wall clock of the world to `seconds` since 1970. Nodes read it when they start. */
  setEpoch(seconds: number): void {
    this.#epochSeconds = seconds - Math.floor(this.now / 1000);
  }

  /** Calls `act` in `ms`; with 0, after the present event. */
  after(ms: number, act: () => void): void {
    this.#timeline.schedule(later(this.now, ms), { due: act });
  }

  /**
   * Stops a node's process as SIGSTOP does, until `resume` or for `forMs`. Inputs wait, as far as
   * the socket's buffer has room.
   */
  pause(name: string, forMs?: number): void {
    const host = this.#hosts.get(name);
    if (forMs !== undefined && !(forMs >= 0)) throw optionError("ms", "a time of 0 or more", forMs);
    host.pause();
    if (forMs === undefined) return;
    const { pauses } = host;
    this.after(forMs, () => {
      if (host.paused && host.pauses === pauses) host.resume();
    });
  }

  /**
   * Continues a paused process, as SIGCONT does: first the waiting inputs, then the late timer.
   */
  resume(name: string): void {
    this.#hosts.get(name).resume();
  }

  /** Makes each input of a node take `ms`, as on an overloaded machine; 0 ends that. */
  slow(name: string, ms: number): void {
    if (!(ms >= 0 && ms < Infinity)) throw optionError("ms", "a time of 0 or more", ms);
    this.#hosts.get(name).slow(ms);
  }

  /** The same as `links.partition`. */
  partition(groups: readonly (readonly string[])[]): void {
    this.links.partition(groups);
  }

  /** Cuts the way from `from` to `to`, but not back. */
  cut(from: string, to: string): void {
    this.links.cut(way([from], [to]));
  }

  /** The same as `links.repair`. */
  repair(): void {
    this.links.repair();
  }

  /** Ends all faults of the network and the nodes, except for crashes. */
  calm(): void {
    this.links.calm();
    for (const host of this.#hosts.all) {
      if (host.paused) host.resume();
      host.slow(0);
      host.drift(0);
      this.#hosts.rewrite(host);
    }
  }

  /** Delivers bytes to a node as one datagram that claims to come from `from`. */
  inject(from: Address, to: string, bytes: Uint8Array): void {
    this.#udp.inject(from, this.#hosts.get(to).address, bytes);
  }

  /** Runs the next event; false if there is none. */
  step(): boolean {
    return this.#timeline.step();
  }

  /** Lets `ms` of virtual time pass. */
  run(ms: number): void {
    if (!(ms >= 0)) throw optionError("ms", "a time of 0 or more", ms);
    this.#timeline.run(later(this.now, ms));
  }

  /**
   * Lets time pass until `predicate` holds, checked after every event, or until `maxMs` are over.
   */
  runUntil(predicate: () => boolean, maxMs: number): boolean {
    if (!(maxMs >= 0)) throw optionError("ms", "a time of 0 or more", maxMs);
    const end = later(this.now, maxMs);
    if (predicate()) return true;
    while (this.#timeline.nextAt <= end && this.#timeline.nextAt < NEVER) {
      this.#timeline.step();
      if (predicate()) return true;
    }
    this.#timeline.rest(end);
    return false;
  }

  /** Whether the node's process runs. It can be paused. */
  isAlive(name: string): boolean {
    return this.#hosts.get(name).alive;
  }

  /** Whether a node is paused. */
  isPaused(name: string): boolean {
    return this.#hosts.get(name).paused;
  }

  /** The address of a node, or its last one. */
  addressOf(name: string): Address {
    return this.#hosts.get(name).address;
  }

  /** The machine of a node. @throws HearsayError `ERR_STATE` if the node is down */
  machine(name: string): NodeMachine {
    return this.#hosts.get(name).machine;
  }

  /** Senders that a node has refused recently, and its pauses. */
  troubles(name: string): RecentTroubles {
    return this.#hosts.get(name).troubles;
  }

  /** What a node's monotonic clock shows. */
  clockOf(name: string): Instant {
    return this.#hosts.get(name).now;
  }

  /** Counters of a node. @throws HearsayError `ERR_STATE` if the node is down */
  stats(name: string): WorldNodeStats {
    const host = this.#hosts.get(name);
    return { ...host.machine.stats(), ...host.counts };
  }

  /** Counters of the network since the world began. */
  get counts(): NetworkCounts {
    return this.network.counts;
  }

  /** Counters of node faults since the world began. */
  get nodeCounts(): NodeCounts {
    return { ...this.#nodeCounts };
  }

  #record(event: WorldEvent): void {
    if (this.#keepsEvents) this.events.push(event);
    this.#onEvent?.(event);
  }
}

/** It has no state, so one serves all nodes. */
const PLAIN_PACKETS = /* @__PURE__ */ new PlainEnvelope(crc32);

function plainEnvelopes(): NodeEnvelopes {
  return { packets: PLAIN_PACKETS, streams: new StreamEnvelope() };
}
