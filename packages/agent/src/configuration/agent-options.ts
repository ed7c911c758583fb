/**
 * The options of `hearsay agent`: flags, variables and help texts.
 * @module
 */
import { DEFAULT_HTTP, TOKEN_OPTIONS } from "./options.ts";
import type { OptionSpec } from "./options.ts";

/** Requests a second that the API lets in. About what one core serves: see docs/results/performance.md. */
export const DEFAULT_HTTP_RATE = 20_000;

/** Serf's agent lets scripts run for any time, and a deployment can take long. An hour. */
export const DEFAULT_HANDLER_SECONDS = 3600;

export const PRESETS = ["lan", "wan", "local"] as const;
export const LOG_LEVELS = ["trace", "debug", "info", "warn", "error", "fatal", "silent"] as const;

export const CONFIG_OPTION = {
  key: "config",
  flags: "--config <file>",
  variable: "HEARSAY_CONFIG",
  description:
    "a JSON, YAML or TOML file with options, named as here in camelCase; SIGHUP applies changed tags, log level and event handlers",
} as const satisfies OptionSpec;

export const SERF_CONFIG_OPTION = {
  key: "serfConfig",
  flags: "--serf-config <path>",
  variable: "HEARSAY_SERF_CONFIG",
  description: "configuration of Serf's agent, a JSON file or a folder of them, to take its place",
} as const satisfies OptionSpec;

export const AGENT_OPTIONS = [
  CONFIG_OPTION,
  SERF_CONFIG_OPTION,
  {
    key: "name",
    flags: "--name <name>",
    variable: "HEARSAY_NAME",
    description: "unique name in the cluster (default: the host name)",
  },
  {
    key: "bind",
    flags: "--bind <host:port>",
    variable: "HEARSAY_BIND",
    description:
      "address to listen on, UDP and TCP; port 0 takes a free one (default: 0.0.0.0:7946)",
  },
  {
    key: "advertise",
    flags: "--advertise <host:port>",
    variable: "HEARSAY_ADVERTISE",
    description: "address at which others reach this node (default: the bound one)",
  },
  {
    key: "join",
    flags: "--join <host:port>",
    variable: "HEARSAY_JOIN",
    description: "a member to join; the agent tries all until one answers; repeatable",
    list: true,
  },
  {
    key: "discovery",
    flags: "--discovery <provider>",
    variable: "HEARSAY_DISCOVERY",
    description:
      "find the members, for as long as the agent runs: auto, dns:NAME[:PORT], srv:NAME, file:PATH, kubernetes[:SELECTOR] or list:HOST[:PORT],…",
  },
  {
    key: "database",
    flags: "--database <url>",
    variable: "HEARSAY_DATABASE",
    description:
      "PostgreSQL, as postgres://user:password@host/name: finds the members, and decides jobs, locks and ticks. Prefer the variable or a file",
    secret: true,
  },
  {
    key: "databaseFile",
    flags: "--database-file <file>",
    variable: "HEARSAY_DATABASE_FILE",
    description: "read the URL of the database from this file",
  },
  {
    key: "databaseSchema",
    flags: "--database-schema <name>",
    variable: "HEARSAY_DATABASE_SCHEMA",
    description: "the schema of the tables; the same on every node (default: hearsay)",
  },
  {
    key: "tag",
    flags: "--tag <key=value>",
    variable: "HEARSAY_TAG",
    description: "a tag of this node, which all members see; repeatable",
    list: true,
    isRecord: true,
  },
  {
    key: "tagsFile",
    flags: "--tags-file <file>",
    variable: "HEARSAY_TAGS_FILE",
    description:
      "keep the tags in this file, a JSON object as Serf writes it; once the file exists, --tag has no effect",
  },
  {
    key: "preset",
    flags: "--preset <preset>",
    variable: "HEARSAY_PRESET",
    description: "timing for lan, wan or local; the same on every node (default: lan)",
    values: PRESETS,
  },
  {
    key: "applicationVersions",
    flags: "--application-versions <least,most,current>",
    variable: "HEARSAY_APPLICATION_VERSIONS",
    description:
      "versions of the applications' protocol: 0,0,0 beside programs that use plain memberlist (default: 2,5,4, as Serf)",
  },
  {
    key: "secret",
    flags: "--secret <text>",
    variable: "HEARSAY_SECRET",
    description:
      "a long text in place of keys, as programs have it; new,old while it changes; false for none with --discovery or --database. Prefer the variable",
    secret: true,
  },
  {
    key: "secretFile",
    flags: "--secret-file <file>",
    variable: "HEARSAY_SECRET_FILE",
    description: "read the secret from this file",
  },
  {
    key: "encrypt",
    flags: "--encrypt <key>",
    variable: "HEARSAY_ENCRYPT",
    description:
      "base64 of 16, 24 or 32 bytes; the first encrypts, all decrypt; repeatable. Others on this machine can " +
      "see flags: prefer the variable or a file",
    list: true,
    secret: true,
  },
  {
    key: "encryptFile",
    flags: "--encrypt-file <file>",
    variable: "HEARSAY_ENCRYPT_FILE",
    description: "read the keys from this file, one a line",
  },
  {
    key: "keyring",
    flags: "--keyring <file>",
    variable: "HEARSAY_KEYRING",
    description:
      "keep the keys in this file, a JSON array as Serf writes it, so that rotations outlive the agent; " +
      "once the file exists, it wins over --encrypt",
  },
  {
    key: "verifyIncoming",
    flags: "--verify-incoming <true|false>",
    variable: "HEARSAY_VERIFY_INCOMING",
    description:
      "drop packets that are not encrypted; false only while a cluster changes to encryption (default: true)",
  },
  {
    key: "verifyOutgoing",
    flags: "--verify-outgoing <true|false>",
    variable: "HEARSAY_VERIFY_OUTGOING",
    description:
      "encrypt what is sent; false only while a cluster changes to encryption (default: true)",
  },
  {
    key: "requireHandshake",
    flags: "--require-handshake",
    variable: "HEARSAY_REQUIRE_HANDSHAKE",
    description:
      "refuse connections in the format of Serf, memberlist and hearsay 0.3, which can be replayed; needs a secret or keys",
  },
  {
    key: "cluster",
    flags: "--cluster <name>",
    variable: "HEARSAY_CLUSTER",
    description:
      "name of the cluster: agents with another one never join; agents without one do, so it can be given agent by agent",
  },
  {
    key: "label",
    flags: "--label <text>",
    variable: "HEARSAY_LABEL",
    description: "keeps clusters on one network apart; the same on every node; not a secret",
  },
  {
    key: "allow",
    flags: "--allow <cidr>",
    variable: "HEARSAY_ALLOW",
    description: "range of addresses that may join, such as 10.0.0.0/8; repeatable (default: all)",
    list: true,
  },
  {
    key: "compress",
    flags: "--compress",
    variable: "HEARSAY_COMPRESS",
    description: "compress packets if that makes them smaller",
  },
  {
    key: "tcpOnly",
    flags: "--tcp-only",
    variable: "HEARSAY_TCP_ONLY",
    description: "use only TCP, for networks that block UDP",
  },
  {
    key: "maxPacketBytes",
    flags: "--max-packet-bytes <count>",
    variable: "HEARSAY_MAX_PACKET_BYTES",
    description:
      "largest UDP packet that the agent sends, 256 to 65000, for networks that drop large ones (default: 1400, or less if the interface needs it)",
  },
  {
    key: "http",
    flags: "--http <host:port>",
    variable: "HEARSAY_HTTP",
    description: `HTTP API; on other addresses than loopback it needs a token; port 0 takes a free one (default: ${DEFAULT_HTTP})`,
  },
  {
    ...TOKEN_OPTIONS[0],
    description:
      "admin token of the HTTP API, 16 to 256 characters; without one, the key of --rpc-auth counts; other users of this machine can see flags, so prefer the variable or a file",
  },
  { ...TOKEN_OPTIONS[1], description: "read the admin token from this file" },
  {
    key: "httpAppToken",
    flags: "--http-app-token <token>",
    variable: "HEARSAY_HTTP_APP_TOKEN",
    description:
      "token for applications: data, messages and locks, but no keys, tags, membership changes or event handlers; prefer the variable or a file",
    secret: true,
  },
  {
    key: "httpAppTokenFile",
    flags: "--http-app-token-file <file>",
    variable: "HEARSAY_HTTP_APP_TOKEN_FILE",
    description: "read the application token from this file",
  },
  {
    key: "httpReadToken",
    flags: "--http-read-token <token>",
    variable: "HEARSAY_HTTP_READ_TOKEN",
    description: "read-only token for the dashboard and metrics; prefer the variable or a file",
    secret: true,
  },
  {
    key: "httpReadTokenFile",
    flags: "--http-read-token-file <file>",
    variable: "HEARSAY_HTTP_READ_TOKEN_FILE",
    description: "read the read-only token from this file",
  },
  {
    key: "httpHost",
    flags: "--http-host <name>",
    variable: "HEARSAY_HTTP_HOST",
    description:
      "a host name that clients may use for the API without a token, beside IP addresses and localhost; repeatable",
    list: true,
  },
  {
    key: "httpOpenMetrics",
    flags: "--http-open-metrics",
    variable: "HEARSAY_HTTP_OPEN_METRICS",
    description: "serve /metrics without a token",
  },
  {
    key: "httpRate",
    flags: "--http-rate <count>",
    variable: "HEARSAY_HTTP_RATE",
    description: `requests per second that the API accepts (default: ${DEFAULT_HTTP_RATE})`,
  },
  {
    key: "rpcAddr",
    flags: "--rpc-addr <host:port>",
    variable: "HEARSAY_RPC_ADDR",
    description:
      "port for Serf's command line, such as 127.0.0.1:7373; on other addresses than loopback it needs --rpc-auth (default: none)",
  },
  {
    key: "rpcAuth",
    flags: "--rpc-auth <key>",
    variable: "HEARSAY_RPC_AUTH",
    description:
      "key that clients of --rpc-addr must send, and those of the HTTP API unless it has a token. Others on this machine can see flags: prefer the variable",
    secret: true,
  },
  {
    key: "rpcOpen",
    flags: "--rpc-open",
    variable: "HEARSAY_RPC_OPEN",
    description: "let everybody who reaches --rpc-addr change the cluster, without --rpc-auth",
  },
  {
    key: "coordinates",
    flags: "--coordinates",
    variable: "HEARSAY_COORDINATES",
    description:
      "keep network coordinates, which hearsay rtt reads, as Serf's agents do; always on with --rpc-addr",
  },
  {
    key: "serfSnapshot",
    flags: "--serf-snapshot <file>",
    variable: "HEARSAY_SERF_SNAPSHOT",
    description:
      "keep the members in this file, as Serf's agent does, and join them again at the next start",
  },
  {
    key: "rejoin",
    flags: "--rejoin",
    variable: "HEARSAY_REJOIN",
    description: "join the members of --serf-snapshot also after this node has left",
  },
  {
    key: "replay",
    flags: "--replay",
    variable: "HEARSAY_REPLAY",
    description: "deliver Serf's latest events from before the first join to event handlers, too",
  },
  {
    key: "discover",
    flags: "--discover <name>",
    variable: "HEARSAY_DISCOVER",
    description:
      "find agents of the same name on the local network by multicast DNS, Serf's too, and join them",
  },
  {
    key: "discoverInterface",
    flags: "--discover-interface <name>",
    variable: "HEARSAY_DISCOVER_INTERFACE",
    description: "network interface for --discover, such as eth0 (default: the system's choice)",
  },
  {
    key: "leaveOnInterrupt",
    flags: "--leave-on-interrupt <true|false>",
    variable: "HEARSAY_LEAVE_ON_INTERRUPT",
    description: "leave the cluster at SIGINT; otherwise the others see a failure (default: true)",
  },
  {
    key: "leaveOnTerminate",
    flags: "--leave-on-terminate <true|false>",
    variable: "HEARSAY_LEAVE_ON_TERMINATE",
    description: "leave the cluster at SIGTERM; otherwise the others see a failure (default: true)",
  },
  {
    key: "yieldName",
    flags: "--yield-name",
    variable: "HEARSAY_YIELD_NAME",
    description:
      "end, as Serf's agent does, if most members see another agent under this one's name",
  },
  {
    key: "eventHandler",
    flags: "--event-handler <[events=]script>",
    variable: "HEARSAY_EVENT_HANDLER",
    description:
      "run a script for events of the cluster, as Serf's agent does, such as member-join,user:deploy=./notify.sh; repeatable",
    list: true,
  },
  {
    key: "eventHandlerTimeout",
    flags: "--event-handler-timeout <seconds>",
    variable: "HEARSAY_EVENT_HANDLER_TIMEOUT",
    description: `time after which a script of --event-handler is ended, because the others wait for it (default: ${DEFAULT_HANDLER_SECONDS})`,
  },
  {
    key: "hideSecrets",
    flags: "--hide-secrets",
    variable: "HEARSAY_HIDE_SECRETS",
    description:
      "remove hearsay's secrets, keys and tokens from the environment of scripts of --event-handler",
  },
  {
    key: "readyMembers",
    flags: "--ready-members <count>",
    variable: "HEARSAY_READY_MEMBERS",
    description:
      "members, this one included, that must have been alive before /ready succeeds (default: 1)",
  },
  {
    key: "record",
    flags: "--record <file>",
    variable: "HEARSAY_RECORD",
    description:
      "record all inputs and outputs of the node, for hearsay replay; the recording before it is <file>.old. " +
      "It contains all messages in plain text, but no keys",
  },
  {
    key: "recordBytes",
    flags: "--record-bytes <count>",
    variable: "HEARSAY_RECORD_BYTES",
    description: "bytes of inputs after which the recording begins anew (default: 67108864)",
  },
  {
    key: "recordPayloads",
    flags: "--record-payloads",
    variable: "HEARSAY_RECORD_PAYLOADS",
    description: "record sent packets in full, not only their length and checksum",
  },
  {
    key: "snapshots",
    flags: "--snapshots <directory>",
    variable: "HEARSAY_SNAPSHOTS",
    description:
      "store snapshots of maps in this directory, so that they survive the end of all agents (default: none)",
  },
  {
    key: "snapshotEvery",
    flags: "--snapshot-every <seconds>",
    variable: "HEARSAY_SNAPSHOT_EVERY",
    description: "time between two snapshots of a map that changes, 1 to 3600 (default: 5)",
  },
  {
    key: "durableMap",
    flags: "--durable-map <name>",
    variable: "HEARSAY_DURABLE_MAP",
    description:
      "keep this map in the database: writes are answered after their commit; repeatable",
    list: true,
  },
  {
    key: "mapPolicy",
    flags: "--map-policy <policy>",
    variable: "HEARSAY_MAP_POLICY",
    description:
      "which side of a cut network answers add and conditional writes, for maps without a policy of their own: majority, oldest, none or quorum:3; the same on every agent (default: all sides)",
  },
  {
    key: "logLevel",
    flags: "--log-level <level>",
    variable: "HEARSAY_LOG_LEVEL",
    description: `${LOG_LEVELS.join(", ")} (default: info)`,
    values: LOG_LEVELS,
  },
  {
    key: "readyJson",
    flags: "--ready-json",
    variable: "HEARSAY_READY_JSON",
    description: "print the line that says that the agent runs as JSON",
  },
] as const satisfies readonly OptionSpec[];
