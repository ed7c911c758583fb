/**
 * Serializes plain data as one line of JSON, with tags for the values that JSON cannot represent.
 *
 *     undefined                       {"$":"undefined"}
 *     Infinity, -Infinity, NaN, -0    {"$":"Infinity"} …
 *     Uint8Array                      {"$bytes":"AQI="}
 *     Map, Set                        {"$map":[[k,v]]}, {"$set":[v]}
 *     { $key: 1 }                     {"$object":[["$key",1]]}
 *
 * Fields that are `undefined` are omitted. A class instance is written as a plain object with the
 * same fields.
 * @see core/kernel/saved.ts
 * @module
 */
import { decodeBase64, encodeBase64 } from "../codec/index.ts";
import { isBytes } from "../kernel/index.ts";
import type { Saved } from "../kernel/index.ts";

type Fields = Readonly<Record<string, unknown>>;
type BytesFilter = (bytes: Uint8Array) => Uint8Array;

/** Serializes plain data as one line of JSON, without a trailing newline. */
export function writePlain(value: Saved): string {
  return writeFiltered(value, (bytes) => bytes);
}

/** Like `writePlain`, but passes every byte array through `filter`. */
export function writeFiltered(value: Saved, filter: BytesFilter): string {
  return JSON.stringify(toJson(value, filter));
}

/**
 * Parses a string that `writePlain` has produced.
 * @throws SyntaxError if the string is not in that format
 */
export function readPlain(text: string): Saved {
  return fromJson(JSON.parse(text));
}

function toJson(value: Saved, filter: BytesFilter): unknown {
  switch (typeof value) {
    case "number":
      return Number.isFinite(value) && !Object.is(value, -0) ? value : { $: numberName(value) };
    case "undefined":
      return { $: "undefined" };
    case "object":
      return value === null ? null : objectToJson(value, filter);
    default:
      return value;
  }
}

function objectToJson(value: object, filter: BytesFilter): unknown {
  const convert = (inner: Saved): unknown => toJson(inner, filter);
  if (Array.isArray(value)) return value.map(convert);
  if (isBytes(value)) return { $bytes: encodeBase64(filter(value)) };
  if (value instanceof Map) return { $map: Array.from(value, (pair) => pair.map(convert)) };
  if (value instanceof Set) return { $set: Array.from(value, convert) };
  const fields = Object.entries(value).filter(([, field]) => field !== undefined);
  if (fields.some(([key]) => key.startsWith("$"))) {
    return { $object: fields.map(([key, field]) => [key, convert(field)]) };
  }
  return Object.fromEntries(fields.map(([key, field]) => [key, convert(field)]));
}

function numberName(value: number): string {
  return value === 0 ? "-0" : String(value);
}

function fromJson(json: unknown): Saved {
  if (typeof json !== "object" || json === null) return json;
  if (Array.isArray(json)) return json.map(fromJson);
  const [tag] = Object.keys(json);
  if (tag?.startsWith("$") === true) return tagged(tag, (json as Fields)[tag]);
  return Object.fromEntries(Object.entries(json).map(([key, field]) => [key, fromJson(field)]));
}

function tagged(tag: string, held: unknown): Saved {
  switch (tag) {
    case "$":
      return held === "undefined" ? undefined : Number(held);
    case "$bytes": {
      const bytes = typeof held === "string" ? decodeBase64(held) : undefined;
      if (bytes !== undefined) return bytes;
      break;
    }
    case "$map":
      return new Map(pairs(held));
    case "$set":
      return new Set(list(held).map(fromJson));
    case "$object":
      return Object.fromEntries(pairs(held) as [string, Saved][]);
    default:
  }
  throw new SyntaxError(`${tag} is not a tag of plain data, or has a value of the wrong type`);
}

function pairs(held: unknown): [Saved, Saved][] {
  return list(held).map((pair) => {
    const [key, value] = list(pair);
    return [fromJson(key), fromJson(value)];
  });
}

function list(held: unknown): readonly unknown[] {
  if (Array.isArray(held)) return held;
  throw new SyntaxError("expected a list of plain data");
}
