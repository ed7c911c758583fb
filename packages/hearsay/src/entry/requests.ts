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
  /** @deprecated Internal. */
  MAX_HANDLER_BYTES,
  /** @deprecated Internal. */
  MAX_REQUEST_BYTES,
  /** @deprecated Internal. */
  MAX_REQUEST_KEY_BYTES,
  /** @deprecated Internal. */
  MAX_WORDS_BYTES,
  /** @deprecated Internal. */
  REQUESTS_CHANNEL,
} from "../protocols/messages/requests/index.ts";
export type {
  /** @deprecated Internal. */
  AnswerEnd,
  /** @deprecated Internal. */
  AnswerMessage,
  /** @deprecated Internal. */
  AnswerPart,
  /** @deprecated Internal. */
  CancelMessage,
  /** @deprecated Internal. */
  MoreMessage,
  /** @deprecated Internal. */
  RefusalMessage,
  /** @deprecated Internal. */
  RequestMessage,
  /** @deprecated Internal. */
  RequestsMessage,
} from "../protocols/messages/requests/index.ts";
