/**
 * A node combines the state machines of several protocols (tenants) into one pure state machine.
 *
 *                    datagram · packet · stream inputs · timeout · command
 *                                        │ handle
 *     ┌──────────────────────────────────▼──────────────────────────────────┐
 *     │ layers ─▶ WireRegistry ─▶ tenant ─┬─ send, gossip ─▶ Packer ────────┼─▶ datagram
 *     │ Streams ─▶ Exchanges, Links ──────┤  offer ─▶ TransmitQueue ─▶ ┘    │
 *     │               Sessions ◀─┘        ├─ dial, write, link, post … ─────┼─▶ open · write …
 *     │           other tenants ◀─ queue ─┴─ signal        notify ──────────┼─▶ notify
 *     └──────────────────────────────────────────────────────────────────────┘
 *
 * To add a protocol, add its tenant to the `tenants` option. The comment of `handle` lists the
 * steps that are performed for each input.
 * @module
 */
import {
  checkParts,
  assertNever,
  channelBit,
  earlier,
  HearsayError,
  invariant,
} from "../kernel/index.ts";
import { joinChannels, NO_PEER, restoreState, saveState, STREAMS_ONLY } from "../kernel/index.ts";
import { HAS_HANDSHAKE } from "../kernel/index.ts";
import type { Address, ChannelSet, Instant, PeerId, Rng, Saved, Tenant } from "../kernel/index.ts";
import type { TenantInput } from "../kernel/index.ts";
import { BoundEffects } from "./bound-effects.ts";
import { resolveCompositionConfig } from "./config.ts";
import type { CompositionConfig } from "./config.ts";
import { Exchanges } from "./exchanges.ts";
import type { NodeEffects, NodeInput } from "./host.ts";
import { handshakeWith } from "./handshake-use.ts";
import { Inbox } from "./inbox.ts";
import { Links } from "./links.ts";
import type { LinkInput } from "./links.ts";
import { NodeCall } from "./node-call.ts";
import type { NodeObserver } from "./observer.ts";
import { Outbox } from "./outbox.ts";
import type { PeerTable } from "./peer-table.ts";
import { SESSIONS } from "./sessions/link-pool.ts";
import type { BrokenLink } from "./sessions/routes.ts";
import { Sessions } from "./sessions/sessions.ts";
import { RELAY_FRAME, SESSION_FRAME } from "./sessions/wire.ts";
import { Drops } from "./stats.ts";
import type { NodeStats, TrafficMeter } from "./stats.ts";
import { Streams } from "./streams.ts";
import { TCP_FALLBACK, TcpFallback } from "./tcp-fallback.ts";
import { UdpMonitor } from "./udp-monitor.ts";
import { WireRegistry } from "./wire-registry.ts";

/** Options of `NodeMachine`. */
export interface NodeMachineOptions {
  /** The name of this node. */
  readonly name: string;
  /** The address at which other nodes reach this node. */
  readonly address: Address;
  /** The table of peers, which all protocols of a node share. */
  readonly peers: PeerTable;
  /** The protocols of this node. An input that goes to all tenants is delivered in this order. */
  readonly tenants: readonly Tenant[];
  /** The members of `tenants` that the application has supplied. @internal */
  readonly own?: readonly Tenant[];
  /**
   * The overlay tenant of a node without membership. Its datagrams are always answered if UDP
   * works, so the node uses them to detect blocked UDP.
   * @internal
   */
  readonly overlay?: Tenant & { heartbeatMs?(peer: PeerId): number };
  /** Counts the bytes that are sent, by destination. @internal */
  readonly meter?: TrafficMeter | undefined;
  /** Bytes that the envelope adds to each datagram. @default 0 */
  readonly envelopeBytes?: number;
  /** Whether the host begins streams with a handshake. @internal */
  readonly hasHandshake?: boolean | undefined;
  /** Options that differ from the defaults. */
  readonly config?: Partial<CompositionConfig>;
}

/** The saved state of a node. Besides `tenants`, it has the fields that `saveState` returns. */
export interface SavedNode {
  /** The result of each tenant's `save`, by name, in the order of the tenants. */
  readonly tenants: ReadonlyMap<string, Saved>;
}

export class NodeMachine {
  readonly name: string;
  readonly address: Address;
  /** The channels of this node's tenants. */
  readonly channels: ChannelSet;
  readonly #peers: PeerTable;
  readonly #tenants: readonly Tenant[];
  readonly #names: readonly string[];
  /** Index of the tenant with `watchesProcesses`, or -1. */
  readonly #watcher: number;
  readonly #call: NodeCall;
  private readonly inbox: Inbox;
  private readonly outbox: Outbox;
  private readonly links: Links;
  private readonly streams: Streams;
  private readonly fallback: TcpFallback;
  private readonly sessions: Sessions;
  private readonly drops = new Drops();
  /** The value of `waiting` in the most recent `news` input. */
  private announcedNews = true;

  constructor(options: NodeMachineOptions) {
    const {
      name,
      address,
      peers,
      tenants,
      overlay,
      meter,
      hasHandshake = false,
    } = checkParts(options, {
      tenants: true,
      own: true,
      overlay: true,
      meter: true,
      envelopeBytes: true,
      hasHandshake: true,
      config: true,
    });
    const config = resolveCompositionConfig(options.config);
    const registry = WireRegistry.of(tenants);
    const packetBytes = config.packetBytes - (options.envelopeBytes ?? 0);
    const { streamsOnly, maxFrameBytes, maxLinks } = config;
    const channels = advertisedChannels(registry.channels, streamsOnly, hasHandshake);
    const call = new NodeCall(tenants, this.drops, options.own);
    const streams = new Streams(config, registry, call, {
      meter,
      expectedLinks: () => Math.min(this.sessions.routes.members.size, maxLinks),
      handshakeWith: (to, raw) =>
        hasHandshake ? handshakeWith(peers, this.sessions.routes.members, to, raw) : undefined,
    });
    const exchanges = new Exchanges(tenants, streams, call);
    this.#watcher = tenants.findIndex(({ wire }) => wire.watchesProcesses === true);
    const self = { name, address, channels, identity: () => tenants[this.#watcher]?.identity };
    const links = new Links(config, self, peers, streams, call, {
      up: (peer) => this.#onLink({ type: "linkUp", peer }),
      down: (peer, reason) => this.#onLink({ type: "linkDown", peer, reason }),
      notifyHolder: (holder, input) => this.#notifyHolder(holder, input),
      message: (peer, bytes) => {
        if (meter !== undefined) streams.nameSender(peers.addressOf(peer));
        this.#onFrame(peer, bytes);
      },
      opening: (peer) => this.sessions.opening(peer),
      freeCapacity: () => this.sessions.pool.freeCapacity(),
    });
    streams.acceptors = { exchanges, links };
    if (overlay?.heartbeatMs) links.watchdog.expectHeartbeats(overlay.heartbeatMs.bind(overlay));
    const monitor = overlay && new UdpMonitor(tenants.indexOf(overlay));
    const fallback = new TcpFallback(streamsOnly, peers, links, call, monitor);
    const queueing = { packetBytes, queue: config.queue, meter };
    const outbox = new Outbox(queueing, tenants, registry, peers, fallback, call);
    const inbox = new Inbox(tenants, peers, registry, fallback, call);
    const sessions = new Sessions(tenants, peers, links, inbox, call, maxFrameBytes, streams);
    const parts = { tenants, peers, registry, outbox, exchanges, links, fallback, sessions, call };
    for (const i of tenants.keys()) call.effects.push(new BoundEffects(i, parts));
    this.name = name;
    this.address = address;
    this.channels = channels;
    this.#peers = peers;
    this.#tenants = tenants;
    this.#names = tenants.map((tenant) => tenant.name);
    this.#call = call;
    this.inbox = inbox;
    this.outbox = outbox;
    this.streams = streams;
    this.links = links;
    this.fallback = fallback;
    this.sessions = sessions;
  }

  /** The time at which the host must next deliver `timeout`. Read it again after every `handle`. */
  get deadline(): Instant {
    const shared = earlier(this.streams.deadline, this.fallback.deadline);
    const linked = earlier(this.links.watchdog.deadline, this.sessions.deadline);
    return earlier(earlier(shared, linked), this.#call.deadline);
  }

  /** Reports all messages and events to `observer`. Call it before `start`. @internal */
  observe(observer: NodeObserver): void {
    this.#call.observer = observer;
    observer.started(this.#tenants, this.#peers);
  }

  /** Returns the node's counters, accumulated since it started. */
  stats(): NodeStats {
    const [streams, fallback] = [this.streams, this.fallback];
    return {
      packetsSent: this.outbox.packetsSent,
      packetsReceived: this.inbox.packetsReceived,
      bytesSent: this.outbox.bytesSent,
      bytesReceived: this.inbox.bytesReceived,
      streamBytesSent: streams.bytesSent,
      streamBytesReceived: streams.bytesReceived,
      totalBytesSent: this.outbox.bytesSent - fallback.bytesSent + streams.bytesSent,
      totalBytesReceived: this.inbox.bytesReceived - fallback.bytesReceived + streams.bytesReceived,
      messagesReceived: this.inbox.messagesReceived,
      drops: this.drops.snapshot(),
      queues: this.outbox.queueStats(),
      streams: this.streams.size,
      links: this.links.size,
    };
  }

  /** Reports the length of each tenant's queue. This method is cheaper than `stats`. */
  eachQueue(visit: (tenant: string, messages: number, bytes: number) => void): void {
    this.outbox.eachQueue(visit);
  }

  /** The number of open streams, including links. */
  get openStreams(): number {
    return this.streams.size;
  }

  /** The number of open links. */
  get openLinks(): number {
    return this.links.size;
  }

  /**
   * Whether links have so much unsent data that senders should wait for the event `linksDrained`.
   */
  get isCongested(): boolean {
    return this.links.isCongested;
  }

  /** Whether publishers should wait for a congested link. */
  isWaitedFor(now: Instant): boolean {
    return this.links.isWaitedFor(now);
  }

  /** Returns the number of unsent bytes on the link to a peer. */
  linkBacklogOf(peer: PeerId): number {
    return this.links.backlogOf(peer);
  }

  /** The number of unsent bytes on all links. */
  get linkBacklogBytes(): number {
    return this.links.backlogBytes;
  }

  /** Live members that sessions reach only through a relay. @internal */
  brokenLinks(): BrokenLink[] {
    return this.sessions.routes.brokenLinks();
  }

  /**
   * Returns the names of the peers that have not acknowledged every message posted to them,
   * except the messages of the given tenant.
   * @internal
   */
  unflushed(except?: Tenant): string[] {
    return this.sessions.unflushed(except && this.#tenants.indexOf(except));
  }

  /** Whether a session is delivering bulk data over a slow line. @internal */
  isSendingSlowly(now: Instant, pauseMs: number): boolean {
    return this.sessions.isSendingSlowly(now, pauseMs);
  }

  /** The protocols of this node. @internal */
  get protocols(): readonly Tenant[] {
    return this.#tenants;
  }

  /**
   * Handles one input, in this order:
   *
   * 1. The input goes to its tenant. A `timeout` goes to streams, links, TCP fallback, sessions,
   *    and then the tenants that are due.
   * 2. A tenant's effects reach the host at once. Inputs that they cause are queued, and delivered
   *    when the tenant has returned.
   * 3. Sessions send what was posted.
   * 4. If the gossip queues have become empty or non-empty, all tenants get `news`.
   * 5. The peer table frees released rows.
   *
   * Then the host reads `deadline`.
   */
  handle(input: NodeInput, now: Instant, rng: Rng, host: NodeEffects): void {
    this.#call.begin(now, rng, host);
    this.fallback.setRequester(NO_PEER, false);
    switch (input.type) {
      case "datagram":
        this.inbox.datagram(input.from, input.bytes);
        break;
      case "packet":
        this.inbox.packet(input.from, input.packet);
        break;
      case "timeout":
        this.#onTimeout();
        break;
      case "accepted":
      case "opened":
      case "chunk":
      case "writable":
      case "ended":
      case "failed":
        this.streams.handle(input);
        break;
      case "command": {
        const index = this.#names.indexOf(input.tenant);
        if (index < 0) invariant(false, `no tenant named ${input.tenant}`);
        this.#call.deliver(index, { type: "command", command: input.command });
        break;
      }
      case "burstEnded":
        break;
      case "start":
        this.#toAll({ type: "start", channels: this.channels });
        break;
      default:
        assertNever(input);
    }
    this.sessions.settle(input.type === "command" && input.isOneOfMany === true);
    this.#announceUpdates();
    this.#peers.sweep();
  }

  /** Whether all tenants implement `save` and `restore`. */
  get isSavable(): boolean {
    return this.#tenants.every(({ save, restore }) => save !== undefined && restore !== undefined);
  }

  /**
   * Returns the state of the node and its tenants. The peer table is excluded, because it may be
   * shared.
   * @throws HearsayError `ERR_STATE` if a tenant has no `save`
   */
  save(): SavedNode {
    const tenants = new Map(this.#tenants.map((tenant) => [tenant.name, saveTenant(tenant)]));
    return { ...(saveState(this) as object), tenants };
  }

  /**
   * Restores a saved state. Call it instead of delivering `start`, on a new node that has the same
   * options and a restored peer table.
   * @throws HearsayError `ERR_STATE` if the tenants differ, or if a tenant has no `restore`
   */
  restore({ tenants, ...state }: SavedNode): void {
    checkTenants(this.#tenants, [...tenants.keys()]);
    for (const tenant of this.#tenants) tenant.restore?.(tenants.get(tenant.name));
    this.outbox.prepareRestore();
    restoreState(this, state);
    this.#call.restored();
  }

  /**
   * Tells all tenants whether gossip is queued. A loop is needed, because a tenant that receives
   * `news` may queue more gossip or empty the queues.
   */
  #announceUpdates(): void {
    for (
      let announced = this.announcedNews;
      announced !== this.outbox.hasUpdates;
      announced = this.announcedNews
    ) {
      this.announcedNews = !announced;
      this.#toAll({ type: "news", waiting: !announced });
      this.sessions.settle(false);
    }
  }

  #toAll(input: TenantInput): void {
    for (const i of this.#tenants.keys()) this.#call.deliver(i, input);
  }

  #onTimeout(): void {
    if (this.streams.deadline <= this.#call.now) this.streams.timeout();
    if (this.links.watchdog.deadline <= this.#call.now) this.links.watchdog.timeout();
    if (this.fallback.deadline <= this.#call.now) this.fallback.timeout();
    if (this.sessions.deadline <= this.#call.now) this.sessions.timeout();
    for (let i = 0; i < this.#tenants.length; i++) {
      if (this.#call.deadlineOf(i) <= this.#call.now) this.#call.deliver(i, TIMEOUT);
    }
  }

  /** @throws DecodeError */
  #onFrame(peer: PeerId, bytes: Uint8Array): void {
    if (bytes[0] === SESSION_FRAME || bytes[0] === RELAY_FRAME) this.sessions.receive(peer, bytes);
    else this.inbox.frame(peer, bytes);
  }

  /** Reports a link to the sessions, the TCP fallback, and every tenant with a channel. */
  #onLink(input: LinkInput): void {
    this.sessions.handleLink(input, true);
    this.#notifyHolder(TCP_FALLBACK, input);
    for (const [i, { wire }] of this.#tenants.entries()) {
      if (wire.channel !== undefined) this.#call.deliver(i, input);
    }
    this.#notifyWatcher(input);
  }

  #notifyWatcher(input: LinkInput): void {
    if (this.#watcher < 0) return;
    if (input.type !== "linkUp") return this.#call.deliver(this.#watcher, input);
    const identities = this.links.identities(input.peer);
    this.#call.deliver(this.#watcher, { ...input, ...(identities && { identities }) });
  }

  #notifyHolder(holder: number, input: LinkInput): void {
    if (holder === SESSIONS && input.type === "linkDown") this.#notifyWatcher(input);
    if (holder === SESSIONS) this.sessions.handleLink(input, false);
    else if (holder === this.#watcher && holder >= 0) this.#notifyWatcher(input);
    else if (holder !== TCP_FALLBACK) this.#call.deliver(holder, input);
    else if (input.type === "linkUp") this.fallback.linkUp(input.peer);
    else if (input.type === "linkDown") this.fallback.linkDown(input.peer);
  }
}

const TIMEOUT: TenantInput = { type: "timeout" };

/** @throws HearsayError `ERR_STATE` */
function saveTenant(tenant: Tenant): Saved {
  if (tenant.save === undefined) throw stateError(tenant.name, "a method save", "none");
  return tenant.save();
}

/** @throws HearsayError `ERR_STATE` */
function checkTenants(tenants: readonly Tenant[], saved: readonly string[]): void {
  const names = tenants.map(({ name }) => name);
  if (names.join() !== saved.join()) throw stateError("tenants", saved.join(), names.join());
  for (const { name, restore } of tenants) {
    if (restore === undefined) throw stateError(name, "a method restore", "none");
  }
}

function stateError(option: string, expected: string, received: string): HearsayError {
  const message = `a node cannot be saved or restored: ${option}: expected ${expected}, got ${received}`;
  return new HearsayError("ERR_STATE", message, { option, expected, received });
}

/** Adds the capabilities of the node itself to those of its tenants. */
function advertisedChannels(
  ofTenants: ChannelSet,
  streamsOnly: boolean,
  hasHandshake: boolean,
): ChannelSet {
  let channels = ofTenants;
  if (streamsOnly) channels = joinChannels(channels, channelBit(STREAMS_ONLY));
  if (hasHandshake) channels = joinChannels(channels, channelBit(HAS_HANDSHAKE));
  return channels;
}
