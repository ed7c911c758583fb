/**
 * Parses an agent's options from flags, environment variables and configuration files.
 * @module
 */
import { hostname } from "node:os";
import { HearsayError } from "hearsay";
import type { RingPolicy } from "hearsay";
import { areSerfs, splitHostPort } from "hearsay/internal";
import { UsageError } from "@hearsay/terminal";
import type { Environment } from "@hearsay/terminal";
import type { TextReader } from "../files/structured-text.ts";
import { DATABASE_URL_RULE, isDatabaseUrl } from "../secrets/database-url.ts";
import { isToken, TOKEN_RULE } from "../secrets/token.ts";
import { API_ADDRESS, DEFAULT_API } from "./api-rules.ts";
import { isLoopback } from "./host-port.ts";
import { readConfigFile, readerOf } from "./config-file.ts";
import { seedAddress } from "./seed-address.ts";
import { readSerfConfig } from "./serf-config.ts";
import { readSerfFlags } from "./serf-flags.ts";
import type { SerfConfig } from "./serf-config.ts";
import { invalidOption, givenValue, parseOptions } from "./option-sources.ts";
import type { ConfigFile, Flags, OptionSources, Settings } from "./option-sources.ts";
import {
  AGENT_OPTIONS,
  CONFIG_OPTION,
  DEFAULT_HANDLER_SECONDS,
  DEFAULT_HTTP_RATE,
  LOG_LEVELS,
  PRESETS,
  SERF_CONFIG_OPTION,
} from "./agent-options.ts";
import type { OptionSpec } from "./options.ts";
import {
  ANY_TEXT,
  hostPort,
  one,
  choice,
  ON_OFF,
  atMostOne,
  several,
  tags,
  textThat,
  wholeNumber,
} from "./rules.ts";
import type { Rule } from "./rules.ts";
import { CLUSTER, keyTexts, LABEL } from "./wire-rules.ts";

/**
 * The ranges of numeric options. They are wide, so that they only catch mistakes such as a wrong
 * unit.
 */
const RECORD_BYTES = { least: 0x1_0000, most: 0x4000_0000 } as const;
const HANDLER_SECONDS = { least: 1, most: 86_400 } as const;
const SNAPSHOT_SECONDS = { least: 1, most: 3600 } as const;
const HTTP_RATE = { least: 1, most: 1_000_000 } as const;
const PACKET_BYTES = { least: 256, most: 65_000 } as const;
const READY_MEMBERS = { least: 1, most: 1_000_000 } as const;

const HTTP_NAME = /^[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?$/iu;
const NOT_EMPTY = (text: string): boolean => text !== "";

const SEED: Rule<string> = {
  expected: "host[:port] with a port other than 0, such as node1.example:7946",
  read: (text) => {
    const seed = seedAddress(text);
    return (splitHostPort(seed) ?? { port: 0 }).port === 0 ? undefined : seed;
  },
};

const VERSIONS: Rule<{ least: number; most: number; current: number }> = {
  expected: "min,max,current, each 0 to 255, such as 2,5,4",
  read: (text) => {
    const parts = text.split(",").map((part) => (/^\d{1,3}$/u.test(part) ? Number(part) : NaN));
    const [least = NaN, most = NaN, current = NaN] = parts;
    const isSound = least <= current && current <= most && most <= 255 && parts.length === 3;
    return isSound ? { least, most, current } : undefined;
  },
};

const POLICY: Rule<RingPolicy> = {
  expected: "majority, oldest, none, all, or a number as in quorum:3",
  read: (text) => {
    const [, count] = /^quorum:([1-9]\d{0,2})$/u.exec(text) ?? [];
    if (count !== undefined) return { quorum: Number(count) };
    return choice(["majority", "oldest", "none", "all"]).read(text);
  },
};

/** Whether the text still fits into one DNS label after Serf has added its prefix. */
function isServiceName(text: string): boolean {
  return /^[^.]+$/u.test(text) && Buffer.byteLength(text) <= 57;
}

/** A sandbox may hide the host name. In that case, only an agent without `--name` fails. */
function defaultName(): string {
  try {
    return hostname();
  } catch {
    return "";
  }
}

const off = one(ON_OFF, false);

const AGENT_FIELDS = {
  config: atMostOne(ANY_TEXT),
  serfConfig: atMostOne(ANY_TEXT),
  name: one(ANY_TEXT, defaultName()),
  bind: one(hostPort("0.0.0.0:7946", 7946), { host: "0.0.0.0", port: 7946 }),
  advertise: atMostOne(ANY_TEXT),
  join: several(SEED),
  discovery: atMostOne(ANY_TEXT),
  database: atMostOne(textThat(DATABASE_URL_RULE, isDatabaseUrl)),
  databaseFile: atMostOne(ANY_TEXT),
  databaseSchema: atMostOne(ANY_TEXT),
  tag: tags,
  tagsFile: atMostOne(textThat("the path of a file", NOT_EMPTY)),
  preset: one(choice(PRESETS), "lan"),
  applicationVersions: atMostOne(VERSIONS),
  secret: atMostOne(ANY_TEXT),
  secretFile: atMostOne(ANY_TEXT),
  encrypt: keyTexts,
  encryptFile: atMostOne(ANY_TEXT),
  keyring: atMostOne(ANY_TEXT),
  /**
   * These two options require keys. They have no default here, so that the agent can reject them
   * when they are set without keys.
   */
  verifyIncoming: atMostOne(ON_OFF),
  verifyOutgoing: atMostOne(ON_OFF),
  requireHandshake: atMostOne(ON_OFF),
  cluster: atMostOne(CLUSTER),
  label: atMostOne(LABEL),
  allow: several(ANY_TEXT),
  compress: off,
  tcpOnly: off,
  degradation: atMostOne(ON_OFF),
  watches: atMostOne(ON_OFF),
  maxPacketBytes: atMostOne(wholeNumber(PACKET_BYTES)),
  http: one(API_ADDRESS, DEFAULT_API),
  httpToken: atMostOne(textThat(TOKEN_RULE, isToken)),
  httpTokenFile: atMostOne(ANY_TEXT),
  httpAppToken: atMostOne(textThat(TOKEN_RULE, isToken)),
  httpAppTokenFile: atMostOne(ANY_TEXT),
  httpReadToken: atMostOne(textThat(TOKEN_RULE, isToken)),
  httpReadTokenFile: atMostOne(ANY_TEXT),
  httpHost: several(textThat("a host name, such as agent.example", (text) => HTTP_NAME.test(text))),
  httpOpen: off,
  httpOpenMetrics: off,
  httpRate: one(wholeNumber(HTTP_RATE), DEFAULT_HTTP_RATE),
  rpcAddr: atMostOne(hostPort("127.0.0.1:7373")),
  rpcAuth: atMostOne(textThat("a key that is not empty", NOT_EMPTY)),
  rpcOpen: off,
  coordinates: off,
  serfSnapshot: atMostOne(textThat("the path of a file", NOT_EMPTY)),
  rejoin: off,
  replay: off,
  discover: atMostOne(textThat("the name of a cluster, without dots", isServiceName)),
  discoverInterface: atMostOne(textThat("the name of a network interface", NOT_EMPTY)),
  leaveOnInterrupt: one(ON_OFF, true),
  leaveOnTerminate: one(ON_OFF, true),
  yieldName: off,
  eventHandler: several(textThat("a script, optionally preceded by its event types", NOT_EMPTY)),
  eventHandlerTimeout: one(wholeNumber(HANDLER_SECONDS), DEFAULT_HANDLER_SECONDS),
  hideSecrets: atMostOne(ON_OFF),
  readyMembers: one(wholeNumber(READY_MEMBERS), 1),
  record: atMostOne(textThat("the path of a file", NOT_EMPTY)),
  recordBytes: atMostOne(wholeNumber(RECORD_BYTES)),
  recordPayloads: off,
  snapshots: atMostOne(textThat("the path of a directory", NOT_EMPTY)),
  snapshotEvery: atMostOne(wholeNumber(SNAPSHOT_SECONDS)),
  durableMap: several(ANY_TEXT),
  mapPolicy: atMostOne(POLICY),
  logLevel: one(choice(LOG_LEVELS), "info"),
  readyJson: off,
};

/**
 * The key in the parsed flags under which the flags of `serf agent` are stored, as `name=value`
 * strings.
 */
export const SERF_FLAGS = "serfFlags";

export type AgentSettings = Settings<typeof AGENT_FIELDS> & {
  /** Whether the agent listens on loopback because it has no option that concerns the network. */
  readonly isBare?: boolean;
};

/**
 * The contents of the configuration files: the options and, with `--serf-config`, the Serf settings
 * that have no equivalent option.
 */
export type AgentConfig = ConfigFile &
  Partial<Pick<SerfConfig, "node" | "notices" | "differences" | "isEmpty">>;

/** @throws UsageError */
export function agentSettings(
  flags: Flags,
  env: Environment,
  file?: AgentConfig | undefined,
): AgentSettings {
  const sources = { flags, env, file };
  const settings = parseOptions(AGENT_FIELDS, AGENT_OPTIONS, sources);
  const unmet = unmetRequirementOf(settings);
  if (unmet === undefined) {
    const isBare = file?.node === undefined && !needsNetwork(settings, sources);
    return isBare
      ? { ...settings, isBare, bind: { ...settings.bind, host: "127.0.0.1" } }
      : settings;
  }
  const option = AGENT_OPTIONS.find(({ key }) => key === unmet.key) as OptionSpec;
  throw invalidOption(option, sources, unmet.rule, givenValue(option, sources));
}

/** An agent that needs no network listens on loopback, unless it has Serf's flags or files. */
function needsNetwork(
  { join, discovery = "local" }: AgentSettings,
  sources: OptionSources,
): boolean {
  const isLocal = join.every((seed) => isLoopback(splitHostPort(seed)?.host ?? ""));
  return (
    !isLocal || discovery !== "local" || NETWORK_OPTIONS.some((key) => hasOption(key, sources))
  );
}

const NETWORK_OPTIONS = [
  "bind",
  "advertise",
  "discover",
  "serfSnapshot",
  "database",
  "databaseFile",
  "secret",
  "secretFile",
  "encrypt",
  "encryptFile",
  "keyring",
] as const;

const LOOPBACK_RULE =
  "a loopback address such as 127.0.0.1:7980, or a token from --http-token-file or HEARSAY_HTTP_TOKEN";
const DATABASE_RULE = "a database as well, from --database or --database-file";
const KEYS_RULE = "keys as well, from --encrypt, --encrypt-file or --keyring";

/** A token with fewer rights protects nothing while another way into the agent needs no key. */
const LIMITED_TOKENS = [
  "httpAppToken",
  "httpAppTokenFile",
  "httpReadToken",
  "httpReadTokenFile",
] as const;

/** The options that work only in a cluster that uses Serf's application protocol. */
const SERF_ONLY: readonly {
  readonly flag: string;
  isGiven(settings: AgentSettings): boolean;
}[] = [
  { flag: "--event-handler", isGiven: ({ eventHandler }) => eventHandler.length > 0 },
  { flag: "--rpc-addr", isGiven: ({ rpcAddr }) => rpcAddr !== undefined },
  { flag: "--serf-snapshot", isGiven: ({ serfSnapshot }) => serfSnapshot !== undefined },
  { flag: "--replay", isGiven: ({ replay }) => replay },
  { flag: "--coordinates", isGiven: ({ coordinates }) => coordinates },
  { flag: "--yield-name", isGiven: ({ yieldName }) => yieldName },
];

/** Finds an option that requires another option that is missing. */
function unmetRequirementOf(
  settings: AgentSettings,
): { readonly key: keyof AgentSettings; readonly rule: string } | undefined {
  const { encrypt, encryptFile, keyring, http, httpToken, httpTokenFile } = settings;
  const { rpcAddr, rpcAuth, rpcOpen } = settings;
  const limited = LIMITED_TOKENS.find((key) => settings[key] !== undefined);
  if (limited !== undefined && rpcAddr !== undefined && rpcAuth === undefined) {
    return {
      key: limited,
      rule: "--rpc-auth as well, because every client of Serf's RPC port can read the cluster key",
    };
  }
  if (limited !== undefined && (httpToken ?? httpTokenFile ?? rpcAuth) === undefined) {
    return {
      key: limited,
      rule: "an admin token as well, from --http-token-file or HEARSAY_HTTP_TOKEN",
    };
  }
  // A short RPC key does not count as a token, because it could be guessed over the network.
  const hasToken = (httpToken ?? httpTokenFile) !== undefined || isToken(rpcAuth ?? "");
  if (!isLoopback(http.host) && !hasToken) return { key: "http", rule: LOOPBACK_RULE };
  const hasKey = rpcAuth !== undefined || rpcOpen;
  if (rpcAddr !== undefined && !isLoopback(rpcAddr.host) && !hasKey) {
    return {
      key: "rpcAddr",
      rule: "a loopback address such as 127.0.0.1:7373, or a key from --rpc-auth, or --serf for a command line of serf agent",
    };
  }
  if (rpcAuth !== undefined && rpcAddr === undefined) {
    return { key: "rpcAuth", rule: "--rpc-addr as well" };
  }
  const ofSerf = SERF_ONLY.find(({ isGiven }) => isGiven(settings));
  if (!areSerfs(settings.applicationVersions) && ofSerf !== undefined) {
    return {
      key: "applicationVersions",
      rule: `Serf's versions, such as 2,5,4, when ${ofSerf.flag} is set`,
    };
  }
  if (settings.rejoin && settings.serfSnapshot === undefined) {
    return { key: "rejoin", rule: "--serf-snapshot as well" };
  }
  if (settings.discoverInterface !== undefined && settings.discover === undefined) {
    return { key: "discoverInterface", rule: "--discover as well" };
  }
  if (settings.snapshotEvery !== undefined && settings.snapshots === undefined) {
    return { key: "snapshotEvery", rule: "--snapshots as well" };
  }
  if ((settings.database ?? settings.databaseFile) === undefined) {
    if (settings.databaseSchema !== undefined)
      return { key: "databaseSchema", rule: DATABASE_RULE };
    if (settings.durableMap.length > 0) return { key: "durableMap", rule: DATABASE_RULE };
  }
  if (encrypt.length > 0 || encryptFile !== undefined || keyring !== undefined) return undefined;
  const lonely = (["verifyIncoming", "verifyOutgoing"] as const).find((key) => {
    return settings[key] !== undefined;
  });
  return lonely && { key: lonely, rule: KEYS_RULE };
}

/**
 * Returns the path of `--config`, the paths of Serf's configuration, and the fields set by Serf's
 * flags.
 * @throws UsageError
 */
function configPaths(flags: Flags, env: Environment) {
  const [own, serf] = [CONFIG_OPTION, SERF_CONFIG_OPTION].map((option) => {
    const value = givenValue(option, { flags, env });
    return typeof value === "string" ? [value] : [];
  }) as [string[], string[]];
  const ofSerf = Array.isArray(flags[SERF_FLAGS]) ? readSerfFlags(flags[SERF_FLAGS]) : undefined;
  return { own, serf: [...serf, ...(ofSerf?.files ?? [])], serfFields: ofSerf?.fields };
}

/** Whether an option was given at all. */
export function hasOption(key: keyof AgentSettings, sources: OptionSources): boolean {
  const option = AGENT_OPTIONS.find((spec) => spec.key === key) as OptionSpec;
  return givenValue(option, sources) !== undefined;
}

/**
 * Whether there is a configuration file that SIGHUP can reload.
 * @throws UsageError
 */
export function hasConfigFile(flags: Flags, env: Environment): boolean {
  const { own, serf } = configPaths(flags, env);
  return own.length + serf.length > 0;
}

/**
 * Loads the parser for the `--config` file, if that file is YAML or TOML.
 * @throws UsageError
 */
export function configReader(flags: Flags, env: Environment): Promise<TextReader | undefined> {
  return readerOf(configPaths(flags, env).own[0] ?? "");
}

/**
 * Reads and merges the files of `--config` and `--serf-config`. `--config` takes precedence.
 * @param reader the parser that `configReader` loaded
 * @throws UsageError
 */
export function agentConfig(
  flags: Flags,
  env: Environment,
  reader?: TextReader,
): AgentConfig | undefined {
  const {
    own: [path],
    serf: serfPaths,
    serfFields,
  } = configPaths(flags, env);
  const others = AGENT_OPTIONS.filter((option) => {
    return option !== CONFIG_OPTION && option !== SERF_CONFIG_OPTION;
  });
  const own = path === undefined ? undefined : readConfigFile(path, others, reader);
  const isSerf = serfPaths.length > 0 || serfFields !== undefined;
  const serf = isSerf ? readSerfConfig(serfPaths, serfFields) : undefined;
  if (own === undefined || serf === undefined) return own ?? serf;
  return {
    ...serf,
    path: own.path,
    isEmpty: false,
    warnings: own.warnings ?? [],
    exposedSecrets: [serf, own].flatMap(({ exposedSecrets = [] }) => exposedSecrets),
    isExposed: serf.isExposed || own.isExposed,
    values: { ...serf.values, ...own.values },
    places: { ...serf.places, ...own.places },
  };
}

/** Maps the library's option names to the command line's names, where the two differ. */
const OWN_KEYS: Readonly<Record<string, string>> = {
  seeds: "join",
  tags: "tag",
  schema: "databaseSchema",
  encryption: "encrypt",
  compression: "compress",
  packetBytes: "maxPacketBytes",
  datagramBytes: "maxPacketBytes",
};

/**
 * Rewrites the library's error about an option so that it uses the command line's option names.
 * @returns `undefined` if the error does not come from the library
 */
export function optionMessage(error: unknown, sources: OptionSources): UsageError | undefined {
  if (!(error instanceof HearsayError)) return undefined;
  const key = error.option?.split(/[.[]/u)[0] ?? "";
  const own = OWN_KEYS[key] ?? key;
  const option = AGENT_OPTIONS.find((spec) => spec.key === own);
  // Two messages are passed on unchanged, because they already include the remedy: the message
  // about a secret, which never includes the secret, and the message about oversized tags.
  const isComplete = own === "secret" || error.code === "ERR_META_TOO_LARGE";
  if (option === undefined || isComplete) return new UsageError(error.message);
  // The library's message cites the bytes that remain in a packet, which is not the number that the
  // user gave.
  if (own === "maxPacketBytes") {
    const rule = "a size that leaves room for data after the label and the encryption overhead";
    return invalidOption(option, sources, rule, givenValue(option, sources));
  }
  if (own === "requireHandshake") {
    const rule =
      "a secret or keys as well, and neither --verify-incoming false nor --verify-outgoing false";
    return invalidOption(option, sources, rule, error.received);
  }
  const rule = error.expected ?? error.message;
  return invalidOption(option, sources, rule, error.received);
}
