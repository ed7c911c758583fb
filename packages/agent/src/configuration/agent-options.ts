/**
 * The options of `hearsay agent`: flags, variables and help texts.
 * @module
 */
import { DEFAULT_HTTP, TOKEN_OPTIONS } from "./options.ts";
import type { OptionSpec } from "./options.ts";

/**
 * The default rate limit of the API, in requests per second. It is about what one core can serve
 * (docs/benchmarks.md).
 */
export const DEFAULT_HTTP_RATE = 20_000;

/**
 * The default timeout of an event handler is one hour, because Serf's agent has no timeout and a
 * deployment script can take a long time.
 */
export const DEFAULT_HANDLER_SECONDS = 3600;

export const PRESETS = ["lan", "wan", "local"] as const;
export const LOG_LEVELS = ["trace", "debug", "info", "warn", "error", "fatal", "silent"] as const;

export const CONFIG_OPTION = {
  key: "config",
  flags: "--config <file>",
  variable: "HEARSAY_CONFIG",
  description:
    "a JSON, YAML or TOML file with these options in camelCase; SIGHUP reloads tags, log level, event handlers and the leave-on options",
} as const satisfies OptionSpec;

export const SERF_CONFIG_OPTION = {
  key: "serfConfig",
  flags: "--serf-config <path>",
  variable: "HEARSAY_SERF_CONFIG",
  description:
    "read the configuration of Serf's agent from a JSON file or a directory of JSON files",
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
      "address to listen on for UDP and TCP; port 0 picks a free port, and [::] accepts IPv6 and IPv4; a host name is resolved once, at startup, preferring IPv4 (default: 0.0.0.0:7946, or 127.0.0.1:7946 without a secret, keys, or remote seeds or discovery)",
  },
  {
    key: "advertise",
    flags: "--advertise <host:port>",
    variable: "HEARSAY_ADVERTISE",
    description:
      "address at which other members reach this node; a host name is resolved once, at startup (default: the bound address)",
  },
  {
    key: "join",
    flags: "--join <host:port>",
    variable: "HEARSAY_JOIN",
    description:
      "address of a member to join; the agent retries until one of them answers; repeatable",
    list: true,
  },
  {
    key: "discovery",
    flags: "--discovery <provider>",
    variable: "HEARSAY_DISCOVERY",
    description:
      "discover members continuously: auto, local, dns:NAME[:PORT], srv:NAME, file:PATH, kubernetes[:SELECTOR] or list:HOST[:PORT],…",
  },
  {
    key: "database",
    flags: "--database <url>",
    variable: "HEARSAY_DATABASE",
    description:
      "PostgreSQL URL, postgres://user:password@host/name, with the pg driver's parameters such as sslmode; the database then finds the members and decides jobs, locks and ticks; prefer the variable or a file",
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
    description:
      "a tag of this node, visible to all members; all tags together may have 512 bytes, encoded; repeatable",
    list: true,
    isRecord: true,
  },
  {
    key: "tagsFile",
    flags: "--tags-file <file>",
    variable: "HEARSAY_TAGS_FILE",
    description:
      "store the tags in this file, a JSON object in Serf's format; once the file exists, --tag has no effect",
  },
  {
    key: "preset",
    flags: "--preset <preset>",
    variable: "HEARSAY_PRESET",
    description: "timing preset: lan, wan or local; the same on every node (default: lan)",
    values: PRESETS,
  },
  {
    key: "applicationVersions",
    flags: "--application-versions <least,most,current>",
    variable: "HEARSAY_APPLICATION_VERSIONS",
    description:
      "versions of the application protocol; use 0,0,0 in a cluster with programs that use plain memberlist (default: 2,5,4, as in Serf)",
  },
  {
    key: "secret",
    flags: "--secret <text>",
    variable: "HEARSAY_SECRET",
    description:
      "the cluster secret, a long string from which the keys are derived; new,old during a rotation; an address other than loopback needs a secret, keys, or false for a trusted network; on loopback, the default is a secret that is generated for this user; prefer the variable",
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
      "encryption key, base64 of 16, 24 or 32 bytes; the first key encrypts, and all keys decrypt; repeatable; other users of this machine can see flags, so prefer the variable or a file",
    list: true,
    secret: true,
  },
  {
    key: "encryptFile",
    flags: "--encrypt-file <file>",
    variable: "HEARSAY_ENCRYPT_FILE",
    description: "read the keys from this file, one per line",
  },
  {
    key: "keyring",
    flags: "--keyring <file>",
    variable: "HEARSAY_KEYRING",
    description:
      "store the keys in this file, a JSON array in Serf's format, so that rotations survive a restart; the file overrides --encrypt once another member has joined",
  },
  {
    key: "verifyIncoming",
    flags: "--verify-incoming <true|false>",
    variable: "HEARSAY_VERIFY_INCOMING",
    description:
      "drop unencrypted packets; set to false only while you turn on encryption in a running cluster (default: true)",
  },
  {
    key: "verifyOutgoing",
    flags: "--verify-outgoing <true|false>",
    variable: "HEARSAY_VERIFY_OUTGOING",
    description:
      "encrypt outgoing traffic; set to false only while you turn on encryption in a running cluster (default: true)",
  },
  {
    key: "requireHandshake",
    flags: "--require-handshake",
    variable: "HEARSAY_REQUIRE_HANDSHAKE",
    description:
      "refuse connections without a handshake, such as those of Serf and memberlist, which can be replayed; needs a secret or keys; false in the variable turns it off (default: on with a secret)",
  },
  {
    key: "cluster",
    flags: "--cluster <name>",
    variable: "HEARSAY_CLUSTER",
    description:
      "name of the cluster; agents with a different name cannot join, but agents without a name can, so you can add the name one agent at a time, except with --database, where the name selects the rows",
  },
  {
    key: "label",
    flags: "--label <text>",
    variable: "HEARSAY_LABEL",
    description:
      "label that separates clusters on one network; the same on every node; not a secret",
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
    key: "degradation",
    flags: "--degradation <true|false>",
    variable: "HEARSAY_DEGRADATION",
    description:
      "give up work while the agent's network or event loop keeps failing (default: true)",
  },
  {
    key: "watches",
    flags: "--watches <true|false>",
    variable: "HEARSAY_WATCHES",
    description:
      "keep idle connections to a few members, so that a crashed process is known within a second (default: true)",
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
    description: `address of the HTTP API; a token is required beyond loopback, and in an encrypted cluster; port 0 picks a free port, and [::] accepts IPv4 and, if the host has it, IPv6 (default: ${DEFAULT_HTTP})`,
  },
  {
    ...TOKEN_OPTIONS[0],
    description:
      "admin token of the HTTP API, 16 to 256 characters; the default is the key of --rpc-auth; other users of this machine can see flags, so prefer the variable or a file",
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
      "a host name that clients may use for the API without a token, in addition to IP addresses and localhost; repeatable",
    list: true,
  },
  {
    key: "httpOpen",
    flags: "--http-open",
    variable: "HEARSAY_HTTP_OPEN",
    description:
      "let every user of this machine use the HTTP API without a token, although the cluster has a secret or keys",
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
      "address of the RPC port for Serf's command line, such as 127.0.0.1:7373; --rpc-auth is required beyond loopback, and in an encrypted cluster (default: none)",
  },
  {
    key: "rpcAuth",
    flags: "--rpc-auth <key>",
    variable: "HEARSAY_RPC_AUTH",
    description:
      "key that clients of --rpc-addr must send; it also protects the HTTP API if that has no token; other users of this machine can see flags, so prefer the variable",
    secret: true,
  },
  {
    key: "rpcOpen",
    flags: "--rpc-open",
    variable: "HEARSAY_RPC_OPEN",
    description: "allow anyone who can reach --rpc-addr to change the cluster, without --rpc-auth",
  },
  {
    key: "coordinates",
    flags: "--coordinates",
    variable: "HEARSAY_COORDINATES",
    description:
      "maintain network coordinates for hearsay rtt, as Serf's agents do; always on with --rpc-addr",
  },
  {
    key: "serfSnapshot",
    flags: "--serf-snapshot <file>",
    variable: "HEARSAY_SERF_SNAPSHOT",
    description:
      "store the members in this file, as Serf's agent does, and rejoin them at the next start",
  },
  {
    key: "rejoin",
    flags: "--rejoin",
    variable: "HEARSAY_REJOIN",
    description: "rejoin the members of --serf-snapshot even after a graceful leave",
  },
  {
    key: "replay",
    flags: "--replay",
    variable: "HEARSAY_REPLAY",
    description: "also pass Serf's recent events from before the first join to event handlers",
  },
  {
    key: "discover",
    flags: "--discover <name>",
    variable: "HEARSAY_DISCOVER",
    description:
      "find and join agents with this discovery name on the local network by multicast DNS (IPv4), including Serf agents",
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
    description:
      "leave the cluster gracefully on SIGINT; if false, the other members see a failure (default: true)",
  },
  {
    key: "leaveOnTerminate",
    flags: "--leave-on-terminate <true|false>",
    variable: "HEARSAY_LEAVE_ON_TERMINATE",
    description:
      "leave the cluster gracefully on SIGTERM; if false, the other members see a failure (default: true)",
  },
  {
    key: "yieldName",
    flags: "--yield-name",
    variable: "HEARSAY_YIELD_NAME",
    description:
      "exit, as Serf's agent does, if most members see another agent under this agent's name",
  },
  {
    key: "eventHandler",
    flags: "--event-handler <[events=]script>",
    variable: "HEARSAY_EVENT_HANDLER",
    description:
      "run a script for cluster events, as Serf's agent does, such as member-join,user:deploy=./notify.sh; repeatable; the variable is split at commas, so use the flag or a file for a handler of several event types",
    list: true,
  },
  {
    key: "eventHandlerTimeout",
    flags: "--event-handler-timeout <seconds>",
    variable: "HEARSAY_EVENT_HANDLER_TIMEOUT",
    description: `time after which a script of --event-handler is killed, because later scripts wait for it (default: ${DEFAULT_HANDLER_SECONDS})`,
  },
  {
    key: "hideSecrets",
    flags: "--hide-secrets",
    variable: "HEARSAY_HIDE_SECRETS",
    description:
      "also remove tokens and the database URL from the environment of event handlers; false in the variable removes nothing (default: remove the cluster's secret and keys)",
  },
  {
    key: "readyMembers",
    flags: "--ready-members <count>",
    variable: "HEARSAY_READY_MEMBERS",
    description:
      "number of members, including this agent, that must have been alive before /ready succeeds (default: 1)",
  },
  {
    key: "record",
    flags: "--record <file>",
    variable: "HEARSAY_RECORD",
    description:
      "record all inputs and outputs of the node for hearsay replay; the previous recording is kept as <file>.old; a recording contains all messages in plain text, but no keys",
  },
  {
    key: "recordBytes",
    flags: "--record-bytes <count>",
    variable: "HEARSAY_RECORD_BYTES",
    description: "start a new recording after this many bytes of input (default: 67108864)",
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
      "store snapshots of maps in this directory, so that maps survive a restart of all agents (default: none)",
  },
  {
    key: "snapshotEvery",
    flags: "--snapshot-every <seconds>",
    variable: "HEARSAY_SNAPSHOT_EVERY",
    description: "time between snapshots of a map that changes, 1 to 3600 (default: 5)",
  },
  {
    key: "durableMap",
    flags: "--durable-map <name>",
    variable: "HEARSAY_DURABLE_MAP",
    description:
      "store this map in the database, and acknowledge writes after their commit; the same list on every agent; repeatable",
    list: true,
  },
  {
    key: "mapPolicy",
    flags: "--map-policy <policy>",
    variable: "HEARSAY_MAP_POLICY",
    description:
      "which side of a partition serves add and conditional writes, for maps without their own policy: majority, oldest, none, all or quorum:3; the same on every agent (default: such calls need a durable map)",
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
    description: "print the startup line as JSON, with name, address, http and pid",
  },
] as const satisfies readonly OptionSpec[];
