/**
 * A crowd simulates as many nodes as fit into memory. Each node consists only of its tenants.
 *
 *     World   machines, packets, streams, socket buffers   all production code, thousands of nodes
 *     Crowd   only tenants; messages are plain objects     the same tenants, a million nodes
 *
 *     by events   run(ms)     deadlines and messages occur at their times, with random latencies
 *     by rounds   round(ms)   every node that is due runs, in a new random order. Its messages are
 *                             delivered and answered before the next node runs, as in the
 *                             cycle-based simulations of papers
 *
 * Both modes call the same `handle`. A crowd supports messages, links, signals and commands.
 * Tenants that need piggybacked updates or exchanges must run in a `World`. All nodes share one
 * random source, so a node costs only its tenants and a few integers. The same seed and the same
 * calls produce the same messages in every JavaScript engine.
 * @module
 */
import type {
  CommandOf,
  EventOf,
  NameArgument,
} from "../../../hearsay/src/runtime/driver/protocol-types.ts";
import {
  invariant,
  later,
  NEVER,
  NO_PEER,
  optionError,
  shuffle,
} from "../../../hearsay/src/core/kernel/index.ts";
import type {
  Command,
  Instant,
  PeerId,
  PeerSampler,
  Peers,
  Rng,
  Tenant,
  TenantHost,
  TenantInput,
} from "../../../hearsay/src/core/kernel/index.ts";
import { EventQueue } from "../time/event-queue.ts";
import { PassageReporter } from "../time/passage.ts";
import { rngOfSeed } from "../time/seed.ts";
import { optionNames } from "../option-tables.ts";
import type { Arrival } from "./crowd-arrivals.ts";
import { CrowdEffects } from "./crowd-effects.ts";
import type { CrowdMachine, CrowdMachineContext } from "./crowd-machine.ts";
import { CrowdNetwork } from "./crowd-network.ts";
import type { CrowdCounts, CrowdNetworkOptions, NetworkSurroundings } from "./crowd-network.ts";
import { CrowdOracle, LiveNodes } from "./crowd-oracle.ts";
import { CrowdPeers, MAX_CROWD } from "./crowd-peers.ts";
import { CrowdTenants } from "./crowd-tenants.ts";

/** The argument of the option `tenants`. */
export interface CrowdContext {
  readonly self: PeerId;
  readonly name: string;
  readonly peers: Peers;
  /** A sampler over all live nodes except this node. */
  readonly oracle: PeerSampler;
  readonly now: Instant;
  readonly rng: Rng;
}

/** Options of `Crowd`. */
export interface CrowdOptions<
  T extends Tenant = Tenant,
  List extends readonly Tenant[] = readonly T[],
> extends CrowdNetworkOptions {
  /** The random seed, a whole number in `0..2**32-1`. */
  readonly seed: number;
  /** The initial number of nodes, in `1..MAX_CROWD`. */
  readonly size: number;
  /**
   * Creates the protocols of one node, and is called again at each restart. Every node must have
   * the same kinds of protocols in the same order.
   */
  readonly tenants?: (context: CrowdContext) => List;
  /** Creates state machines that each act for all nodes. Replaces `tenants`. */
  readonly machines?: (context: CrowdMachineContext) => List & readonly CrowdMachine[];
  /** Called for every event of every node. A crowd does not store events. */
  readonly onEvent?: (node: PeerId, event: EventOf<List[number]>) => void;
}

/**
 * The type of the option `tenants`. It accepts any result, because the compiler could not check the
 * result of a function that refers to the crowd that is being created. The second member of the
 * union gives inline protocols their parameter types.
 */
type LazyTenants =
  | ((context: CrowdContext) => void)
  | ((context: CrowdContext) => readonly Tenant[]);

/**
 * An empty list of arguments, from which the compiler infers `never`. A type parameter that fell
 * back to `Tenant` instead would hide the protocols from a generic function over `Crowd<T>`.
 */
type NoArguments<T> = T[] & [];

type ProtocolOf<Make> = Make extends (context: CrowdContext) => readonly (infer T extends Tenant)[]
  ? T
  : never;

const CROWD_OPTIONS = optionNames<CrowdOptions>({
  seed: "a whole number in 0..4294967295",
  size: "a whole number",
  latencyMs: "milliseconds, or [min, max]",
  loss: "a number in 0..1",
  brokenLinks: "atOnce or whenUsed",
  brokenAfterMs: "ms",
  retransmitMs: "ms",
  tenants: "a function",
  machines: "a function",
  onEvent: "a function",
  onMessage: "a function",
});

/** The wall clock of all nodes when the crowd is created. */
const START_WALL_MS = 1_700_000_000_000;
const TIMEOUT: TenantInput = { type: "timeout" };
/**
 * The maximum number of inputs that one step of a node may cause. Beyond it, the tenants are
 * assumed to answer each other in an endless loop, and the crowd throws. The value allows four
 * inputs for each node of the largest crowd.
 */
const MAX_CAUSED_INPUTS = 1 << 26;
/**
 * The number of nodes in a round whose data is prefetched together. A processor can have about this
 * many memory requests in flight.
 */
const PREFETCH_NODES = 16;

/**
 * Runs protocols on up to a million nodes, without hosts or packets.
 *
 * `T` is the union of the protocols. Omit `List` and `Make`: the compiler infers them from
 * `tenants`, which may return different protocols from different branches.
 */
export class Crowd<
  T extends Tenant = Tenant,
  List extends readonly Tenant[] = readonly T[],
  Make extends LazyTenants = (context: CrowdContext) => List,
> {
  readonly peers: CrowdPeers = new CrowdPeers();
  readonly #options: CrowdOptions;
  readonly #live = new LiveNodes();
  readonly #tenants: CrowdTenants;
  readonly #network: CrowdNetwork;
  readonly #effects: CrowdEffects;
  readonly #tenantsRng: Rng;
  readonly #orderRng: Rng;
  /**
   * The event queue. A timer is represented by the number of its node, and every other event by an
   * `Arrival`.
   */
  readonly #queue = new EventQueue<number | Arrival>();
  /** The messages that await delivery in round mode, where they have no latency. */
  #round: Arrival[] | undefined;
  /**
   * The number of waiting messages in `#round`. That array is reused, because allocating an array
   * for each step of a node would cost too much.
   */
  #waiting = 0;
  /** The nodes that are due in a round. */
  #due = new Uint32Array(0);
  /**
   * The inputs for tenants of the current node, which are handled after the current tenant has
   * returned.
   */
  readonly #pending: { readonly tenant: number; readonly input: TenantInput }[] = [];
  readonly #passage = new PassageReporter();
  #handling = false;
  #now = 0 as Instant;
  #events = 0;

  /**
   * Without `onEvent`, `tenants` may refer to the new crowd.
   * @throws HearsayError `ERR_OPTION`
   */
  constructor(
    options: Omit<CrowdOptions, "tenants" | "onEvent"> & {
      readonly tenants: Make;
      readonly onEvent?: never;
    },
    ...none: NoArguments<T>
  );
  /** @throws HearsayError `ERR_OPTION` */
  constructor(options: CrowdOptions<T, List>, ...none: NoArguments<T>);
  constructor(...[given]: unknown[]) {
    const options = given as CrowdOptions;
    CROWD_OPTIONS.resolve(options);
    const { seed, size } = options;
    const root = rngOfSeed(seed);
    if (!Number.isInteger(size) || size < 1 || size > MAX_CROWD) {
      throw optionError("size", `a whole number in 1..${MAX_CROWD}`, size);
    }

    const { tenants, machines } = options;
    if ((tenants === undefined) === (machines === undefined)) {
      throw optionError("tenants", "either tenants or machines", tenants);
    }
    this.#options = options;
    const oracle = new CrowdOracle(this.#live, NO_PEER);
    this.#tenants = new CrowdTenants(machines?.({ peers: this.peers, oracle }), oracle);
    this.#tenantsRng = root.fork();
    this.#orderRng = root.fork();
    this.#network = new CrowdNetwork(root.fork(), options, this.#surroundings());
    this.#effects = new CrowdEffects(this.peers, this.#network, {
      enqueue: (tenant, input) => this.#pending.push({ tenant, input }),
      notify: (node, event) => options.onEvent?.(node, event),
    });
    for (let i = 0; i < size; i++) this.add();
  }

  /** The virtual time. */
  get now(): Instant {
    return this.#now;
  }

  /** The message counters of the network. */
  get counts(): CrowdCounts {
    return this.#network.counts;
  }

  /** The number of messages that the protocols dropped, by reason. */
  get drops(): Readonly<Record<string, number>> {
    return this.#effects.drops;
  }

  /**
   * The total number of events: received messages, expired deadlines, and links that came up or
   * went down.
   */
  get events(): number {
    return this.#events;
  }

  /** The live nodes, in no particular order. */
  get live(): readonly PeerId[] {
    return this.#live.all;
  }

  /** Whether a node is running. */
  isAlive(node: PeerId): boolean {
    return this.#live.has(node);
  }

  /**
   * Returns the protocol at this index in a node's list. For a dead node, the protocol has its last
   * state.
   */
  tenant(node: PeerId, index: number): ProtocolOf<Make> {
    const tenant = this.#tenants.at(node, index);
    invariant(tenant !== undefined, `node ${node} has no tenant ${index}`);
    return tenant as ProtocolOf<Make>;
  }

  /** Adds a node and starts it. */
  add(): PeerId {
    const node = this.peers.add();
    this.#start(node);
    return node;
  }

  /** Kills a node. Messages in flight to it are lost. */
  kill(node: PeerId): void {
    if (!this.isAlive(node)) throw optionError("node", "a live node", node);
    this.#live.delete(node);
    this.#tenants.clearDeadlines(node);
    this.#network.kill(node);
  }

  /** Restarts a killed node with empty state. */
  restart(node: PeerId): void {
    if (this.isAlive(node)) throw optionError("node", "a dead node", node);
    this.#start(node);
  }

  /** Sends a command to the node's protocol with this name. */
  command<Name extends string>(
    node: PeerId,
    tenant: NameArgument<ProtocolOf<Make>, Name>,
    command: CommandOf<ProtocolOf<Make>, Name>,
  ): void;
  command(node: PeerId, tenant: string, command: Command): void {
    const index = this.#tenants.find(node, tenant);
    if (!this.isAlive(node) || index < 0) {
      throw optionError("tenant", `the name of a tenant of a live node`, `${tenant} of ${node}`);
    }
    this.#deliver(node, index, { type: "command", command });
  }

  /** Advances virtual time by `ms`. */
  run(ms: number): void {
    this.runUntil(() => false, ms);
  }

  /**
   * Advances virtual time until `predicate` returns true, or for at most `maxMs`. The predicate is
   * checked after every event.
   */
  runUntil(predicate: () => boolean, maxMs: number): boolean {
    if (!(maxMs >= 0)) throw optionError("ms", "a time of 0 or more", maxMs);
    const end = later(this.#now, maxMs);
    if (predicate()) return true;
    while (this.#queue.size > 0 && this.#queue.nextAt <= end) {
      this.#step();
      this.#passage.event(this.#now, this.#now);
      if (predicate()) return true;
    }
    if (end > this.#now) this.#now = end;
    return false;
  }

  /**
   * Runs one synchronous round, `ms` after the previous round. Each live node that is due runs
   * once, and all its effects happen before the next node runs. The order is shuffled in each
   * round, because a fixed order would bias how often each node is contacted.
   */
  round(ms: number): void {
    if (this.#round === undefined) this.#beginRounds();
    this.#now = later(this.#now, ms);
    this.#deliverWaiting();
    const due = this.#dueNodes();
    shuffle(due, this.#orderRng);
    for (let i = 0; i < due.length; i++) {
      if (i % PREFETCH_NODES === 0) {
        this.#tenants.fetch(due, i, Math.min(i + PREFETCH_NODES, due.length));
        this.#passage.turns(i, due.length);
      }
      const node = due[i] as PeerId;
      if (!this.isAlive(node)) continue;
      this.#onTimeout(node);
      this.#deliverWaiting();
    }
    this.#passage.turns(due.length, due.length);
  }

  #beginRounds(): void {
    this.#round = [];
    if (!this.#network.isPlain) return;
    this.#tenants.exchangeDirectly((peer) => {
      if (!this.isAlive(peer)) return false;
      this.#network.countExchange();
      this.#events += 2;
      return true;
    });
  }

  #dueNodes(): Uint32Array {
    const live = this.#live;
    if (this.#due.length < live.size) this.#due = new Uint32Array(live.size);
    const due = this.#due;
    let count = 0;
    for (let i = 0; i < live.size; i++) {
      const node = live.at(i);
      if (this.#tenants.earliest(node) <= this.#now) due[count++] = node;
    }
    return due.subarray(0, count);
  }

  /** Delivers all messages that are waiting in a round, in the order in which they were sent. */
  #deliverWaiting(): void {
    const waiting = this.#round as Arrival[];
    for (let i = 0; i < this.#waiting; i++) {
      invariant(i < MAX_CAUSED_INPUTS, "tenants answer each other in an endless loop");
      this.#events++;
      (waiting[i] as Arrival).arrive(this.#network);
    }
    this.#waiting = 0;
  }

  #step(): void {
    this.#now = this.#queue.nextAt as Instant;
    const next = this.#queue.pop() as number | Arrival;
    if (typeof next !== "number") {
      this.#events++;
      return next.arrive(this.#network);
    }
    if (this.#tenants.timerAt(next) !== this.#now) return;
    this.#tenants.setTimer(next, NEVER);
    this.#onTimeout(next as PeerId);
    this.#rearm(next as PeerId);
  }

  #start(node: PeerId): void {
    const { peers } = this;
    this.#live.add(node);
    const tenants = this.#options.tenants?.({
      self: node,
      name: peers.nameOf(node),
      peers,
      oracle: new CrowdOracle(this.#live, node),
      now: this.#now,
      rng: this.#tenantsRng,
    });
    if (this.#options.tenants !== undefined && !Array.isArray(tenants))
      throw optionError("tenants", "a function that returns an array of protocols", tenants);
    this.#tenants.put(node, tenants ?? []);
    tenants?.forEach((tenant, index) => tenant.attach?.(this.#hostOf(node, tenant, index)));
    this.#deliverAll(node, { type: "start", channels: peers.channelsOf() });
  }

  #hostOf(node: PeerId, tenant: Tenant, index: number): TenantHost {
    return {
      hasMemberList: true,
      hasStreams: false,
      command: (command) => {
        const isRunning = this.isAlive(node) && this.#tenants.at(node, index) === tenant;
        if (isRunning) this.#deliver(node, index, { type: "command", command });
      },
      wallMs: () => START_WALL_MS + this.#now,
    };
  }

  #onTimeout(node: PeerId): void {
    const tenants = this.#tenants;
    for (let i = 0; i < tenants.width; i++) {
      if (tenants.deadline(node, i) > this.#now) continue;
      this.#events++;
      this.#handle(node, i, TIMEOUT);
    }
  }

  #deliver(node: PeerId, tenant: number, input: TenantInput): void {
    this.#handle(node, tenant, input);
    this.#rearm(node);
  }

  #deliverAll(node: PeerId, input: TenantInput): void {
    const { width } = this.#tenants;
    for (let i = 0; i < width; i++) this.#handle(node, i, input);
    this.#rearm(node);
  }

  /**
   * Lets one tenant handle an input, and then delivers the inputs that this causes for tenants of
   * the same node.
   */
  #handle(node: PeerId, tenant: number, input: TenantInput): void {
    invariant(!this.#handling, "a crowd was called from inside an effect");
    const tenants = this.#tenants;
    const effects = this.#effects;
    this.#handling = true;
    effects.node = node;
    effects.tenants = tenants.width;
    effects.tenant = tenant;
    const first = tenants.at(node, tenant) as Tenant;
    first.handle(input, this.#now, this.#tenantsRng, effects);
    tenants.due(node, tenant, first.deadline);
    const pending = this.#pending;
    for (let i = 0; i < pending.length; i++) {
      invariant(i < MAX_CAUSED_INPUTS, "tenants signal each other in an endless loop");
      const next = pending[i] as { tenant: number; input: TenantInput };
      effects.tenant = next.tenant;
      const other = tenants.at(node, next.tenant) as Tenant;
      other.handle(next.input, this.#now, this.#tenantsRng, effects);
      tenants.due(node, next.tenant, other.deadline);
    }
    if (pending.length > 0) pending.length = 0;
    this.#handling = false;
  }

  /** Sets the node's timer. Round mode needs no timers, because each round checks every node. */
  #rearm(node: PeerId): void {
    if (this.#round !== undefined) return;
    const tenants = this.#tenants;
    const deadline = tenants.earliest(node);
    if (deadline < tenants.timerAt(node)) {
      const at = deadline > this.#now ? deadline : this.#now;
      tenants.setTimer(node, at);
      this.#queue.push(at, node);
    }
  }

  #surroundings(): NetworkSurroundings {
    return {
      peers: this.peers,
      now: () => this.#now,
      isAlive: (node) => this.isAlive(node),
      deliver: (node, tenant, input) => this.#deliver(node, tenant, input),
      deliverAll: (node, input) => this.#deliverAll(node, input),
      schedule: (at, arrival) => {
        if (this.#round === undefined) this.#queue.push(at, arrival);
        else this.#round[this.#waiting++] = arrival;
      },
    };
  }
}
