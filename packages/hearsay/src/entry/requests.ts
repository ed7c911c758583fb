/**
 * `hearsay/requests`: requests from one member to another, and their answers.
 * @module
 */

/** @tier stable */
export type { RequestsConfig } from "../requests/index.ts";

/** @tier building-block */
export { Requests, resolveRequestsConfig } from "../requests/index.ts";
export type {
  EncodedValue,
  KeyLine,
  RequestCommand,
  RequestFailed,
  RequestPart,
  RequestReceived,
  RequestRoute,
  RequestsCommand,
  RequestsEvent,
  RequestsOptions,
} from "../requests/index.ts";

/** @tier internal */
export {
  MAX_HANDLER_BYTES,
  MAX_REQUEST_BYTES,
  MAX_REQUEST_KEY_BYTES,
  MAX_WORDS_BYTES,
  REQUESTS_CHANNEL,
} from "../requests/index.ts";
export type {
  AnswerEnd,
  AnswerMessage,
  AnswerPart,
  CancelMessage,
  MoreMessage,
  RefusalMessage,
  RequestMessage,
  RequestsMessage,
} from "../requests/index.ts";
