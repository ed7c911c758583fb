/**
 * Checks the arguments of a keyed store. A codec is no such check, because it trusts the types of
 * the values that it writes.
 * @module
 */
import { bytes, utf8Size } from "../../../../hearsay/src/core/codec/index.ts";
import type { Field } from "../../../../hearsay/src/core/codec/index.ts";
import type { HearsayError } from "../../../../hearsay/src/core/kernel/index.ts";
import { isBytes, optionError } from "../../../../hearsay/src/core/kernel/index.ts";
import type { ValueField } from "../../../../hearsay/src/gossip/crdt/index.ts";
import { MAX_KEY_BYTES, MAX_ORIGIN_BYTES, MAX_SITES } from "./entry.ts";
import type { Entry } from "./entry.ts";

/** A change of a keyed store. */
export type KeyedMutation<V> =
  | { readonly type: "set"; readonly key: string; readonly value: V }
  | { readonly type: "delete"; readonly key: string }
  | { readonly type: "apply" | "discard"; readonly entry: Entry<V> };

/** Resolves the option `value`. @throws HearsayError `ERR_OPTION` */
export function valueField<V>(
  given: Field<V> | ValueField<V> | undefined,
  maxBytes: number,
): Field<V> {
  const value = given ?? (bytes as ValueField<unknown> as ValueField<V>);
  const field = typeof value === "function" ? value(maxBytes) : value;
  if ([field?.read, field?.write, field?.sizeOf].every((one) => typeof one === "function"))
    return field;
  throw optionError("value", 'a field type, such as text from "hearsay/codec"', given);
}

/** Whether a codec has made bytes of something else, at any depth, as it does of a string. */
export function hasForgedBytes(given: unknown, copy: unknown): boolean {
  if (isBytes(copy)) return !ArrayBuffer.isView(given) || given.byteLength !== copy.length;
  if (typeof copy !== "object" || copy === null) return false;
  return Object.entries(copy).some(([name, part]) => {
    const givenPart = (given as Record<string, unknown> | undefined)?.[name];
    return givenPart !== undefined && hasForgedBytes(givenPart, part);
  });
}

export function valueError(name: string, given: unknown): HearsayError {
  const remedy = "The store's option value sets the type, which is Uint8Array by default";
  return optionError(name, "a value that the store's codec accepts", given, remedy);
}

/** @throws HearsayError `ERR_OPTION` */
export function checkMutation<V>(given: unknown): KeyedMutation<V> {
  const mutation = given as KeyedMutation<V>;
  if (["set", "delete", "apply", "discard"].includes(mutation?.type)) return mutation;
  const expected = 'an object whose type is "set", "delete", "apply" or "discard"';
  throw optionError("mutation", expected, mutation?.type ?? given, "Or call the store's methods");
}

/** Checks everything but the type of the value. @throws HearsayError `ERR_OPTION` */
export function checkEntry(entry: Entry<unknown>): void {
  if (typeof entry !== "object" || entry === null)
    throw optionError("entry", "an entry of a KeyedStore", entry);
  const { key, stamp, origin, value, certificate } = entry;
  checkKey("entry.key", key);
  checkStamp("entry.stamp", stamp, 1);
  checkName("entry.origin", origin);
  if (certificate === undefined) {
    if (value !== undefined) return;
    throw optionError("entry.value", "a value, because the entry is no deletion", value);
  }
  if (typeof certificate !== "object" || certificate === null)
    throw optionError("entry.certificate", "an object or undefined", certificate);
  if (value !== undefined)
    throw optionError("entry.value", "undefined, because the entry is a deletion", value);
  const { activation, by, sites } = certificate;
  checkStamp("entry.certificate.activation", activation, stamp);
  checkName("entry.certificate.by", by);
  if (!Array.isArray(sites) || sites.length > MAX_SITES)
    throw optionError("entry.certificate.sites", `an array of at most ${MAX_SITES} names`, sites);
  for (const site of sites) checkName("entry.certificate.sites", site);
}

/** @throws HearsayError `ERR_OPTION` */
export function checkKey(name: string, key: unknown): void {
  if (typeof key !== "string" || utf8Size(key) > MAX_KEY_BYTES)
    throw optionError(name, `a string of at most ${MAX_KEY_BYTES} bytes`, key);
}

/** @throws HearsayError `ERR_OPTION` */
export function checkName(name: string, given: unknown): void {
  if (typeof given !== "string" || given === "" || utf8Size(given) > MAX_ORIGIN_BYTES)
    throw optionError(name, `a name of 1..${MAX_ORIGIN_BYTES} bytes`, given);
}

function checkStamp(name: string, stamp: number, least: number): void {
  if (!Number.isSafeInteger(stamp) || stamp < least)
    throw optionError(name, `a whole number of at least ${least}`, stamp);
}
