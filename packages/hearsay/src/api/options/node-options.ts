/**
 * Options of a node, and their table. `resolve-options.ts` checks the rules that involve several options.
 * @module
 */
import { utf8Size } from "../../core/codec/index.ts";
import type { CompositionConfig } from "../../core/composition/index.ts";
import type { DetectionOptions } from "../../protocols/membership/detection/index.ts";
import {
  DAY_MS,
  HOUR_MS,
  option,
  optionError,
  optionTable,
  RESPONSE_MS,
} from "../../core/kernel/index.ts";
import type { Database, OptionRow, OptionTable, Tenant } from "../../core/kernel/index.ts";
import { MAX_CLUSTER_BYTES } from "../../protocols/membership/swim/index.ts";
import type {
  ApplicationVersions,
  MembershipConfig,
  MembershipHooks,
  MembershipPreset,
} from "../../protocols/membership/swim/index.ts";
import type { MessagingConfig } from "../../protocols/messages/messaging/index.ts";
import type { RequestsConfig } from "../../protocols/messages/requests/index.ts";
import type { RecordingOptions } from "../../core/recording/index.ts";
import type { AggregatesOptions } from "../aggregates/aggregates.ts";
import type { Tracing } from "../requests/tracing.ts";
import type { SerfOptions } from "../serf/serf-options.ts";
import type { TopicsOptions } from "../topics/delivery-options.ts";
import { SILENT } from "../host/clock.ts";
import type { Logger } from "../host/clock.ts";
import type { EventBuffer } from "../events/emitter.ts";
import { checkDatabase, EXPECTED_DATABASE } from "./database-option.ts";
import type { DiscoveryOption } from "./discovery-options.ts";
import { WIRE_OPTIONS } from "./encryption-options.ts";
import type { Filled, WireOptions } from "./encryption-options.ts";
import type { MapsOptions } from "../maps/map-options.ts";
import { jsonCodec } from "./metadata.ts";
import type { MetadataCodec } from "./metadata.ts";
import type { StateOptions } from "../methods/node-state.ts";
import type { TenantContext } from "../lifecycle/tenant-context.ts";
import type { Transport } from "../host/transport.ts";

/** Port of memberlist and Serf. */
export const DEFAULT_PORT = 7946;

/** Below the 10 seconds after which Docker kills a container. */
export const DEFAULT_CLOSE_TIMEOUT_MS = 8000;

/** Options of `createNode`. Without a `name`, `discovery` is `"auto"`. */
export interface NodeOptions<Metadata = unknown> extends WireOptions, MembershipHooks {
  /** Name of the node, unique in the cluster; 1 to 128 bytes. @default the name of the machine and a random suffix */
  readonly name: string;
  /**
   * How the node finds the others, for as long as it runs: see docs/discovery.md. With it, the node also reads `HEARSAY_*` variables,
   * and chooses name, port and address. @default that of the `database`; else "auto" without a `name`; else none
   */
  readonly discovery?: DiscoveryOption | undefined;
  /**
   * The source of truth, such as `postgres(pool)` of `hearsay/postgres`: see docs/database.md. It gives discovery, the
   * default policy of jobs, locks and ticks, and durable maps. @default none
   */
  readonly database?: Database | undefined;
  /**
   * `ip:port` for UDP and TCP. Port 0 takes a free one, and `[::]` both IPv4 and IPv6. @default port 7946 of `0.0.0.0`, or of `[::]`
   * where IPv6 is needed; with `discovery`, what the platform needs
   */
  readonly bind?: string;
  /**
   * `ip:port` at which others reach this node, if that is not `bind`; port 0 stands for the bound
   * one. @default the bound address; for 0.0.0.0 or ::, the address of this machine that discovery
   * or the seeds list or are reached from, or else the one on its default route
   */
  readonly advertise?: string;
  /**
   * `host[:port]` of members to join at the start. The node tries them until one answers, and
   * resolves names again each time. @default []
   */
  readonly seeds?: readonly string[];
  /**
   * Name of the cluster, 1 to 64 bytes. Nodes with different names never join each other. Nodes
   * without a name join any cluster, so you can name a running cluster node by node, unless it has a
   * `database`, whose rows belong to the name. It is not a secret. @default none
   */
  readonly cluster?: string;
  /**
   * Small facts about this node that all members see; 512 bytes encoded.
   * @default {}
   */
  readonly tags?: Readonly<Record<string, string>>;
  /**
   * A value of your own type about this node that all members see. It shares the 512 bytes of the
   * tags. @default none
   */
  readonly metadata?: Metadata;
  /** Two functions between metadata and text; the same on every node. @default JSON */
  readonly metadataCodec?: MetadataCodec<Metadata>;
  /** Timing for a network; the same on every node. @default "lan" */
  readonly preset?: MembershipPreset;
  /** Options of membership that differ from the preset. */
  readonly membership?: Partial<MembershipConfig>;
  /** Limits of `send` and `broadcast`. */
  readonly messaging?: Partial<MessagingConfig>;
  /** Limits of packets, queues, streams and links. */
  readonly composition?: Partial<CompositionConfig>;
  /**
   * Options of topics (`node.topic`); `false` switches them off. @default random links, none until
   * a topic is used
   */
  readonly topics?: TopicsOptions | false;
  /**
   * Options of aggregates (`node.aggregate`); `false` switches them off. Nothing is sent until one
   * is defined. @default a result every 4 seconds, with quantiles
   */
  readonly aggregates?: AggregatesOptions | false;
  /**
   * Options of the state of members (`node.state`); `false` switches it off. Nothing is sent until
   * a member has some. @default an exchange every second, five a second while there is news
   */
  readonly state?: StateOptions | false;
  /**
   * Options of maps, sets and counters (`node.map`); `false` switches them off. Nothing is sent
   * until one is opened. @default compared every second, kept nowhere
   */
  readonly maps?: MapsOptions | false;
  /**
   * Limits of requests between members (`node.request`, `node.handle`); `false` switches them off.
   * Nothing is sent until one is made.
   */
  readonly requests?: Partial<RequestsConfig> | false;
  /**
   * A second failure detector (`node.judgements`): phi accrual, heartbeats or GEMS. It never
   * changes the list of members. The same on every node. @default false: none
   */
  readonly detection?: DetectionOptions | false;
  /**
   * Versions of the application that all nodes agree on; the same on every node. In clusters of
   * plain memberlist use `{ least: 0, most: 0, current: 0 }`, or their `DelegateProtocolMin`, `Max`
   * and `Version`. @default a Serf agent's, `{ least: 2, most: 5, current: 4 }`
   */
  readonly applicationVersions?: ApplicationVersions;
  /**
   * Options of Serf's events and queries (`node.serf`). Nodes pass these on in any case, unless
   * `applicationVersions` are not Serf's.
   */
  readonly serf?: SerfOptions;
  /**
   * Protocols of your own. The function is called when the node's address is known. @default none
   */
  readonly tenants?: (context: TenantContext) => readonly Tenant[];
  /**
   * Whether the node uses TCP only, for networks without UDP. Other hearsay nodes adapt. For
   * memberlist see docs/tcp-only.md. @default false
   */
  readonly tcpOnly?: boolean;
  /**
   * Sockets of your own in place of UDP and TCP. @default UDP and TCP at `bind`, or TCP with
   * `tcpOnly`
   */
  readonly transport?: Transport;
  /** Receives the log. A pino instance fits. @default silent */
  readonly logger?: Logger;
  /** The module `@opentelemetry/api`. The handler of a request then runs in the trace of its caller. @default none */
  readonly tracing?: Tracing;
  /**
   * Limits of the events that wait for a slow reader of `events()`. Beyond them, the oldest are
   * dropped and an event `missed` counts them. @default 1024 events, 16 MiB
   */
  readonly eventBuffer?: Partial<EventBuffer>;
  /**
   * Writes all inputs and outputs of the node, for `replayNode`. A recording has no keys, but all
   * messages. @default nothing is recorded
   */
  readonly recording?: RecordingOptions;
  /**
   * Ms between two attempts to reach seeds that do not answer; it doubles up to 32 times this.
   * @default 1000
   */
  readonly seedRetryMs?: number;
  /**
   * The tag that names the zone of a member; the same on every node. A message on a topic or a write to a map crosses into each
   * other zone once. `false` for no zones. @default the first that a member has of `zone`, `az` and `region`
   */
  readonly zoneTag?: string | false;
  /**
   * Ms after which a node whose seeds do not answer is `ready` as the only one. `Infinity` for
   * never. @default 30000
   */
  readonly aloneAfterMs?: number;
  /**
   * Ms after which `close()` has ended, whatever is stuck. Handlers, jobs and adapters get 5/8 of
   * it. Keep it below the time after which your platform kills the process. @default 8000; on Fly.io, 4500
   */
  readonly closeTimeoutMs?: number;
  /**
   * Whether SIGTERM and SIGINT close the node before they terminate the process. With `true`, the node also closes if the program
   * has its own listener, which then exits the process. @default with `discovery`, unless the program has its own listener
   */
  readonly closeOnSignals?: boolean;
  /**
   * Set it if work under this node's jobs, locks or keys can outlive its process, as a child process
   * can. After a crash, other members then wait until its lease has ended. @default false
   */
  readonly externalWork?: boolean;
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
  | "requireHandshake"
  | "skipInboundLabelCheck"
  | "compression";

const GROUP = "an object, or false for none";

/** @internal */
export const NODE_OPTIONS: OptionTable<Filled<NodeOptions, Defaulted>> = optionTable<
  Filled<NodeOptions, Defaulted>
>(
  {
    name: checkedLater("a string of 1 to 128 bytes"),
    bind: option.orNull(option.unchecked("ip:port", `0.0.0.0:${DEFAULT_PORT}`)),
    advertise: checkedLater("ip:port"),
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
    tenants: option.function<NonNullable<NodeOptions["tenants"]>>(() => []),
    tcpOnly: option.boolean(undefined),
    transport: withMethods(["bind", "send", "open", "close"], undefined),
    logger: option.orNull(withMethods(["debug", "info", "warn", "error"], SILENT)),
    tracing: checkedLater("the module @opentelemetry/api"),
    eventBuffer: checkedLater("an object"),
    recording: checkedLater("an object"),
    // Seeds that start at the same time answer within seconds.
    seedRetryMs: option.orNull(option.integer<number>(10, HOUR_MS, RESPONSE_MS)),
    zoneTag: option.rule(
      "the name of a tag, or false for no zones",
      (value) => value === false || isName(value),
      undefined,
    ),
    // A shorter wait risks a split brain, and a longer one delays the first node.
    aloneAfterMs: option.orNull(orInfinity(option.integer<number>(0, DAY_MS, 30_000))),
    closeTimeoutMs: option.integer(0, HOUR_MS, DEFAULT_CLOSE_TIMEOUT_MS),
    closeOnSignals: option.boolean(undefined),
    externalWork: option.boolean(undefined),
    ...WIRE_OPTIONS.rows,
    admit: option.function(undefined),
    admitMerge: option.function(undefined),
  },
  { needsObject: true },
);

/** An option that has a table of its own, or that `checkNodeOptions` checks while it converts the value. */
function checkedLater(expected: string): OptionRow<undefined> {
  return option.unchecked(expected, undefined);
}

function withMethods<T>(names: readonly string[], byDefault: T): OptionRow<T> {
  const parse = (name: string, value: unknown): T => {
    const missing = names.find(
      (method) => typeof Reflect.get(Object(value), method) !== "function",
    );
    if (missing !== undefined) throw optionError(name, `an object with a method ${missing}`, value);
    return value as T;
  };
  return option.parsed<T>(`an object with the methods ${names.join(", ")}`, parse, byDefault);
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
