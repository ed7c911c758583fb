/**
 * The options of a node, and the table that validates each of them. `resolve-options.ts` checks the
 * rules that involve several options.
 * @module
 */
import { utf8Size } from "../../core/codec/index.ts";
import type { CompositionConfig } from "../../core/composition/index.ts";
import type { DetectionOptions } from "../../gossip/detection/index.ts";
import { DAY_MS, option, optionTable } from "../../core/kernel/index.ts";
import type { Database, OptionRow, OptionTable, Tenant } from "../../core/kernel/index.ts";
import { MAX_CLUSTER_BYTES } from "../../gossip/swim/index.ts";
import type {
  ApplicationVersions,
  MembershipConfig,
  MembershipHooks,
  MembershipPreset,
} from "../../gossip/swim/index.ts";
import type { MessagingConfig } from "../../gossip/messaging/index.ts";
import type { RequestsConfig } from "../../cluster/requests/protocol/index.ts";
import type { RecordingOptions } from "../../core/recording/index.ts";
import type { AggregatesOptions } from "../../gossip/aggregation/api/aggregates-options.ts";
import type { Tracing } from "../../runtime/options/tracing.ts";
import type { SerfOptions } from "../../gossip/serf/api/serf-options.ts";
import type { TopicsOptions } from "../../cluster/topics/api/delivery-options.ts";
import type { Logger } from "../../runtime/host/clock.ts";
import type { EventBuffer } from "../../runtime/events/emitter.ts";
import {
  checkDatabase,
  EXPECTED_DATABASE,
} from "../../coordination/database/api/database-option.ts";
import type { DiscoveryOption } from "../../runtime/options/discovery-options.ts";
import { WIRE_OPTIONS } from "../../runtime/options/encryption-options.ts";
import type { Filled, WireOptions } from "../../runtime/options/encryption-options.ts";
import type { MapsOptions } from "../../gossip/maps/api/map-options.ts";
import { jsonCodec } from "./metadata.ts";
import type { MetadataCodec } from "./metadata.ts";
import type { StateOptions } from "../../gossip/scuttlebutt/api/state-options.ts";
import type { TenantContext } from "../../runtime/options/tenant-context.ts";
import type { Transport } from "../../runtime/host/transport.ts";
import { withMethods, NETWORK_ROWS } from "../../runtime/options/network-options.ts";

/** Options of `createNode`. If you omit `name`, `discovery` defaults to `"auto"`. */
export interface NodeOptions<
  Metadata = unknown,
  Tenants extends readonly Tenant[] = readonly Tenant[],
>
  extends WireOptions, MembershipHooks {
  /**
   * The name of the node, which must be unique in the cluster and 1 to 128 bytes long.
   * @default the host name with a random suffix
   */
  readonly name: string;
  /**
   * How the node finds other members, at startup and while it runs; see docs/discovery.md. With
   * this option, the node also chooses its name, port and address.
   * @default `HEARSAY_DISCOVERY` or `HEARSAY_JOIN`; otherwise the discovery of the `database`;
   *   otherwise "auto" if there is no `name`; otherwise none
   */
  readonly discovery?: DiscoveryOption | undefined;
  /**
   * A database that serves as the source of truth, such as `postgres(pool)` from
   * `hearsay/postgres`; see docs/postgres.md. It provides discovery, durable maps, and the default
   * policy of jobs, locks and ticks.
   * @default none
   */
  readonly database?: Database | undefined;
  /**
   * The `ip:port` on which the node listens for UDP and TCP. Port 0 selects a free port, and `[::]`
   * listens on both IPv4 and IPv6.
   * @default port 7946 on `0.0.0.0`, or on `[::]` if IPv6 is needed; with `discovery`, the address
   * that the platform needs; on loopback if `secret` and `encryption` are unset
   */
  readonly bind?: string;
  /**
   * The `ip:port` at which other members reach this node, if it differs from `bind`. Port 0 means
   * the bound port.
   * @default the bound address; for 0.0.0.0 or ::, see docs/discovery.md#which-address
   */
  readonly advertise?: string;
  /**
   * The `host[:port]` addresses of members to join at startup. The node retries until a seed
   * answers, and resolves host names again for each attempt.
   * @default []
   */
  readonly seeds?: readonly string[];
  /**
   * The name of the cluster, which is not a secret. Nodes with different names never join each
   * other. A node without a cluster name joins any cluster, so you can add the name one node at a
   * time, except with a `database`, whose rows the name selects.
   * @default none
   */
  readonly cluster?: string;
  /**
   * Key-value labels of this node that all members can read, up to 512 bytes when encoded.
   * @default {}
   */
  readonly tags?: Readonly<Record<string, string>>;
  /**
   * A value of any type that describes this node and that all members can read. It shares the limit
   * of 512 bytes with the tags.
   * @default none
   */
  readonly metadata?: Metadata;
  /**
   * Functions that convert metadata to a string and back. Use the same codec on every node.
   * @default JSON
   */
  readonly metadataCodec?: MetadataCodec<Metadata>;
  /**
   * A named set of timings for a kind of network. Use the same preset on every node.
   * @default "lan"
   */
  readonly preset?: MembershipPreset;
  /** Membership options that override the preset. */
  readonly membership?: Partial<MembershipConfig>;
  /** Limits of `send` and `broadcast`. */
  readonly messaging?: Partial<MessagingConfig>;
  /** Limits of packets, queues, streams and links. */
  readonly composition?: Partial<CompositionConfig>;
  /**
   * Options of topics (`node.topic`), or `false` to disable topics.
   * @default random links, which open only when a topic is used
   */
  readonly topics?: TopicsOptions | false;
  /**
   * Options of aggregates (`node.aggregate`), or `false` to disable aggregates. They cause no
   * traffic until you define an aggregate.
   * @default a result every 4 seconds, with quantiles
   */
  readonly aggregates?: AggregatesOptions | false;
  /**
   * Options of per-member state (`node.state`), or `false` to disable it. It causes no traffic
   * until a member sets a key.
   * @default one exchange per second, or five per second while changes are spreading
   */
  readonly state?: StateOptions | false;
  /**
   * Options of maps, sets and counters (`node.map`), or `false` to disable them. They cause no
   * traffic until you open one.
   * @default replicas are compared every second, and there are no snapshots
   */
  readonly maps?: MapsOptions | false;
  /**
   * Limits of requests between members (`node.request`, `node.handle`), or `false` to disable
   * requests. They cause no traffic until you send a request.
   */
  readonly requests?: Partial<RequestsConfig> | false;
  /**
   * Enables a second failure detector (`node.judgements`): phi accrual, heartbeats or GEMS. The
   * detector never changes the member list. Use the same setting on every node.
   * @default false: none
   */
  readonly detection?: DetectionOptions | false;
  /**
   * The application protocol versions that this node supports. Use the same values on every node.
   * In a plain memberlist cluster, use `{ least: 0, most: 0, current: 0 }`, or the cluster's
   * `DelegateProtocolMin`, `DelegateProtocolMax` and `DelegateProtocolVersion`.
   * @default the versions of a Serf agent, `{ least: 2, most: 5, current: 4 }`
   */
  readonly applicationVersions?: ApplicationVersions;
  /**
   * Options of Serf's events and queries (`node.serf`). A node forwards Serf's messages even
   * without this option, unless its `applicationVersions` do not match Serf.
   */
  readonly serf?: SerfOptions;
  /**
   * A function that creates your own protocols. It is called once the node's address is known.
   * @default none
   */
  tenants?(this: void, context: TenantContext<NoInfer<Metadata>>): Tenants;
  /**
   * Whether the node uses only TCP, for networks that block UDP. Other hearsay nodes adapt
   * automatically. For memberlist, see docs/discovery.md#networks-without-udp.
   * @default false
   */
  readonly tcpOnly?: boolean;
  /**
   * A custom transport that replaces the UDP and TCP sockets.
   * @default UDP and TCP on `bind`, or only TCP with `tcpOnly`
   */
  readonly transport?: Transport;
  /**
   * Receives the node's log messages: a pino or winston logger, or any object whose methods take
   * `(details, message)`.
   * @default silent
   */
  readonly logger?: Logger;
  /**
   * The OpenTelemetry API module. With this option, a request handler runs in the trace of its
   * caller, and a topic's subscriber in the trace of the publisher.
   * @default none
   */
  readonly tracing?: Tracing;
  /**
   * Limits of the buffer for a slow reader of `events()`. When the buffer is full, the oldest
   * events are dropped, and a `missed` event reports their number.
   * @default 1024 events, 16 MiB
   */
  readonly eventBuffer?: Partial<EventBuffer>;
  /**
   * Records all inputs and outputs of the node for `replayNode`. A recording contains every
   * message, but no encryption keys.
   * @default nothing is recorded
   */
  readonly recording?: RecordingOptions;
  /**
   * Milliseconds between attempts to reach seeds that do not answer. The delay doubles after each
   * attempt, up to 32 times this value.
   * @default 1000
   */
  readonly seedRetryMs?: number;
  /**
   * The tag that names a member's zone, or `false` to ignore zones. A topic message or a map write
   * is sent into each of the other zones only once. Use the same tag on every node.
   * @default the first of `zone`, `az` and `region` that the member has
   */
  readonly zoneTag?: string | false;
  /**
   * Milliseconds after which a node becomes `ready` on its own if no seed answers. With `Infinity`,
   * the node waits indefinitely.
   * @default 30000
   */
  readonly aloneAfterMs?: number;
  /**
   * The timeout of `close()`, in milliseconds. Handlers, jobs and adapters get 5/8 of this time.
   * Keep it shorter than the grace period after which your platform kills the process.
   * @default 8000, and up to a minute more while data is moving; on Fly.io, 4500
   */
  readonly closeTimeoutMs?: number;
  /**
   * Whether SIGTERM and SIGINT close the node before they terminate the process. Set `false` if
   * your program calls `close()` itself. With `true`, a node of `createNode` closes even if your
   * program has its own signal listener, which must then exit the process.
   * @default enabled, unless the program has its own listener
   */
  readonly closeOnSignals?: boolean;
  /**
   * Set this option if work that this node's jobs, locks or keys protect can outlive the process,
   * for example in a child process. After a crash, other members then wait until this node's lease
   * has expired.
   * @default false
   */
  readonly externalWork?: boolean;
  /**
   * Whether this node declares itself degraded, and so gives up keys and leadership, while its
   * network or its event loop keeps failing. With `false`, the node still avoids other degraded
   * members, so that all nodes agree on the owners.
   * @default true
   */
  readonly degradation?: boolean;
}

type Defaulted =
  | "bind"
  | "seeds"
  | "metadataCodec"
  | "tenants"
  | "logger"
  | "seedRetryMs"
  | "aloneAfterMs"
  | "closeTimeoutMs"
  | "skipInboundLabelCheck"
  | "compression";

const GROUP = "an object, or false for none";

export const NODE_OPTIONS: OptionTable<Filled<NodeOptions, Defaulted>> = optionTable<
  Filled<NodeOptions, Defaulted>
>(
  {
    name: checkedLater("a string of 1 to 128 bytes"),
    bind: NETWORK_ROWS.bind,
    advertise: NETWORK_ROWS.advertise,
    seeds: option.orNull(
      option.rule<readonly string[]>("an array of host[:port]", Array.isArray, []),
    ),
    database: option.parsed<Database | undefined>(EXPECTED_DATABASE, checkDatabase, undefined),
    discovery: checkedLater("a string, a list, a function, or a provider"),
    cluster: option.rule(
      `a string of 1 to ${MAX_CLUSTER_BYTES} bytes`,
      (value) => isName(value) && utf8Size(value) <= MAX_CLUSTER_BYTES,
      undefined,
    ),
    tags: checkedLater("an object of strings"),
    metadata: checkedLater("a value that its codec encodes"),
    metadataCodec: option.orNull(withMethods(["encode", "decode"], jsonCodec())),
    preset: checkedLater("lan, wan or local"),
    membership: checkedLater("an object"),
    messaging: checkedLater("an object"),
    composition: checkedLater("an object"),
    topics: checkedLater(GROUP),
    aggregates: option.rule(GROUP, isGroup, undefined),
    state: checkedLater(GROUP),
    maps: checkedLater(GROUP),
    requests: option.rule(GROUP, isGroup, undefined),
    detection: option.rule(GROUP, isGroup, undefined),
    applicationVersions: option.rule("an object", (value) => value !== null, undefined),
    serf: checkedLater("an object"),
    tenants: NETWORK_ROWS.tenants,
    tcpOnly: option.boolean(undefined),
    transport: NETWORK_ROWS.transport,
    logger: NETWORK_ROWS.logger,
    tracing: checkedLater("the module @opentelemetry/api"),
    eventBuffer: checkedLater("an object"),
    recording: checkedLater("an object"),
    seedRetryMs: NETWORK_ROWS.seedRetryMs,
    zoneTag: option.rule(
      "the name of a tag, or false for no zones",
      (value) => value === false || isName(value),
      undefined,
    ),
    // A shorter wait risks a split brain, and a longer one delays the first node.
    aloneAfterMs: option.orNull(orInfinity(option.integer<number>(0, DAY_MS, 30_000))),
    closeTimeoutMs: NETWORK_ROWS.closeTimeoutMs,
    closeOnSignals: option.boolean(undefined),
    externalWork: option.boolean(undefined),
    degradation: option.boolean(true),
    ...WIRE_OPTIONS.rows,
    admit: option.function(undefined),
    admitMerge: option.function(undefined),
  },
  { needsObject: true },
);

/**
 * Creates the row for an option that has a table of its own, or that `resolveNodeOptions` validates
 * while it converts the value.
 */
function checkedLater(expected: string): OptionRow<undefined> {
  return option.unchecked(expected, undefined);
}

function orInfinity(row: OptionRow<number>): OptionRow<number> {
  const parse: typeof row.parse = (name, ms) => (ms === Infinity ? ms : row.parse(name, ms));
  return { ...row, expected: `${row.expected}, or Infinity`, parse };
}

function isName(value: unknown): value is string {
  return typeof value === "string" && value !== "";
}

function isGroup(value: unknown): boolean {
  return value === false || typeof value === "object";
}
