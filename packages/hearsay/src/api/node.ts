/**
 * A member of a cluster, as an application holds it.
 *
 * Made by `createNode`; `start` opens the sockets. Methods that need the cluster reject or throw a
 * `HearsayError` `ERR_STATE` before `start` and after `stop`. A fault of a peer or of the network never makes
 * a method throw: it becomes an event, a counter or a rejected promise.
 *
 * This class is the interface and its documentation. `Lifecycle`, `Shutdown` and `Subsystems` do the work.
 * @module
 */
import type { HeartbeatDetection, Judgement } from "../protocols/membership/detection/index.ts";
import { refusalSentence } from "../protocols/membership/diagnosis/index.ts";
import type { NodeReport, ReportedHalt } from "../protocols/membership/diagnosis/index.ts";
import { checkOptions, abortable, HearsayError, later, optionError } from "../core/kernel/index.ts";
import type { AbortOptions, Address, Command } from "../core/kernel/index.ts";
import {
  explainInWords,
  MAX_OWN_ACK_PAYLOAD_BYTES,
  resolveMembershipConfig,
} from "../protocols/membership/swim/index.ts";
import type {
  Explanation,
  MembershipCommand,
  MemberView,
} from "../protocols/membership/swim/index.ts";
import type { MessagingCommand } from "../protocols/messages/messaging/index.ts";
import type { Aggregate } from "./aggregates/aggregate.ts";
import type { AggregateOptions, AggregateValue } from "./aggregates/aggregates.ts";
import type { ChannelListener } from "./channels/listener-calls.ts";
import type { ReliableChannel } from "./channels/reliable-channel.ts";
import { DefinedCalls, nameAndOptions } from "./definitions/defined-calls.ts";
import type { RequestDefinition, ValueDefinition } from "./definitions/definitions.ts";
import type { Written } from "./definitions/schema.ts";
import type { EventBuffer, MissedEvents, Unsubscribe } from "./events/emitter.ts";
import type { HearsayEvent, ReadyBy } from "./events/node-events.ts";
import type { Ports } from "./host/clock.ts";
import type { ResolvedNodeOptions } from "./lifecycle/engine.ts";
import { Lifecycle } from "./lifecycle/lifecycle.ts";
import { describeFailure, resolveAll } from "./lifecycle/seeds.ts";
import type { JoinResult } from "./lifecycle/seeds.ts";
import type {
  MapOptions,
  MapView,
  ReplicatedCounter,
  ReplicatedMap,
  ReplicatedSet,
} from "./maps/index.ts";
import { examine } from "./methods/examination.ts";
import { NodeKeys } from "./methods/node-keys.ts";
import type { NodeState } from "./methods/node-state.ts";
import { statsOf } from "./methods/node-stats.ts";
import type { HearsayStats } from "./methods/node-stats.ts";
import { checkPayload, copyOf } from "./methods/payload.ts";
import { decodeMetadata, encodeMetadata, METADATA_TAG } from "./options/metadata.ts";
import { NODE_OPTIONS } from "./options/node-options.ts";
import { checkEventBuffer, checkTags } from "./options/resolve-options.ts";
import type { CheckedNodeOptions } from "./options/resolve-options.ts";
import type { RingOptions } from "./rings/ring-options.ts";
import type { RingView } from "./rings/ring-view.ts";
import type { Ring } from "./rings/ring.ts";
import type { Rings } from "./rings/rings.ts";
import { Presence } from "./presence/presence.ts";
import type { RequestHandler, RequestOptions } from "./requests/request-options.ts";
import type { NodeSerf } from "./serf/node-serf.ts";
import type { HeldLock, LockOptions } from "./locks/locks.ts";
import type { JobView, SingleJob } from "./locks/single-job.ts";
import type { SingleFunction, SingleOptions, SingleRun } from "./locks/single-options.ts";
import type { OverlayView } from "./topics/broadcast-tenants.ts";
import type { TopicOptions } from "./topics/topic-options.ts";
import type { Topic, TopicView } from "./topics/topic.ts";

/** The answer to a ping. */
export interface PingResult {
  /** From our ping to its ack. */
  readonly rttMs: number;
  /** What the member's application has put on its acks; `undefined` for nothing. */
  readonly payload: Uint8Array | undefined;
}

/** Options of `send`. */
export interface SendOptions extends AbortOptions {
  /**
   * Whether the message uses a stream. The promise then resolves when the receiver has it, or
   * rejects.
   */
  readonly reliable?: boolean;
}

/**
 * A member of a cluster, made by `createNode`. Most programs need these methods:
 *
 * - start and end: `start`, `ready`, `close`
 * - who is alive: `members`, `on`
 * - messages: `topic`, `request`, `handle`
 * - shared data: `map`, `set`, `counter`, `presence`
 * - one at a time: `single`, `lock`, `acquireLock`, `ring`
 *
 * `Metadata` is the type of your own value about each node; see `NodeOptions.metadata`.
 */
export class HearsayNode<Metadata = unknown> {
  /** The encryption keys of this node. They can change while it runs. */
  readonly keys: NodeKeys;
  readonly #options: CheckedNodeOptions<Metadata>;
  readonly #clock: Ports["clock"];
  readonly #defined = new DefinedCalls((ms, callback) =>
    this.#clock.wake(later(this.#clock.now(), ms), callback),
  );
  readonly #life: Lifecycle;
  readonly #resolver: Ports["resolver"];
  #examining: Promise<NodeReport> | undefined;

  constructor(options: ResolvedNodeOptions<Metadata>, ports: Ports) {
    this.#options = options;
    this.#clock = ports.clock;
    this.#life = new Lifecycle(options, ports);
    this.#resolver = ports.resolver;
    this.keys = new NodeKeys(
      this.#life.wire.keyring,
      options.wire.encryption?.secrets !== undefined,
    );
  }

  /** The name of this node. */
  get name(): string {
    return this.#options.name;
  }

  /** Whether this node has the option `database`. */
  get hasDatabase(): boolean {
    return this.#options.database !== undefined;
  }

  /** The address at which others reach this node. */
  get address(): Address {
    return this.#life.need().machine.address;
  }

  /**
   * What `ready()` would resolve with now; `undefined` if it would wait.
   * @advanced
   */
  get readyBy(): ReadyBy | undefined {
    return this.#life.subsystems.readiness.by;
  }

  /** One sentence: this node's name and address, whether it encrypts, how it finds others, and why. */
  describe(): string {
    return this.#life.describe();
  }

  /** This node as the others see it. */
  get local(): MemberView {
    return this.#life.need().membership.local;
  }

  /**
   * Opens the sockets, and then contacts the seeds in the background until one answers. Publications, and Serf's events and
   * queries, wait for the first attempt, for two seconds at most.
   * @throws HearsayError `ERR_ADDRESS_IN_USE`, `ERR_ADDRESS_UNAVAILABLE`, `ERR_SOCKET`,
   * `ERR_STATE`, or `ERR_TENANT` if two protocols of the node want the same name or channel id
   */
  start(): Promise<void> {
    return this.#life.start();
  }

  /**
   * Contacts members of a cluster and exchanges state with each; both clusters become one.
   * @param targets `host[:port]`, names resolved to all their addresses
   * @param options a `signal` ends the wait; the join goes on
   * @returns the members that answered, and those that did not
   * @throws HearsayError `ERR_JOIN` if no member answered, `ERR_STATE`
   */
  join(targets: readonly string[] | string, options: AbortOptions = {}): Promise<JoinResult> {
    return abortable(async () => {
      this.#life.need();
      const texts = typeof targets === "string" ? [targets] : targets;
      const { addresses, unresolved } = await resolveAll(texts, this.#resolver);
      const result = await this.#life.joinAddresses(addresses);
      const failed = [...unresolved, ...result.failed];
      if (result.contacted.length > 0) return { contacted: result.contacted, failed };
      const reasons = failed.map(describeFailure).join("; ");
      throw new HearsayError("ERR_JOIN", `no member answered (${reasons || "no address given"})`, {
        expected: "an address of a running member",
        received: texts,
      });
    }, options);
  }

  /**
   * Shuts the node down gracefully: ends adapters, jobs and handlers, hands over the data that only this node has, leaves the cluster, and
   * stops. If the time runs out, one `trouble` event names the unfinished parts. You can call it at any time, twice, and from a handler or a job.
   * @param options `timeoutMs` replaces the option `closeTimeoutMs`; a `signal` ends the wait, but the node still closes
   * @throws HearsayError `ERR_OPTION`
   */
  async close(options: AbortOptions & { readonly timeoutMs?: number } = {}): Promise<void> {
    const { timeoutMs = this.#options.closeTimeoutMs } = checkOptions(options);
    NODE_OPTIONS.rows.closeTimeoutMs.parse("timeoutMs", timeoutMs);
    await abortable(() => this.#life.shutdown.close(timeoutMs), options);
  }

  /**
   * Calls `end` once when the node closes or stops, while it can still send, and waits for its promise. The latest function runs
   * first. `leave()` does not call them. If the node has begun to end, `end` is called at once.
   * @param name names the part in the `trouble`, if it does not end in time
   * @returns a function that removes `end`
   * @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL`
   */
  onClose(name: string, end: () => unknown): Unsubscribe {
    return this.#life.shutdown.onClose(name, end);
  }

  /**
   * Leaves the cluster: other nodes see `leave`, not `fail`. Resolves when the leave was gossiped and the running
   * request handlers have answered, or after a timeout. The result is `false` if no other member got the news. The sockets stay open until `stop`.
   * @param options a `signal` ends the wait, but the node still leaves
   */
  leave(options: AbortOptions = {}): Promise<boolean> {
    return abortable(() => this.#life.shutdown.leave(), options);
  }

  /**
   * Closes everything. Without `leave` before it, the others detect a failure. Idempotent. If `close` is running, it waits for its end.
   * @param options a `signal` ends the wait, such as for a job that takes long to end, but the node still stops
   */
  stop(options: AbortOptions = {}): Promise<void> {
    return abortable(() => this.#life.shutdown.stop(), options);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /**
   * All known members, including this node. Those that died or left stay in the list for half a minute.
   * With `gone`, they are listed for 24 hours (the option
   * `membership.goneMs`). Ordered by name. Empty while the node does not run.
   */
  members(options: { readonly gone?: boolean } = {}): MemberView[] {
    const { gone = false } = checkOptions(options);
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

  /** The member with this name. */
  member(name: string): MemberView | undefined {
    return this.#life.need().membership.member(name);
  }

  /**
   * Removes a dead member that will not come back: all nodes list it as `left`, and stop trying to
   * reach it. If it is alive after all, it refutes that and stays. Rings no longer wait for it, no matter
   * how long ago it died. Resolves when the news is on its way.
   * @throws HearsayError `ERR_UNKNOWN_MEMBER`, `ERR_STATE` if the member is alive
   * @advanced
   */
  forceLeave(name: string, options: AbortOptions = {}): Promise<void> {
    return abortable(async () => {
      const groups = this.#life.subsystems.need("groups");
      try {
        await this.#life.request("membership", (id) => ({ type: "forceLeave", id, name }));
        void groups.dismiss(name);
      } catch (error) {
        // A ring can wait for a member that the failure detector has long forgotten.
        const isUnknown = error instanceof HearsayError && error.code === "ERR_UNKNOWN_MEMBER";
        if (isUnknown && (await groups.dismiss(name))) return;
        throw error;
      }
      if (this.#life.need().serf === undefined) return;
      const command = { type: "announceGone", name, prune: false } as const;
      await this.#life.request("serf", (id) => ({ ...command, id }));
    }, options);
  }

  /**
   * Why a member has its state: its latest changes with reasons, a running suspicion, and whether
   * this node still tries to reach it. `undefined` for an unknown member.
   * @advanced
   */
  explain(name: string): Explanation | undefined {
    return this.#life.need().membership.explain(name, this.#clock.now());
  }

  /**
   * The same in plain sentences; an empty list for an unknown member.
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
   * Pings a member once, now. The result never changes the member's state.
   * @throws HearsayError `ERR_UNKNOWN_MEMBER`, `ERR_TIMEOUT` if no answer comes within
   * `probeTimeoutMs`, `ERR_QUEUE_FULL`, `ERR_OPTION` for the node's own name, `ERR_STATE`
   * @advanced
   */
  ping(name: string, options: AbortOptions = {}): Promise<PingResult> {
    return abortable(() => {
      return this.#life.request<PingResult>("membership", (id) => ({ type: "ping", id, name }));
    }, options);
  }

  /**
   * Asks a member for the names of the members that it sees alive. Unlike a join, this changes neither side.
   * @throws HearsayError `ERR_UNKNOWN_MEMBER`, `ERR_JOIN` if it sends no list, `ERR_QUEUE_FULL`, `ERR_STATE`
   * @advanced
   */
  seenBy(name: string, options: AbortOptions = {}): Promise<string[]> {
    return abortable(async () => {
      const { membership, driver } = this.#life.need();
      const member = membership.member(name);
      if (member === undefined) {
        throw new HearsayError("ERR_UNKNOWN_MEMBER", `no member is named ${JSON.stringify(name)}`);
      }
      if (name !== membership.local.name) {
        return driver.memberLists.read(member, resolveMembershipConfig(this.#options.membership));
      }
      return membership.aliveNames();
    }, options);
  }

  /**
   * Adds up to 512 bytes to each ack that this node sends for a ping, as memberlist's ping delegates do.
   * `undefined` removes them. Members get them within about one probe; with the option `membership:
   * { probeEvents: true }` they arrive as events `probed`. Serf's agents log a warning about
   * payloads that are not their coordinates.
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
   * Replaces the tags of this node, which all others see. Resolves when the news has been passed
   * on.
   * @throws HearsayError `ERR_META_TOO_LARGE`, `ERR_OPTION`, `ERR_STATE`
   */
  setTags(tags: Readonly<Record<string, string>>, options: AbortOptions = {}): Promise<void> {
    return abortable(async () => {
      const kept = this.local.tags.get(METADATA_TAG);
      await this.#setAllTags({ ...tags, ...(kept !== undefined && { [METADATA_TAG]: kept }) });
    }, options);
  }

  /**
   * Replaces the metadata of this node, which all others see. Tags stay. Resolves when the news has
   * been passed on.
   * @throws HearsayError `ERR_META_TOO_LARGE`, `ERR_OPTION`, `ERR_STATE`
   */
  setMetadata(value: Metadata, options: AbortOptions = {}): Promise<void> {
    return abortable(async () => {
      const text = encodeMetadata(this.#options.metadataCodec, value);
      await this.#setAllTags({ ...Object.fromEntries(this.local.tags), [METADATA_TAG]: text });
    }, options);
  }

  /** A member's metadata; `undefined` if it has none, or none that the codec understands. */
  metadataOf(member: Pick<MemberView, "tags">): Metadata | undefined {
    return decodeMetadata(this.#options.metadataCodec, member.tags);
  }

  /**
   * Sends bytes to one member: best effort in one datagram, or reliably over a stream.
   * @param options a `signal` ends the wait, but the message may still arrive
   * @throws HearsayError `ERR_UNKNOWN_MEMBER`, `ERR_PEER_INCAPABLE`, `ERR_MESSAGE_TOO_LARGE`,
   *   `ERR_QUEUE_FULL`, `ERR_SEND`, `ERR_STATE`
   */
  send(to: string, payload: Uint8Array, options: SendOptions = {}): Promise<void> {
    return abortable(async () => {
      const reliable = options.reliable ?? false;
      const limit = this.#life.need().messaging.maxSendBytes(reliable);
      const advice = reliable ? "split it" : "split it or send it with { reliable: true }";
      checkPayload(payload, limit, advice);
      const copy = copyOf(payload);
      await this.#life.request("messaging", (id) => {
        return { type: "send", id, to, payload: copy, reliable };
      });
    }, options);
  }

  /**
   * Sends a message to all members, best effort: it travels with gossip, and each member passes it
   * on once.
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
   * Resolves when this node knows its cluster. The result is `joined` if it has joined others, `first` if it has no seeds but itself,
   * and `alone` if no seed has answered within the option `aloneAfterMs`.
   * @throws HearsayError `ERR_STATE` if the node stops before; the signal's reason if it is aborted
   */
  ready(options: AbortOptions = {}): Promise<ReadyBy> {
    return this.#life.subsystems.readiness.ready(options);
  }

  /**
   * The verdicts of the second failure detector (option `detection`). They can differ from the
   * states of members.
   * @throws HearsayError `ERR_STATE` without the option
   * @advanced
   */
  judgements(): Judgement[] {
    return this.#detection().judgements(this.#clock.now());
  }

  /**
   * The verdict about one member; `undefined` if it is not watched.
   * @advanced
   */
  judgement(name: string): Judgement | undefined {
    return this.#detection().judgement(name, this.#clock.now());
  }

  /**
   * Gives a command to a protocol of your own, one of the option `tenants`: its `handle` gets the input `command`.
   * @param tenant the protocol's `name`
   * @param command plain data, so that it can be recorded
   * @throws HearsayError `ERR_OPTION` if no protocol of your own has this name, `ERR_STATE`
   * @advanced
   */
  command<C extends Command>(tenant: string, command: C): void {
    const { driver, ownTenants } = this.#life.need();
    if (!ownTenants.includes(tenant)) {
      const names = ownTenants.join(", ") || "none";
      throw optionError("tenant", `the name of a protocol of your own (${names})`, tenant);
    }
    driver.command(tenant, command);
  }

  /**
   * Tests the connections to other members, and returns a report for `diagnose`, with the packets
   * that this node has refused. Takes some seconds.
   * @throws HearsayError `ERR_STATE`, `ERR_QUEUE_FULL`
   * @advanced
   */
  examine(options: AbortOptions = {}): Promise<NodeReport> {
    return abortable(() => {
      // Callers share a running examination: many at once would take the streams that probes need.
      this.#examining ??= examine(this.#life, this.#clock, this.#options.membership).finally(() => {
        this.#examining = undefined;
      });
      return this.#examining;
    }, options);
  }

  /**
   * The halted rings and the jobs without a runner, of this node and of other members. It needs no ring of its own. Each call asks
   * the next 16 members, and again those that had a halt, and takes up to 2 s.
   * @throws HearsayError `ERR_STATE`
   * @advanced
   */
  halts(options: AbortOptions = {}): Promise<ReportedHalt[]> {
    return abortable(() => this.#life.subsystems.need("halts").gather(), options);
  }

  /**
   * Counters since `start`. `totalBytesSent` and `totalBytesReceived` have all traffic; `bytesSent` has only packets, and
   * `streamBytesSent` only links and other streams. Traffic and members are 0 while the node does not run.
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
  on<T extends HearsayEvent["type"]>(
    type: T,
    listener: (event: Extract<HearsayEvent, { type: T }>) => void,
  ): Unsubscribe {
    return this.#life.emitter.on(type, listener);
  }

  /** Calls `listener` once, for the next event of a type. `events.once` and `events.on` of Node.js also accept a node. */
  once<T extends HearsayEvent["type"]>(
    type: T,
    listener: (event: Extract<HearsayEvent, { type: T }>) => void,
  ): Unsubscribe {
    return this.#life.emitter.once(type, listener);
  }

  /** Removes a listener. */
  off<T extends HearsayEvent["type"]>(
    type: T,
    listener: (event: Extract<HearsayEvent, { type: T }>) => void,
  ): void {
    this.#life.emitter.off(type, listener);
  }

  /**
   * The same as `off`, under the name by which `events.once` of Node.js calls it.
   * @advanced
   */
  removeListener<T extends HearsayEvent["type"]>(
    type: T,
    listener: (event: Extract<HearsayEvent, { type: T }>) => void,
  ): void {
    this.off(type, listener);
  }

  /**
   * The same as `on`, for functions that take an `EventTarget`, such as `events.once` of Node.js. `on` knows the types of events.
   * @advanced
   */
  addEventListener(type: string, listener: any, options?: any): void {
    const isOnce = options?.once === true;
    this.#life.emitter[isOnce ? "once" : "on"](type as HearsayEvent["type"], listener);
  }

  /**
   * The same as `off`, for functions that take an `EventTarget`.
   * @advanced
   */
  removeEventListener(type: string, listener: any): void {
    this.#life.emitter.off(type as HearsayEvent["type"], listener);
  }

  /**
   * Emits an event that you made up, for tests of your program.
   * @advanced
   */
  dispatchEvent(event: any): boolean {
    this.#life.emitter.emit(event);
    return true;
  }

  /**
   * All events from now on, for `for await`. Ends with `stop`. If the reader is slower than
   * `buffer` allows, the oldest are dropped, and an event `missed` has their number, which also
   * counts in `stats().missedEvents`.
   * @param options with `isPassive`, the reader does not count as a listener, so `trouble` events still become warnings of the process
   * @param buffer what differs from the option `eventBuffer`
   * @throws HearsayError `ERR_OPTION`
   */
  events(
    buffer: Partial<EventBuffer> = {},
    options: { readonly isPassive?: boolean } = {},
  ): AsyncIterableIterator<HearsayEvent | MissedEvents> {
    const { isPassive = false } = checkOptions(options);
    const limits = checkEventBuffer({ ...this.#options.eventBuffer, ...checkOptions(buffer) });
    return isPassive ? this.#life.emitter.observe(limits) : this.#life.emitter.events(limits);
  }

  /**
   * Answers the requests with this name, from other members and from this node. `fn(value,
   * request)` gets the value, and the member that asks. It returns the answer or a promise of it.
   * An async generator answers with a stream of values. Values travel as in `requestTo`: a `Date` arrives as a string.
   * @returns a function that removes the handler; requests that it has begun go on
   * @throws HearsayError `ERR_OPTION`, also for a name that has a handler; `ERR_STATE` with the
   * option `requests: false`
   */
  handle<Value = unknown, Answer = unknown, AnswerInput = any>(
    name: string | RequestDefinition<Value, Answer, any, AnswerInput>,
    fn: RequestHandler<Value, NoInfer<Written<Answer, AnswerInput>>>,
  ): Unsubscribe {
    return this.#life.subsystems.need("requests").handle(...this.#defined.nameAndHandler(name, fn));
  }

  /**
   * Asks the member that owns `key` in the ring `name`, and resolves with the answer of its handler. If the owner dies or changes
   * before the handler has begun, the request goes to the next one. The handler runs once at most, unless the option `retry` is set.
   * Members without the handler are skipped, unless the ring has a policy other than `"all"`. Values travel as in `requestTo`: a `Date` arrives as a string.
   * @throws RequestError as `requestTo`; `ERR_NO_HANDLER` if no member can serve the key; `ERR_TIMEOUT` also if no owner can be reached in time
   * @throws HearsayError `ERR_NO_OWNER` if the ring's policy allows this node no owner, `ERR_OPTION`, `ERR_MESSAGE_TOO_LARGE`, `ERR_STATE`
   */
  request<Answer = unknown, Value = unknown, Input = any>(
    name: string | RequestDefinition<Value, Answer, Input>,
    key: string,
    value?: NoInfer<Written<Value, Input>>,
    options: RequestOptions = {},
  ): Promise<Answer> {
    const requests = this.#life.subsystems.need("requests");
    return this.#defined.request(name, value, options, (text, sent) =>
      requests.request(text, key, sent, options),
    );
  }

  /**
   * Like `request`, for an answer in parts. A stream that has begun does not move to another owner,
   * but fails.
   * @throws RequestError as `request`, from the loop
   * @throws HearsayError `ERR_OPTION`, `ERR_MESSAGE_TOO_LARGE`, `ERR_STATE`
   */
  stream<Part = unknown, Value = unknown, Input = any>(
    name: string | RequestDefinition<Value, Part, Input>,
    key: string,
    value?: NoInfer<Written<Value, Input>>,
    options: RequestOptions = {},
  ): AsyncIterableIterator<Part> {
    const requests = this.#life.subsystems.need("requests");
    return this.#defined.stream(name, value, options, (text, sent) =>
      requests.stream(text, key, sent, options),
    );
  }

  /**
   * Asks a member by its name, and resolves with the answer of its handler. The handler runs once at most, unless the option
   * `retry` is set. Bytes arrive as bytes, and all other values as JSON: a `Date` arrives as a string, unless a schema of
   * `defineRequest` revives it, such as `z.coerce.date()`.
   * @throws RequestError `ERR_UNKNOWN_MEMBER`, `ERR_PEER_INCAPABLE`, `ERR_NO_HANDLER`, `ERR_HANDLER` if the handler threw,
   *   `ERR_SEND`, `ERR_UNANSWERED`, `ERR_TIMEOUT`, `ERR_QUEUE_FULL`
   * @throws HearsayError `ERR_OPTION`, `ERR_MESSAGE_TOO_LARGE`, `ERR_STATE`
   */
  requestTo<Answer = unknown, Value = unknown, Input = any>(
    member: string,
    name: string | RequestDefinition<Value, Answer, Input>,
    value?: NoInfer<Written<Value, Input>>,
    options: RequestOptions = {},
  ): Promise<Answer> {
    const requests = this.#life.subsystems.need("requests");
    return this.#defined.request(name, value, options, (text, sent) =>
      requests.requestTo(member, text, sent, options),
    );
  }

  /**
   * Like `requestTo`, for an answer in parts: `for await (const part of node.streamFrom("b",
   * "log")) …`. The handler waits while the loop does. Leaving the loop cancels the request.
   * @throws RequestError as `requestTo`, from the loop
   * @throws HearsayError `ERR_OPTION`, `ERR_MESSAGE_TOO_LARGE`, `ERR_STATE`
   */
  streamFrom<Part = unknown, Value = unknown, Input = any>(
    member: string,
    name: string | RequestDefinition<Value, Part, Input>,
    value?: NoInfer<Written<Value, Input>>,
    options: RequestOptions = {},
  ): AsyncIterableIterator<Part> {
    const requests = this.#life.subsystems.need("requests");
    return this.#defined.stream(name, value, options, (text, sent) =>
      requests.streamFrom(member, text, sent, options),
    );
  }

  /**
   * Opens a channel to the other members that have this name open. Each value arrives once and in the order of its sender, and a
   * slow receiver makes the sender wait (back-pressure). Values other than bytes travel as JSON: a `Date` arrives as a string, whatever `T` says.
   * @throws HearsayError `ERR_OPTION`, also for a name that is open already; `ERR_QUEUE_FULL` for too many, `ERR_STATE` after `stop`
   */
  channel<T = unknown>(name: string, listener: ChannelListener<T> = {}): ReliableChannel<T> {
    return this.#life.subsystems.need("channels").open(name, listener);
  }

  /**
   * Who is in a room, on all members that use presence. A room costs nothing while it is empty, and needs no `close`.
   * A meta travels as JSON: a `Date` reads back as a string, whatever `Meta` says.
   * @throws HearsayError `ERR_OPTION`; `ERR_STATE` for a first room after `stop`
   */
  presence<Meta = unknown>(room: string): Presence<Meta> {
    return new Presence(room, this.#life.subsystems.need("presence"));
  }

  /**
   * Opens a topic. Its subscribers get what any node publishes on it. The first topic
   * makes this node open links to some members.
   *
   * Values travel as JSON by default: a `Date` arrives as a string, whatever `T` says. A schema can revive it:
   * @example node.topic(defineTopic("logins", z.object({ at: z.coerce.date() })));
   * @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL` for too many, `ERR_STATE` with the option
   * `topics: false`
   */
  topic<T = unknown, Input = any>(
    name: string | ValueDefinition<"topic", T, Input>,
    options: TopicOptions<T> = {},
  ): Topic<T, Input> {
    return this.#life.subsystems.need("topics").open(...nameAndOptions("topic", name, options));
  }

  /**
   * The topics that this node has opened or knows of, with their counters.
   * @advanced
   */
  topics(): TopicView[] {
    return this.#life.subsystems.topics?.views() ?? [];
  }

  /**
   * The links of the overlay, which carry floods.
   * @advanced
   */
  overlay(): OverlayView | undefined {
    const { broadcast, machine } = this.#life.need();
    return broadcast?.view((peer) => machine.linkBacklogOf(peer));
  }

  /**
   * Defines an aggregate. `value` returns this node's value, and is called once in each epoch. The
   * node learns mean, sum, count, minimum, maximum, variance and quantiles over all nodes with a
   * value for this name.
   * @throws HearsayError `ERR_OPTION`, also for a name that is defined already; `ERR_QUEUE_FULL`
   * for too many, `ERR_STATE` with the option `aggregates: false`
   */
  aggregate(name: string, value: AggregateValue, options: AggregateOptions = {}): Aggregate {
    return this.#life.subsystems.need("aggregates").define(name, value, options);
  }

  /**
   * The aggregates that are defined here.
   * @advanced
   */
  aggregates(): Aggregate[] {
    return this.#life.subsystems.aggregates?.all() ?? [];
  }

  /**
   * Opens a map that the cluster shares. It is empty until this node has compared it with another
   * node, or has loaded its snapshot: see `ready`.
   *
   * Values are stored as JSON by default: a `Date` reads back as a string, also on this node and whatever `V` says. A schema can revive it:
   * @example node.map(defineMap("logins", z.object({ at: z.coerce.date() })));
   * @throws HearsayError `ERR_OPTION`; `ERR_KIND` for a name that is open as something else;
   * `ERR_QUEUE_FULL` for too many, `ERR_STATE` with the option `maps: false`
   */
  map<V = unknown, Input = any>(
    name: string | ValueDefinition<"map", V, Input>,
    options: MapOptions<V> = {},
  ): ReplicatedMap<V, Input> {
    return this.#life.subsystems.need("maps").map(...nameAndOptions("map", name, options));
  }

  /**
   * Opens a set of texts that the cluster shares. If an element is added and removed at the same
   * time, it stays.
   * @throws HearsayError as `map` does
   */
  set(name: string): ReplicatedSet {
    return this.#life.subsystems.need("maps").set(name);
  }

  /**
   * Opens a counter that the cluster shares. All additions count, also those at the same time.
   * @throws HearsayError as `map` does
   */
  counter(name: string): ReplicatedCounter {
    return this.#life.subsystems.need("maps").counter(name);
  }

  /**
   * The state of members: keys that only this node writes and all others read, and those of the
   * others. Values are JSON by default: a `Date` reads back as a string.
   * @throws HearsayError `ERR_STATE` with the option `state: false`
   */
  get state(): NodeState {
    return this.#life.subsystems.need("state");
  }

  /**
   * Serf's events and queries, for clusters with Serf agents.
   * @throws HearsayError `ERR_STATE` when `applicationVersions` names another application than Serf
   */
  get serf(): NodeSerf {
    return this.#life.subsystems.need("serf");
  }

  /**
   * Opens a ring, which says which living member owns a key. All nodes that see the same members
   * name the same owner, and when a member comes or goes, only its share of the keys moves. Rings
   * with the same options agree, whatever their names.
   * @throws HearsayError `ERR_OPTION`, also for other options than those of the open ring;
   * `ERR_QUEUE_FULL` for too many
   */
  ring(name: string, options: RingOptions = {}): Ring {
    return this.#life.subsystems.need("rings").open(name, options);
  }

  /**
   * Runs a function on one of the members that call this with the same name. Another one starts it when that member dies, leaves, or is
   * cut off. `fn` gets a `signal` that aborts when it must end, and a fencing `token` that grows with each run.
   * @throws HearsayError `ERR_OPTION`, also for a name that has a function here; `ERR_QUEUE_FULL` for too many; `ERR_STATE` with the
   *   option `requests: false`
   */
  single(name: string, fn: SingleFunction, options: SingleOptions = {}): SingleJob {
    return this.#life.subsystems.need("singles").add(name, fn, options);
  }

  /**
   * Runs a function while no other call with this name does, on any member, and resolves with its result. Callers get the lock in
   * the order in which they asked. `fn` gets a `signal` that aborts when the lock is lost, and a fencing `token`.
   * @throws HearsayError `ERR_OPTION`, also without a policy or a database; `ERR_TIMEOUT` after `timeoutMs`; `ERR_LEASE_LOST` if the lock was lost
   *   before `fn` had ended; `ERR_NO_OWNER` without the tags of the ring; `ERR_QUEUE_FULL`, `ERR_STATE`; what `fn` throws
   */
  lock<Result>(
    name: string,
    fn: (run: SingleRun) => Result | Promise<Result>,
    options: LockOptions = {},
  ): Promise<Result> {
    return this.#life.subsystems.need("locks").run(name, fn, options);
  }

  /**
   * Waits for a lock, and holds it until `release()`. Like `lock`, but without a callback:
   * `await using lock = await node.acquireLock("invoices")`.
   * @throws HearsayError as `lock` does
   */
  acquireLock(name: string, options: LockOptions = {}): Promise<HeldLock> {
    return this.#life.subsystems.need("locks").acquire(name, options);
  }

  /**
   * The rings that this node has open, also those of jobs and locks: their views, and why one has halted.
   * @advanced
   */
  rings(): RingView[] {
    return this.#life.subsystems.need("rings").views();
  }

  /** @internal The agent opens rings for as long as its clients are connected. */
  get openRings(): Pick<
    Rings,
    "open" | "defaultPolicy" | "find" | "followed" | "lend" | "takeBack"
  > {
    return this.#life.subsystems.need("rings");
  }

  /**
   * The jobs that this node takes part in, and who runs them.
   * @advanced
   */
  jobs(): JobView[] {
    return this.#life.subsystems.need("singles").views();
  }

  /**
   * The maps, sets and counters that this node has open.
   * @advanced
   */
  maps(): MapView[] {
    return this.#life.subsystems.maps?.views() ?? [];
  }

  /** @internal For an agent that exits without a leave. Resolves with the names of the maps that could not be transferred. */
  async handOverMaps(limitMs: number): Promise<readonly string[]> {
    return (await this.#life.subsystems.maps?.handOn(limitMs)) ?? [];
  }

  /** @internal Lets the agent make the views one by one, because each view lists all replicas. */
  heldMaps(): { readonly name: string; view(): MapView }[] {
    return this.#life.subsystems.maps?.held() ?? [];
  }

  /**
   * Whether a map, set or counter of this name exists: open on this node, in its snapshots, or open on another member. It opens
   * nothing, except with `maps.holdAll`.
   * @throws HearsayError `ERR_STATE` if the node does not run
   * @advanced
   */
  async hasMap(name: string): Promise<boolean> {
    this.#life.need();
    return this.#life.subsystems.need("maps").has(name);
  }
}
