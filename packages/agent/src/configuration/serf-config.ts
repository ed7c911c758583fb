/**
 * Reads the configuration files of Serf's agent, for `--serf-config`.
 *
 *     {"node_name": "web-1", "start_join": ["10.0.0.1"], "event_handlers": ["deploy.sh"]}
 *        └─▶ options of this agent, as in a file of --config
 *        └─▶ options of the node that have no flag
 *        └─▶ notices: what is not supported, and what to use instead
 *
 * In a directory, all `.json` files are read in the order of their names. Later files override
 * earlier files, and lists are concatenated.
 * @see https://github.com/hashicorp/serf, cmd/serf/command/agent/config.go
 * @module
 */
import { readdirSync, statSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import { UsageError } from "@hearsay/terminal";
import { splitHostPort } from "hearsay/internal";
import { parseJsonText } from "../files/json-text.ts";
import { parsePasted } from "../files/pasted-text.ts";
import { readSmallFile } from "../files/small-file.ts";
import { isLoopback } from "./host-port.ts";
import type { ConfigFile } from "./option-sources.ts";
import { parseSerfFields } from "./serf-fields.ts";
import type { SerfFields } from "./serf-fields.ts";
import { limitsOf } from "./serf-limits.ts";
import type { SerfLimits } from "./serf-limits.ts";

export interface SerfConfig extends ConfigFile {
  readonly node: SerfLimits["node"];
  /** One line for each option that is not supported as given. */
  readonly notices: readonly string[];
  /**
   * Whether the configuration consists only of directories without configuration files, as after a
   * failed mount.
   */
  readonly isEmpty: boolean;
  /** Minor differences from Serf's behavior, which `--check` reports. */
  readonly differences: readonly string[];
}

const OPTION = "--serf-config";

/** The location that messages cite for a field that comes from flags rather than from a file. */
const FLAGS = "Serf's flags";

/** The default ports, which Serf adds to addresses that have no port. */
const GOSSIP_PORT = 7946;
const RPC_ADDRESS = "127.0.0.1:7373";
const ANY_HOST = "0.0.0.0";

/** A template that was not filled in leaves these empty. */
const KEY_FIELDS = ["encrypt_key", "keyring_file", "rpc_auth"] as const;

/** Serf's options that are not supported, with the alternatives. */
const NOTICES: { readonly [K in keyof SerfFields]?: string } = {
  disable_coordinates: "coordinates stay on, for serf rtt",
  enable_syslog: "the log goes to standard error, where systemd collects it",
  retry_interval: "seeds are retried with exponential backoff, starting at 1 s",
  retry_max_attempts: "seeds are tried until one answers",
  statsite_addr: "Prometheus reads /metrics of the HTTP API",
  statsd_addr: "Prometheus reads /metrics of the HTTP API",
  validate_node_names: "names are not checked",
};

/**
 * @param paths the files and directories to read; later paths override earlier paths
 * @param flags the fields set by the flags of `serf agent`, which override all files
 * @throws UsageError
 */
export function readSerfConfig(
  paths: readonly string[],
  flags: Readonly<Record<string, unknown>> = {},
): SerfConfig {
  const contents = paths.flatMap(filesOf).map((file) => {
    const content = readSmallFile(OPTION, file);
    if (content === undefined) throw new UsageError(`${OPTION}: ${file} does not exist`);
    const fields = parsePasted(file, content.text, (text) =>
      parseSerfFields(file, parseJsonText(file, text)),
    );
    return { file, fields, content };
  });
  const ofFlags = parseSerfFields(FLAGS, flags);
  const fields = [...contents.map((one) => one.fields), ofFlags].reduce(merge, {});
  const path = paths.join(", ") || FLAGS;
  const place = (key: string): string => (Object.hasOwn(flags, key) ? FLAGS : path);
  const notices = Object.entries(NOTICES).flatMap(([key, notice]) => {
    const isAsked = fields[key as keyof SerfFields];
    return isAsked ? [`${key} of ${place(key)} is not supported: ${notice}`] : [];
  });
  if (fields.mdns?.disable_ipv4 === true) {
    notices.push(`mdns of ${place("mdns")}: disable_ipv4 is not supported: discovery needs IPv4`);
  }
  if (fields.rejoin_after_leave === true && !fields.snapshot_path) {
    notices.push(`rejoin_after_leave of ${place("rejoin_after_leave")} needs snapshot_path`);
  }
  if (isOpen(fields)) {
    const remedy = "set rpc_auth, or a loopback address";
    notices.push(`rpc_addr of ${place("rpc_addr")} accepts anyone who can reach it: ${remedy}`);
  }
  for (const { file, fields: given } of [...contents, { file: FLAGS, fields: ofFlags }]) {
    const empty = KEY_FIELDS.filter((key) => given[key] === "" && !fields[key]);
    notices.push(...empty.map((key) => `${key} of ${file} is empty and has no effect`));
  }
  const emptyFolders = paths.filter((one) => filesOf(one).length === 0);
  notices.push(...emptyFolders.map((folder) => `the directory ${folder} contains no .json file`));
  const limits = limitsOf(fields, place);
  const options = translate(fields, place);
  return {
    path,
    isExposed: contents.some(({ content }) => content.isExposed),
    exposedSecrets: contents
      .filter((one) => one.content.isExposed && (one.fields.encrypt_key || one.fields.rpc_auth))
      .map(({ file }) => file),
    values: Object.fromEntries(options.map(([key, , value]) => [key, value ?? ""])),
    places: Object.fromEntries(options.map(([key, field]) => [key, `${place(field)}: ${field}`])),
    ...limits,
    isEmpty: contents.length === 0 && Object.keys(flags).length === 0 && paths.length > 0,
    notices: [...notices, ...limits.notices],
  };
}

/** @throws UsageError */
function filesOf(path: string): readonly string[] {
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return [path];
  const names = readdirSync(path).filter((name) => name.endsWith(".json"));
  return names.toSorted().map((name) => join(path, name));
}

function merge(all: SerfFields, next: SerfFields): SerfFields {
  const joined = (["start_join", "retry_join", "event_handlers"] as const).map((key) => {
    return [key, [...(all[key] ?? []), ...(next[key] ?? [])]];
  });
  const tags = { ...all.tags, ...next.tags };
  const mdns = { ...all.mdns, ...next.mdns };
  // In Serf's files, empty and zero values count as missing.
  const given = Object.entries(next).filter(([, value]) => Boolean(value));
  return { ...all, ...Object.fromEntries(given), ...Object.fromEntries(joined), tags, mdns };
}

/** An option of the agent, its name in Serf, and its value as a flag. */
type Translation = readonly [
  key: string,
  serfKey: keyof SerfFields,
  value: string | readonly string[] | undefined,
];

/** @throws UsageError */
function translate(fields: SerfFields, place: (field: string) => string): readonly Translation[] {
  const { advertise, protocol, role, tags = {}, start_join = [], retry_join = [] } = fields;
  const rejoins = fields.rejoin_after_leave === true && Boolean(fields.snapshot_path);
  const allTags = Object.entries({ ...tags, ...(role && { role }) });
  const translations: readonly Translation[] = [
    ["name", "node_name", fields.node_name],
    ["bind", fields.bind ? "bind" : "interface", bindOf(fields, place("interface"))],
    ["advertise", "advertise", advertise && withPort(advertise, GOSSIP_PORT)],
    ["join", "start_join", [...start_join, ...retry_join]],
    ["tag", "tags", allTags.map(([key, value]) => `${key}=${value}`)],
    ["tagsFile", "tags_file", fields.tags_file],
    ["preset", "profile", fields.profile],
    ["applicationVersions", "protocol", protocol ? `2,5,${protocol}` : undefined],
    ["encrypt", "encrypt_key", fields.encrypt_key === undefined ? [] : [fields.encrypt_key]],
    ["keyring", "keyring_file", fields.keyring_file],
    ["compress", "enable_compression", fields.enable_compression === true ? "true" : undefined],
    ["rpcAddr", "rpc_addr", rpcAddressOf(fields)],
    ["rpcOpen", "rpc_addr", isOpen(fields) ? "true" : undefined],
    ["rpcAuth", "rpc_auth", fields.rpc_auth],
    ["eventHandler", "event_handlers", fields.event_handlers],
    ["serfSnapshot", "snapshot_path", fields.snapshot_path],
    ["rejoin", "rejoin_after_leave", rejoins ? "true" : undefined],
    ["leaveOnTerminate", "leave_on_terminate", `${fields.leave_on_terminate ?? false}`],
    ["leaveOnInterrupt", "skip_leave_on_interrupt", `${!fields.skip_leave_on_interrupt}`],
    ["replay", "replay_on_join", fields.replay_on_join === true ? "true" : undefined],
    ["yieldName", "disable_name_resolution", `${!fields.disable_name_resolution}`],
    ["discover", "discover", fields.discover],
    ["discoverInterface", "mdns", fields.discover && (fields.mdns?.interface ?? fields.interface)],
    ["logLevel", "log_level", fields.log_level && logLevelOf(fields.log_level)],
  ];
  return translations.filter(([, , value]) => value !== undefined && value.length > 0);
}

/** No default port is added, because Serf also requires a port in `rpc_addr`. */
function rpcAddressOf({ rpc_addr }: SerfFields): string {
  return rpc_addr ? withHost(rpc_addr) : RPC_ADDRESS;
}

/** Whether the RPC port is reachable from other hosts without a key, which Serf allows. */
function isOpen(fields: SerfFields): boolean {
  const { host } = splitHostPort(rpcAddressOf(fields)) ?? {};
  return host !== undefined && !isLoopback(host) && !fields.rpc_auth;
}

/** Adds a missing host: `:7946` means that port on all addresses. */
function withHost(address: string): string {
  return address.startsWith(":") && !address.startsWith("::") ? `${ANY_HOST}${address}` : address;
}

/**
 * Adds the port to an address that lacks one. Accepts `host`, `host:port`, `:port`, `[v6]:port` or
 * a bare IPv6 address.
 */
function withPort(given: string, port: number): string {
  const address = withHost(given);
  if (/^\[.*\]$|^[^:]*$/su.test(address)) return `${address}:${port}`;
  const isBareV6 = address.split(":").length > 2 && !address.startsWith("[");
  return isBareV6 ? `[${address}]:${port}` : address;
}

/**
 * Returns the bind address. If `interface` is set and `bind` has no host other than 0.0.0.0, the
 * host is the interface's first usable address. Any other host must belong to the interface.
 * @throws UsageError
 */
function bindOf({ bind, interface: device }: SerfFields, place: string): string | undefined {
  const given = bind && withPort(bind, GOSSIP_PORT);
  if (!device) return given;
  const addresses = networkInterfaces()[device]?.map(({ address }) => address) ?? [];
  const [, host = ANY_HOST, port = `${GOSSIP_PORT}`] = /^(.*):(\d+)$/su.exec(given ?? "") ?? [];
  const own = host === ANY_HOST ? addresses.find(isUsable) : host.replaceAll(/[[\]]/gu, "");
  if (own !== undefined && addresses.includes(own)) return withPort(own, Number(port));
  const wanted = host === ANY_HOST ? "usable address" : host;
  throw new UsageError(`${place}: interface: ${JSON.stringify(device)} has no ${wanted}`);
}

/** Link-local addresses cannot be reached from other networks. */
function isUsable(address: string): boolean {
  return !/^(?:169\.254\.|fe[89ab])/iu.test(address);
}

/** Serf's log level `err` is called `error` in pino. */
function logLevelOf(level: string): string {
  const name = level.toLowerCase();
  return name === "err" ? "error" : name;
}
