/**
 * The names and events of the gossip protocols, for the types of `Driver` and `GossipNode`.
 * @module
 */
import type { AntiEntropy, AntiEntropyEvent } from "../../anti-entropy/index.ts";
import type { MapEvent } from "../../maps/protocol/index.ts";
import type { HeartbeatDetection, JudgementEvent } from "../../detection/index.ts";
import type {
  Membership,
  MembershipEvent,
  MembershipOutcome,
  PathTried,
  ProbedEvent,
  SeedsWantedEvent,
  UdpBlockedEvent,
  UdpRestoredEvent,
} from "../../swim/index.ts";
import type { Messaging, MessagingEvent } from "../../messaging/index.ts";
import type { Aggregated, Averaging, ValueWanted } from "../../aggregation/protocol/index.ts";
import type {
  StateChanged,
  StateDefended,
  ThreeWayExchange,
} from "../../scuttlebutt/protocol/index.ts";
import type { Delivered, NamedSenders, PublishRefused } from "../../broadcast/index.ts";
import type { DirectMail } from "../../direct-mail/index.ts";
import type { Flood } from "../../flood/index.ts";
import type { LargeRumors, RumorMongering } from "../../rumor-mongering/index.ts";
import type { Skipped, Ordered } from "../../ordering/index.ts";
import type { Plumtree } from "../../plumtree/index.ts";
import type { ContactAnswered, NeighbourEvent } from "../../overlay/index.ts";
import type { HyParView } from "../../hyparview/index.ts";
import type { PeerSampling } from "../../peer-sampling/index.ts";
import type { RandomLinks } from "../../random-links/index.ts";
import type { Repaired } from "../../repair/index.ts";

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
  | {
      readonly type: "entryChanged";
      readonly store: string;
      readonly key: string;
      readonly value: unknown;
    };

type BroadcastEvent = Delivered | PublishRefused;

/** The wrappers nest in any order, so each can pass on the events of the others. */
type WrapperEvent = BroadcastEvent | Skipped | { readonly type: "greeted" };

/** The class, the name and the events of each protocol. */
type GossipProtocol =
  | [AntiEntropy, "antiEntropy", AntiEntropyEvent | StoreEvent]
  | [Averaging, "averaging", Aggregated | ValueWanted]
  | [DirectMail, "mail", BroadcastEvent]
  | [Flood, "flood", BroadcastEvent]
  | [HeartbeatDetection, "detection", JudgementEvent]
  | [HyParView, "hyparview", ContactAnswered | NeighbourEvent]
  | [LargeRumors, "rumor", BroadcastEvent]
  | [Membership, "membership", SwimEvent]
  | [Messaging, "messaging", MessagingEvent]
  | [NamedSenders, string, WrapperEvent]
  | [PeerSampling, "peerSampling", ContactAnswered]
  | [Plumtree, "plumtree", BroadcastEvent]
  | [RandomLinks, "randomLinks", NeighbourEvent]
  | [RumorMongering, "rumor", BroadcastEvent]
  | [ThreeWayExchange, "state", StateChanged | StateDefended];

declare module "../../../runtime/driver/protocol-types.ts" {
  interface ProtocolTables {
    gossip: GossipProtocol;
  }
  interface WrapperTables<T> {
    gossip: T extends Ordered<infer _O> | Repaired<infer _R> ? [T, string, WrapperEvent] : never;
  }
}
