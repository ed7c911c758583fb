/**
 * `hearsay/requests`: requests from one member to another, and their answers.
 * @module
 */

import "../cluster/requests/api/protocol-table.ts";

export { Requests } from "../cluster/requests/protocol/index.ts";
export type {
  EncodedValue,
  KeyPreference,
  RequestCommand,
  RequestFailed,
  RequestRoute,
  RequestsCommand,
  RequestsOptions,
} from "../cluster/requests/protocol/index.ts";
