/**
 * A cluster whose nodes only exchange heartbeats, to measure a failure detector without SWIM.
 *
 *     Roster               lists all nodes as members, and never reports one as dead
 *     HeartbeatDetection   detects dead nodes
 *
 * Heartbeats go to random nodes, including dead ones, because nothing but the detector knows which
 * nodes are dead. Crashed and impaired nodes are therefore detected by heartbeats alone, and only
 * the detector's traffic is counted.
 * @module
 */
import { channelBit, HEARTBEAT_CHANNEL, Roster } from "hearsay/internal";
import { HeartbeatDetection } from "hearsay/detection";
import type { DetectionOptions, JudgementEvent } from "hearsay";
import { parseAddress, Sfc32 } from "hearsay/kernel";
import type { Address, Tenant } from "hearsay/kernel";
import { World } from "hearsay/sim";
import type { NodeContext, WorldEvent } from "hearsay/sim";
import { CommandError } from "@hearsay/terminal";
import type { DetectorVerdict, ClusterVerdict, WatchedCluster } from "../watched-cluster.ts";

export interface DetectorClusterOptions {
  readonly seed: number;
  readonly n: number;
  /**
   * The probability that a datagram is lost. Loss begins once every node has received heartbeats
   * from all other nodes.
   */
  readonly loss: number;
  readonly latencyMs: readonly [least: number, most: number];
  readonly detection: DetectionOptions;
}

const VERDICT_TYPES: Readonly<Record<JudgementEvent["state"], DetectorVerdict["type"]>> = {
  suspected: "suspect",
  failed: "fail",
  alive: "alive",
};
/**
 * The maximum time, in milliseconds, for a simulated detector cluster to form. A run that takes
 * longer fails. The limit exists only so that a broken run ends.
 */
const MAX_FORMING_MS = 300_000;
/**
 * The time that the detectors get to learn the typical heartbeat intervals. It spans many
 * heartbeats.
 */
const SETTLING_MS = 30_000;
/** The interval at which the forming cluster is checked. No measure is sensitive to it. */
const STEP_MS = 100;

export class DetectorCluster implements WatchedCluster {
  readonly world: World;
  readonly rng: Sfc32;
  /**
   * The time from the start of all nodes until every node had received heartbeats from all other
   * nodes.
   */
  formedMs = 0;
  readonly #options: DetectorClusterOptions;
  readonly #names: readonly string[];
  readonly #machines = new Map<string, HeartbeatDetection>();
  /** The members that each node considers dead. */
  readonly #failed = new Map<string, Set<string>>();
  #listener: ((observed: ClusterVerdict) => void) | undefined;

  constructor(options: DetectorClusterOptions) {
    const { seed, n, latencyMs } = options;
    this.#options = options;
    this.#names = Array.from({ length: n }, (_, i) => `n${i}`);
    this.rng = new Sfc32(seed, 0x6c6162);
    this.world = new World({
      seed,
      wire: "objects",
      network: { latencyMs },
      keepEvents: false,
      onEvent: (event) => this.#onEvent(event),
    });
  }

  get live(): readonly string[] {
    const { world } = this;
    return world.names.filter((name) => world.isAlive(name) && !world.isPaused(name));
  }

  /**
   * Starts all nodes, and enables packet loss once every node has received heartbeats from all
   * other nodes.
   */
  form(): void {
    const { world } = this;
    for (const [index, name] of this.#names.entries()) {
      const tenants = (context: NodeContext): Tenant[] => this.#tenants(name, context);
      world.add(name, { tenants, address: addressOf(index) });
    }
    let waiting = this.#names;
    for (; waiting.length > 0 && world.now < MAX_FORMING_MS; world.run(STEP_MS)) {
      waiting = waiting.filter((name) => {
        const judgements = this.#machines.get(name)?.judgements(world.now) ?? [];
        return judgements.some(({ heartbeat }) => heartbeat === undefined);
      });
    }
    if (waiting.length > 0) {
      throw new CommandError(`${waiting.length} nodes do not know all others`);
    }
    this.formedMs = world.now;
    world.run(SETTLING_MS);
    world.network.setLoss(this.#options.loss);
  }

  view(node: string): ReadonlySet<string> {
    const failed = this.#failed.get(node);
    return new Set(this.#names.filter((name) => name !== node && failed?.has(name) !== true));
  }

  knowing(about: string, nodes: readonly string[]): number {
    return nodes.filter((node) => node !== about && this.#failed.get(node)?.has(about) !== true)
      .length;
  }

  listen(listener: ((observed: ClusterVerdict) => void) | undefined): void {
    this.#listener = listener;
  }

  /** A restarted node does not need to join, because all nodes already know it. */
  comeBack(name: string): void {
    this.world.restart(name);
  }

  #tenants(name: string, { peers, epoch }: NodeContext): Tenant[] {
    // A restarted node considers no member dead.
    this.#failed.set(name, new Set());
    const others = this.#names.flatMap((other, index) => {
      if (other === name) return [];
      const peer = peers.intern(other, addressOf(index));
      peers.setChannels(peer, channelBit(HEARTBEAT_CHANNEL));
      return [peer];
    });
    const roster = new Roster(others);
    const machine = new HeartbeatDetection({
      name,
      epoch,
      peers,
      sampler: roster,
      config: this.#options.detection,
    });
    this.#machines.set(name, machine);
    return [machine, roster];
  }

  #onEvent({ at, node, event }: WorldEvent): void {
    if (event.type !== "judgement") return;
    const { state, name, reason } = event as JudgementEvent;
    const failed = this.#failed.get(node);
    if (state === "failed") failed?.add(name);
    if (state === "alive") failed?.delete(name);
    this.#listener?.({ at, node, about: name, event: { type: VERDICT_TYPES[state], reason } });
  }
}

function addressOf(index: number): Address {
  return parseAddress(
    `10.${(index + 1) >> 16}.${((index + 1) >> 8) & 255}.${(index + 1) & 255}:7946`,
  );
}
