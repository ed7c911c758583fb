/**
 * Options of a gossip node. Options that `createNode` also has use the same checks.
 * @module
 */
import type { CompositionConfig } from "../../../core/composition/index.ts";
import { MAX_NAME_BYTES, option, optionError, optionTable } from "../../../core/kernel/index.ts";
import type { OptionRow, OptionTable, Tenant } from "../../../core/kernel/index.ts";
import type { AggregatesOptions } from "../../aggregation/api/aggregates-options.ts";
import type { PlumtreeConfig } from "../../plumtree/index.ts";
import type { RepairOptions } from "../../repair/index.ts";
import type { RumorConfig } from "../../rumor-mongering/index.ts";
import type { HyParViewConfig } from "../../hyparview/index.ts";
import type { PeerSamplingOptions } from "../../peer-sampling/index.ts";
import { SILENT } from "../../../runtime/host/clock.ts";
import type { Transport } from "../../../runtime/host/transport.ts";
import type { TenantContext } from "../../../runtime/options/tenant-context.ts";
import { resolveWireOptions, WIRE_OPTIONS } from "../../../runtime/options/encryption-options.ts";
import type {
  Filled,
  FilledWireOptions,
  WireOptions,
} from "../../../runtime/options/encryption-options.ts";
import { GuardedLogger } from "../../../runtime/host/logger.ts";
import {
  checkAdvertise,
  checkBind,
  checkNodeName,
  checkSeeds,
  NETWORK_ROWS,
} from "../../../runtime/options/network-options.ts";
import type { CheckedNetworkOptions } from "../../../runtime/options/network-options.ts";
import type { Logger } from "../../../runtime/host/clock.ts";
import type { DiscoveryOption } from "../../../runtime/options/discovery-options.ts";
import { checkGossipDiscovery } from "./gossip-discovery.ts";
import type { GossipMapsOptions } from "./gossip-map-options.ts";

/** The length of the per-process suffix that `originOfRun` appends to a name. */
const PROCESS_SUFFIX_LENGTH = 9;

/** Options of `createGossip`. */
export interface GossipOptions<
  Tenants extends readonly Tenant[] = readonly Tenant[],
> extends WireOptions {
  /**
   * The `ip:port` on which the node listens for UDP and TCP. Port 0 selects a free port, and `[::]`
   * listens on both IPv4 and IPv6.
   * @default port 7946 on `0.0.0.0`, or on `[::]` if IPv6 is needed; with `discovery`, on `[::]` if
   * the host has IPv6; on loopback if `secret` and `encryption` are unset
   */
  readonly bind?: string;
  /**
   * The `ip:port` at which other nodes reach this node, if it differs from `bind`. Port 0 means
   * the bound port.
   * @default the bound address; for 0.0.0.0 or ::, the local address that the seeds list, or that
   *   routes to them, or else the address of the default route
   */
  readonly advertise?: string;
  /**
   * Receives the node's log messages: a pino or winston logger, or any object whose methods take
   * `(details, message)`.
   * @default silent
   */
  readonly logger?: Logger;
  /**
   * Milliseconds between attempts to reach seeds that do not answer. The delay doubles after each
   * attempt, up to 32 times this value.
   * @default 1000
   */
  readonly seedRetryMs?: number;
  /**
   * The name of the node, which must be unique in the cluster and 1 to 119 bytes long.
   * @default the node's address
   */
  readonly name?: string;
  /**
   * The `host[:port]` addresses of nodes to join, or a function that returns them. The list may
   * include this node. The node calls the function and resolves host names for each attempt, and
   * about once a minute after it has joined.
   * @default []
   */
  readonly seeds?: readonly string[] | (() => readonly string[] | Promise<readonly string[]>);
  /**
   * How to find the other nodes, as an alternative to `seeds`: a string such as
   * `"dns:app.internal"` or `"kubernetes"`, a list, a function, or a provider that is not a
   * registry.
   * @default none
   */
  readonly discovery?: DiscoveryOption;
  /**
   * How messages spread: along Plumtree's trees over HyParView, or as rumors over peer sampling.
   * Use the same protocol on every node.
   * @default "plumtree"
   */
  readonly protocol?: "plumtree" | "push" | "pull" | "pushpull";
  /**
   * The node's availability zone or region. The node prefers neighbours in the same zone, and the
   * nodes keep about three links between any two zones. Letter case and surrounding white space are
   * ignored. This option requires the protocol `plumtree`.
   * @default none
   */
  readonly zone?: string | undefined;
  /**
   * Options of HyParView, the overlay that the protocol `plumtree` uses.
   * @default as in `topics`, but `keepAliveMs` is 2,000 and `swapMs` 600,000
   */
  readonly hyparview?: Partial<HyParViewConfig>;
  /** Options of `plumtree`. */
  readonly plumtree?: Partial<PlumtreeConfig>;
  /** Options of peer sampling, the overlay that the protocols `push`, `pull` and `pushpull` use. */
  readonly sampling?: PeerSamplingOptions;
  /** Options of `push`, `pull` and `pushpull`. */
  readonly rumor?: Partial<Omit<RumorConfig, "direction">>;
  /**
   * Limits of the log from which peers fetch the messages that they have missed.
   * @default 4,096 messages, 16 MiB and 4,096 publishers
   */
  readonly repair?: Omit<RepairOptions, "sampler" | "overlay">;
  /** The limits of maps. */
  readonly maps?: GossipMapsOptions;
  /**
   * Options of all aggregates. Use the same options on every node.
   * @default a result every 6 seconds, with quantiles
   */
  readonly aggregates?: AggregatesOptions;
  /** Limits of packets, queues, streams and links. */
  readonly composition?: Partial<CompositionConfig>;
  /**
   * A function that creates your own protocols. Their `sampler` chooses from the partial view.
   * @default none
   */
  readonly tenants?: (context: TenantContext) => Tenants;
  /**
   * A custom transport that replaces the sockets.
   * @default UDP and TCP on `bind`
   */
  readonly transport?: Transport;
  /**
   * Milliseconds that `close()` waits for a peer to confirm this node's messages and maps.
   * @default 8000, and up to a minute more while data is moving
   */
  readonly closeTimeoutMs?: number;
  /**
   * Whether SIGTERM and SIGINT close the node before they terminate the process. Set `false` if
   * your program calls `close()` itself. With `true`, the node closes even if your program has its
   * own signal listener, which must then exit the process.
   * @default enabled, unless the program has its own listener
   */
  readonly closeOnSignals?: boolean;
}

type FilledGossipOptions = FilledWireOptions &
  Filled<
    Omit<GossipOptions, keyof WireOptions>,
    "bind" | "seeds" | "protocol" | "tenants" | "logger" | "seedRetryMs" | "closeTimeoutMs"
  >;

export type CheckedGossipOptions = Omit<FilledGossipOptions, "bind" | "advertise" | "discovery"> &
  Pick<CheckedNetworkOptions, "bind" | "advertise" | "discovery" | "wire"> & {
    /** Whether the program has not set `closeTimeoutMs`. */
    readonly hasDefaultTimeout: boolean;
  };

/**
 * An option that groups the options of one protocol. The protocol's own option table validates the
 * contents.
 */
function group(): OptionRow<undefined> {
  return option.rule(
    "an object",
    (value) => typeof value === "object" && value !== null,
    undefined,
  );
}

export const GOSSIP_OPTIONS: OptionTable<FilledGossipOptions> = optionTable<FilledGossipOptions>(
  {
    name: option.parsed<string | undefined>(
      `a string of 1 to ${MAX_NAME_BYTES - PROCESS_SUFFIX_LENGTH} bytes`,
      (_, name) => checkNodeName(name, MAX_NAME_BYTES - PROCESS_SUFFIX_LENGTH),
      undefined,
    ),
    bind: NETWORK_ROWS.bind,
    advertise: NETWORK_ROWS.advertise,
    seeds: option.rule(
      "an array of host[:port], or a function that returns one",
      (value) => Array.isArray(value) || typeof value === "function",
      [],
    ),
    discovery: option.rule(
      "a string, a list, a function, or a provider",
      (value) => ["string", "object", "function"].includes(typeof value),
      undefined,
    ),
    protocol: option.oneOf(["plumtree", "push", "pull", "pushpull"], "plumtree"),
    zone: option.rule(
      "a string that is not empty",
      (value) => typeof value === "string" && value !== "",
      undefined,
    ),
    hyparview: group(),
    plumtree: group(),
    sampling: group(),
    rumor: group(),
    repair: group(),
    maps: group(),
    aggregates: group(),
    composition: group(),
    tenants: NETWORK_ROWS.tenants,
    transport: NETWORK_ROWS.transport,
    logger: NETWORK_ROWS.logger,
    seedRetryMs: NETWORK_ROWS.seedRetryMs,
    closeTimeoutMs: NETWORK_ROWS.closeTimeoutMs,
    closeOnSignals: option.boolean(undefined),
    ...WIRE_OPTIONS.rows,
  },
  { needsObject: true },
);

/** @throws HearsayError `ERR_OPTION` or `ERR_KEY` */
export function checkGossipOptions(given: GossipOptions): CheckedGossipOptions {
  const options = GOSSIP_OPTIONS.resolve(given);
  const { bind, advertise, seeds, discovery, logger, transport, zone, protocol } = options;
  if (discovery !== undefined && (typeof seeds === "function" || seeds.length > 0))
    throw optionError("seeds", "none beside `discovery`", seeds);
  if (zone !== undefined && protocol !== "plumtree")
    throw optionError("zone", `none with the protocol "${protocol}": use "plumtree"`, zone);
  return {
    ...options,
    hasDefaultTimeout: given.closeTimeoutMs === undefined,
    bind: checkBind(bind, transport === undefined),
    advertise: advertise === undefined ? undefined : checkAdvertise(advertise),
    seeds: typeof seeds === "function" ? seeds : checkSeeds(seeds),
    discovery: discovery === undefined ? undefined : checkGossipDiscovery(discovery),
    logger: logger === SILENT ? SILENT : new GuardedLogger(logger),
    wire: resolveWireOptions(options),
  };
}
