/**
 * Changes of the whole cluster's keys: queries such as `_serf_install-key`, with
 *
 *     07 · { Key }                                     in the query
 *     08 · { Result, Message, Keys, PrimaryKey }       in each answer
 *
 * @module
 */
import { bool, bytes, list, named, optional, struct, text } from "../../../core/codec/index.ts";
import type { Field } from "../../../core/codec/index.ts";
import { decodeTyped, encodeTyped, SERF_TYPE } from "./wire.ts";

/** The answer of one member to a change of keys, or to the query for its keys. */
export interface KeyAnswer {
  readonly result: boolean;
  /** Why it has failed. */
  readonly message: string;
  /** In base64; only in answers to the query for keys. */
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
