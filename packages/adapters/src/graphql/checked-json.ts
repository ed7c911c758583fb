/**
 * The default serializer of payloads.
 * @module
 */
import { jsonEncoding, textEncoding } from "hearsay";

const ENCODING = jsonEncoding<unknown>();

/** @throws TypeError for a value that JSON would lose, such as an `Error` or a `Map` */
export function stringifyChecked(payload: unknown): string {
  return textEncoding.decode(ENCODING.encode(payload ?? null));
}
