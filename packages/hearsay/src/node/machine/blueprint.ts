/**
 * Describes what a node's state machine is built from: the blueprint, which is plain data so that a
 * recording can store it, and the hooks that an application supplies as code.
 * @module
 */
import { hasHandshake } from "../../core/codec/index.ts";
import type { CompositionConfig } from "../../core/composition/index.ts";
import type { DetectionOptions } from "../../gossip/detection/index.ts";
import type { Address, Instant } from "../../core/kernel/index.ts";
import type {
  ApplicationVersions,
  MembershipHooks,
  MembershipOptions,
  Tags,
} from "../../gossip/swim/index.ts";
import type { MessagingConfig } from "../../gossip/messaging/index.ts";
import type { RequestsConfig } from "../../cluster/requests/protocol/index.ts";
import type { SerfConfig } from "../../gossip/serf/protocol/index.ts";
import type { StateConfig } from "../../gossip/scuttlebutt/protocol/index.ts";
import type { AggregatesOptions } from "../../gossip/aggregation/api/aggregates-options.ts";
import type { TopicsOptions } from "../../cluster/topics/api/delivery-options.ts";
import type { MapsConfig } from "../../gossip/maps/protocol/index.ts";
import { configOf } from "../../gossip/scuttlebutt/api/state-options.ts";
import type { ResolvedNodeOptions } from "../options/resolve-options.ts";
import type { NodeWire } from "../../runtime/driver/node-wire.ts";

/**
 * The configuration of a node's state machine. It never contains an encryption key, or data derived
 * from a key.
 */
export interface Blueprint {
  readonly name: string;
  readonly address: Address;
  /**
   * The startup time in seconds since 1970. `now` is the time on the host's clock at that moment.
   */
  readonly epoch: number;
  readonly now: Instant;
  readonly cluster: string | undefined;
  readonly tags: Tags;
  readonly zoneTag: string | false | undefined;
  readonly membership: MembershipOptions;
  readonly messaging: Partial<MessagingConfig>;
  readonly composition: Partial<CompositionConfig>;
  /** The options of topics, or `undefined` if the node has no topics. */
  readonly topics: TopicsOptions | undefined;
  /** The options of aggregates, or `undefined` if the node has no aggregates. */
  readonly aggregates: AggregatesOptions | undefined;
  /** The options of node state, or `undefined` if the node does not use it. */
  readonly state: Partial<StateConfig> | undefined;
  /** The options of maps, or `undefined` if the node has no maps. */
  readonly maps: MapsConfig | undefined;
  /** The options of requests, or `undefined` if the node has no requests. */
  readonly requests: Partial<RequestsConfig> | undefined;
  /** The options of the second failure detector, or `undefined` if the node has none. */
  readonly detection: DetectionOptions | undefined;
  readonly applicationVersions: ApplicationVersions | undefined;
  readonly serf: Partial<SerfConfig>;
  readonly hasSeeds: boolean;
  /** Whether the node starts in the forming state. It is set only for a node with `discovery`. */
  readonly isForming?: boolean;
  /** @internal */
  readonly degradation?: false;
  readonly hasExternalWork?: boolean;
  readonly hasDatabase?: boolean;
  /** @internal */
  readonly databaseSchema?: string;
  readonly hasHandshake?: boolean;
  /** The number of bytes that the label, encryption and checksum add to each datagram. */
  readonly envelopeBytes: number;
  /** Which hooks the application has supplied. */
  readonly asks: { readonly [Ask in keyof NodeHooks]: boolean };
}

/** The hooks of an application. */
export interface NodeHooks extends MembershipHooks {
  /** Returns whether a pattern from a query's filter matches a string. */
  readonly matchPattern?: ((pattern: string, text: string) => boolean) | undefined;
  /** Whether a member may have this address. */
  readonly allows?: ((address: Address) => boolean) | undefined;
}

/** The fields of a blueprint that are known only once the sockets are open. */
export type Boot = Pick<Blueprint, "address" | "epoch" | "now">;

export function blueprintOf(
  options: Omit<ResolvedNodeOptions, "metadataCodec">,
  wire: NodeWire,
): Omit<Blueprint, keyof Boot> {
  return {
    name: options.name,
    cluster: options.cluster,
    tags: options.tags,
    zoneTag: options.zoneTag,
    membership: options.membership,
    messaging: options.messaging,
    composition: options.composition,
    topics: options.topics,
    aggregates: options.aggregates,
    state: options.state && configOf(options.state),
    maps: options.maps?.config,
    requests: options.requests,
    detection: options.detection,
    applicationVersions: options.applicationVersions,
    serf: options.serf.config,
    hasSeeds: options.seeds.length > 0 || options.discovery !== undefined,
    ...(options.discovery && { isForming: true }),
    ...(options.degradation === false && { degradation: false }),
    ...(options.externalWork === true && { hasExternalWork: true }),
    ...(options.database && { hasDatabase: true }),
    ...(options.database?.schema !== undefined && { databaseSchema: options.database.schema }),
    ...(hasHandshake(wire.sealing) && { hasHandshake: true }),
    envelopeBytes: wire.envelope.overheadBytes,
    asks: {
      admit: options.admit !== undefined,
      admitMerge: options.admitMerge !== undefined,
      allows: options.wire.allows !== undefined,
      matchPattern: options.serf.matchPattern !== undefined,
    },
  };
}
