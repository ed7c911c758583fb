/**
 * Options of requests between members.
 * @module
 */
import { checkInteger, withDefaults } from "../kernel/index.ts";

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

const DEFAULTS: RequestsConfig = {
  // Bounds on memory and sockets that ordinary load does not reach.
  maxRequests: 65_536,
  maxHandled: 16_384,
  maxWaitingBytes: 64 << 20,
  maxMembers: 512,
};

/**
 * Fills defaults and checks every rule.
 * @throws HearsayError `ERR_OPTION`
 */
export function resolveRequestsConfig(partial: Partial<RequestsConfig> = {}): RequestsConfig {
  const config = withDefaults(DEFAULTS, partial);
  checkInteger("requests.maxRequests", config.maxRequests, 1, 1 << 20);
  checkInteger("requests.maxHandled", config.maxHandled, 1, 1 << 20);
  checkInteger("requests.maxWaitingBytes", config.maxWaitingBytes, 1 << 20, 1 << 30);
  checkInteger("requests.maxMembers", config.maxMembers, 1, 65_536);
  return config;
}
