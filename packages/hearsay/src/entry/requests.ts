/**
 * `hearsay/requests`: requests from one member to another, and their answers.
 * @module
 */

/** @tier stable */
export type { RequestsConfig } from "../protocols/messages/requests/index.ts";

/** @tier building-block */
export { Requests, resolveRequestsConfig } from "../protocols/messages/requests/index.ts";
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
} from "../protocols/messages/requests/index.ts";

/** @tier internal */
export {
  MAX_HANDLER_BYTES,
  MAX_REQUEST_BYTES,
  MAX_REQUEST_KEY_BYTES,
  MAX_WORDS_BYTES,
  REQUESTS_CHANNEL,
} from "../protocols/messages/requests/index.ts";
export type {
  AnswerEnd,
  AnswerMessage,
  AnswerPart,
  CancelMessage,
  MoreMessage,
  RefusalMessage,
  RequestMessage,
  RequestsMessage,
} from "../protocols/messages/requests/index.ts";
