/**
 * Requests from one member to another, and their answers.
 * @module
 */
export { resolveRequestsConfig } from "./config.ts";
export type { RequestsConfig } from "./config.ts";
export type {
  KeyPreference,
  RequestCommand,
  RequestFailed,
  RequestReceived,
  RequestRoute,
  RequestsCommand,
  RequestsEvent,
} from "./events.ts";
export { Requests } from "./requests.ts";
export type { RequestsOptions } from "./requests.ts";
export { MAX_HANDLER_BYTES, MAX_REQUEST_KEY_BYTES } from "./wire.ts";
export type { EncodedValue } from "./wire.ts";
export { UPDATE_REQUESTS } from "./reserved-names.ts";
export { LARGE_VALUE_BYTES } from "./flows.ts";
