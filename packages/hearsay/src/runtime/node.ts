/**
 * A member of a cluster, as an application holds it.
 *
 * Made by `createNode`; `start` opens the sockets. Methods that need the cluster reject or throw a
 * `HearsayError` `ERR_STATE` before `start` and after `stop`. A fault of a peer or of the network never makes
 * a method throw: it becomes an event, a counter or a rejected promise.
 *
 * The base classes have the methods for events (`NodeEmitter`), and for members and messages (`ClusterMember`). This class adds
 * topics, requests, maps, aggregates, state, rings and jobs. It is their interface and documentation; the work is done in `Subsystems`.
 * @module
 */
import type { Aggregate } from "./aggregates/aggregate.ts";
import type { AggregateOptions, AggregateValue } from "./aggregates/aggregates.ts";
import type { OverlayView } from "./topics/broadcast-tenants.ts";
import type { ChannelListener } from "./channels/listener-calls.ts";
import type { ReliableChannel } from "./channels/reliable-channel.ts";
import type { Ports } from "./host/clock.ts";
import type { Unsubscribe } from "./events/emitter.ts";
import { Lifecycle } from "./lifecycle/lifecycle.ts";
import type {
  MapOptions,
  MapView,
  ReplicatedCounter,
  ReplicatedMap,
  ReplicatedSet,
} from "./maps/index.ts";
import type { NodeState } from "./methods/node-state.ts";
import type { ResolvedNodeOptions } from "./lifecycle/engine.ts";
import type { Ring } from "./ownership/ring.ts";
import type { RingOptions } from "./ownership/ring-options.ts";
import type { Rings } from "./ownership/rings.ts";
import { Presence } from "./presence/presence.ts";
import type { RequestHandler, RequestOptions } from "./requests/request-options.ts";
import type { NodeSerf } from "./serf/node-serf.ts";
import type { RingView } from "./ownership/ring-view.ts";
import type { LockOptions } from "./singles/locks.ts";
import type { JobView, SingleJob } from "./singles/single-job.ts";
import type { SingleFunction, SingleOptions, SingleRun } from "./singles/single-options.ts";
import type { Topic, TopicView } from "./topics/topic.ts";
import type { TopicOptions } from "./topics/topic-options.ts";
import { ClusterMember } from "./cluster-member.ts";
import {
  checkedRequest,
  checkedStream,
  nameAndHandler,
  nameAndOptions,
} from "./definitions/defined-calls.ts";
import type { RequestDefinition, ValueDefinition } from "./definitions/definitions.ts";

/**
 * A member of a cluster, made by `createNode`. Most programs need these methods:
 *
 * - start and end: `start`, `ready`, `close`
 * - who is alive: `members`, `on`
 * - messages: `topic`, `request`, `handle`
 * - shared data: `map`, `set`, `counter`, `presence`
 * - one at a time: `single`, `lock`, `ring`
 *
 * `Metadata` is the type of your own value about each node; see `NodeOptions.metadata`.
 */
export class HearsayNode<Metadata = unknown> extends ClusterMember<Metadata> {
  readonly #life: Lifecycle;

  constructor(options: ResolvedNodeOptions<Metadata>, ports: Ports) {
    const life = new Lifecycle(options, ports);
    super(options, ports, life);
    this.#life = life;
  }

  /**
   * Answers the requests with this name, from other members and from this node. `fn(value,
   * request)` gets the value, and the member that asks. It returns the answer or a promise of it.
   * An async generator answers with a stream of values.
   * @returns a function that removes the handler; requests that it has begun go on
   * @throws HearsayError `ERR_OPTION`, also for a name that has a handler; `ERR_STATE` with the
   * option `requests: false`
   */
  handle<Value = unknown, Answer = unknown>(
    name: string | RequestDefinition<Value, Answer>,
    fn: RequestHandler<Value, Answer>,
  ): Unsubscribe {
    return this.#life.subsystems.need("requests").handle(...nameAndHandler(name, fn));
  }

  /**
   * Asks the member that owns `key` in the ring `name`, and resolves with the answer of its handler. If the owner dies or changes
   * before the handler has begun, the request goes to the next one. The handler runs once at most, unless the option `retry` is set.
   * Members without the handler are skipped, unless the ring has a policy other than `"all"`.
   * @throws RequestError as `requestTo`; `ERR_NO_HANDLER` if no member can serve the key; `ERR_TIMEOUT` also if no owner can be reached in time
   * @throws HearsayError `ERR_NO_OWNER` if the ring's policy allows this node no owner, `ERR_OPTION`, `ERR_MESSAGE_TOO_LARGE`, `ERR_STATE`
   */
  request<Answer = unknown, Value = unknown>(
    name: string | RequestDefinition<Value, Answer>,
    key: string,
    value?: NoInfer<Value>,
    options: RequestOptions = {},
  ): Promise<Answer> {
    const requests = this.#life.subsystems.need("requests");
    return checkedRequest(name, value, (text) => requests.request(text, key, value, options));
  }

  /**
   * Like `request`, for an answer in parts. A stream that has begun does not move to another owner,
   * but fails.
   * @throws RequestError as `request`, from the loop
   * @throws HearsayError `ERR_OPTION`, `ERR_MESSAGE_TOO_LARGE`, `ERR_STATE`
   */
  stream<Part = unknown, Value = unknown>(
    name: string | RequestDefinition<Value, Part>,
    key: string,
    value?: NoInfer<Value>,
    options: RequestOptions = {},
  ): AsyncIterableIterator<Part> {
    const requests = this.#life.subsystems.need("requests");
    return checkedStream(name, value, (text) => requests.stream(text, key, value, options));
  }

  /**
   * Asks a member by its name, and resolves with the answer of its handler. Bytes arrive as bytes, all other values as JSON. The
   * handler runs once at most, unless the option `retry` is set.
   * @throws RequestError `ERR_UNKNOWN_MEMBER`, `ERR_PEER_INCAPABLE`, `ERR_NO_HANDLER`, `ERR_HANDLER` if the handler threw,
   *   `ERR_SEND`, `ERR_UNANSWERED`, `ERR_TIMEOUT`, `ERR_QUEUE_FULL`
   * @throws HearsayError `ERR_OPTION`, `ERR_MESSAGE_TOO_LARGE`, `ERR_STATE`
   */
  requestTo<Answer = unknown, Value = unknown>(
    member: string,
    name: string | RequestDefinition<Value, Answer>,
    value?: NoInfer<Value>,
    options: RequestOptions = {},
  ): Promise<Answer> {
    const requests = this.#life.subsystems.need("requests");
    return checkedRequest(name, value, (text) => requests.requestTo(member, text, value, options));
  }

  /**
   * Like `requestTo`, for an answer in parts: `for await (const part of node.streamFrom("b",
   * "log")) …`. The handler waits while the loop does. Leaving the loop cancels the request.
   * @throws RequestError as `requestTo`, from the loop
   * @throws HearsayError `ERR_OPTION`, `ERR_MESSAGE_TOO_LARGE`, `ERR_STATE`
   */
  streamFrom<Part = unknown, Value = unknown>(
    member: string,
    name: string | RequestDefinition<Value, Part>,
    value?: NoInfer<Value>,
    options: RequestOptions = {},
  ): AsyncIterableIterator<Part> {
    const requests = this.#life.subsystems.need("requests");
    return checkedStream(name, value, (text) => requests.streamFrom(member, text, value, options));
  }

  /**
   * Opens a channel to the other members that have this name open. Each value arrives once and in the order of its sender, and a
   * slow receiver makes the sender wait (back-pressure).
   * @throws HearsayError `ERR_OPTION`, also for a name that is open already; `ERR_QUEUE_FULL` for too many, `ERR_STATE` after `stop`
   */
  channel<T = unknown>(name: string, listener: ChannelListener<T> = {}): ReliableChannel<T> {
    return this.#life.subsystems.need("channels").open(name, listener);
  }

  /**
   * Who is in a room, on all members that use presence. A room costs nothing while it is empty, and needs no `close`.
   * @throws HearsayError `ERR_OPTION`; `ERR_STATE` for a first room after `stop`
   */
  presence<Meta = unknown>(room: string): Presence<Meta> {
    return new Presence(room, this.#life.subsystems.need("presence"));
  }

  /**
   * Opens a topic. Its subscribers get what any node publishes on it. The first topic
   * makes this node open links to some members.
   * @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL` for too many, `ERR_STATE` with the option
   * `topics: false`
   */
  topic<T = unknown>(
    name: string | ValueDefinition<"topic", T>,
    options: TopicOptions<T> = {},
  ): Topic<T> {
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
   * @throws HearsayError `ERR_OPTION`; `ERR_KIND` for a name that is open as something else;
   * `ERR_QUEUE_FULL` for too many, `ERR_STATE` with the option `maps: false`
   */
  map<V = unknown>(
    name: string | ValueDefinition<"map", V>,
    options: MapOptions<V> = {},
  ): ReplicatedMap<V> {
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
   * others.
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
   * @throws HearsayError `ERR_OPTION`, also without a policy; `ERR_TIMEOUT` after `timeoutMs`; `ERR_LEASE_LOST` if the lock was lost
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
   * The rings that this node has open, also those of jobs and locks: their views, and why one has halted.
   * @advanced
   */
  rings(): RingView[] {
    return this.#life.subsystems.need("rings").views();
  }

  /** @internal The agent opens rings for as long as its clients are connected. */
  get openRings(): Pick<Rings, "open" | "find" | "followed" | "lend" | "takeBack"> {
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
