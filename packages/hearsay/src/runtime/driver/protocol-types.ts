/**
 * Derives the commands and events of a node from the union of its protocols.
 *
 * A protocol declares its types in the signature of `handle`. The library's protocols are listed in
 * a table instead, because their published signatures allow any name and any event in a subclass.
 * @module
 */
import type { LinkBrokenEvent } from "../../core/composition/index.ts";
import type {
  Command,
  NodeEvent,
  SessionEffects,
  Tenant,
  TenantEffects,
} from "../../core/kernel/index.ts";
import type { AntiEntropy, AntiEntropyEvent } from "../../gossip/anti-entropy/index.ts";
import type { MapEvent } from "../../gossip/maps/protocol/index.ts";
import type {
  DetectionEvent,
  HeartbeatDetection,
  JudgementEvent,
} from "../../gossip/detection/index.ts";
import type {
  Membership,
  MembershipEvent,
  MembershipOutcome,
  PathTried,
  ProbedEvent,
  SeedsWantedEvent,
  UdpBlockedEvent,
  UdpRestoredEvent,
} from "../../gossip/swim/index.ts";
import type { Messaging, MessagingEvent } from "../../gossip/messaging/index.ts";
import type { Requests, RequestsEvent } from "../../cluster/requests/protocol/index.ts";
import type {
  Aggregated,
  Averaging,
  ValueWanted,
} from "../../gossip/aggregation/protocol/index.ts";
import type {
  StateChanged,
  StateDefended,
  ThreeWayExchange,
} from "../../gossip/scuttlebutt/protocol/index.ts";
import type { Delivered, NamedSenders, PublishRefused } from "../../gossip/broadcast/index.ts";
import type { DirectMail } from "../../gossip/direct-mail/index.ts";
import type { Flood } from "../../gossip/flood/index.ts";
import type { LargeRumors, RumorMongering } from "../../gossip/rumor-mongering/index.ts";
import type { Ordered, Skipped } from "../../gossip/ordering/index.ts";
import type { Plumtree } from "../../gossip/plumtree/index.ts";
import type { Repaired } from "../../gossip/repair/index.ts";
import type { ContactAnswered, NeighbourEvent } from "../../gossip/overlay/index.ts";
import type { HyParView } from "../../gossip/hyparview/index.ts";
import type { PeerSampling } from "../../gossip/peer-sampling/index.ts";
import type { RandomLinks } from "../../gossip/random-links/index.ts";

type SwimEvent =
  | MembershipEvent
  | MembershipOutcome
  | PathTried
  | ProbedEvent
  | SeedsWantedEvent
  | UdpBlockedEvent
  | UdpRestoredEvent;

/** The events of the library's stores, which `AntiEntropy` passes on. */
type StoreEvent =
  | MapEvent
  | { readonly type: "entryChanged"; readonly key: string; readonly value: unknown };

type BroadcastEvent = Delivered | PublishRefused;

/** The wrappers nest in any order, so each can pass on the events of the others. */
type WrapperEvent = BroadcastEvent | Skipped | { readonly type: "greeted" };

/** The node itself emits these events, whatever its protocols are. */
type CompositionEvent = LinkBrokenEvent | { readonly type: "linksDrained" };

/** The class, the name and the events of each protocol of the library. */
type LibraryProtocol =
  | [AntiEntropy, "antiEntropy", AntiEntropyEvent | StoreEvent]
  | [Averaging, "averaging", Aggregated | ValueWanted]
  | [DirectMail, "mail", BroadcastEvent]
  | [Flood, "flood", BroadcastEvent]
  | [HeartbeatDetection, "detection", DetectionEvent | JudgementEvent]
  | [HyParView, "hyparview", ContactAnswered | NeighbourEvent]
  | [LargeRumors, "rumor", BroadcastEvent]
  | [Membership, "membership", SwimEvent]
  | [Messaging, "messaging", MessagingEvent]
  | [NamedSenders, string, WrapperEvent]
  | [PeerSampling, "peerSampling", ContactAnswered]
  | [Plumtree, "plumtree", BroadcastEvent]
  | [RandomLinks, "randomLinks", NeighbourEvent]
  | [Requests, "requests", RequestsEvent]
  | [RumorMongering, "rumor", BroadcastEvent]
  | [ThreeWayExchange, "state", StateChanged | StateDefended];

/** The row of exactly this class. A subclass with members of its own declares its own types. */
type LibraryRow<T, Row = LibraryProtocol> = Row extends [T, string, unknown]
  ? T extends Row[0]
    ? Row
    : never
  : never;

type DeclaredEvent<Effects> = [Effects] extends [undefined]
  ? never
  : Effects extends SessionEffects<infer _M, infer E>
    ? E
    : Effects extends TenantEffects<infer _M, infer E>
      ? E
      : NodeEvent;

/** A row like those of `LibraryProtocol` for each member of the union `T`. */
type ProtocolRow<T extends Tenant> = T extends Ordered<infer _O> | Repaired<infer _R>
  ? [T, string, WrapperEvent]
  : [LibraryRow<T>] extends [never]
    ? [T, T["name"], DeclaredEvent<Parameters<T["handle"]>[3]>]
    : LibraryRow<T>;

/** The protocols that have exactly this name. `string` selects those whose name is not a literal. */
type NamedProtocol<Row, Name> = Row extends [infer T, Name, unknown]
  ? Name extends Row[1]
    ? T
    : never
  : never;

/** A protocol that declares only `Command` accepts literals with any fields. */
type DeclaredCommand<Input> = Input extends { readonly command: infer C extends Command }
  ? Command extends C
    ? Command | (Command & Readonly<Record<string, unknown>>)
    : C
  : never;

type AcceptedCommand<T> = T extends Tenant ? DeclaredCommand<Parameters<T["handle"]>[0]> : never;

/** The commands of the protocols `T`, or only those of the protocol with this name. */
export type CommandOf<T extends Tenant, Name extends string = string> = AcceptedCommand<
  string extends Name
    ? T
    : [NamedProtocol<ProtocolRow<T>, Name>] extends [never]
      ? NamedProtocol<ProtocolRow<T>, string>
      : NamedProtocol<ProtocolRow<T>, Name>
>;

/**
 * The events of a node that runs the protocols `T`. They narrow by `type` if every protocol
 * declares its events.
 */
export type EventOf<T extends Tenant> = Extract<ProtocolRow<T>[2], NodeEvent> | CompositionEvent;

/** The name argument of a `command` method. A name of type `string` is checked only at run time. */
export type NameArgument<T extends Tenant, Name extends string> = string extends Name
  ? Name
  : Name extends ProtocolRow<T>[1]
    ? Name
    : ProtocolRow<T>[1] & string;

/** The command argument. Programs of 0.4 pass values of type `Command`, which cannot be checked. */
export type CommandArgument<
  T extends Tenant,
  Name extends string,
  Type extends string,
> = string extends Type ? { readonly type: Type } | CommandOf<T, Name> : CommandOf<T, Name>;
