/**
 * Options of requests between members.
 * @module
 */
import { checkInteger, withDefaults } from "../kernel/index.ts";

/** Limits of requests between members. */
export interface RequestsConfig {
  /** Running requests of this node. More are refused with `ERR_QUEUE_FULL`. @default 65536 */
  readonly maxRequests: number;
  /**
   * Requests of others that this node handles at the same time. More are refused
   * (`tooManyHandled`), and fail with `ERR_QUEUE_FULL` at the sender. @default 16384
   */
  readonly maxHandled: number;
  /**
   * Bytes of requests and answers that wait for links. More are refused with `ERR_QUEUE_FULL`.
   * @default 64 MiB
   */
  readonly maxWaitingBytes: number;
  /**
   * Members to which this node keeps a link for its own requests. Beyond it, a link without
   * requests is closed; otherwise the request fails with `ERR_QUEUE_FULL`. @default 192
   */
  readonly maxMembers: number;
}

const DEFAULTS: RequestsConfig = {
  maxRequests: 65_536,
  maxHandled: 16_384,
  maxWaitingBytes: 64 << 20,
  maxMembers: 192,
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
