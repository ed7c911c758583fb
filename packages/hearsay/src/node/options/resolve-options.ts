/**
 * Fills in the defaults of a node's options and validates them, before any socket or file is
 * opened.
 * @module
 */
import { resolveAveragingConfig } from "../../gossip/aggregation/protocol/index.ts";
import type { CompositionConfig } from "../../core/composition/index.ts";
import { resolveDetectionConfig } from "../../gossip/detection/index.ts";
import type { DetectionOptions } from "../../gossip/detection/index.ts";
import { optionError } from "../../core/kernel/index.ts";
import type { Tenant, DatabaseServices } from "../../core/kernel/index.ts";
import {
  CAPABILITY_TAG,
  CLUSTER_TAG,
  encodeTags,
  ownVersions,
  resolveMembershipConfig,
} from "../../gossip/swim/index.ts";
import type {
  ApplicationVersions,
  MembershipHooks,
  MembershipOptions,
} from "../../gossip/swim/index.ts";
import type { MessagingConfig } from "../../gossip/messaging/index.ts";
import { RECORDING_OPTIONS } from "../../core/recording/index.ts";
import { resolveRequestsConfig } from "../../cluster/requests/protocol/index.ts";
import type { RequestsConfig } from "../../cluster/requests/protocol/index.ts";
import type { RecordingOptions } from "../../core/recording/index.ts";
import type { AggregatesOptions } from "../../gossip/aggregation/api/aggregates-options.ts";
import { checkTopics } from "../../cluster/topics/api/delivery-options.ts";
import type { TopicsOptions } from "../../cluster/topics/api/delivery-options.ts";
import { SILENT } from "../../runtime/host/clock.ts";
import { GuardedLogger } from "../../runtime/host/logger.ts";
import { EVENT_BUFFER_OPTIONS } from "../../runtime/events/emitter.ts";
import type { EventBuffer } from "../../runtime/events/emitter.ts";
import { providerOf } from "../../runtime/options/discovery-options.ts";
import { resolveWireOptions } from "../../runtime/options/encryption-options.ts";
import { resolveMaps } from "../../gossip/maps/api/map-options.ts";
import type { ResolvedMaps } from "../../gossip/maps/api/map-options.ts";
import { encodeMetadata, METADATA_TAG } from "./metadata.ts";
import type { MetadataCodec } from "./metadata.ts";
import { NODE_OPTIONS } from "./node-options.ts";
import {
  checkNodeName,
  checkBind,
  checkAdvertise,
  checkSeeds,
} from "../../runtime/options/network-options.ts";
import type { NodeOptions } from "./node-options.ts";
import { checkStateOptions } from "../../gossip/scuttlebutt/api/state-options.ts";
import type { StateOptions } from "../../gossip/scuttlebutt/api/state-options.ts";
import { checkTracing } from "../../runtime/options/tracing.ts";
import type { Tracing } from "../../runtime/options/tracing.ts";
import { resolveSerfOptions } from "../../gossip/serf/api/serf-options.ts";
import type { ResolvedSerfOptions } from "../../gossip/serf/api/serf-options.ts";
import type { TenantContext } from "../../runtime/options/tenant-context.ts";
import type { CheckedNetworkOptions } from "../../runtime/options/network-options.ts";

/** The validated options of a node, with all defaults filled in. */
export interface ResolvedNodeOptions<Metadata = unknown> extends CheckedNetworkOptions {
  readonly database: DatabaseServices | undefined;
  readonly tags: ReadonlyMap<string, string>;
  readonly metadataCodec: MetadataCodec<Metadata>;
  readonly membership: MembershipOptions;
  readonly messaging: Partial<MessagingConfig>;
  readonly composition: Partial<CompositionConfig>;
  readonly topics: TopicsOptions | undefined;
  readonly aggregates: AggregatesOptions | undefined;
  readonly state: StateOptions | undefined;
  readonly maps: ResolvedMaps | undefined;
  readonly requests: RequestsConfig | undefined;
  readonly detection: DetectionOptions | undefined;
  readonly applicationVersions: ApplicationVersions | undefined;
  readonly serf: ResolvedSerfOptions;
  readonly tenants: (context: TenantContext) => readonly Tenant[];
  readonly tracing: Tracing | undefined;
  readonly admit: MembershipHooks["admit"];
  readonly admitMerge: MembershipHooks["admitMerge"];
  readonly eventBuffer: EventBuffer;
  readonly recording: RecordingOptions | undefined;
  readonly seedRetryMs: number;
  readonly zoneTag: string | false | undefined;
  readonly aloneAfterMs: number;
  readonly closeTimeoutMs: number;
  /** Whether neither the program nor its platform has set `closeTimeoutMs`. */
  readonly hasDefaultTimeout: boolean;
  readonly closeOnSignals: boolean | undefined;
  readonly degradation?: boolean | undefined;
  readonly externalWork: boolean | undefined;
}

/** The default of the option `eventBuffer`. */
export const DEFAULT_EVENT_BUFFER: EventBuffer = EVENT_BUFFER_OPTIONS.defaults;

/**
 * Fills in the defaults and validates the options, without opening anything.
 * @throws HearsayError `ERR_OPTION`, `ERR_KEY`, `ERR_ADDRESS` or `ERR_META_TOO_LARGE`
 */
export function resolveNodeOptions<Metadata = unknown>(
  given: NodeOptions<Metadata>,
): ResolvedNodeOptions<Metadata> {
  const options = NODE_OPTIONS.resolve(given ?? null);
  const { cluster, transport, discovery, detection, aggregates, requests } = options;
  const membership = { ...options.membership, ...(options.preset && { preset: options.preset }) };
  const { maxNameBytes } = resolveMembershipConfig(membership);
  const { tcpOnly = options.composition?.streamsOnly ?? false } = options;
  if (typeof tcpOnly !== "boolean") {
    throw optionError("composition.streamsOnly", "true or false", tcpOnly);
  }
  const metadataCodec = options.metadataCodec as MetadataCodec<Metadata>;
  if (detection) resolveDetectionConfig(detection);
  if (aggregates) resolveAveragingConfig(aggregates);
  ownVersions(options.applicationVersions);
  if (discovery !== undefined && options.seeds.length > 0) {
    throw optionError("seeds", "none beside `discovery`", options.seeds);
  }
  const database = options.database?.connect(cluster);
  const defaultDiscovery = options.seeds.length === 0 ? database?.discovery : undefined;
  return {
    name: checkNodeName(options.name, maxNameBytes),
    bind: checkBind(options.bind, transport === undefined),
    advertise: options.advertise === undefined ? undefined : checkAdvertise(options.advertise),
    seeds: checkSeeds(options.seeds),
    discovery: discovery === undefined ? defaultDiscovery : providerOf(discovery),
    database,
    cluster,
    tags: checkTags({ ...options.tags, ...metadataTag(given, metadataCodec) }, cluster),
    metadataCodec,
    wire: resolveWireOptions(options),
    membership,
    messaging: options.messaging ?? {},
    composition: { ...options.composition, ...(tcpOnly && { streamsOnly: true }) },
    topics: checkTopics(options.topics ?? {}),
    detection: detection || undefined,
    aggregates: aggregates === false ? undefined : (aggregates ?? {}),
    state: checkStateOptions(options.state ?? {}),
    maps: resolveMaps(options.maps ?? {}),
    requests: requests === false ? undefined : resolveRequestsConfig(requests ?? {}),
    applicationVersions: options.applicationVersions,
    serf: resolveSerfOptions(options.serf ?? {}),
    tenants: options.tenants,
    tcpOnly,
    transport,
    logger: options.logger === SILENT ? SILENT : new GuardedLogger(options.logger),
    tracing: checkTracing(options.tracing),
    admit: options.admit,
    admitMerge: options.admitMerge,
    eventBuffer: EVENT_BUFFER_OPTIONS.resolve({ ...options.eventBuffer }),
    recording:
      options.recording === undefined ? undefined : RECORDING_OPTIONS.resolve(options.recording),
    seedRetryMs: options.seedRetryMs,
    zoneTag: options.zoneTag,
    aloneAfterMs: options.aloneAfterMs,
    degradation: options.degradation,
    externalWork: options.externalWork,
    closeTimeoutMs: options.closeTimeoutMs,
    hasDefaultTimeout: given.closeTimeoutMs === undefined,
    closeOnSignals: options.closeOnSignals,
  };
}

/**
 * Validates the tags, and returns them as the map that is sent on the wire.
 * @throws HearsayError `ERR_OPTION` or `ERR_META_TOO_LARGE`
 */
export function checkTags(
  tags: Readonly<Record<string, string>>,
  cluster?: string,
): ReadonlyMap<string, string> {
  if (typeof tags !== "object" || tags === null) throw optionError("tags", "an object", tags);
  for (const [key, value] of Object.entries(tags)) {
    if (typeof value !== "string") throw optionError(`tags.${key}`, "a string", value);
    if (key === CAPABILITY_TAG || key === CLUSTER_TAG) {
      throw optionError(`tags.${key}`, `another name: ${key} is reserved by hearsay`, value);
    }
  }
  const map = new Map(Object.entries(tags));
  encodeTags(cluster === undefined ? map : new Map(map).set(CLUSTER_TAG, cluster));
  return map;
}

/** @throws HearsayError `ERR_OPTION` */
export function checkEventBuffer({ maxEvents, maxBytes }: EventBuffer): EventBuffer {
  return EVENT_BUFFER_OPTIONS.resolve({ maxEvents, maxBytes });
}

function metadataTag<Metadata>(
  { metadata, tags }: NodeOptions<Metadata>,
  codec: MetadataCodec<Metadata>,
): Record<string, string> {
  if (metadata === undefined) return {};
  if (tags?.[METADATA_TAG] !== undefined) {
    const expected = `another name: ${METADATA_TAG} carries the metadata`;
    throw optionError(`tags.${METADATA_TAG}`, expected, tags[METADATA_TAG]);
  }
  return { [METADATA_TAG]: encodeMetadata(codec, metadata) };
}
