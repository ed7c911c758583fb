/**
 * The contract of a protocol that lives in a node.
 *
 *     host ──NodeInput──▶ composition ──TenantInput──▶ tenant
 *     host ◀─NodeEffects─ composition ◀TenantEffects── tenant
 *
 * A tenant is a pure machine: the same inputs at the same times with the same randomness make the
 * same calls on `TenantEffects`, in every world. It owns its timers and shows the earliest as
 * `deadline`. It never calls another tenant; `NodeSignal`s connect them.
 *
 * Effects return nothing: a return value would be an input that no recording has.
 * @module
 */
import type { Address } from "./address.ts";
import type { DirectoryInput } from "./directory.ts";
import type { Channel, ChannelSet, ExchangeId, PeerId } from "./ids.ts";
import type { Message, MessageType } from "./message.ts";
import type { Rng } from "./random.ts";
import type { Saved } from "./saved.ts";
import type { SessionInput, SessionUse } from "./session.ts";
import type { StreamPart } from "./stream-part.ts";
import type { Instant } from "./time.ts";

/**
 * A list of tenants is a `Tenant[]`: a tenant of any messages and commands fits, because its members are methods. The
 * composition gives each tenant only messages of its own `wire` and commands under its own name.
 */
export interface Tenant<M extends Message = Message, C extends Command = Command> {
  /** Stable name: of its commands, counters and traces. */
  readonly name: string;
  readonly wire: TenantWire<M>;
  /** When `timeout` must next be delivered; read again after every `handle`. */
  readonly deadline: Instant;
  /**
   * For a tenant that knows the members, such as membership: which peers may get news of all
   * tenants.
   */
  readonly audience?: Audience;
  /**
   * Whether a message was meant for another node that had this address before. Then the rest of its
   * packet is not read, because it could introduce another cluster.
   */
  isForAnother?(message: M): boolean;
  /**
   * Applies one input. Early timeouts are no-ops; late ones never blame a peer.
   * Never re-entered: what it asks for is done after it has returned.
   */
  handle(input: TenantInput<M, C>, now: Instant, rng: Rng, effects: TenantEffects<M>): void;
  /** Applies news of a session, under the rules of `handle`. Needed with `wire.sessions`. */
  handleSession?(input: SessionInput, now: Instant, rng: Rng, effects: SessionEffects<M>): void;
  /** Applies an input of or for the directory, under the rules of `handle`. @internal */
  handleDirectory?(
    input: DirectoryInput,
    now: Instant,
    rng: Rng,
    effects: DirectoryEffects<M>,
  ): void;
  /** All of its state between two inputs. A node with a tenant that has no `save` cannot be written out. */
  save?(): Saved;
  /**
   * Goes on where the tenant stood that was saved: called in place of `start`, on a fresh tenant with the same
   * options, when the peer table has been restored already.
   */
  restore?(saved: Saved): void;
}

/** Which peers can get news. */
export interface Audience {
  /** Whether any peer reads these channels. */
  hasReaders(channels: ChannelSet): boolean;
  /**
   * Whether this peer may get news. Not if it may be gone: another node may have its address, and
   * news would connect two clusters.
   */
  hears(peer: PeerId): boolean;
  /**
   * A message of this tenant that names the receiver of the packet, before the news; `undefined` if
   * the peer does not read it.
   */
  addressee(peer: PeerId): Message | undefined;
}

/** The messages and streams of a tenant. */
export interface TenantWire<M extends Message = Message> {
  /** Letter of its messages and of its capability; none for memberlist's own types. */
  readonly channel?: Channel;
  /** Letters that say more of what it reads; no messages go by them. A node that lacks them is spoken to as before. */
  readonly capabilities?: readonly Channel[] | undefined;
  /** The messages it sends and reads in packets and on links. */
  readonly messages: readonly MessageType<M>[];
  /**
   * First bytes of memberlist's streams that it answers. A tenant with this list reads and writes
   * whole streams; for others, the composition adds and removes an opening with the channel.
   */
  readonly streams?: readonly number[];
  /**
   * Share of a packet when queues compete: `guaranteed` gets half of it before the others divide
   * the rest. @default "shared"
   */
  readonly share?: "guaranteed" | "shared";
  /**
   * Which peers its news is for. `present`: nothing is kept while no peer can read it, and a
   * message without a key, which reports an event, is not sent to peers that come later. @default
   * "anybody": it waits for any peer
   */
  readonly newsFor?: "present" | "anybody";
  /**
   * Whether its messages on links are never dropped for want of room: it waits for `linkFree` when it has sent much.
   * @default false
   */
  readonly isPaced?: boolean;
  /** For a tenant that posts messages: see `SessionEffects`. */
  readonly sessions?: SessionUse;
  /** Limits of its queue of news. @default those of the composition's option `queue` */
  readonly queue?: QueueLimits | undefined;
}

/** What a queue of news holds at most; of more, what has been sent most often is dropped and counted. */
export interface QueueLimits {
  /**
   * Messages that wait. Beyond it, the one sent most often is dropped, then the oldest, then the
   * smallest (`dropped` in `stats().queues`).
   */
  readonly maxMessages: number;
  /** Bytes of these messages. A message larger than the queue is refused. */
  readonly maxBytes: number;
}

/** What an application asks of a tenant: plain data, so that it can be recorded and replayed. */
export interface Command {
  readonly type: string;
}

/** How a message came. */
export type Carrier = "datagram" | "link";

/** Why a stream or link ended early. */
export type StreamFailure =
  | "refused"
  | "reset"
  | "timedOut"
  | "overLimit"
  | "malformed"
  /** Label, keys or encryption differ between the two sides. */
  | "undecryptable"
  | "stopped";

/** What a protocol receives from its node. */
export type TenantInput<M extends Message = Message, C extends Command = Command> =
  /** Once, before anything else. `channels` are those of all tenants of this node. */
  | { readonly type: "start"; readonly channels: ChannelSet }
  | { readonly type: "timeout" }
  /** `peer` is `NO_PEER` if the address belongs to no known peer. */
  | {
      readonly type: "message";
      readonly message: M;
      readonly from: Address;
      readonly peer: PeerId;
      readonly carrier: Carrier;
      /** It came in a session, so the peer has sessions. The carrier is `link` then. */
      readonly isPosted?: true;
    }
  | { readonly type: "command"; readonly command: C }
  | { readonly type: "signal"; readonly signal: NodeSignal }
  /**
   * An offered message with this key has left the queue: it was sent often enough, or no peer can
   * read it.
   */
  | { readonly type: "spent"; readonly key: string }
  /**
   * Whether any tenant has offered news that still waits to be sent; sent when it changes, and true
   * at first. A tenant that gossips on a timer can stop the timer meanwhile.
   */
  | { readonly type: "news"; readonly waiting: boolean }
  | ExchangeInput
  /** A kept stream to `peer` is up; hellos have been exchanged. */
  | { readonly type: "linkUp"; readonly peer: PeerId }
  | { readonly type: "linkDown"; readonly peer: PeerId; readonly reason: StreamFailure | "closed" }
  /** Once after `awaitLink`: all that was sent on the link to `peer` has been handed on. */
  | { readonly type: "linkFree"; readonly peer: PeerId };

/** One stream with one request and at most one reply. */
export type ExchangeInput =
  | { readonly type: "accepted"; readonly exchange: ExchangeId; readonly from: Address }
  | { readonly type: "opened"; readonly exchange: ExchangeId }
  /** Valid only during `handle`: copy what must be kept. */
  | {
      readonly type: "chunk";
      readonly exchange: ExchangeId;
      readonly bytes: Uint8Array;
      /** The same as a value, where the other side wrote it as one and nothing has cut it up. */
      readonly part?: StreamPart;
    }
  /** The written data has been sent; write the next part now. */
  | { readonly type: "writable"; readonly exchange: ExchangeId }
  /** The other side has finished; nothing more will come. */
  | { readonly type: "ended"; readonly exchange: ExchangeId }
  /** The stream is gone; no further input about it follows. */
  | { readonly type: "failed"; readonly exchange: ExchangeId; readonly reason: StreamFailure };

/** What a protocol asks of its node: messages, streams, links, events. */
export interface TenantEffects<M extends Message = Message> {
  /**
   * One datagram with this message, and a second one behind it if the two belong together; the packer
   * fills the rest of it.
   */
  send(peer: PeerId, message: M, second?: M): void;
  /**
   * The same for an address that may not be a peer's; the packet only contains what every
   * memberlist node reads. Always a datagram, unless one of the two has none. With `"alone"` it
   * contains nothing else: an answer to a packet with an unknown sender.
   */
  sendTo(address: Address, message: M, more?: "alone" | M): void;
  /** A packet of offered messages alone, if there is anything for this peer. */
  gossip(peer: PeerId): void;
  /**
   * Puts a message into this tenant's queue, to ride on `transmits` packets at most. An earlier offer
   * with the same non-empty `key` is replaced. Peers that lack the tenant's channel are passed over.
   */
  offer(message: M, transmits: number, key: string): void;

  /** Opens a stream; `opened` or `failed` follows. `exchange` is a fresh number of the tenant's. */
  dial(exchange: ExchangeId, to: Address): void;
  /** Sends bytes on an exchange. */
  write(exchange: ExchangeId, bytes: Uint8Array): void;
  /** The same of a part, which must not change any more. */
  writePart(exchange: ExchangeId, part: StreamPart): void;
  /** Sends all that was written, then ends our side. */
  finish(exchange: ExchangeId): void;
  /** Drops the stream at once; no `failed` follows. */
  abort(exchange: ExchangeId): void;

  /** Wants a kept stream to a peer of our own kind; `linkUp` or `linkDown` follows. */
  link(peer: PeerId): void;
  /** Sends on the link, in order; dropped and counted if there is none. */
  sendLinked(peer: PeerId, message: M): void;
  /** Asks for `linkFree`; nothing comes if the link goes down before. */
  awaitLink(peer: PeerId): void;
  /** Gives up the wish for the link; it closes when no tenant holds it. */
  unlink(peer: PeerId): void;

  /** Sends a signal to the other tenants, after this `handle`. */
  signal(signal: NodeSignal): void;
  /** Sends an event to the application. */
  notify<E extends NodeEvent>(event: E): void;
  /** Counts something that was not done; `reason` is a stable name. */
  drop(reason: string): void;
}

/** The effects that a node gives to each of its tenants. A tenant that uses sessions declares its `handle` with these. */
export interface SessionEffects<M extends Message = Message> extends TenantEffects<M> {
  /**
   * Sends a message of any size up to 64 MiB. It arrives as the input `message`, with `isPosted`. Flows take turns, so a long one
   * delays no other.
   * @param flow a number of the tenant's own, below 2^24 @default `MAIN_FLOW`
   * @param ticket names the message in `recall` and `unsent`; above 0, and greater than those before it in its flow
   */
  post(peer: PeerId, message: M, flow?: number, ticket?: number): void;
  /** Takes back a message of the main flow, if none of it has been sent. */
  recall(peer: PeerId, ticket: number): void;
  /** Asks for `flushed` when the peer has read all that any tenant has posted to it, or has sent on the link that is up. */
  flush(peer: PeerId, ticket: number): void;
  /**
   * Says whether this tenant waits for something from the peer. Meanwhile the link is kept if there is room, so that the end of the
   * peer's process is noticed at once.
   */
  expect(peer: PeerId, isExpected: boolean): void;
}

/** The effects that a node gives to each of its tenants, for one that uses the directory. @internal */
export interface DirectoryEffects<M extends Message = Message> extends SessionEffects<M> {
  /** Sends an input to `handleDirectory` of the other tenants, after this `handle`. */
  signalDirectory(input: DirectoryInput): void;
}

/** Signals between tenants. */
export type NodeSignal =
  | { readonly type: "peerUp"; readonly peer: PeerId }
  | {
      readonly type: "peerDown";
      readonly peer: PeerId;
      readonly reason: "failed" | "left" | "moved" | "forgotten";
    }
  | { readonly type: "channelsLearnt"; readonly peer: PeerId }
  /** A stream has brought an answer of this peer, and no packet has; packets to it come through again. */
  | { readonly type: "packetsLost"; readonly peer: PeerId }
  | { readonly type: "packetsPass"; readonly peer: PeerId }
  /**
   * A state exchange with `peer` is over and merged. `application` is what the application of the other side has put into its
   * state; `joining` says that this node has asked for the state in order to join, and `healing` that no join was wanted: it looks
   * for lost members and seeds by itself.
   */
  | {
      readonly type: "stateMerged";
      readonly peer: PeerId;
      readonly joining: boolean;
      readonly healing?: boolean;
      readonly application: Uint8Array | undefined;
    }
  /** A member has answered a probe directly. Only with membership's option `probeEvents`. */
  | {
      readonly type: "probed";
      readonly peer: PeerId;
      readonly rttMs: number;
      readonly payload: Uint8Array | undefined;
    }
  /**
   * Others know an earlier run of this node that began no sooner than this one, by our clock. From now on this run counts as begun
   * at `epoch`, or what it says would pass for old. `peer` is this node itself.
   */
  | { readonly type: "outdated"; readonly peer: PeerId; readonly epoch: number }
  /** The application says that a member has left for good: it is not dead, and is asked for no more. */
  | {
      readonly type: "departed";
      readonly peer: PeerId;
      readonly name: string;
      /** Members that are gone do not list it either. */
      readonly prune?: true;
    }
  /** A member may have more news for us than it gossips in time. With `isStale`, gossip is over, and only its whole state has them. */
  | { readonly type: "backlog"; readonly peer: PeerId; readonly isStale?: true }
  /** An overlay of this name keeps a link to the peer, or does so no more. */
  | { readonly type: "neighbourUp"; readonly peer: PeerId; readonly overlay: string }
  | { readonly type: "neighbourDown"; readonly peer: PeerId; readonly overlay: string };

/** Events of tenants for the application; each tenant documents its own. */
export interface NodeEvent {
  readonly type: string;
}
