/**
 * The payloads of the queries that change the encryption keys of the whole cluster, such as
 * `_serf_install-key`.
 *
 *     07 · { Key }                                     in the query
 *     08 · { Result, Message, Keys, PrimaryKey }       in each response
 *
 * @module
 */
import { bool, bytes, list, named, optional, struct, text } from "../../../core/codec/index.ts";
import type { Field } from "../../../core/codec/index.ts";
import { decodeTyped, encodeTyped, SERF_TYPE } from "./wire.ts";

/** One member's response to a request to change or list the keys. */
export interface KeyAnswer {
  readonly result: boolean;
  /** The error message, if the request has failed. */
  readonly message: string;
  /**
   * The member's keys in base64. They are present only in responses to a request to list the keys.
   */
  readonly keys: readonly string[] | undefined;
  readonly primaryKey: string;
}

interface KeyRequest {
  readonly key: Uint8Array | undefined;
}

const KEY_REQUEST: Field<KeyRequest> = struct<KeyRequest>({ key: named("Key", bytes(1024)) });

const KEY_ANSWER: Field<KeyAnswer> = struct<KeyAnswer>({
  result: named("Result", bool()),
  message: named("Message", text(1024)),
  keys: named("Keys", optional(list(text(64), 1024))),
  primaryKey: named("PrimaryKey", text(64)),
});

export function encodeKeyRequest(key: Uint8Array): Uint8Array {
  return encodeTyped(SERF_TYPE.keyRequest, KEY_REQUEST, { key });
}

/** @returns `undefined` if the bytes are not a key request */
export function decodeKeyRequest(payload: Uint8Array): Uint8Array | undefined {
  return decodeTyped(SERF_TYPE.keyRequest, KEY_REQUEST, payload)?.key;
}

export function encodeKeyAnswer(answer: KeyAnswer): Uint8Array {
  return encodeTyped(SERF_TYPE.keyAnswer, KEY_ANSWER, answer);
}

/** @returns `undefined` if the bytes are not an answer to a key request */
export function decodeKeyAnswer(payload: Uint8Array): KeyAnswer | undefined {
  return decodeTyped(SERF_TYPE.keyAnswer, KEY_ANSWER, payload);
}
