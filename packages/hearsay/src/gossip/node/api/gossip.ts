/**
 * A gossip node: topics, maps and aggregates over a partial view, without a member list.
 * @see docs/gossip.md
 * @module
 */
import "./protocol-table.ts";
import type { NodeStats } from "../../../core/composition/index.ts";
import {
  checkOptions,
  ONLY_SIGNAL,
  HearsayError,
  Latch,
  later,
  nameWithoutProcessId,
  optionError,
  refuseOptions,
} from "../../../core/kernel/index.ts";
import type {
  AbortOptions,
  Address,
  Command,
  NodeEvent,
  Tenant,
} from "../../../core/kernel/index.ts";
import type { AggregateRelayEvent } from "../../aggregate-relay/index.ts";
import type { Aggregate } from "../../aggregation/api/aggregate.ts";
import type { AggregateOptions, AggregateValue } from "../../aggregation/api/aggregates.ts";
import type { AggregateResult } from "../../aggregation/protocol/index.ts";
import { normalizeZone } from "../../hyparview/index.ts";
import type { Delivered } from "../../broadcast/index.ts";
import type { MessagesMissed } from "../../reliable-broadcast/index.ts";
import type { ContactReplaced, NeighbourEvent, PeerEntry } from "../../overlay/index.ts";
import type { InquireCommand, Inquired, FinderEvent } from "../../peer-finder/index.ts";
import { Calls } from "../../../runtime/calls/calls.ts";
import { nameAndOptions } from "../../../runtime/schemas/defined-calls.ts";
import type { ValueDefinition } from "../../../runtime/schemas/definitions.ts";
import { tenantNamed } from "../../../runtime/options/own-tenants.ts";
import { AddressGuard } from "../../../runtime/discovery/address-guard.ts";
import { chooseOwnAddress } from "../../bootstrap/api/own-address.ts";
import type { JoinResult } from "../../bootstrap/api/seeds.ts";
import { EVENT_BUFFER_OPTIONS } from "../../../runtime/events/emitter.ts";
import type { TroubleEvent } from "../../../runtime/events/troubles.ts";
import { NodeEmitter } from "../../../runtime/events/node-emitter.ts";
import { OpenCommands } from "../../../runtime/events/open-commands.ts";
import { Troubles } from "../../../runtime/events/troubles.ts";
import type { Ports } from "../../../runtime/host/clock.ts";
import type { MachineDriver, DriverStats } from "../../../runtime/driver/driver.ts";
import type {
  CommandOf,
  EventOf,
  NameArgument,
  TenantNamed,
} from "../../../runtime/driver/protocol-types.ts";
import { makeDriver } from "../../../runtime/driver/make-driver.ts";
import { composeWire } from "../../../runtime/driver/node-wire.ts";
import type { NodeWire } from "../../../runtime/driver/node-wire.ts";
import { checkBound, reportStart } from "../../../runtime/driver/reports.ts";
import { NO_TRAFFIC } from "../../../runtime/driver/no-traffic.ts";
import { noop } from "../../../runtime/noop.ts";
import { advertisedAddress, checkSeeds } from "../../../runtime/options/network-options.ts";
import type { Topic, TopicMessage } from "../../topic/api/topic.ts";
import { GossipAggregates } from "./gossip-aggregates.ts";
import { closeGossip, flushTopic } from "./gossip-close.ts";
import type { Closing } from "./gossip-close.ts";
import { gossipConfigs, makeGossipMachine } from "./gossip-machine.ts";
import type { Capacity } from "../../../runtime/subsystem/capacity.ts";
import type { MapRelayEvent } from "../../map-relay/index.ts";
import type { ReplicatedMap } from "../../maps/api/map.ts";
import type { GossipMap } from "./gossip-map.ts";
import type { GossipMapOptions } from "./gossip-map-options.ts";
import { GossipMaps } from "./gossip-maps.ts";
import { checkGossipOptions } from "./gossip-options.ts";
import type { CheckedGossipOptions, GossipOptions } from "./gossip-options.ts";
import { GossipPublications } from "./gossip-publications.ts";
import { GossipSeeds } from "./gossip-seeds.ts";
import { watchProcess } from "./gossip-process.ts";
import { GossipTopics } from "./gossip-topics.ts";
import type { GossipTopicOptions } from "./gossip-topics.ts";
import type { RunningGossip } from "./running-gossip.ts";
import type { SubscriptionOptions, Unsubscribe } from "../../../runtime/events/subscriptions.ts";
import type { NodePublishOptions, NodeSubscribeOptions } from "../../topic/api/open-topics.ts";
import type { Written } from "../../../runtime/schemas/schema.ts";

/** The events of a gossip node, including the events of your own protocols. */
export type GossipEvent<Tenants extends readonly Tenant[] = []> =
  | TroubleEvent
  | NeighbourEvent
  | EventOf<Tenants[number]>;

/** Counters of a gossip node since its start. */
export interface GossipStats extends NodeStats, DriverStats {
  /** The number of peers with which the node currently gossips. */
  readonly peers: number;
  /** The number of peers whose addresses the node holds in memory, including passive peers. */
  readonly knownPeers: number;
  /**
   * The number of listed addresses that this node has dialed and that currently do not answer,
   * excluding nodes that have closed gracefully. Unless `discovery` lists all instances, an address
   * counts only if it has answered before.
   */
  readonly silentSeeds: number;
  /**
   * The part of `totalBytesSent` that went to peers that are not known to be in the node's `zone`.
   * It is 0 if the node has no zone.
   */
  readonly crossZoneBytesSent: number;
  /** The number of messages that this node has published. */
  readonly published: number;
  /** The number of messages that have arrived on any topic, including this node's own. */
  readonly delivered: number;
  /**
   * The number of messages that this node has missed permanently. A possible loss counts as one
   * message.
   */
  readonly missed: number;
  /** The number of topic messages and map values that could not be decoded. */
  readonly undecodable: number;
  /** The number of maps that the program has open, and how many of them are not ready yet. */
  readonly maps: { readonly open: number; readonly loading: number };
  /** The option `zone`, in lower case and without surrounding white space. */
  readonly zone?: string;
  /** The latest result of each aggregate that this node defines and that has a result. */
  readonly aggregates?: readonly AggregateResult[];
  /** The current usage of each limit on maps and aggregates. */
  readonly capacities: readonly Capacity[];
  /** The number of `trouble` events, by error code. */
  readonly troubles: Readonly<Record<string, number>>;
}

const CLOSED = "the node is not running: it was closed";

interface Running extends RunningGossip {
  readonly publications: GossipPublications;
  readonly seeds: GossipSeeds;
}

/** A node that knows only a few peers, returned by `createGossip`. See docs/gossip.md. */
export class GossipNode<Tenants extends readonly Tenant[] = []> {
  readonly #options: CheckedGossipOptions;
  readonly #ports: Ports;
  readonly #wire: NodeWire;
  readonly #calls: Calls;
  readonly #emitter: NodeEmitter<NodeEvent>;
  readonly #troubles: Troubles;
  readonly #topics: GossipTopics;
  readonly #maps: GossipMaps;
  readonly #aggregates: GossipAggregates;
  readonly #inquiries = new OpenCommands();
  readonly #ready = new Latch();
  readonly #stopped = new AbortController();
  #driver: MachineDriver | undefined;
  #guard: AddressGuard | undefined;
  #running: Running | undefined;
  #starting: Promise<void> | undefined;
  #closing: Promise<void> | undefined;
  #stopping: Promise<void> | undefined;
  #unwatchProcess: (() => void) | undefined;
  #undecodable = 0;

  /** Creates a node on a custom platform. On Node.js, call `createGossip` instead. */
  constructor(options: GossipOptions<Tenants>, ports: Ports) {
    this.#options = checkGossipOptions(options);
    this.#ports = ports;
    this.#wire = composeWire(this.#options.wire, ports);
    const configs = gossipConfigs(this.#options, this.#wire, ports);
    this.#calls = new Calls(ports.clock);
    const onError = (error: unknown, { type }: NodeEvent): void => {
      if (type === "trouble") this.#troubles.listenerThrew(error);
      else this.#troubles.threw(`a listener of ${type}`, error);
    };
    this.#emitter = new NodeEmitter(onError, undefined, this.#calls);
    this.#troubles = new Troubles(this.#emitter, this.#options.logger, ports);
    this.#topics = this.#makeTopics();
    this.#aggregates = new GossipAggregates(this.#calls, this.#troubles);
    this.#maps = new GossipMaps({
      config: configs.maps,
      heapUsers: this.#options.maps?.maxBytes === undefined ? ports.heapUsers : undefined,
      maxFrameBytes: configs.composition.maxFrameBytes,
      ports,
      calls: this.#calls,
      troubles: this.#troubles,
      need: () => this.#need(),
    });
  }

  /** The option `name`, or else the node's `address`. */
  get name(): string {
    return this.#options.name ?? this.address;
  }

  /**
   * The address at which peers reach this node.
   * @throws HearsayError `ERR_STATE` before `start()` has resolved
   */
  get address(): Address {
    return (this.#running ?? this.#need()).machine.address;
  }

  /**
   * `"new"` until `start()` resolves, `"joining"` until `ready()` resolves, and then `"ready"`,
   * `"closing"` and `"closed"`. A node that loses its peers stays `"ready"`.
   */
  get state(): "new" | "joining" | "ready" | "closing" | "closed" {
    if (this.#isStopped) return "closed";
    if (this.#running === undefined) return "new";
    if (this.#closing !== undefined) return "closing";
    return this.#ready.isSettled ? "ready" : "joining";
  }

  /**
   * The error that explains why other hosts cannot reach `address`, or `undefined` if no problem is
   * known. Use it in a liveness check.
   * @advanced
   */
  get addressError(): HearsayError | undefined {
    return this.#guard?.error;
  }

  /**
   * Opens the sockets. The node joins its seeds in the background, and you can publish immediately.
   * @throws HearsayError `ERR_ADDRESS_IN_USE`; `ERR_STATE` if the node was started or closed before
   */
  start(): Promise<void> {
    return this.#calls.run(() => {
      if ((this.#starting ?? this.#closing ?? this.#stopping) !== undefined) {
        throw new HearsayError("ERR_STATE", "a node starts only once, so create a new node");
      }
      this.#starting = this.#calls.detached(() => this.#start());
      return this.#starting.catch(async (error: unknown) => {
        await this.#stop();
        throw error;
      });
    });
  }

  /**
   * Resolves when the node has joined a node that is ready, or has found that none of the listed
   * nodes is ready.
   * @throws HearsayError `ERR_STATE` if the node closes first
   */
  ready(options: AbortOptions = {}): Promise<void> {
    return this.#calls.run(() => this.#ready.wait(checkOptions(options, ONLY_SIGNAL)), options);
  }

  /**
   * Joins the nodes at these addresses, which merges their cluster with this node's cluster.
   * Resolves when one of them has answered and this node has a peer. The latest eight addresses
   * that have answered count as seeds.
   * @param targets addresses as `host[:port]`, which the node tries eight at a time
   * @param options a `signal` cancels the wait, but the join continues
   * @throws HearsayError `ERR_JOIN` if no node answered; `ERR_OPTION`; `ERR_STATE`
   */
  join(targets: readonly string[] | string, options: AbortOptions = {}): Promise<JoinResult> {
    return this.#calls.abortable(async () => {
      const texts = typeof targets === "string" ? [targets] : targets;
      if (!Array.isArray(texts)) throw optionError("targets", "an array of host[:port]", targets);
      return this.#calls.detached(() => this.#need().seeds.join(checkSeeds(texts)));
    }, options);
  }

  /**
   * Opens a topic, or returns the open topic with this name. To receive the earlier messages that
   * the logs still have, subscribe within 30 seconds.
   * @throws HearsayError `ERR_OPTION`; `ERR_QUEUE_FULL` if too many topics are open
   */
  topic<T = unknown, Input = any>(
    name: string | ValueDefinition<"topic", T, Input>,
    options: GossipTopicOptions<T> = {},
  ): Topic<T, Input> {
    return this.#topics.open(...nameAndOptions("topic", name, options));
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
    return this.#topics.opened.subscribe(name, handler, options);
  }

  /**
   * Publishes a value like `topic.publish`, but leaves no topic open.
   * @throws HearsayError as `topic.publish` does
   */
  publish<T = unknown, Input = any>(
    name: string | ValueDefinition<"topic", T, Input>,
    value: NoInfer<Written<T, Input>>,
    options?: NodePublishOptions<T>,
  ): Promise<void> {
    return this.#topics.opened.publish(name, value, options);
  }

  /**
   * Opens a last-writer-wins map, or returns the open map with this name. Every node holds every
   * map in memory. Await the map's `ready()` before you read. `update`, `add`, `take`, `latest` and
   * `copies: "all"` need a member list, and reject with `ERR_OPTION`.
   * @throws HearsayError `ERR_OPTION`; `ERR_QUEUE_FULL` if the cluster has too many maps
   */
  map<V = unknown, Input = any>(
    name: string | ValueDefinition<"map", V, Input>,
    options: GossipMapOptions<V> = {},
  ): GossipMap<V, Input> {
    const map: ReplicatedMap<V, Input> = this.#maps.open(...nameAndOptions("map", name, options));
    return map;
  }

  /**
   * Defines an aggregate: statistics over one number from each node that defines it. The node calls
   * `value` once in each epoch. To only read the results, return `undefined`.
   * @throws HearsayError `ERR_OPTION`; `ERR_QUEUE_FULL` if too many aggregates are defined
   */
  aggregate(name: string, value: AggregateValue, options: AggregateOptions = {}): Aggregate {
    return this.#aggregates.define(name, value, options);
  }

  /** Returns the peers with which the node currently gossips. */
  peers(): PeerEntry[] {
    return this.#stopped.signal.aborted ? [] : (this.#running?.peers() ?? []);
  }

  // The conditional type prevents a protocol that declares no events from widening the types of the
  // node's own events.
  /** Calls `listener` for every event of a type, until you call the returned function. */
  on<Type extends GossipEvent<Tenants>["type"]>(
    type: Type,
    listener: (
      event: (Type extends GossipEvent["type"] ? GossipEvent : GossipEvent<Tenants>) & {
        readonly type: Type;
      },
    ) => void,
    options?: SubscriptionOptions,
  ): Unsubscribe {
    return this.#emitter.on<string>(type, listener as (event: NodeEvent) => void, options);
  }

  /**
   * Sends a command to one of your own protocols.
   * @throws HearsayError `ERR_OPTION` for an unknown protocol; `ERR_STATE`
   */
  command<Name extends string>(
    tenant: NameArgument<Tenants[number], Name>,
    command: CommandOf<Tenants[number], Name>,
  ): void;
  command(tenant: string, command: Command): void {
    const { driver, ownTenants } = this.#need();
    driver.command(tenantNamed(ownTenants, tenant).name, command);
  }

  /**
   * Returns one of your own protocols, so that you can read its state. Change it only by `command`.
   * @throws HearsayError `ERR_OPTION` for an unknown protocol; `ERR_STATE`
   */
  tenant<Name extends string>(
    name: NameArgument<Tenants[number], Name>,
  ): TenantNamed<Tenants[number], Name>;
  tenant(name: string): unknown {
    return tenantNamed(this.#need().ownTenants, name);
  }

  /** Returns the node's counters. */
  stats(): GossipStats {
    const running = this.#running;
    const { zone } = this.#options;
    return {
      ...(running ? { ...running.machine.stats(), ...running.driver.stats() } : NO_TRAFFIC),
      peers: this.peers().length,
      knownPeers: running?.table.size ?? 0,
      silentSeeds: running?.finder.silentSeeds ?? 0,
      crossZoneBytesSent: running?.crossZoneBytesSent() ?? 0,
      published: running?.publications.count ?? 0,
      delivered: this.#topics.delivered,
      missed: this.#topics.missed,
      undecodable: this.#undecodable + this.#maps.undecodable,
      troubles: { ...this.#emitter.troubles },
      maps: this.#maps.stats,
      ...(zone !== undefined && { zone: normalizeZone(zone) }),
      aggregates: this.#aggregates.results(),
      capacities: [...this.#maps.capacities(), ...this.#aggregates.capacities()],
    };
  }

  /**
   * Closes the node gracefully. It waits until a peer has this node's maps, and the messages that
   * this node has published or has confirmed to other publishers, and then closes the sockets. It
   * also gives the maps to a second peer, if there is one that answers.
   * After `closeTimeoutMs`, the node emits `trouble` and closes anyway. Without that option, it
   * continues for up to a minute while data is moving.
   */
  close(): Promise<void> {
    return this.#calls.runClose(() => {
      refuseOptions(arguments[0]);
      return this.#closeOnce(this.#options.closeTimeoutMs);
    });
  }

  /** Closes the sockets immediately. Messages and writes that no peer has received are lost. */
  stop(): Promise<void> {
    return this.#calls.runClose(() => {
      refuseOptions(arguments[0]);
      return this.#stop();
    });
  }

  /** The same as `close`, for `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #makeTopics(): GossipTopics {
    const { clock } = this.#ports;
    return new GossipTopics(
      {
        calls: this.#calls,
        clock,
        after: (ms, callback) => clock.wake(later(clock.now(), ms), callback),
        buffer: EVENT_BUFFER_OPTIONS.defaults,
        host: {
          trouble: (error) => this.#warn(error as HearsayError),
          threw: (what, error) => this.#troubles.threw(what, error),
        },
        publications: {
          publish: (topic, bytes) => this.#need().publications.publish(topic, bytes),
        },
        ready: (_, options) => this.#ready.wait(checkOptions(options, ONLY_SIGNAL)),
        undecodable: ({ topic, origin, err: cause }) => {
          this.#undecodable++;
          const message = `a message of ${origin} on topic ${topic} does not decode: use the same encoding or schema on every node`;
          this.#troubles.reportLoss(
            `topic ${topic}`,
            () => new HearsayError("ERR_INVALID", message, { cause }),
          );
        },
      },
      (name) => flushTopic(this.#closingParts(), name),
    );
  }

  async #start(): Promise<void> {
    const [ports, troubles, { signal }] = [this.#ports, this.#troubles, this.#stopped];
    const { name = "", seeds, composition = {} } = this.#options;
    const search = {
      ...this.#options,
      name,
      composition,
      seeds: typeof seeds === "function" ? [] : seeds,
      cluster: undefined,
      aloneAfterMs: Infinity,
    };
    const options = {
      ...this.#options,
      ...(await chooseOwnAddress(search, ports, troubles, signal)),
    };
    if (signal.aborted) throw signal.reason;
    const tcpOnly = composition.streamsOnly === true;
    const guard = new AddressGuard(ports, troubles);
    const driver = makeDriver(
      { ...options, tcpOnly },
      ports,
      this.#wire,
      troubles,
      guard,
      (event) => this.#onEvent(event),
    );
    this.#driver = driver;
    this.#guard = guard;
    const bound = await driver.bind();
    if (signal.aborted) throw signal.reason;
    checkBound(options, ports, bound);
    ports.generatedSecret?.keepUntil(signal);
    const address = advertisedAddress(options.advertise, bound, ports.advertisable);
    guard.start(address, bound, options.advertise !== undefined);
    const made = makeGossipMachine(options, this.#wire, address, ports);
    const inquire: Running["inquire"] = (to, tenant) => this.#inquire(to, tenant);
    this.#begin({ ...made, options, ports, driver, troubles, signal, inquire });
    reportStart(options, ports, { name: options.name ?? address, address }, bound);
  }

  #begin(node: RunningGossip): void {
    const seeds = new GossipSeeds(node, () => {
      this.#ready.resolve();
      this.#maps.onReady();
    });
    const publications = new GossipPublications(node, (error) => this.#warn(error));
    this.#running = { ...node, seeds, publications };
    this.#unwatchProcess = watchProcess(node, {
      close: (timeoutMs) => this.#closeOnce(timeoutMs),
      sendBatches: () => this.#maps.sendBatches(),
      handOverData: () => {
        if (this.#closing !== undefined || this.#isStopped) return;
        this.#maps.hurry();
        publications.hurry();
      },
    });
    this.#topics.start(node);
    node.driver.start(node.machine);
    this.#maps.start(node);
    this.#aggregates.start(node);
    for (const warning of node.warnings) this.#warn(warning);
  }

  /** Asks the node at an address for its identity. The promise never rejects. */
  async #inquire(to: Address, tenant = "inquiries"): Promise<Inquired["result"]> {
    try {
      const { driver } = this.#need();
      return await this.#inquiries.start((id) => {
        const command: InquireCommand = { type: "inquire", id, to };
        driver.command(tenant, command);
      });
    } catch {
      return "stopped";
    }
  }

  #onEvent(event: NodeEvent): void {
    const node = this.#running as Running;
    switch (event.type) {
      case "delivered":
        if ("origin" in event) this.#topics.deliver(event as Delivered);
        break;
      case "hearsay.finder":
        return node.seeds.deliver(event as FinderEvent);
      case "mapRelay":
        return this.#maps.deliver(event as MapRelayEvent);
      case "aggregateRelay":
        return this.#aggregates.deliver(event as AggregateRelayEvent);
      case "messagesMissed":
        this.#topics.miss(event as MessagesMissed);
        break;
      case "publicationsConfirmed":
      case "noPeerLeft":
        node.publications.onProgress();
        break;
      case "handedOver":
        node.publications.onHandedOver();
        break;
      case "linksDrained":
        node.publications.release();
        break;
      case "inquired":
        this.#inquiries.resolve((event as Inquired).id, (event as Inquired).result);
        break;
      case "contactReplaced":
        node.seeds.command({ type: "replaced", address: (event as ContactReplaced).address });
        break;
      case "neighbourUp":
      case "neighbourDown":
      case "contactAnswered": {
        node.seeds.command({ type: "review" });
        const { name } = event as NeighbourEvent;
        if (typeof name !== "string") break;
        return this.#emitter.emit({ ...event, name: nameWithoutProcessId(name) } as NodeEvent);
      }
      default:
    }
    this.#emitter.emit(event);
  }

  #closeOnce(closeTimeoutMs: number): Promise<void> {
    return (this.#closing ??= this.#calls.detached(() => this.#close(closeTimeoutMs)));
  }

  async #close(closeTimeoutMs: number): Promise<void> {
    const endTopics = (): Promise<void> => this.#topics.end(CLOSED);
    const options = { ...this.#options, closeTimeoutMs };
    await closeGossip({ ...this.#closingParts(), options, maps: this.#maps, endTopics });
    await this.#stop();
  }

  #closingParts(): Closing {
    return {
      node: this.#running,
      options: this.#options,
      clock: this.#ports.clock,
      signal: this.#stopped.signal,
      warn: (error) => this.#warn(error),
    };
  }

  #stop(): Promise<void> {
    return (this.#stopping ??= this.#calls.detached(async () => {
      const error = new HearsayError("ERR_STATE", CLOSED);
      this.#stopped.abort(error);
      void this.#topics.end(CLOSED);
      this.#running?.publications.close(error);
      this.#maps.close(error);
      this.#aggregates.close(error);
      this.#ready.reject(error);
      this.#inquiries.rejectAll(error);
      await this.#driver?.stop();
      await this.#starting?.catch(noop);
      this.#troubles.end();
      this.#emitter.close();
      this.#unwatchProcess?.();
      if (this.#running !== undefined)
        this.#options.logger.info({ name: this.name }, "node stopped");
    }));
  }

  get #isStopped(): boolean {
    return this.#stopped.signal.aborted || this.#ports.clock.appearsEnded === true;
  }

  #need(): Running {
    if (this.#isStopped) throw new HearsayError("ERR_STATE", CLOSED);
    if (this.#running !== undefined) return this.#running;
    throw new HearsayError("ERR_STATE", "the node is not running: await start() first");
  }

  #warn(error: HearsayError): void {
    this.#troubles.report(error);
    this.#troubles.warnIfUnheard(() => error, error.code);
  }
}
