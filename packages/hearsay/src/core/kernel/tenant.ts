/**
 * The contract of a protocol that runs in a node, called a tenant.
 *
 *     host ──NodeInput──▶ composition ──TenantInput──▶ tenant
 *     host ◀─NodeEffects─ composition ◀TenantEffects── tenant
 *
 * A tenant is a deterministic state machine without I/O. The same inputs, times and random numbers
 * cause the same calls on `TenantEffects`. It never calls another tenant; `NodeSignal`s connect
 * them.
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
 * A protocol. It must have `name`, `wire`, `deadline` and `handle`. The other members are optional:
 * `save` and `restore` for recordings, `handleSession` for sessions, `audience` and `isForAnother`
 * for a membership protocol.
 *
 * The first input is `start`. For each input, `handle` does this, in order:
 *
 * 1. It updates its state. It may ignore any type of input that it does not need.
 * 2. It calls `effects`. Inputs that they cause arrive after `handle` has returned.
 * 3. It leaves its earliest timer in `deadline`, which the node reads next.
 *
 * A tenant receives only the messages of its `wire`, and the commands under its `name`.
 */
export interface Tenant<M extends Message = Message, C extends Command = Command> {
  /** Stable name, used in commands, counters and traces. */
  readonly name: string;
  readonly wire: TenantWire<M>;
  /** When the tenant needs the next `timeout`; `NEVER` for none. */
  readonly deadline: Instant;
  /** With `wire.watchesProcesses`: what the hello of each link says of this node. @internal */
  readonly identity?: ProcessIdentity;
  /** Which peers may receive the gossip of all tenants. */
  readonly audience?: Audience;
  /**
   * Whether a message is for an earlier node at this address. The node then drops the rest of the
   * packet, which could merge two clusters.
   */
  isForAnother?(message: M): boolean;
  /**
   * Handles one input; never re-entered. An early `timeout` must do nothing, and a late one must
   * not blame a peer.
   */
  handle(input: TenantInput<M, C>, now: Instant, rng: Rng, effects: TenantEffects<M>): void;
  /** Handles an event of a session, like `handle`. Required with `wire.sessions`. */
  handleSession?(input: SessionInput, now: Instant, rng: Rng, effects: SessionEffects<M>): void;
  /** Handles an input of or for the directory, like `handle`. @internal */
  handleDirectory?(
    input: DirectoryInput,
    now: Instant,
    rng: Rng,
    effects: DirectoryEffects<M>,
  ): void;
  /** Returns the whole state as plain data. Without it, the node cannot be recorded. */
  save?(): Saved;
  /**
   * Restores a saved state. Called in place of `start`, on a new tenant with the same options,
   * after the peer table is restored.
   */
  restore?(saved: Saved): void;
}

/** Which peers may receive gossip. */
export interface Audience {
  /** Whether any peer reads these channels. */
  hasReaders(channels: ChannelSet): boolean;
  /**
   * Whether this peer may receive gossip. Not if it may be gone: a node of another cluster may have
   * its address.
   */
  hears(peer: PeerId): boolean;
  /**
   * A message that names the packet's receiver, sent before the gossip; `undefined` if the peer
   * cannot read it.
   */
  addressee(peer: PeerId): Message | undefined;
}

/** The messages and streams of a tenant. */
export interface TenantWire<M extends Message = Message> {
  /** Its channel letter; none for memberlist's own message types. */
  readonly channel?: Channel;
  /** Further letters that announce optional features. They carry no messages. */
  readonly capabilities?: readonly Channel[] | undefined;
  /** The messages it sends and reads in packets and on links. */
  readonly messages: readonly MessageType<M>[];
  /**
   * First bytes of the memberlist streams that it answers, raw. Without this list, the node
   * prefixes its streams with the channel.
   */
  readonly streams?: readonly number[];
  /**
   * Share of a packet when queues compete: `guaranteed` gets half of it before the others divide
   * the rest. @default "shared"
   */
  readonly share?: "guaranteed" | "shared";
  /**
   * Which peers get its gossip. `present`: nothing is queued while no peer can read it, and peers
   * that join later get no messages without a key.
   * @default
   * "anybody": it waits for any peer
   */
  readonly newsFor?: "present" | "anybody";
  /**
   * Whether it applies back-pressure itself, by waiting for `linkFree`. Its messages on links are
   * then never dropped for lack of room.
   * @default false
   */
  readonly isPaced?: boolean;
  /** For a tenant that posts messages: see `SessionEffects`. */
  readonly sessions?: SessionUse;
  /**
   * Marks the tenant that tracks which process each peer is. It uses links without a channel, and
   * gets `linkDown` for the failed dials of sessions too. @internal
   */
  readonly watchesProcesses?: boolean;
  /** Limits of its gossip queue. @default those of the composition's option `queue` */
  readonly queue?: QueueLimits | undefined;
}

/** Bytes of the id of a process. Longer ids are invalid (`tooLarge`). @internal */
export const MAX_PROCESS_ID_BYTES = 256;

/** A process, and the incarnation up to which membership's claims are its own. The id is empty until it is known. @internal */
export interface ProcessIdentity {
  readonly process: string;
  readonly incarnation: number;
}

/** Limits of a gossip queue. */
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

/** How a message arrived. */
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
   * Whether any tenant has gossip queued; true at first, and sent on each change. A tenant can stop
   * its gossip timer while it is false.
   */
  | { readonly type: "news"; readonly waiting: boolean }
  | ExchangeInput
  /** A link (a persistent stream) to `peer` has finished its handshake. */
  | {
      readonly type: "linkUp";
      readonly peer: PeerId;
      /** What the two hellos carried, if the peer watches processes too. Only for a tenant with `watchesProcesses`. @internal */
      readonly identities?: { readonly sent: ProcessIdentity; readonly received: ProcessIdentity };
    }
  | { readonly type: "linkDown"; readonly peer: PeerId; readonly reason: StreamFailure | "closed" }
  /** Once after `awaitLink`: the link to `peer` has drained. */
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
      /** The same data unencoded, if it was written as a part and arrived whole. */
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
  /** Sends a datagram with one or two messages. The node fills the rest with gossip. */
  send(peer: PeerId, message: M, second?: M): void;
  /**
   * The same to an address. The packet holds only what memberlist reads, and is a datagram unless
   * one side is `streamsOnly`. `"alone"` adds no gossip: use it to answer an unknown sender.
   */
  sendTo(address: Address, message: M, more?: "alone" | M): void;
  /** Sends a packet of queued gossip, if there is any for this peer. */
  gossip(peer: PeerId): void;
  /**
   * Queues a message as gossip, to be piggybacked on at most `transmits` packets. It replaces one
   * with the same non-empty `key`. Peers that lack the tenant's channel are skipped.
   */
  offer(message: M, transmits: number, key: string): void;

  /**
   * Opens a stream; `opened` or `failed` follows. The tenant chooses a new number for `exchange`.
   */
  dial(exchange: ExchangeId, to: Address): void;
  /** Sends bytes on an exchange. */
  write(exchange: ExchangeId, bytes: Uint8Array): void;
  /** Sends a part, which must not change afterwards. */
  writePart(exchange: ExchangeId, part: StreamPart): void;
  /** Sends all that was written, then closes this side. */
  finish(exchange: ExchangeId): void;
  /** Drops the stream at once; no `failed` follows. */
  abort(exchange: ExchangeId): void;

  /** Requests a link to a hearsay peer; `linkUp` or `linkDown` follows. */
  link(peer: PeerId): void;
  /** Sends on the link, in order; dropped and counted if there is none. */
  sendLinked(peer: PeerId, message: M): void;
  /** Asks for `linkFree`; nothing comes if the link goes down before. */
  awaitLink(peer: PeerId): void;
  /** Releases the link. It closes when no tenant holds it. */
  unlink(peer: PeerId): void;

  /** Sends a signal to the other tenants, after this `handle`. */
  signal(signal: NodeSignal): void;
  /** Sends an event to the application. */
  notify<E extends NodeEvent>(event: E): void;
  /** Counts something that was not done; `reason` is a stable name. */
  drop(reason: string): void;
}

/** The effects of a tenant that uses sessions: declare `handle` with this type. */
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
   * Sets whether this tenant waits for the peer. Meanwhile the link stays open if there is room, so
   * that a crash is noticed at once.
   */
  expect(peer: PeerId, isExpected: boolean): void;
}

/** The effects of a tenant that uses the directory. @internal */
export interface DirectoryEffects<M extends Message = Message> extends SessionEffects<M> {
  /** Sends an input to `handleDirectory` of the other tenants, after this `handle`. */
  signalDirectory(input: DirectoryInput): void;
}

/** The effects of a tenant that knows about relays. Only a node has them. @internal */
export interface RouteEffects {
  /** Whether the session with the peer uses a relay. Datagrams and streams then probably do not arrive. */
  isRelayed?(peer: PeerId): boolean;
  /** The tenant cannot wait long for what it has posted to the peer: relays are tried at once, unless all is acknowledged. */
  hurry?(peer: PeerId): void;
}

/** Signals between tenants. */
export type NodeSignal =
  | { readonly type: "peerUp"; readonly peer: PeerId }
  | {
      readonly type: "peerDown";
      readonly peer: PeerId;
      readonly reason: "failed" | "left" | "moved" | "forgotten";
    }
  /** A member has become suspect. */
  | { readonly type: "peerSuspected"; readonly peer: PeerId }
  /** This node has a new incarnation. `peer` is this node. */
  | { readonly type: "incarnationRaised"; readonly peer: PeerId }
  | { readonly type: "channelsLearnt"; readonly peer: PeerId }
  /** The peer answered over TCP but not over UDP; or UDP works again. */
  | { readonly type: "packetsLost"; readonly peer: PeerId }
  | { readonly type: "packetsPass"; readonly peer: PeerId }
  /**
   * A state exchange with `peer` was merged. `application` is the other side's user state.
   * `joining`: this node asked in order to join. `healing`: it was looking for lost members or
   * seeds.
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
   * Others know an earlier run of this node with a start time that is not older. This run now uses
   * `epoch`, so that its messages count as newer. `peer` is this node.
   */
  | { readonly type: "outdated"; readonly peer: PeerId; readonly epoch: number }
  /**
   * The application reports that a member has left for good, so the node stops trying to reach it.
   */
  | {
      readonly type: "departed";
      readonly peer: PeerId;
      readonly name: string;
      /** Also removes it from the list of gone members. */
      readonly prune?: true;
    }
  /**
   * A member may have more gossip queued than it can send in time. With `isStale`, only a state
   * exchange still has it.
   */
  | { readonly type: "backlog"; readonly peer: PeerId; readonly isStale?: true }
  /** The peer needs to know the member `name` now, and may not have heard of its join yet. */
  | { readonly type: "introduce"; readonly peer: PeerId; readonly name: string }
  /**
   * The id of this node's process, by which other nodes can later prove that it has exited. No
   * other node ever has the same id. `peer` is this node.
   */
  | { readonly type: "processNamed"; readonly peer: PeerId; readonly process: string }
  /** A tenant needs to know whether this process has exited. `peer` may be `NO_PEER`. */
  | { readonly type: "processMissing"; readonly peer: PeerId; readonly process: string }
  /**
   * The process has certainly exited. `peer` is the member that it was, or `NO_PEER` if no member
   * is known to be that process.
   */
  | {
      readonly type: "processExited";
      readonly peer: PeerId;
      readonly process: string;
      /** With a `peer`: the last known incarnation of the process. */
      readonly incarnation?: number;
      /** With a `peer`: whether the process left the cluster before it exited. */
      readonly hasLeft?: boolean;
    }
  /** The overlay of this name has added or removed the peer as a neighbour. */
  | { readonly type: "neighbourUp"; readonly peer: PeerId; readonly overlay: string }
  | { readonly type: "neighbourDown"; readonly peer: PeerId; readonly overlay: string };

/** Events of tenants for the application; each tenant documents its own. */
export interface NodeEvent {
  readonly type: string;
}
