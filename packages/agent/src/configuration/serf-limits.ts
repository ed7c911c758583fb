/**
 * Converts the sizes and durations in Serf's configuration to node options. Serf accepts almost any
 * number, but the node's options have ranges, so a value outside its range is clamped and reported
 * in a notice.
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import type { NodeOptions } from "hearsay";
import type { SerfFields } from "./serf-fields.ts";

const HOUR_MS = 3_600_000;
/**
 * The upper bound is Serf's UserEventSizeLimit. All other bounds here come from the node's options.
 */
const BYTES = [64, 9216, "bytes"] as const;
const A_YEAR = [0, 365 * 24 * HOUR_MS, "ms"] as const;

const RANGES = {
  user_event_size_limit: BYTES,
  query_size_limit: BYTES,
  query_response_size_limit: BYTES,
  reconnect_interval: [10, 24 * HOUR_MS, "ms"],
  reconnect_timeout: A_YEAR,
  tombstone_timeout: A_YEAR,
  broadcast_timeout: [0, HOUR_MS, "ms"],
} as const;

/** Serf's default size limit for queries and for their responses. */
const DEFAULT_QUERY_BYTES = 1024;

/** How long Serf lists failed members, and members that have left, by default. */
const DEFAULT_REAP_MS = 24 * HOUR_MS;

export interface SerfLimits {
  readonly node: Pick<NodeOptions, "serf" | "membership">;
  readonly notices: readonly string[];
  readonly differences: readonly string[];
}

/** @throws UsageError */
export function limitsOf(given: SerfFields, place: (field: string) => string): SerfLimits {
  const eventBytes = given.user_event_size_limit ?? 0;
  if (eventBytes > BYTES[1]) {
    const field = "user_event_size_limit";
    const rule = `at most ${BYTES[1]}, as Serf does`;
    throw new UsageError(`${place(field)}: ${field}: expected ${rule}, got ${eventBytes}`);
  }
  const fields = { ...given };
  const notices: string[] = [];
  for (const field of Object.keys(RANGES) as (keyof typeof RANGES)[]) {
    const [min, max, unit] = RANGES[field];
    const value = given[field];
    if (!value || (value >= min && value <= max)) continue;
    fields[field] = value < min ? min : max;
    const bound = value < min ? "supported minimum" : "supported maximum";
    notices.push(
      `${field} of ${place(field)} is changed to ${fields[field]} ${unit}, the ${bound}`,
    );
  }
  const { query_size_limit: asked = DEFAULT_QUERY_BYTES } = fields;
  const { query_response_size_limit: answered = DEFAULT_QUERY_BYTES } = fields;
  const queryBytes = Math.max(asked, answered);
  const shared = `Queries and their responses share one limit of ${queryBytes} bytes; Serf has a separate limit for each.`;
  return {
    node: nodeOf(fields, queryBytes),
    notices,
    differences: asked === answered ? [] : [shared],
  };
}

function nodeOf(fields: SerfFields, queryBytes: number): SerfLimits["node"] {
  const { user_event_size_limit: maxEventBytes } = fields;
  const { reconnect_interval, reconnect_timeout, tombstone_timeout, broadcast_timeout } = fields;
  // The node must keep dead and left members for the longer of Serf's two timeouts.
  const goneMs = Math.max(
    reconnect_timeout || DEFAULT_REAP_MS,
    tombstone_timeout || DEFAULT_REAP_MS,
  );
  const reaps = Boolean(reconnect_timeout || tombstone_timeout);
  return {
    serf: {
      ...(reaps && {
        reapDeadMs: reconnect_timeout || DEFAULT_REAP_MS,
        reapLeftMs: tombstone_timeout || DEFAULT_REAP_MS,
      }),
      ...(maxEventBytes && { maxEventBytes }),
      ...(queryBytes !== DEFAULT_QUERY_BYTES && { maxQueryBytes: queryBytes }),
    },
    membership: {
      ...(reconnect_interval && { reconnectIntervalMs: reconnect_interval }),
      ...(reconnect_timeout && { reconnectTimeoutMs: reconnect_timeout }),
      ...(reaps && { goneMs }),
      ...(broadcast_timeout && {
        leaveTimeoutMs: broadcast_timeout,
        updateTimeoutMs: broadcast_timeout,
      }),
    },
  };
}
