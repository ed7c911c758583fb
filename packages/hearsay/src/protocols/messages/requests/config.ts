/**
 * Options of requests between members.
 * @module
 */
import { checkNames, option, optionTable } from "../../../core/kernel/index.ts";
import type { OptionTable } from "../../../core/kernel/index.ts";

/** Limits of requests between members. */
export interface RequestsConfig {
  /**
   * Running requests of this node to one member; to all members together, eight times as many. More are refused with
   * `ERR_QUEUE_FULL`. @default 65536
   */
  readonly maxRequests: number;
  /**
   * Requests that one handler of this node has at the same time; all handlers together, eight times as many. More are refused
   * (`tooManyHandled`), and fail with `ERR_QUEUE_FULL` at the sender. @default 16384
   */
  readonly maxHandled: number;
  /**
   * Bytes of requests and answers for one member that it has not acknowledged. More are refused with `ERR_QUEUE_FULL`, until half of
   * them have arrived. @default 64 MiB
   */
  readonly maxWaitingBytes: number;
  /**
   * Links that this node opens for requests, channels and writes. Beyond it, members take turns: that costs time, and loses nothing.
   * @default 512
   */
  readonly maxMembers: number;
}

/**
 * A node's total limit is so many times that for one member or handler. Seven can hang without
 * blocking the others.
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
 * Fills defaults and checks every rule.
 * @throws HearsayError `ERR_OPTION`
 */
export function resolveRequestsConfig(partial: Partial<RequestsConfig> = {}): RequestsConfig {
  // The error for an unknown name has no prefix, unlike that for an invalid value.
  checkNames(partial, REQUESTS_OPTIONS.rows);
  return REQUESTS_OPTIONS.resolve(partial);
}
