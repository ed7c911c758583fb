/**
 * Type guards for answers about keys.
 * @module
 */
import type { KeysJson } from "../http/key-routes.ts";
import { boolean, list, number, object, text } from "./type-guards.ts";

export const isKeys = object<KeysJson>({
  keys: list(object({ fingerprint: text, bytes: number, primary: boolean })),
});
