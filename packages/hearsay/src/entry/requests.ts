/**
 * `hearsay/requests`: requests from one member to another, and their answers.
 * @module
 */

/** @tier stable */
import "../cluster/requests/api/protocol-table.ts";
export type { RequestsConfig } from "../cluster/requests/protocol/index.ts";

/** @tier building-block */
export { Requests, resolveRequestsConfig } from "../cluster/requests/protocol/index.ts";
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
} from "../cluster/requests/protocol/index.ts";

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
} from "../cluster/requests/protocol/index.ts";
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
} from "../cluster/requests/protocol/index.ts";
