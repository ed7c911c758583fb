/**
 * Options of requests between members.
 * @module
 */
import { checkNames, option, optionTable } from "../../../core/kernel/index.ts";
import type { OptionTable } from "../../../core/kernel/index.ts";

/** Limits of requests between members. */
export interface RequestsConfig {
  /**
   * The maximum number of requests in flight from this node to one member. The limit for all
   * members together is eight times as high. Further requests reject with `ERR_QUEUE_FULL`.
   * @default 65536
   */
  readonly maxRequests: number;
  /**
   * The maximum number of concurrent requests for one handler on this node. The limit for all
   * handlers together is eight times as high. Further requests are counted as `tooManyHandled`, and
   * reject with `ERR_QUEUE_FULL` on the sender.
   * @default 16384
   */
  readonly maxHandled: number;
  /**
   * Bytes of unacknowledged requests and responses that may be queued for one member. At the limit,
   * further requests reject with `ERR_QUEUE_FULL` until half of those bytes have been delivered.
   * @default 64 MiB
   */
  readonly maxWaitingBytes: number;
  /**
   * The maximum number of connections that this node opens for requests, channels and writes. With
   * more members, connections are rotated, which adds latency but loses nothing.
   * @default 512
   */
  readonly maxMembers: number;
}

/**
 * A node's total limit is this multiple of the limit for one member or handler. Seven members or
 * handlers can therefore hang without blocking the others.
 */
export const SHARES = 8;

export const REQUESTS_OPTIONS: OptionTable<RequestsConfig> = optionTable<RequestsConfig>(
  {
    maxRequests: option.integer(1, 1 << 20, 65_536),
    maxHandled: option.integer(1, 1 << 20, 16_384),
    maxWaitingBytes: option.integer(1 << 20, 1 << 30, 64 << 20),
    maxMembers: option.integer(1, 65_536, 512),
  },
  { group: "requests", isQualified: true },
);

/**
 * Fills in the defaults and validates all options.
 * @throws HearsayError `ERR_OPTION`
 */
export function resolveRequestsConfig(partial: Partial<RequestsConfig> = {}): RequestsConfig {
  // Check the names separately, because the error for an unknown name has no prefix, unlike the
  // error for an invalid value.
  checkNames(partial, REQUESTS_OPTIONS.rows);
  return REQUESTS_OPTIONS.resolve(partial);
}
