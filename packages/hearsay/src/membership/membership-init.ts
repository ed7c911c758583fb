/**
 * Options of the constructor of `Membership`.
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
  /** The address at which others reach this node. */
  readonly address: Address;
  readonly peers: Peers;
  /** Metadata for other members; without the capability tag, 512 bytes encoded. @default none */
  readonly tags?: Tags;
  /** The name of this node's cluster. Nodes with another name are refused. @default none */
  readonly cluster?: string | undefined;
  /** @default memberlist's local network */
  readonly config?: MembershipOptions;
  /**
   * Wall-clock seconds at boot, so that it exceeds the incarnation of an earlier run. 1..2**32-1.
   */
  readonly firstIncarnation: Incarnation;
  readonly now: Instant;
  /** @default a Serf agent's: 2 to 5, 4 */
  readonly applicationVersions?: ApplicationVersions | undefined;
  /** The highest version of memberlist's protocol that this node announces. @default 5 */
  readonly protocol?: number | undefined;
  /** Bytes of messages in one packet: the size that `tryPath` tests. @default 1384 */
  readonly packetBytes?: number | undefined;
  /** Whether the host answers `seedsWanted` with `askSeeds`. @default false */
  readonly hasSeeds?: boolean;
  /**
   * Whether the node announces that it has not found its cluster, until the command `formed`.
   * @default false @internal
   */
  readonly isForming?: boolean | undefined;
  /**
   * The user state of each state exchange, such as Serf's clocks and recent events.
   * @default nothing
   */
  readonly applicationState?: (() => Uint8Array | undefined) | undefined;
  /**
   * The payload of acks until `setAckPayload` sets one, such as Serf's coordinates.
   * @default nothing
   */
  readonly ackPayload?: (() => Uint8Array | undefined) | undefined;
  /** Whether a member may live at an address. @default anywhere */
  readonly allows?: ((address: Address) => boolean) | undefined;
}
