/**
 * The fields that a configuration file of Serf's agent can have.
 * @see https://github.com/hashicorp/serf, cmd/serf/command/agent/config.go
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import * as z from "zod";
import { AGENT_OPTIONS } from "./agent-options.ts";

const UNITS: Readonly<Record<string, number>> = {
  ns: 1e-6,
  us: 1e-3,
  µs: 1e-3,
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
};

/** Parses a duration in Go's syntax, such as `1h30m`, into milliseconds. */
const duration = z.string().transform((text, context) => {
  const parts = [...text.matchAll(/(\d+(?:\.\d*)?|\.\d+)(ns|us|µs|ms|s|m|h)/gu)];
  if (text !== "" && text !== "0" && parts.map(([part]) => part).join("") !== text) {
    context.addIssue({ code: "custom", message: "expected a duration such as 30s or 1h30m" });
    return z.NEVER;
  }
  const total = parts.reduce((sum, [, count, unit]) => {
    return sum + Number(count) * (UNITS[unit as string] as number);
  }, 0);
  return Math.round(total);
});

const texts = z.array(z.string());

/**
 * An integer. A literal such as `5.0` is also accepted; the JSON reader passes it on as a string.
 */
const count = z.preprocess((value) => (typeof value === "string" ? Number(value) : value), z.int());

const schema = z
  .strictObject({
    node_name: z.string(),
    role: z.string(),
    tags: z.record(z.string(), z.string()),
    tags_file: z.string(),
    bind: z.string(),
    interface: z.string(),
    advertise: z.string(),
    encrypt_key: z.string(),
    keyring_file: z.string(),
    log_level: z.string(),
    rpc_addr: z.string(),
    rpc_auth: z.string(),
    protocol: count,
    profile: z.string(),
    start_join: texts,
    retry_join: texts,
    event_handlers: texts,
    snapshot_path: z.string(),
    rejoin_after_leave: z.boolean(),
    leave_on_terminate: z.boolean(),
    skip_leave_on_interrupt: z.boolean(),
    discover: z.string(),
    mdns: z.strictObject({
      interface: z.string().optional(),
      disable_ipv4: z.boolean().optional(),
      disable_ipv6: z.boolean().optional(),
    }),
    reconnect_interval: duration,
    reconnect_timeout: duration,
    tombstone_timeout: duration,
    user_event_size_limit: count,
    query_size_limit: count,
    query_response_size_limit: count,
    disable_coordinates: z.boolean(),
    disable_name_resolution: z.boolean(),
    replay_on_join: z.boolean(),
    enable_syslog: z.boolean(),
    syslog_facility: z.string(),
    retry_max_attempts: count,
    retry_interval: duration,
    enable_compression: z.boolean(),
    statsite_addr: z.string(),
    statsd_addr: z.string(),
    broadcast_timeout: duration,
    validate_node_names: z.boolean(),
    msgpackusenewtimeformat: z.boolean(),
  })
  .partial();

export type SerfFields = z.output<typeof schema>;

export function isSerfField(name: string): boolean {
  return Object.hasOwn(schema.shape, name.toLowerCase());
}

/** @throws UsageError */
export function parseSerfFields(file: string, json: unknown): SerfFields {
  if (typeof json !== "object" || json === null || Array.isArray(json)) {
    throw new UsageError(`${file}: expected a JSON object, as Serf's agent reads it`);
  }
  // Serf ignores the case of field names, and treats null as a missing value.
  const entries = Object.entries(json)
    .filter(([, value]) => value !== null)
    .map(([key, value]) => [key.toLowerCase(), value]);
  const result = schema.safeParse(Object.fromEntries(entries));
  if (result.success) return result.data;
  const { path = [], message = "", code } = result.error.issues[0] ?? {};
  const isOurs = Object.keys(json).every((key) => AGENT_OPTIONS.some((one) => one.key === key));
  const remedy = isOurs
    ? ". This looks like a hearsay configuration file: pass it with --config"
    : "";
  const rule =
    code === "unrecognized_keys" ? `${message}; Serf has no such option${remedy}` : message;
  throw new UsageError(`${file}: ${[...path, rule].join(": ")}`);
}
