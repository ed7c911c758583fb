/**
 * The flags of `serf agent`. `hearsay agent` accepts them too, so that migrating a service only
 * requires changing the program name.
 *
 *     hearsay agent -node=web-1 --config-dir /etc/serf --http 127.0.0.1:0
 *                   └─ one dash: Serf's flag           └─ two dashes: hearsay's flag,
 *                                                         or Serf's if hearsay has no such flag
 *
 * Go also accepts two dashes. With the switch `--serf`, every flag that Serf has is therefore
 * Serf's, and the agent behaves like Serf's even without such a flag.
 *
 * Each flag corresponds to a field of Serf's configuration files, which serf-config.ts then
 * translates.
 * @see https://github.com/hashicorp/serf, cmd/serf/command/agent/command.go
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import { AGENT_OPTIONS } from "./agent-options.ts";

type Kind = "text" | "number" | "switch" | "list" | "tags";

/**
 * Maps each flag to its configuration field and the type of its value. A dot marks a nested field.
 */
const FLAGS: Readonly<Record<string, readonly [field: string, kind: Kind]>> = {
  advertise: ["advertise", "text"],
  bind: ["bind", "text"],
  "broadcast-timeout": ["broadcast_timeout", "text"],
  "config-dir": ["files", "list"],
  "config-file": ["files", "list"],
  "disable-compression": ["disable_compression", "switch"],
  discover: ["discover", "text"],
  encrypt: ["encrypt_key", "text"],
  "event-handler": ["event_handlers", "list"],
  iface: ["interface", "text"],
  join: ["start_join", "list"],
  "keyring-file": ["keyring_file", "text"],
  "log-level": ["log_level", "text"],
  "mdns-disable-ipv4": ["mdns.disable_ipv4", "switch"],
  "mdns-disable-ipv6": ["mdns.disable_ipv6", "switch"],
  "mdns-iface": ["mdns.interface", "text"],
  node: ["node_name", "text"],
  profile: ["profile", "text"],
  protocol: ["protocol", "number"],
  rejoin: ["rejoin_after_leave", "switch"],
  replay: ["replay_on_join", "switch"],
  "retry-interval": ["retry_interval", "text"],
  "retry-join": ["retry_join", "list"],
  "retry-max": ["retry_max_attempts", "number"],
  role: ["role", "text"],
  "rpc-addr": ["rpc_addr", "text"],
  snapshot: ["snapshot_path", "text"],
  syslog: ["enable_syslog", "switch"],
  tag: ["tags", "tags"],
  "tags-file": ["tags_file", "text"],
};

/**
 * The names of hearsay's own flags. If both agents have a flag, two dashes select hearsay's flag,
 * unless the command line has `--serf`.
 */
const OURS: ReadonlySet<string> = new Set(
  AGENT_OPTIONS.map(({ flags }) => (flags.split(" ")[0] as string).slice(2)),
);

/** The spellings that Go accepts for a boolean flag. */
const SWITCHES: ReadonlyMap<string, boolean> = new Map([
  ...["1", "t", "T", "true", "TRUE", "True"].map((text) => [text, true] as const),
  ...["0", "f", "F", "false", "FALSE", "False"].map((text) => [text, false] as const),
]);

export interface SerfFlags {
  /** The paths given with `-config-file` and `-config-dir`, in command-line order. */
  readonly files: readonly string[];
  /** The remaining flags, as the fields of a configuration file. */
  readonly fields: Readonly<Record<string, unknown>>;
}

/**
 * Separates Serf's flags from the rest of a command line. `serf` lists each of Serf's flags as
 * `name=value`.
 */
export function takeSerfFlags(line: readonly string[]): {
  readonly ours: readonly string[];
  readonly serf: readonly string[];
} {
  const [ours, serf]: [string[], string[]] = [[], []];
  const hasSwitch = line.includes("--serf") || line.includes("-serf");
  for (let i = 0; i < line.length; i++) {
    const word = line[i] as string;
    const [, dashes, flag = "", value] = /^(--?)([a-z][a-z\d-]+)(=.*)?$/su.exec(word) ?? [];
    const isSerfs = Object.hasOwn(FLAGS, flag) && (hasSwitch || dashes === "-" || !OURS.has(flag));
    const kind = isSerfs ? FLAGS[flag]?.[1] : undefined;
    if (["-help", "-check", "-serf"].includes(word)) ours.push(`-${word}`);
    else if (kind === undefined) ours.push(word);
    else if (value !== undefined) serf.push(`${flag}${value}`);
    else if (kind === "switch") serf.push(`${flag}=true`);
    else serf.push(i + 1 < line.length ? `${flag}=${line[++i]}` : flag);
  }
  return { ours, serf };
}

/** @throws UsageError */
export function readSerfFlags(given: readonly string[]): SerfFlags {
  const fields: Record<string, unknown> = {};
  for (const one of given) {
    const [, flag = "", value] = /^([^=]+)(?:=(.*))?$/su.exec(one) ?? [];
    if (value === undefined) throw new UsageError(`-${flag}: expected a value`);
    const [field, kind] = FLAGS[flag] as readonly [string, Kind];
    const [outer, inner] = field.split(".") as [string, string?];
    const content = valueOf(flag, kind, value, fields[outer]);
    fields[outer] =
      inner === undefined ? content : { ...(fields[outer] as object), [inner]: content };
  }
  const { files = [], disable_compression: _, ...others } = fields;
  return { files: files as readonly string[], fields: others };
}

/** @throws UsageError */
function valueOf(flag: string, kind: Kind, text: string, before: unknown): unknown {
  switch (kind) {
    case "text":
      return text;
    case "number":
      if (/^\d{1,9}$/u.test(text)) return Number(text);
      throw new UsageError(`-${flag}: expected a whole number, got ${JSON.stringify(text)}`);
    case "switch": {
      const isEnabled = SWITCHES.get(text);
      if (isEnabled !== undefined) return isEnabled;
      throw new UsageError(`-${flag}: expected true or false, got ${JSON.stringify(text)}`);
    }
    case "list":
      return [...((before ?? []) as readonly string[]), text];
    case "tags": {
      const [, key, value] = /^([^=]+)=(.*)$/su.exec(text) ?? [];
      if (key !== undefined) return { ...(before as object | undefined), [key]: value };
      throw new UsageError(`-${flag}: expected key=value, got ${JSON.stringify(text)}`);
    }
    default:
      return kind satisfies never;
  }
}
