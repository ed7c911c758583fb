/**
 * The node: the object through which an application takes part in a cluster.
 *
 * `createNode` creates a node, and `start` opens its sockets. Before `start` and after `stop`,
 * methods that need the cluster reject or throw with a `HearsayError` `ERR_STATE`. A failure of a
 * peer or of the network never makes a method throw: it becomes an event, a counter or a rejected
 * promise.
 *
 * This class holds the interface and its documentation. `Lifecycle`, `Shutdown` and `Subsystems`
 * implement it.
 * @module
 */
import "../cluster/requests/api/protocol-table.ts";
import "../gossip/node/api/protocol-table.ts";
import type { HeartbeatDetection, Judgement } from "../gossip/detection/index.ts";
import { refusalSentence } from "../cluster/diagnosis/api/index.ts";
import type { NodeReport, ReportedHalt } from "../cluster/diagnosis/api/index.ts";
import {
  ONLY_SIGNAL,
  checkOptions,
  abortable,
  HearsayError,
  later,
  optionError,
} from "../core/kernel/index.ts";
import type { AbortOptions, Address, Command } from "../core/kernel/index.ts";
import {
  explainInWords,
  MAX_OWN_ACK_PAYLOAD_BYTES,
  resolveMembershipConfig,
} from "../gossip/swim/index.ts";
import type {
  DegradedMember,
  Explanation,
  MembershipCommand,
  MemberView,
} from "../gossip/swim/index.ts";
import type { MessagingCommand } from "../gossip/messaging/index.ts";
import type { Aggregate } from "../gossip/aggregation/api/aggregate.ts";
import type { AggregateOptions, AggregateValue } from "../gossip/aggregation/api/aggregates.ts";
import type { ChannelListener } from "../cluster/channels/api/listener-calls.ts";
import type { ReliableChannel } from "../cluster/channels/api/reliable-channel.ts";
import { nameAndOptions } from "../runtime/schemas/defined-calls.ts";
import { checkMemberName, isPossibleName } from "../runtime/options/member-name.ts";
import { bufferOf } from "../runtime/options/option-helpers.ts";
import { DefinedCalls } from "../cluster/requests/api/defined-requests.ts";
import type { RequestDefinition, ValueDefinition } from "../runtime/schemas/definitions.ts";
import type { Written } from "../runtime/schemas/schema.ts";
import type { EventBuffer, MissedEvents } from "../runtime/events/emitter.ts";
import type { HearsayEvent } from "./events/node-events.ts";
import type { ReadyBy } from "../gossip/bootstrap/api/readiness.ts";
import type { Ports } from "../runtime/host/clock.ts";
import { inspection, showAs } from "../runtime/calls/inspection.ts";
import type { LibraryHook } from "./lifecycle/close-hooks.ts";
import { Lifecycle } from "./lifecycle/lifecycle.ts";
import { SeedPorts } from "./running/seed-ports.ts";
import { describeFailure, resolveAll } from "../gossip/bootstrap/api/seeds.ts";
import type { JoinResult } from "../gossip/bootstrap/api/seeds.ts";
import type { MapOptions } from "../gossip/maps/api/open-options.ts";
import type { SpareReplicas } from "../cluster/maps/api/spare-maps.ts";
import type { MapView } from "../gossip/maps/api/shared-value.ts";
import type { ReplicatedCounter } from "../gossip/maps/api/counter.ts";
import type { ReplicatedMap } from "../gossip/maps/api/map.ts";
import type { ReplicatedSet } from "../gossip/maps/api/set.ts";
import { examine } from "./methods/examination.ts";
import { NodeKeys } from "./methods/node-keys.ts";
import type { NodeState } from "../gossip/scuttlebutt/api/node-state.ts";
import { statsOf } from "./methods/node-stats.ts";
import type { HearsayStats } from "./methods/node-stats.ts";
import { checkNoValue } from "./methods/stray-value.ts";
import { checkPayload, copyOf } from "../runtime/encoding/payload.ts";
import { decodeMetadata, encodeMetadata, METADATA_TAG } from "./options/metadata.ts";
import { NODE_OPTIONS } from "./options/node-options.ts";
import { checkEventBuffer, checkTags } from "./options/resolve-options.ts";
import type { ResolvedNodeOptions } from "./options/resolve-options.ts";
import type { RingOptions } from "../coordination/agreement/api/ring-options.ts";
import type { RingView } from "../coordination/rings/api/ring-view.ts";
import type { Ring } from "../coordination/rings/api/ring.ts";
import type { Rings } from "../coordination/rings/api/rings.ts";
import { Presence } from "../cluster/presence/api/presence.ts";
import type {
  HandlerArgument,
  RequestArguments,
  RequestOptions,
} from "../runtime/options/request-options.ts";
import type { NodeSerf } from "../gossip/serf/api/node-serf.ts";
import type { HeldLock, LockOptions } from "../coordination/locks/api/locks.ts";
import type { ClusterWork } from "../coordination/locks/api/cluster-work.ts";
import type { JobView, SingleJob } from "../coordination/locks/api/single-job.ts";
import type {
  SingleFunction,
  SingleOptions,
  SingleRun,
} from "../coordination/locks/api/single-options.ts";
import type { Tenant } from "../core/kernel/index.ts";
import type { CommandOf, NameArgument, TenantNamed } from "../runtime/driver/protocol-types.ts";
import type { OverlayView } from "../cluster/topics/api/broadcast-tenants.ts";
import type { TopicOptions } from "../gossip/topic/api/topic-options.ts";
import type { Topic, TopicMessage, TopicView } from "../gossip/topic/api/topic.ts";
import { signalOf } from "../runtime/events/subscriptions.ts";
import type { SubscriptionOptions, Unsubscribe } from "../runtime/events/subscriptions.ts";
import type { NodePublishOptions, NodeSubscribeOptions } from "../gossip/topic/api/open-topics.ts";

/** The result of `node.ping`. */
export interface PingResult {
  /** The round-trip time from the ping to its ack, in milliseconds. */
  readonly rttMs: number;
  /**
   * The payload that the member's application adds to its acks, or `undefined` if there is none.
   */
  readonly payload: Uint8Array | undefined;
}

/** Options of `send`. */
export interface SendOptions extends AbortOptions {
  /**
   * Sends the message over a TCP stream. The promise then resolves when the receiver has the
   * message, and rejects if the delivery fails.
   */
  readonly reliable?: boolean;
}

type Listener = (event: HearsayEvent) => void;

const SEND_NAMES = { reliable: true, signal: true };
const CLOSE_NAMES = { timeoutMs: true, signal: true };

/**
 * A member of a cluster, created by `createNode`. Most programs need only these methods:
 *
 * - lifecycle: `start`, `ready`, `close`
 * - membership: `members`, `on`
 * - messaging: `subscribe`, `publish`, `topic`, `request`, `handle`
 * - shared data: `map`, `set`, `counter`, `presence`
 * - coordination: `single`, `lock`, `acquireLock`, `ring`
 *
 * `Metadata` is the type of the value that each node publishes about itself; see
 * `NodeOptions.metadata`. `Tenants` lists your own protocols; see `NodeOptions.tenants`.
 */
export class HearsayNode<
  Metadata = unknown,
  Tenants extends readonly Tenant[] = readonly Tenant[],
> {
  // Methods use `Tenants` only to bound their own type parameter. Otherwise a node with
  // protocols could not be passed where a plain `HearsayNode` is expected.

  /** The encryption keys of this node. You can change them while the node is running. */
  readonly keys: NodeKeys;
  readonly #options: ResolvedNodeOptions<Metadata>;
  readonly #clock: Ports["clock"];
  readonly #defined = new DefinedCalls((ms, callback) =>
    this.#clock.wake(later(this.#clock.now(), ms), callback),
  );
  readonly #life: Lifecycle;
  readonly #ports: Pick<Ports, "resolver" | "ownHosts">;
  readonly #onCall: Ports["onCall"];
  #examining: Promise<NodeReport> | undefined;

  /** @internal */
  constructor(options: ResolvedNodeOptions<Metadata>, ports: Ports) {
    this.#options = options;
    this.#clock = ports.clock;
    this.#life = new Lifecycle(options, ports);
    this.#ports = ports;
    this.#onCall = ports.onCall;
    this.keys = new NodeKeys(
      this.#life.wire.keyring,
      options.wire.encryption?.secrets !== undefined,
    );
  }

  /** The name of this node. */
  get name(): string {
    return this.#options.name;
  }

  /** Whether this node was created with the `database` option. */
  get hasDatabase(): boolean {
    return this.#options.database !== undefined;
  }

  /** The address at which other members reach this node. */
  get address(): Address {
    return this.#life.need().machine.address;
  }

  /**
   * An error that explains why other hosts cannot reach `address`, or `undefined` if there is no
   * such problem. The host may have lost the address, or may have had only a loopback address when
   * the node started. Use it in a liveness check.
   * @advanced
   */
  get addressError(): HearsayError | undefined {
    return this.#life.addressGuard?.error;
  }

  /**
   * The value that `ready()` would resolve with now, or `undefined` if the node is not ready yet.
   * @advanced
   */
  get readyBy(): ReadyBy | undefined {
    return this.#life.subsystems.readiness.by;
  }

  /**
   * Describes this node in one sentence: its name and address, whether it encrypts, and how it
   * discovers other members and why.
   */
  describe(): string {
    return this.#life.describe();
  }

  static {
    showAs(this.prototype, (node) => #inspect in node && node.#inspect());
  }

  #inspect(): string {
    const { phase: state, running } = this.#life;
    const members = running && running.membership.livingPeers().length + 1;
    return inspection("HearsayNode", {
      name: this.name,
      state,
      address: running?.machine.address,
      members,
    });
  }

  /** This node as the other members see it. */
  get local(): MemberView {
    return this.#life.need().membership.local;
  }

  /**
   * Opens the sockets, and then contacts the seeds in the background until a seed answers.
   * Published messages and Serf events and queries wait up to two seconds for the first attempt to
   * join.
   * @throws HearsayError `ERR_ADDRESS_IN_USE`, `ERR_ADDRESS_UNAVAILABLE`, `ERR_SOCKET`,
   *   `ERR_STATE`; `ERR_TENANT` if two of your protocols have the same name or channel id
   */
  start(): Promise<void> {
    this.#onCall?.("start");
    return this.#life.calls.run(() => this.#life.start());
  }

  /**
   * Joins a cluster by exchanging state with the given members, which merges their cluster with
   * this node's cluster. As in Serf, a join with only the node's own address succeeds.
   * @param targets addresses as `host[:port]`; a host name is resolved to all of its addresses
   * @param options a `signal` cancels the wait, but the join continues
   * @returns the members that answered, and those that did not
   * @throws HearsayError `ERR_JOIN` if no member answered, `ERR_STATE`
   */
  join(targets: readonly string[] | string, options: AbortOptions = {}): Promise<JoinResult> {
    return this.#life.calls.abortable(() => this.#join(targets, false), options);
  }

  /** @internal Like `join`, but Serf's RPC always counts the node's own address as contacted. */
  joinCountingSelf(targets: readonly string[]): Promise<JoinResult> {
    return this.#life.calls.run(() => this.#join(targets, true));
  }

  async #join(targets: readonly string[] | string, countsSelf: boolean): Promise<JoinResult> {
    const seedPorts = SeedPorts.of(this.#options, this.#ports, this.address);
    const texts = typeof targets === "string" ? [targets] : targets;
    const { addresses, unresolved } = await this.#life.calls.detached(() =>
      resolveAll(texts, seedPorts ?? this.#ports.resolver),
    );
    const join = (some: readonly Address[]): Promise<JoinResult> => this.#life.joinAddresses(some);
    const result = await (seedPorts?.join(addresses, join) ?? join(addresses));
    const failed = [...unresolved, ...result.failed];
    const contacted = new Set(result.contacted);
    if (countsSelf && addresses.includes(this.address)) contacted.add(this.address);
    if (contacted.size > 0) return { contacted: [...contacted], failed };
    // The protocol skips the node's own address, so nothing was tried and nothing failed.
    if (addresses.length > 0 && failed.length === 0) return { contacted: [this.address], failed };
    const reasons = failed.map(describeFailure).join("; ");
    throw new HearsayError("ERR_JOIN", `no member answered (${reasons || "no address given"})`, {
      expected: "an address of a running member",
      received: texts,
    });
  }

  /**
   * Shuts the node down gracefully. The node stops its adapters, jobs and handlers, transfers the
   * data that no other member has, leaves the cluster, and closes its sockets. A `trouble` event
   * names the unfinished work, and the data that no other member has confirmed. You can call `close` at any time and
   * more than once, even from a handler or a job.
   * @param options `timeoutMs` overrides the option `closeTimeoutMs`; a `signal` cancels the wait,
   *   but the node still closes
   * @throws HearsayError `ERR_OPTION`
   */
  close(options: AbortOptions & { readonly timeoutMs?: number } = {}): Promise<void> {
    this.#onCall?.("close");
    return this.#life.calls.runClose(async () => {
      const { timeoutMs = this.#options.closeTimeoutMs } = checkOptions(options, CLOSE_NAMES);
      NODE_OPTIONS.rows.closeTimeoutMs.parse("timeoutMs", timeoutMs);
      const isDefault = this.#options.hasDefaultTimeout && options.timeoutMs === undefined;
      await abortable(
        () => this.#life.calls.detached(() => this.#life.shutdown.close(timeoutMs, isDefault)),
        options,
      );
    }, options);
  }

  /**
   * Registers a function that runs once when the node closes or stops. The node can still send at
   * that point, and waits for the function's promise. Functions run in reverse order of
   * registration, and `leave()` does not run them. If the shutdown has already begun, `end` is
   * called immediately.
   * @param name identifies the function in the `trouble` event if it times out
   * @returns a function that unregisters `end`
   * @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL`
   */
  onClose(name: string, end: () => unknown, options?: SubscriptionOptions): Unsubscribe {
    const { calls, shutdown, emitter } = this.#life;
    if (typeof end !== "function") throw optionError("end", "a function", end);
    return emitter.subscriptions.add(signalOf(options), () =>
      shutdown.hooks.add(name, () => calls.detached(end)),
    );
  }

  /**
   * @internal Like `onClose`, but for hearsay's own packages. The automatic shutdown does not count
   * such a hook as one of the program's hooks.
   */
  addLibraryHook(name: string, end: () => unknown, hook: LibraryHook = {}): () => void {
    const { calls, shutdown } = this.#life;
    return shutdown.hooks.add(name, () => calls.detached(end), hook);
  }

  /**
   * @internal Converts the current time on this machine's clock to the time base in which maps
   * expire values.
   */
  expiryTime(wallMs: number, isDurable: boolean): number {
    const { running, subsystems } = this.#life;
    return (running && subsystems.maps?.expiryTime(running, wallMs, isDurable)) ?? wallMs;
  }

  /**
   * @internal Counts an adapter's wait as a pending call, until the returned function is called.
   */
  addPendingCall(): () => void {
    const { promise, resolve } = Promise.withResolvers<void>();
    void this.#life.calls.runClose(() => promise);
    return resolve;
  }

  /**
   * Lets the process exit although the node is open, which suits scripts. Pending calls still keep
   * the process alive, but subscriptions, handlers and waiting jobs do not. When the process has
   * nothing else to do, the node closes gracefully. A `transport` or a database pool of your own
   * keeps its own references: for `pg`, set `allowExitOnIdle`.
   */
  unref(): this {
    this.#life.unref();
    return this;
  }

  /**
   * Leaves the cluster gracefully, so that other nodes emit `leave` instead of `fail`. Resolves
   * when the leave has been gossiped and the running request handlers have answered, or after a
   * timeout. While its last writes, messages or answers are crossing a slow line, the node waits up
   * to a minute longer. The result is `false` if no other member received the announcement. The
   * sockets stay open until you call `stop`.
   * @param options a `signal` cancels the wait, but the node still leaves
   */
  leave(options: AbortOptions = {}): Promise<boolean> {
    return this.#life.calls.abortable(
      () => this.#life.calls.detached(() => this.#life.shutdown.leave()),
      options,
    );
  }

  /**
   * Stops the node and closes its sockets. Unless you call `leave` first, the other members detect
   * a failure. You can call `stop` more than once. If `close` is in progress, `stop` waits for it
   * to finish.
   * @param options a `signal` cancels the wait, for example for a slow job, but the node still
   *   stops
   */
  stop(options: AbortOptions = {}): Promise<void> {
    this.#onCall?.("stop");
    const { calls, shutdown } = this.#life;
    const stop = (): Promise<void> => calls.detached(() => shutdown.stop());
    return calls.runClose(() => abortable(stop, checkOptions(options, ONLY_SIGNAL)), options);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /**
   * Returns all known members, including this node, sorted by name. Members that have died or left
   * stay in the list for 30 seconds, or for 24 hours (`membership.goneMs`) if you pass
   * `gone: true`. The list is empty while the node is not running.
   */
  members(options: { readonly gone?: boolean } = {}): MemberView[] {
    const { gone = false } = checkOptions(options, { gone: true });
    const now = this.#clock.now();
    const membership = this.#life.running?.membership;
    if (membership === undefined) return [];
    const members = membership.members();
    if (gone) {
      members.push(...membership.gone(now));
      members.sort((a, b) => (a.name < b.name ? -1 : 1));
    }
    return members.filter((member) => this.#options.serf.isListed(member, now));
  }

  /** Returns the member with this name, or `undefined` if it is unknown. */
  member(name: string): MemberView | undefined {
    return this.#life.need().membership.member(name);
  }

  /**
   * Removes a dead member that will not come back. All nodes then list the member as `left` and
   * stop trying to reach it, and rings and maps stop waiting for it, however long ago it died. If the member
   * is still alive, it refutes the removal and stays. Resolves when the removal is being gossiped.
   * @throws HearsayError `ERR_UNKNOWN_MEMBER`, `ERR_OPTION`; `ERR_STATE` if the member is alive
   * @advanced
   */
  forceLeave(name: string, options: AbortOptions = {}): Promise<void> {
    return this.#life.calls.abortable(async () => {
      checkMemberName(name);
      const groups = this.#life.subsystems.need("groups");
      const { rosters } = this.#life.subsystems.need("rings");
      try {
        await this.#life.request("membership", (id) => ({ type: "forceLeave", id, name }));
        void groups.dismiss(name);
      } catch (error) {
        // A ring or a map can wait for a member that the failure detector does not know.
        if (!(error instanceof HearsayError && error.code === "ERR_UNKNOWN_MEMBER")) throw error;
        if (!isPossibleName(name)) throw error;
        const isMissed = this.#life.running?.antiEntropy?.misses(name) === true;
        const found = await Promise.all([groups.dismiss(name), rosters.remove(name, true)]);
        if (isMissed || found.includes(true)) return;
        throw error;
      }
      await rosters.remove(name, false);
      if (this.#life.need().serf === undefined) return;
      const command = { type: "announceGone", name, prune: false } as const;
      await this.#life.request("serf", (id) => ({ ...command, id }));
    }, options);
  }

  /**
   * Returns the members that are alive but degraded, because their network or their event loop
   * keeps failing. The list is ordered by name, and may include this node.
   * @advanced
   */
  degraded(): DegradedMember[] {
    return this.#life.running?.membership.degradedMembers() ?? [];
  }

  /**
   * Explains why a member has its current state. The result has the latest state changes with their
   * reasons, any pending suspicion, and whether this node still tries to reach the member. Returns
   * `undefined` for an unknown member.
   * @advanced
   */
  explain(name: string): Explanation | undefined {
    return this.#life.need().membership.explain(name, this.#clock.now());
  }

  /**
   * Returns the result of `explain` as English sentences, or an empty array for an unknown member.
   * @advanced
   */
  explainInWords(name: string): string[] {
    const now = this.#clock.now();
    const { membership, driver } = this.#life.need();
    const explanation = membership.explain(name, now);
    if (explanation === undefined) return [];
    const last = explanation.member ?? explanation.history.at(-1);
    const isLost = last?.state === "suspect" || last?.state === "dead";
    const refused = isLost ? refusalSentence(driver.troubles.refusals(now), last.address) : [];
    return [...explainInWords(explanation, now), ...refused];
  }

  /**
   * Pings a member once and measures the round-trip time. The result never changes the member's
   * state.
   * @throws HearsayError `ERR_UNKNOWN_MEMBER`; `ERR_TIMEOUT` if no ack arrives within
   *   `probeTimeoutMs`; `ERR_OPTION` for this node's own name; `ERR_QUEUE_FULL`, `ERR_STATE`
   * @advanced
   */
  ping(name: string, options: AbortOptions = {}): Promise<PingResult> {
    return this.#life.calls.abortable(() => {
      checkMemberName(name);
      return this.#life.request<PingResult>("membership", (id) => ({ type: "ping", id, name }));
    }, options);
  }

  /**
   * Asks a member for the names of the members that it considers alive. Unlike `join`, this call
   * changes neither node's member list.
   * @throws HearsayError `ERR_UNKNOWN_MEMBER`; `ERR_JOIN` if the member sends no list;
   *   `ERR_QUEUE_FULL`, `ERR_STATE`
   * @advanced
   */
  seenBy(name: string, options: AbortOptions = {}): Promise<string[]> {
    return this.#life.calls.abortable(async () => {
      checkMemberName(name);
      const { membership, memberLists } = this.#life.need();
      const member = membership.member(name);
      if (member === undefined) {
        throw new HearsayError("ERR_UNKNOWN_MEMBER", `no member is named ${JSON.stringify(name)}`);
      }
      if (name !== membership.local.name) {
        return this.#life.calls.detached(() =>
          memberLists.read(member, resolveMembershipConfig(this.#options.membership)),
        );
      }
      return membership.aliveNames();
    }, options);
  }

  /**
   * Adds a payload of up to 512 bytes to each ack that this node sends for a ping, like
   * memberlist's ping delegate. Pass `undefined` to remove the payload. Members receive it with
   * their next probe of this node, and emit it in a `probed` event if they have the option
   * `membership: { probeEvents: true }`. Serf agents log a warning for payloads that are not
   * network coordinates.
   * @throws HearsayError `ERR_MESSAGE_TOO_LARGE`, `ERR_OPTION`, `ERR_STATE`
   * @advanced
   */
  setAckPayload(payload: Uint8Array | undefined): void {
    const { driver } = this.#life.need();
    if (payload !== undefined) {
      checkPayload(
        payload,
        MAX_OWN_ACK_PAYLOAD_BYTES,
        "use a smaller payload, because it is sent with every ping acknowledgement",
      );
    }
    const copy = payload && copyOf(payload);
    const command: MembershipCommand = { type: "setAckPayload", payload: copy };
    driver.command("membership", command);
  }

  /**
   * Replaces the tags of this node, which all members can read. Resolves when the change has been
   * gossiped.
   * @throws HearsayError `ERR_META_TOO_LARGE`, `ERR_OPTION`, `ERR_STATE`
   */
  setTags(tags: Readonly<Record<string, string>>, options: AbortOptions = {}): Promise<void> {
    return this.#life.calls.abortable(async () => {
      const kept = this.local.tags.get(METADATA_TAG);
      await this.#setAllTags({ ...tags, ...(kept !== undefined && { [METADATA_TAG]: kept }) });
    }, options);
  }

  /**
   * Replaces the metadata of this node, which all members can read. The tags do not change.
   * Resolves when the change has been gossiped.
   * @throws HearsayError `ERR_META_TOO_LARGE`, `ERR_OPTION`, `ERR_STATE`
   */
  setMetadata(value: Metadata, options: AbortOptions = {}): Promise<void> {
    return this.#life.calls.abortable(async () => {
      const text = encodeMetadata(this.#options.metadataCodec, value);
      await this.#setAllTags({ ...Object.fromEntries(this.local.tags), [METADATA_TAG]: text });
    }, options);
  }

  /**
   * Returns a member's metadata, or `undefined` if the member has none or the codec cannot decode
   * it.
   */
  metadataOf(member: Pick<MemberView, "tags">): Metadata | undefined {
    if (typeof member?.tags?.get !== "function") {
      throw optionError("member", "a member, such as node.member(name)", member);
    }
    return decodeMetadata(this.#options.metadataCodec, member.tags);
  }

  /**
   * Sends bytes to one member, either best effort in one UDP packet or reliably over a TCP stream.
   * @param options a `signal` cancels the wait, but the message may still arrive
   * @throws HearsayError `ERR_UNKNOWN_MEMBER`, `ERR_PEER_INCAPABLE`, `ERR_MESSAGE_TOO_LARGE`,
   *   `ERR_QUEUE_FULL`, `ERR_SEND`, `ERR_STATE`
   */
  send(to: string, payload: Uint8Array, options: SendOptions = {}): Promise<void> {
    return this.#life.calls.abortable(
      async () => {
        checkMemberName(to);
        const reliable = options.reliable ?? false;
        const { messaging } = this.#life.need();
        const limit = messaging.maxSendBytes(reliable);
        const advice = reliable ? "split it" : "split it or send it with { reliable: true }";
        checkPayload(payload, limit, advice);
        const copy = copyOf(payload);
        // A member's first message can overtake its answer to this node's join, and the program may
        // reply to it.
        const joins = messaging.hasMember(to) ? undefined : this.#life.pendingJoins();
        if (joins !== undefined) await joins;
        await this.#life.request("messaging", (id) => {
          return { type: "send", id, to, payload: copy, reliable };
        });
      },
      options,
      SEND_NAMES,
    );
  }

  /**
   * Sends bytes to all members, best effort. The message is piggybacked on gossip, and each member
   * forwards it once.
   * @throws HearsayError `ERR_MESSAGE_TOO_LARGE`, `ERR_STATE`
   */
  broadcast(payload: Uint8Array): void {
    const { messaging, driver } = this.#life.need();
    const advice = "split it, or send it reliably to each member";
    checkPayload(payload, messaging.maxBroadcastBytes, advice);
    const command: MessagingCommand = { type: "broadcast", payload: copyOf(payload) };
    driver.command(messaging.name, command);
  }

  /**
   * Resolves when this node has found its cluster. The result is `joined` if the node has joined
   * other members, `first` if it has no seeds other than itself, and `alone` if no seed has
   * answered within `aloneAfterMs`.
   * @throws HearsayError `ERR_STATE` if the node stops first; the signal's reason if the signal
   *   aborts
   */
  ready(options: AbortOptions = {}): Promise<ReadyBy> {
    this.#onCall?.("ready");
    return this.#life.calls.run(
      () => this.#life.subsystems.readiness.ready(checkOptions(options, ONLY_SIGNAL)),
      options,
    );
  }

  /**
   * Returns the verdicts of the second failure detector (option `detection`). A verdict can differ
   * from the member's state.
   * @throws HearsayError `ERR_STATE` without the option `detection`
   * @advanced
   */
  judgements(): Judgement[] {
    return this.#detection().judgements(this.#clock.now());
  }

  /**
   * Returns the second failure detector's verdict on one member, or `undefined` if the detector
   * does not monitor that member.
   * @advanced
   */
  judgement(name: string): Judgement | undefined {
    return this.#detection().judgement(name, this.#clock.now());
  }

  /**
   * Sends a command to one of your own protocols (option `tenants`). The protocol's `handle` method
   * receives it as a `command` input.
   * @param tenant the protocol's `name`
   * @param command plain data, so that it can be recorded
   * @throws HearsayError `ERR_OPTION` if none of your protocols has this name; `ERR_STATE`
   * @advanced
   */
  command<Name extends string, Own extends Tenant = Tenants[number]>(
    tenant: NameArgument<Own, Name>,
    command: CommandOf<Own, Name>,
  ): void;
  command(tenant: string, command: Command): void {
    const { driver, ownTenants } = this.#life.need();
    driver.command(ownTenants.machineNameOf(tenant), command);
  }

  /**
   * Returns one of your own protocols, so that you can read its state. Change it only by `command`.
   * @throws HearsayError `ERR_OPTION` if none of your protocols has this name; `ERR_STATE`
   * @advanced
   */
  tenant<Name extends string, Own extends Tenants[number] = Tenants[number]>(
    name: NameArgument<Own, Name>,
  ): TenantNamed<Own, Name>;
  tenant(name: string): unknown {
    return this.#life.need().ownTenants.named(name);
  }

  /**
   * Tests the connections to other members, and returns a report for `diagnose`. The report also
   * covers the packets that this node has rejected. The call takes several seconds.
   * @throws HearsayError `ERR_STATE`, `ERR_QUEUE_FULL`
   * @advanced
   */
  examine(options: AbortOptions = {}): Promise<NodeReport> {
    return this.#life.calls.abortable(() => {
      // Concurrent callers share one examination, because many examinations at once would use up
      // the streams that probes need.
      this.#examining ??= this.#life.calls
        .detached(() => examine(this.#life, this.#clock, this.#options.membership))
        .finally(() => {
          this.#examining = undefined;
        });
      return this.#examining;
    }, options);
  }

  /**
   * Returns the halted rings and the jobs that no member is running, as reported by this node and
   * by other members. This node does not need an open ring. Each call takes up to 2 s, and asks the
   * next 16 members in rotation as well as the members that have reported a halt before.
   * @throws HearsayError `ERR_STATE`
   * @advanced
   */
  halts(options: AbortOptions = {}): Promise<ReportedHalt[]> {
    return this.#life.calls.abortable(() => this.#life.subsystems.need("halts").gather(), options);
  }

  /**
   * Returns this node's counters since `start`. `totalBytesSent` and `totalBytesReceived` count all
   * traffic, `bytesSent` counts only packets, and `streamBytesSent` counts only streams. The
   * counters of traffic and members are 0 while the node is not running.
   */
  stats(): HearsayStats {
    return statsOf(this.#life, this.#clock.now(), this.#options.serf);
  }

  #detection(): HeartbeatDetection {
    const { detection } = this.#life.need();
    if (detection !== undefined) return detection;
    throw new HearsayError(
      "ERR_STATE",
      "this node has no detector: give it the option `detection`",
    );
  }

  async #setAllTags(tags: Readonly<Record<string, string>>): Promise<void> {
    const checked = checkTags(tags);
    await this.#life.request("membership", (id) => ({ type: "setTags", id, tags: checked }));
  }

  /** Calls `listener` for every event of a type, until you call the returned function. */
  on<T extends HearsayEvent["type"], Own extends readonly Tenant[] = Tenants>(
    type: T,
    listener: (event: Extract<HearsayEvent<Own>, { type: T }>) => void,
    options?: SubscriptionOptions,
  ): Unsubscribe {
    this.#onCall?.("on");
    return this.#life.emitter.on(type, listener as Listener, options);
  }

  /**
   * Calls `listener` once, for the next event of a type. Node.js's `events.once` and `events.on`
   * also accept a node.
   */
  once<T extends HearsayEvent["type"], Own extends readonly Tenant[] = Tenants>(
    type: T,
    listener: (event: Extract<HearsayEvent<Own>, { type: T }>) => void,
    options?: SubscriptionOptions,
  ): Unsubscribe {
    return this.#life.emitter.once(type, listener as Listener, options);
  }

  /** Removes a listener. */
  off<T extends HearsayEvent["type"], Own extends readonly Tenant[] = Tenants>(
    type: T,
    listener: (event: Extract<HearsayEvent<Own>, { type: T }>) => void,
  ): void {
    this.#life.emitter.off(type, listener as Listener);
  }

  /**
   * An alias of `off`, which Node.js's `events.once` calls.
   * @advanced
   */
  removeListener<T extends HearsayEvent["type"], Own extends readonly Tenant[] = Tenants>(
    type: T,
    listener: (event: Extract<HearsayEvent<Own>, { type: T }>) => void,
  ): void {
    this.off<T, Own>(type, listener);
  }

  /**
   * An alias of `on` for functions that expect an `EventTarget`, such as Node.js's `events.once`.
   * Prefer `on`, which has typed events.
   * @advanced
   */
  addEventListener(type: string, listener: any, options?: any): void {
    const isOnce = options?.once === true;
    this.#life.emitter[isOnce ? "once" : "on"](type as HearsayEvent["type"], listener);
  }

  /**
   * An alias of `off` for functions that expect an `EventTarget`.
   * @advanced
   */
  removeEventListener(type: string, listener: any): void {
    this.#life.emitter.off(type as HearsayEvent["type"], listener);
  }

  /**
   * Emits a synthetic event, for use in your tests.
   * @advanced
   */
  dispatchEvent(event: any): boolean {
    this.#life.emitter.emit(event);
    return true;
  }

  /**
   * Returns an async iterator over all future events, which ends when the node stops. If the reader
   * is too slow and the buffer overflows, the oldest events are dropped. A `missed` event reports
   * their number, which is also added to `stats().missedEvents`.
   * @param options with `isPassive`, the reader does not count as a listener, so `trouble` events
   *   still become process warnings
   * @param buffer overrides the option `eventBuffer`
   * @throws HearsayError `ERR_OPTION`
   */
  events<Own extends readonly Tenant[] = Tenants>(
    buffer?: Partial<EventBuffer> & SubscriptionOptions,
    options?: { readonly isPassive?: boolean },
  ): AsyncIterableIterator<HearsayEvent<Own> | MissedEvents> & Disposable;
  events(
    buffer: Partial<EventBuffer> & SubscriptionOptions = {},
    options: { readonly isPassive?: boolean } = {},
  ): unknown {
    const { isPassive = false } = checkOptions(options, { isPassive: true });
    const { signal, ...sizes } = bufferOf(this.#options.eventBuffer, buffer);
    const limits = { signal, ...checkEventBuffer(sizes) };
    return isPassive ? this.#life.emitter.observe(limits) : this.#life.emitter.events(limits);
  }

  /**
   * Registers the handler for requests with this name, from any member including this node.
   * `fn(value, request)` returns the response or a promise of it. An async generator responds with
   * a stream of values. Values are encoded as in `requestTo`, so a `Date` arrives as a string.
   * @returns a function that removes the handler; requests in flight continue
   * @throws HearsayError `ERR_OPTION`, also if the name already has a handler; `ERR_STATE` with the
   *   option `requests: false`
   */
  handle<Value = unknown, Answer = unknown, AnswerInput = any>(
    name: string | RequestDefinition<Value, Answer, any, AnswerInput>,
    fn: HandlerArgument<Value, Written<Answer, AnswerInput>>,
    options?: SubscriptionOptions,
  ): Unsubscribe {
    this.#onCall?.("handle");
    const { emitter, subsystems } = this.#life;
    return emitter.subscriptions.add(signalOf(options), () =>
      subsystems.need("requests").handle(...this.#defined.nameAndHandler(name, fn)),
    );
  }

  /**
   * Sends a request to the member that owns `key` in the ring `name`, and resolves with the
   * response. If the owner dies or changes before the handler has started, the request goes to the
   * next owner. The handler runs at most once, unless you set `retry`. Members without the handler
   * are skipped, unless the ring uses a database or a `policy` other than `"all"`. Values are
   * encoded as in `requestTo`, so a `Date` arrives as a string.
   * @throws RequestError as `requestTo` does; `ERR_NO_HANDLER` if no member can serve the key;
   *   `ERR_TIMEOUT` also if no owner can be reached in time
   * @throws HearsayError `ERR_NO_OWNER` if the ring's policy does not let this node assign owners;
   *   `ERR_OPTION`, `ERR_MESSAGE_TOO_LARGE`, `ERR_STATE`
   */
  request<Answer = unknown, Value = unknown, Input = any>(
    name: string | RequestDefinition<Value, Answer, Input>,
    key: string,
    ...[value, options = {}]: RequestArguments<NoInfer<Written<Value, Input>>>
  ): Promise<Answer> {
    this.#onCall?.("request");
    const requests = this.#life.subsystems.need("requests");
    const call = (): Promise<Answer> =>
      this.#defined.request(name, value, options, (text, sent) =>
        requests.request(text, key, sent, options),
      );
    return this.#life.calls.run(call, options);
  }

  /**
   * Sends a request to the owner of `key`, like `request`, and iterates over the streamed response.
   * A stream that has started fails instead of moving to another owner.
   * @throws RequestError as `request` does, during the iteration
   * @throws HearsayError `ERR_OPTION`, `ERR_MESSAGE_TOO_LARGE`, `ERR_STATE`
   */
  stream<Part = unknown, Value = unknown, Input = any>(
    name: string | RequestDefinition<Value, Part, Input>,
    key: string,
    ...[value, options = {}]: RequestArguments<NoInfer<Written<Value, Input>>>
  ): AsyncIterableIterator<Part> {
    const requests = this.#life.subsystems.need("requests");
    const parts = this.#defined.stream(name, value, options, (text, sent) =>
      requests.stream(text, key, sent, options),
    );
    return this.#life.calls.stream(parts, options);
  }

  /**
   * Sends a request to the member with this name, and resolves with the response. The handler runs
   * at most once, unless you set `retry`. Bytes are sent unchanged and all other values as JSON, so
   * a `Date` arrives as a string unless a schema of `defineRequest` revives it, for example with
   * `z.coerce.date()`.
   * @throws RequestError `ERR_UNKNOWN_MEMBER`, `ERR_PEER_INCAPABLE`, `ERR_NO_HANDLER`,
   *   `ERR_HANDLER` if the handler threw, `ERR_SEND`, `ERR_UNANSWERED`, `ERR_TIMEOUT`,
   *   `ERR_QUEUE_FULL`
   * @throws HearsayError `ERR_OPTION`, `ERR_MESSAGE_TOO_LARGE`, `ERR_STATE`
   */
  requestTo<Answer = unknown, Value = unknown, Input = any>(
    member: string,
    name: string | RequestDefinition<Value, Answer, Input>,
    ...[value, options = {}]: RequestArguments<NoInfer<Written<Value, Input>>>
  ): Promise<Answer> {
    const requests = this.#life.subsystems.need("requests");
    const call = (): Promise<Answer> =>
      this.#defined.request(name, value, options, (text, sent) =>
        requests.requestTo(member, text, sent, options),
      );
    return this.#life.calls.run(call, options);
  }

  /**
   * Sends a request to one member, like `requestTo`, and iterates over the streamed response:
   * `for await (const part of node.streamFrom("b", "log")) …`. A slow loop pauses the handler
   * (back-pressure), and leaving the loop cancels the request.
   * @throws RequestError as `requestTo` does, during the iteration
   * @throws HearsayError `ERR_OPTION`, `ERR_MESSAGE_TOO_LARGE`, `ERR_STATE`
   */
  streamFrom<Part = unknown, Value = unknown, Input = any>(
    member: string,
    name: string | RequestDefinition<Value, Part, Input>,
    ...[value, options = {}]: RequestArguments<NoInfer<Written<Value, Input>>>
  ): AsyncIterableIterator<Part> {
    const requests = this.#life.subsystems.need("requests");
    const parts = this.#defined.stream(name, value, options, (text, sent) =>
      requests.streamFrom(member, text, sent, options),
    );
    return this.#life.calls.stream(parts, options);
  }

  /**
   * Opens a reliable channel to the other members that open the same name. Each value arrives once
   * and in the order in which its sender sent it, and a slow receiver makes the sender wait
   * (back-pressure). Values other than bytes are sent as JSON, so a `Date` arrives as a string
   * regardless of `T`.
   * @param options a `signal` closes the channel
   * @throws HearsayError `ERR_OPTION`, also if the channel is already open; `ERR_QUEUE_FULL` if too
   *   many channels are open; `ERR_STATE` after `stop`
   */
  channel<T = unknown>(
    name: string,
    listener: ChannelListener<T> = {},
    options?: SubscriptionOptions,
  ): ReliableChannel<T> {
    this.#onCall?.("channel");
    return this.#life.subsystems.need("channels").open(name, listener, options);
  }

  /**
   * Returns a presence room, which tracks who is connected across all members that use presence. An
   * empty room uses no resources, so you do not need to close it. Each `meta` is sent as JSON, so a
   * `Date` reads back as a string regardless of `Meta`.
   * @throws HearsayError `ERR_OPTION`; `ERR_STATE` if the node has stopped before its first use of
   *   presence
   */
  presence<Meta = unknown>(room: string): Presence<Meta>;
  presence<Meta>(room: string, ...rest: unknown[]): Presence<Meta> {
    checkNoValue("presence", rest);
    this.#onCall?.("presence");
    return new Presence(room, this.#life.subsystems.need("presence"));
  }

  /**
   * Opens a publish/subscribe topic, whose subscribers receive the messages that any node publishes
   * on it. When you open the first topic, this node connects to some other members.
   *
   * Values are sent as JSON by default, so a `Date` arrives as a string regardless of `T`. A schema
   * can revive it:
   * @example node.topic(defineTopic("logins", z.object({ at: z.coerce.date() })));
   * @throws HearsayError `ERR_OPTION`; `ERR_QUEUE_FULL` if too many topics are open; `ERR_STATE`
   *   with the option `topics: false`
   */
  topic<T = unknown, Input = any>(
    name: string | ValueDefinition<"topic", T, Input>,
    options: TopicOptions<T> = {},
  ): Topic<T, Input> {
    this.#onCall?.("topic");
    return this.#life.subsystems.need("topics").open(...nameAndOptions("topic", name, options));
  }

  /**
   * Calls `handler` for the messages of a topic, until you call the returned function. The node
   * opens the topic, and releases it after its last subscription, so names can be made at run time.
   * The subscription shares only the history with a handle from `topic`.
   * @throws HearsayError `ERR_OPTION`; `ERR_QUEUE_FULL` if too many topics are open; `ERR_STATE`
   *   if the node is closed
   */
  subscribe<T = unknown>(
    name: string | ValueDefinition<"topic", T>,
    handler: (message: TopicMessage<T>) => void,
    options?: NodeSubscribeOptions<T>,
  ): Unsubscribe {
    this.#onCall?.("subscribe");
    return this.#life.subsystems.need("topics").opened.subscribe(name, handler, options);
  }

  /**
   * Publishes a value like `topic.publish`, but leaves no topic open. The node receives none of
   * the topic's messages, unless it also subscribes.
   * @throws HearsayError as `topic.publish` does
   */
  publish<T = unknown, Input = any>(
    name: string | ValueDefinition<"topic", T, Input>,
    value: NoInfer<Written<T, Input>>,
    options?: NodePublishOptions<T>,
  ): Promise<void> {
    this.#onCall?.("publish");
    return this.#life.subsystems.need("topics").opened.publish(name, value, options);
  }

  /**
   * Returns the topics that this node has opened or knows of, with their counters.
   * @advanced
   */
  topics(): TopicView[] {
    return this.#life.subsystems.topics?.views() ?? [];
  }

  /**
   * Returns this node's links in the overlay network, which carries topics with
   * `delivery: "flood"`.
   * @advanced
   */
  overlay(): OverlayView | undefined {
    const { broadcast, machine } = this.#life.need();
    return broadcast?.view((peer) => machine.linkBacklogOf(peer));
  }

  /**
   * Defines an aggregate, which estimates statistics of one number across the cluster. `value`
   * returns this node's number, and is called once per epoch. Each result has the mean, sum, count,
   * minimum, maximum, variance and quantiles over all nodes that contribute a number under this
   * name.
   * @throws HearsayError `ERR_OPTION`, also if the name is already defined; `ERR_QUEUE_FULL` if too
   *   many aggregates are defined; `ERR_STATE` with the option `aggregates: false`
   */
  aggregate(name: string, value: AggregateValue, options: AggregateOptions = {}): Aggregate {
    this.#onCall?.("aggregate");
    return this.#life.subsystems.need("aggregates").define(name, value, options);
  }

  /**
   * Returns the aggregates that are defined on this node.
   * @advanced
   */
  aggregates(): Aggregate[] {
    return this.#life.subsystems.aggregates?.all() ?? [];
  }

  /**
   * Opens a replicated map. The map is empty until this node has synchronized with another replica
   * or loaded a snapshot, so await its `ready()` before you read.
   *
   * An in-memory map lives as long as the cluster, even while no instance has it open.
   *
   * Values are stored as JSON by default, so a `Date` reads back as a string, even on this node and
   * regardless of `V`. A schema can revive it:
   * @example node.map(defineMap("logins", z.object({ at: z.coerce.date() })));
   * @throws HearsayError `ERR_OPTION`; `ERR_KIND` if the name is already open as another data type;
   * `ERR_QUEUE_FULL` if too many maps are open; `ERR_STATE` with the option `maps: false`
   */
  map<V = unknown, Input = any>(
    name: string | ValueDefinition<"map", V, Input>,
    options: MapOptions<V> = {},
  ): ReplicatedMap<V, Input> {
    this.#onCall?.("map");
    return this.#life.subsystems.need("maps").map(...nameAndOptions("map", name, options));
  }

  /**
   * Opens a replicated set of strings. If an element is added and removed concurrently, the
   * addition wins. To store a value under a key, use `map`.
   * @throws HearsayError as `map` does; `ERR_OPTION` for a string as the second argument
   */
  set(name: string): ReplicatedSet;
  set(name: string, ...rest: unknown[]): ReplicatedSet {
    checkNoValue("set", rest);
    this.#onCall?.("set");
    return this.#life.subsystems.need("maps").set(name);
  }

  /**
   * Opens a replicated counter. All additions count, including concurrent additions.
   * @throws HearsayError as `map` does
   */
  counter(name: string): ReplicatedCounter;
  counter(name: string, ...rest: unknown[]): ReplicatedCounter {
    checkNoValue("counter", rest);
    this.#onCall?.("counter");
    return this.#life.subsystems.need("maps").counter(name);
  }

  /**
   * The per-member state: each member writes its own keys, and all other members can read them.
   * Values are JSON by default, so a `Date` reads back as a string.
   * @throws HearsayError `ERR_STATE` with the option `state: false`
   */
  get state(): NodeState {
    return this.#life.subsystems.need("state");
  }

  /**
   * Serf's user events and queries, for clusters that include Serf agents.
   * @throws HearsayError `ERR_STATE` if the option `applicationVersions` does not match Serf
   */
  get serf(): NodeSerf {
    return this.#life.subsystems.need("serf");
  }

  /**
   * Opens a ring, which assigns each key to one live member. Nodes that see the same members choose
   * the same owner, and when a member joins or leaves, only its share of the keys moves. Rings with
   * the same options assign the same owners, regardless of their names.
   * @throws HearsayError `ERR_OPTION`, also if the ring is already open with different options;
   *   `ERR_QUEUE_FULL` if too many rings are open
   */
  ring(name: string, options: RingOptions = {}): Ring {
    this.#onCall?.("ring");
    return this.#life.subsystems.need("rings").open(name, options);
  }

  /**
   * Runs a function as a job on one of the members that call `single` with the same name. If that
   * member dies, leaves or is partitioned, another member starts the job. `fn` receives a `signal`
   * that aborts when the job must stop, and a fencing `token` that increases with each run.
   * @throws HearsayError `ERR_OPTION`, also if this node already has a job with this name;
   *   `ERR_QUEUE_FULL` if there are too many jobs; `ERR_STATE` with the option `requests: false`
   */
  single(name: string, fn: SingleFunction, options: SingleOptions = {}): SingleJob {
    this.#onCall?.("single");
    return this.#life.subsystems.need("singles").add(name, fn, options);
  }

  /**
   * Runs a function while holding a cluster-wide lock, and resolves with the function's result.
   * Callers get the lock in the order of their calls. `fn` receives a `signal` that aborts if the
   * lock is lost, and a fencing `token`.
   * @throws HearsayError `ERR_OPTION`, also if there is neither a policy nor a database;
   *   `ERR_TIMEOUT` after `timeoutMs`; `ERR_LEASE_LOST` if the lock was lost before `fn` finished;
   *   `ERR_NO_OWNER` if this node lacks the ring's tags; `ERR_QUEUE_FULL`, `ERR_STATE`; any error
   *   that `fn` throws
   */
  lock<Result>(
    name: string,
    fn: (run: SingleRun) => Result | Promise<Result>,
    options: LockOptions = {},
  ): Promise<Result> {
    this.#onCall?.("lock");
    return this.#life.calls.run(
      () => this.#life.subsystems.need("locks").run(name, fn, options),
      options,
    );
  }

  /**
   * Waits for a cluster-wide lock, and holds it until you call `release()`. It works like `lock`,
   * but without a callback: `await using lock = await node.acquireLock("invoices")`.
   * @throws HearsayError as `lock` does
   */
  acquireLock(name: string, options: LockOptions = {}): Promise<HeldLock> {
    this.#onCall?.("acquireLock");
    return this.#life.calls.run(
      () => this.#life.subsystems.need("locks").acquire(name, options),
      options,
    );
  }

  /**
   * Returns the status of each ring that this node has open, including the rings of jobs and locks.
   * The status of a halted ring includes the reason.
   * @advanced
   */
  rings(): RingView[] {
    return this.#life.subsystems.need("rings").views();
  }

  /** @internal Lets the agent keep rings open for as long as its clients are connected. */
  get openRings(): Pick<
    Rings,
    "open" | "inheritedPolicy" | "find" | "named" | "workOnKeys" | "acquire" | "release"
  > {
    return this.#life.subsystems.need("rings");
  }

  /**
   * Returns the jobs that this node takes part in. Each entry names the member that runs the job,
   * and has the job's last error on this node.
   * @advanced
   */
  jobs(): JobView[] {
    return this.#life.subsystems.need("singles").views();
  }

  /**
   * Asks all live members for their jobs, locks and rings: who holds what and for how long, who
   * waits, and each job's last error. The result names the members that did not answer within 2 s.
   * The call takes at most about 10 s.
   * @throws HearsayError `ERR_STATE`
   * @advanced
   */
  work(options: AbortOptions = {}): Promise<ClusterWork> {
    const { calls, subsystems } = this.#life;
    return calls.abortable(() => {
      subsystems.need("sizeLimits").calledAll("work");
      return subsystems.need("work").gather();
    }, options);
  }

  /**
   * Returns the maps, sets and counters that this node has open.
   * @advanced
   */
  maps(): MapView[] {
    return this.#life.subsystems.maps?.views() ?? [];
  }

  /**
   * @internal Like `requestTo`, but a failure is not counted as a failed request. It is meant for
   * an adapter that tries another member after a failure.
   */
  attemptRequest<Answer>(
    member: string,
    name: string,
    value: unknown,
    options: RequestOptions,
  ): Promise<Answer> {
    const requests = this.#life.subsystems.need("requests");
    const call = (): Promise<unknown> => requests.survey(member, name, value, options);
    return this.#life.calls.run(call, options) as Promise<Answer>;
  }

  /**
   * @internal Transfers this node's maps, for an agent that exits without leaving. Resolves with
   * the names of the maps that could not be transferred.
   */
  handOverMaps(limitMs: number): Promise<readonly string[]> {
    return this.#life.calls.run(
      async () => (await this.#life.subsystems.maps?.handOverAll(limitMs)) ?? [],
    );
  }

  /**
   * @internal Lets the agent create the views of maps one at a time, because each view lists all
   * replicas.
   */
  heldMaps(): { readonly name: string; readonly isDestroyed: boolean; view(): MapView }[] {
    return this.#life.subsystems.maps?.held() ?? [];
  }

  /** @internal For `/ready`, because a node with `holdAll` learns of maps only after its join. */
  hasOpenedAllMaps(limitMs: number): Promise<boolean> {
    return this.#life.calls.run(
      async () => (await this.#life.subsystems.maps?.hasOpenedAll(limitMs)) ?? true,
    );
  }

  /** @internal For the dashboard, because `maps` hides spares from the program. */
  spareReplicas(): SpareReplicas | undefined {
    return this.#life.subsystems.maps?.spares;
  }

  /**
   * Checks whether a map, set or counter with this name is open on any member or saved in this
   * node's snapshots. The call does not open the map, unless the option `maps.holdAll` is set.
   * @throws HearsayError `ERR_STATE` if the node is not running
   * @advanced
   */
  hasMap(name: string): Promise<boolean> {
    return this.#life.calls.run(async () => {
      this.#life.need();
      return this.#life.subsystems.need("maps").has(name);
    });
  }
}
