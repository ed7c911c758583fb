/**
 * Validates keys and values. The checks run on the calling node before anything is sent, so an
 * invalid argument causes the same error in every method and with every backend.
 * @module
 */
import { utf8Size } from "../../../core/codec/index.ts";
import { HearsayError, optionError } from "../../../core/kernel/index.ts";
import type { CrdtLimits } from "../../crdt/index.ts";

/** UTF-8 cannot encode half of a surrogate pair, so other nodes would get a different key. */
const LONE_SURROGATE = /\p{Surrogate}/u;

/** @throws HearsayError `ERR_OPTION` */
export function checkText(option: string, text: unknown): void {
  if (typeof text !== "string") throw optionError(option, "text", text);
}

/** @throws HearsayError `ERR_OPTION` */
export function checkMapKey(key: string, { maxKeyBytes }: CrdtLimits): void {
  checkText("key", key);
  if (LONE_SURROGATE.test(key)) throw optionError("key", "a well-formed string", key);
  // A UTF-16 code unit takes at most three bytes.
  if (3 * key.length > maxKeyBytes && utf8Size(key) > maxKeyBytes) {
    throw optionError("key", `a string of at most ${maxKeyBytes} bytes`, key);
  }
}

/** @throws HearsayError `ERR_MESSAGE_TOO_LARGE` */
export function checkMapValue({ length }: Uint8Array, { maxValueBytes }: CrdtLimits): void {
  if (length <= maxValueBytes) return;
  const option = "limits.maxValueBytes";
  const message = `${option}: expected a value of at most ${maxValueBytes} bytes, got ${length}. Write a smaller value, or raise maps.${option}`;
  throw new HearsayError("ERR_MESSAGE_TOO_LARGE", message, { option, received: length });
}
