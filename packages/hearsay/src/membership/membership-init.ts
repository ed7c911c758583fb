/**
 * What a membership is made of.
 * @module
 */
import type { Address, Incarnation, Instant, Peers } from "../kernel/index.ts";
import type { MembershipOptions } from "./config.ts";
import type { MembershipHooks } from "./hooks.ts";
import type { Tags } from "./tags.ts";
import type { ApplicationVersions } from "./versions.ts";

export interface MembershipInit extends MembershipHooks {
  /** Unique in the cluster, 1 to 128 bytes. */
  readonly name: string;
  /** Where others reach us. */
  readonly address: Address;
  readonly peers: Peers;
  /** Metadata for other members; without the capability tag, 512 bytes encoded. @default none */
  readonly tags?: Tags;
  /** The name of this node's cluster. Nodes with another name are refused. @default none */
  readonly cluster?: string | undefined;
  /** @default memberlist's local network */
  readonly config?: MembershipOptions;
  /**
   * Wall-clock seconds at boot: then whatever an earlier run has left behind in the heads of others is
   * older. 1..2**32-1.
   */
  readonly firstIncarnation: Incarnation;
  readonly now: Instant;
  /** @default a Serf agent's: 2 to 5, 4 */
  readonly applicationVersions?: ApplicationVersions | undefined;
  /** The latest version of memberlist's protocol that we say we understand: less among simulated peers. @default 5 */
  readonly protocol?: number | undefined;
  /** Bytes that messages may have in one packet: a trial sends one that is as large. @default 1384 */
  readonly packetBytes?: number | undefined;
  /** Whether the host answers `seedsWanted` with `askSeeds`. @default false */
  readonly hasSeeds?: boolean;
  /** Whether the node tells others that it does not know its cluster, until the command `formed`. @default false @internal */
  readonly isForming?: boolean | undefined;
  /** What the application puts into each state that we send: Serf's clocks and recent events. @default nothing */
  readonly applicationState?: (() => Uint8Array | undefined) | undefined;
  /** What acks to members carry while `setAckPayload` has set nothing: Serf's coordinates. @default nothing */
  readonly ackPayload?: (() => Uint8Array | undefined) | undefined;
  /** Whether a member may live at an address. @default anywhere */
  readonly allows?: ((address: Address) => boolean) | undefined;
}
