/**
 * A simulated world whose nodes are members of one cluster, with queries about the cluster as a
 * whole.
 * @module
 */
import { encodeUtf8 } from "../../../hearsay/src/core/codec/index.ts";
import type { CompositionConfig } from "../../../hearsay/src/core/composition/index.ts";
import { checkNames, HearsayError, invariant } from "../../../hearsay/src/core/kernel/index.ts";
import type {
  Command,
  Address,
  Incarnation,
  Instant,
  Tenant,
} from "../../../hearsay/src/core/kernel/index.ts";
import {
  LATEST_PROTOCOL,
  Membership,
  resolveMembershipConfig,
} from "../../../hearsay/src/gossip/swim/index.ts";
import type {
  MembershipCommand,
  MembershipConfig,
  MembershipOptions,
  MembershipOutcome,
  MemberView,
  Tags,
} from "../../../hearsay/src/gossip/swim/index.ts";
import type { StateCommand } from "../../../hearsay/src/gossip/scuttlebutt/protocol/index.ts";
import { optionNames, pickOptions } from "../option-tables.ts";
import { WORLD_OPTIONS } from "../world/world-options.ts";
import { MemberViews } from "./member-views.ts";
import type { Disagreement } from "./member-views.ts";
import type { NodeContext } from "../world/node-spec.ts";
import type { Secrets } from "../secrets/secrets.ts";
import { World } from "../world/world.ts";
import type { WorldOptions } from "../world/world-options.ts";

/** Options of `Cluster`. */
export interface ClusterWorldOptions<
  T extends Tenant = Tenant,
  List extends readonly T[] = readonly T[],
> extends WorldOptions<Membership | List[number]> {
  /** The membership options of every node. @default the preset "lan" */
  readonly membership?: MembershipOptions;
  /** The protocols that every node runs in addition to membership. @default none */
  readonly tenants?: (context: NodeContext, membership: Membership, node: string) => List;
  /**
   * Returns the limits for packets, queues and streams. Called once for each node.
   * @default the default limits
   */
  readonly composition?: (node: string) => Partial<CompositionConfig>;
  /**
   * Called at every start of a node, before its first event, with the data that its previous
   * process stored.
   */
  readonly onStart?: (node: string, kept: unknown) => void;
  /**
   * Returns the data that a node's application has stored when the node crashes.
   * @default nothing
   */
  readonly keep?: (node: string) => unknown;
  /** Returns what remains of the stored data if the write was interrupted. @default nothing */
  readonly tear?: (kept: unknown) => unknown;
  /** Whether half-broken nodes declare themselves degraded. @default false */
  readonly degradation?: boolean;
  /** The names of the seed nodes, which are the same for every node. @default none */
  readonly seeds?: readonly string[];
  /**
   * Encryption keys and labels that can change during the run. Replaces `envelopes`.
   * @default nothing
   */
  readonly secrets?: Secrets;
}

const CLUSTER_OPTIONS = optionNames<Omit<ClusterWorldOptions, keyof WorldOptions>>({
  membership: "an object",
  degradation: "true or false",
  seeds: "names of nodes",
  secrets: "an object",
  tenants: "a function",
  composition: "a function",
  onStart: "a function",
  keep: "a function",
  tear: "a function",
});

/** The data that an application has stored on its disk. */
interface StoredData {
  readonly others: readonly Address[];
  readonly kept: unknown;
}

type Joined = Extract<MembershipOutcome, { readonly type: "joined" }>;

/**
 * The interval between checks for agreement, which is a tenth of the gossip interval of the `local`
 * preset.
 */
const AGREEMENT_STEP_MS = 10;
/**
 * The delay before a node retries a failed join, as applications do. It lasts a few round trips.
 */
const JOIN_AGAIN_MS = 250;
/**
 * The number of addresses that an application stores. It is enough for one of those members to be
 * still alive.
 */
const REMEMBERED_ADDRESSES = 8;

/**
 * A world whose nodes are members of one cluster.
 *
 * `T` is the union of the protocols. Omit `List`: the compiler infers it from `tenants`, which may
 * return different protocols from different branches.
 */
export class Cluster<T extends Tenant = Tenant, List extends readonly T[] = readonly T[]> {
  readonly world: World<Membership | List[number]>;
  readonly #options: MembershipOptions;
  /** The membership configuration, resolved when the first node is added. */
  #config: MembershipConfig | undefined;
  readonly #hasDegradation: boolean;
  readonly #seeds: readonly string[];
  readonly #tenants: ClusterWorldOptions["tenants"];
  readonly #onStart: ClusterWorldOptions["onStart"];
  readonly #keep: ClusterWorldOptions["keep"];
  readonly #tear: ClusterWorldOptions["tear"];
  readonly #composition: ClusterWorldOptions["composition"];
  /** The membership state machine of each node's latest process. */
  readonly #memberships = new Map<string, Membership>();
  readonly #left = new Set<string>();
  /** Maps each node that has not joined yet to the node through which it tries to join. */
  readonly #forming = new Map<string, string>();
  /** The member name of each node. */
  readonly #memberNames = new Map<string, string>();
  readonly #startedAt = new Map<string, Instant>();
  readonly #secrets: Secrets | undefined;
  /**
   * The version of memberlist's protocol that is installed on each node. `#running` has the version
   * that the node is running.
   */
  readonly #installed = new Map<string, number>();
  readonly #running = new Map<string, number>();
  #oldStarts = 0;
  readonly #views: MemberViews;
  #commands = 0;
  #publications = 0;
  #stateChanges = 0;

  /** Creates a cluster that runs only membership. */
  constructor(options: ClusterWorldOptions<never> & { readonly tenants?: never });
  /** Creates a cluster whose command and event types are inferred from `tenants`. */
  constructor(options: ClusterWorldOptions<T, List>);
  constructor(given: object) {
    const options = given as ClusterWorldOptions;
    checkNames(options, { ...WORLD_OPTIONS.rows, ...CLUSTER_OPTIONS.rows });
    const { secrets } = options;
    this.#secrets = secrets;
    this.world = new World<Membership | List[number]>({
      ...pickOptions(WORLD_OPTIONS, options),
      ...(secrets !== undefined && { envelopes: (name: string) => secrets.envelopesOf(name) }),
      onEvent: (event) => {
        if (event.event.type === "seedsWanted") this.#nameSeeds(event.node);
        if (event.event.type === "joined") this.#formed(event.node, event.event as Joined);
        options.onEvent?.(event);
      },
    });
    this.#views = new MemberViews(this.world, (name) => this.membership(name));
    this.#options = options.membership ?? {};
    this.#hasDegradation = options.degradation === true;
    this.#seeds = options.seeds ?? [];
    this.#tenants = options.tenants;
    this.#onStart = options.onStart;
    this.#keep = options.keep;
    this.#tear = options.tear;
    this.#composition = options.composition;
  }

  /**
   * Adds a node that has not joined yet. Its application stores the addresses of the members that
   * it saw alive, and joins through those addresses after a restart with memory.
   * @param as the node's member name @default `name`
   */
  add(
    name: string,
    tags: Tags = new Map<string, string>(),
    address?: Address,
    as: string = name,
  ): void {
    this.#memberNames.set(name, as);
    this.world.add(name, {
      name: as,
      remember: (): StoredData => ({ others: this.#othersOf(name), kept: this.#keep?.(name) }),
      tear: (memory): StoredData => {
        const { others, kept } = memory as StoredData;
        return { others: torn(others), kept: this.#tear?.(kept) };
      },
      tenants: (context) => {
        const { peers, epoch, now } = context;
        // A machine that is restored from a snapshot continues the same process, which may already
        // have left.
        const isNew = this.#startedAt.get(name) !== now;
        const stored = context.memory as StoredData | undefined;
        if (isNew) this.#begin(name, stored?.kept);
        const membership = new Membership({
          name: as,
          address: context.address,
          peers,
          tags,
          config: (this.#config ??= resolveMembershipConfig(this.#options)),
          hasSeeds: this.#seeds.length > 0,
          knowsDraining: this.#hasDegradation,
          mayDegrade: this.#hasDegradation,
          // A clock can be set back before 1970, but incarnations begin at 1.
          firstIncarnation: Math.max(1, epoch) as Incarnation,
          protocol: this.#running.get(name),
          now,
        });
        this.#memberships.set(name, membership);
        if (isNew) this.#rejoin(name, stored?.others ?? []);
        this.#startedAt.set(name, now);
        return [membership, ...(this.#tenants?.(context, membership, name) ?? [])];
      },
      ...(address !== undefined && { address }),
      ...(this.#composition !== undefined && { config: this.#composition(name) }),
    });
  }

  /** The names of the members that a node sees as degraded. Needs the option `degradation`. */
  degraded(node: string): string[] {
    return this.membership(node)
      .degradedMembers()
      .map(({ name }) => name);
  }

  /** The membership options, which are the same for every node. */
  get options(): MembershipOptions {
    return this.#options;
  }

  /**
   * The encryption keys and labels of the nodes.
   * @throws HearsayError `ERR_STATE` if the cluster was created with `envelopes`
   */
  get secrets(): Secrets {
    if (this.#secrets !== undefined) return this.#secrets;
    throw new HearsayError("ERR_STATE", "the keys and labels of this cluster cannot be changed");
  }

  /** Whether the nodes have encryption keys or labels, which can differ between nodes. */
  get hasSecrets(): boolean {
    return this.#secrets?.isEnabled === true;
  }

  /** Counters of all faults: of the network, of nodes, and of their keys and protocol versions. */
  get faultCounts(): Readonly<Record<string, number>> {
    const { datagrams: _, datagramBytes: __, ...network } = this.world.counts;
    const namesakes = [...this.#memberNames].filter(([node, name]) => node !== name).length;
    const ofNodes = { ...this.world.nodeCounts, oldStarts: this.#oldStarts, namesakes };
    return { ...network, ...ofNodes, ...this.#secrets?.counts };
  }

  /** Sets the highest version of memberlist's protocol that a node supports from its next start. */
  setProgram(name: string, protocol: number): void {
    this.world.addressOf(name);
    this.#installed.set(name, protocol);
  }

  /** Adds the nodes. Each node joins the first node, and retries if the connection fails. */
  form(names: readonly string[]): void {
    for (const name of names) this.add(name);
    const [first, ...others] = names;
    for (const name of others) {
      this.#forming.set(name, first as string);
      this.join(name, [first as string]);
    }
  }

  #formed(name: string, { contacted }: Joined): void {
    const via = this.#forming.get(name);
    if (via === undefined) return;
    if (contacted.length > 0) this.#forming.delete(name);
    else {
      this.world.after(JOIN_AGAIN_MS, () => {
        if (this.world.isAlive(name)) this.join(name, [via]);
      });
    }
  }

  /** Makes a node join other nodes. */
  join(name: string, via: readonly string[]): void {
    const addresses = via.map((other) => this.world.addressOf(other));
    this.#command(name, (id) => ({ type: "join", id, addresses }));
  }

  /** Publishes a unique value on the cluster's topic. */
  publish(name: string): void {
    const payload = encodeUtf8(`${name} ${++this.#publications}`);
    const command = { type: "publish", topic: "t", payload };
    this.#send(name, "plumtree", command);
  }

  /**
   * Makes a node set or delete one of four keys in its state. Some values are too large for a
   * packet.
   */
  tell(name: string): void {
    const count = ++this.#stateChanges;
    const key = `k${count % 4}`;
    const value = encodeUtf8(`${name} ${count}`.padEnd(count % 7 === 0 ? 3000 : 0));
    const command: StateCommand =
      count % 5 === 0 ? { type: "delete", key } : { type: "set", key, value, ttlMs: 0 };
    this.#send(name, "state", command);
  }

  /**
   * Makes a node leave. It no longer counts as a live member, although its process keeps running.
   */
  leave(name: string): void {
    this.#command(name, (id) => ({ type: "leave", id }));
    this.#left.add(name);
  }

  /** Replaces the tags of a node. */
  setTags(name: string, tags: Tags): void {
    this.#command(name, (id) => ({ type: "setTags", id, tags }));
  }

  /** The membership state machine of a node. */
  membership(name: string): Membership {
    const membership = this.#memberships.get(name);
    invariant(membership !== undefined, `no member is named ${name}`);
    return membership;
  }

  /** The member name of a node. */
  memberNameOf(node: string): string {
    return this.#memberNames.get(node) ?? node;
  }

  /** All members that a node knows, by name. */
  members(name: string): readonly MemberView[] {
    return this.membership(name).members();
  }

  /** The nodes that are running, are not paused, and have not left. */
  get live(): readonly string[] {
    const { world } = this;
    return world.names.filter((name) => {
      return world.isAlive(name) && !world.isPaused(name) && !this.#left.has(name);
    });
  }

  /** The paused nodes, which other nodes may see as either alive or dead. */
  get unclear(): readonly string[] {
    return this.world.names.filter((name) => this.world.isPaused(name));
  }

  /**
   * Lists the differences between the views of live nodes: in members, incarnations, states,
   * addresses and tags. Members that died, left or were forgotten count as gone.
   */
  disagreements(): Disagreement[] {
    return this.#views.disagreements(this.live, this.#memberNamesOf(this.world.names));
  }

  /**
   * Whether all live nodes see each other as alive with the same details, and see all other nodes
   * as gone.
   */
  get agreed(): boolean {
    const { live } = this;
    const unclear = this.#memberNamesOf(this.unclear);
    return this.#views.isWhole(live, this.#memberNamesOf(live), unclear);
  }

  /** Whether these nodes all see each other as alive with the same details. */
  agreedAmong(names: readonly string[]): boolean {
    return this.#views.isAmong(names);
  }

  /**
   * Advances time until the cluster, or the given nodes, agree. Checks every 10 ms, and returns
   * false if they do not agree within `maxMs`.
   */
  runUntilAgreed(maxMs: number, among?: readonly string[]): boolean {
    const { world } = this;
    const end = world.now + maxMs;
    while (!(among === undefined ? this.agreed : this.agreedAmong(among))) {
      if (world.now >= end) return false;
      world.run(Math.min(AGREEMENT_STEP_MS, end - world.now));
    }
    return true;
  }

  /** Records the start of a new process of a node. */
  #begin(name: string, kept: unknown): void {
    const protocol = this.#installed.get(name) ?? LATEST_PROTOCOL;
    if (protocol < LATEST_PROTOCOL) this.#oldStarts++;
    this.#running.set(name, protocol);
    this.#secrets?.started(name, protocol);
    this.#left.delete(name);
    this.#onStart?.(name, kept);
  }

  #othersOf(name: string): Address[] {
    const others = this.members(name).filter((member) => {
      return member.state === "alive" && member.address !== this.world.addressOf(name);
    });
    return others.slice(0, REMEMBERED_ADDRESSES).map((member) => member.address);
  }

  /** Joins through stored addresses, as an application does. */
  #rejoin(name: string, addresses: readonly Address[]): void {
    if (addresses.length === 0) return;
    this.world.after(0, () => {
      if (this.world.isAlive(name)) this.#command(name, (id) => ({ type: "join", id, addresses }));
    });
  }

  #memberNamesOf(names: readonly string[]): string[] {
    return names.map((name) => this.memberNameOf(name));
  }

  /** Resolves the seeds again, as a host does. */
  #nameSeeds(node: string): void {
    this.world.after(0, () => {
      if (!this.world.isAlive(node)) return;
      const addresses = this.#seeds.map((seed) => this.world.addressOf(seed));
      this.#send(node, "membership", {
        type: "askSeeds",
        addresses,
      } as MembershipCommand);
    });
  }

  /** The compiler cannot check a command against the protocols, which are a type parameter here. */
  #send(name: string, tenant: string, command: Command): void {
    (this.world as unknown as World).command(name, tenant, command);
  }

  #command(name: string, command: (id: number) => MembershipCommand): void {
    this.#send(name, "membership", command(++this.#commands));
  }
}

/**
 * Simulates an interrupted write of a list of addresses: only the first half remains, and the port
 * of the last address is truncated.
 */
function torn(addresses: readonly Address[] = []): readonly Address[] {
  const half = addresses.slice(0, (addresses.length + 1) >> 1);
  const last = half.pop();
  return last === undefined ? half : [...half, last.replace(/:\d+$/, ":7") as Address];
}
