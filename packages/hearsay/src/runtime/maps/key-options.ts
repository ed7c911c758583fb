/**
 * Options that choose some keys of a map, or some elements of a set.
 * @module
 */
import { checkNames, optionError } from "../../kernel/index.ts";
import { checkWriteOptions } from "./write-options.ts";
import type { CheckedWriteOptions, WriteOptions } from "./write-options.ts";

/** Chooses keys of a map, or elements of a set. */
export interface KeyOptions {
  /** Only those that begin with this text. The call still looks at every key. @default all */
  readonly prefix?: string;
}

/** Options of `clear`. `timeoutMs` holds for each deletion. */
export interface ClearOptions extends KeyOptions, WriteOptions {}

const KEY_OPTIONS: Readonly<Record<keyof KeyOptions, true>> = { prefix: true };
const CLEAR_OPTIONS: Readonly<Record<keyof ClearOptions, true>> = {
  prefix: true,
  copies: true,
  timeoutMs: true,
  signal: true,
};

/** Returns the prefix. @throws HearsayError `ERR_OPTION` */
export function checkKeyOptions(options: KeyOptions): string {
  checkObject(options);
  checkNames(options, KEY_OPTIONS, "options");
  const { prefix = "" } = options;
  if (typeof prefix !== "string") throw optionError("prefix", "text", prefix);
  return prefix;
}

/** @throws HearsayError `ERR_OPTION` */
export function checkClearOptions(options: ClearOptions): [prefix: string, CheckedWriteOptions] {
  checkObject(options);
  checkNames(options, CLEAR_OPTIONS, "options");
  const { prefix, ...others } = options;
  // A prefix that a program has forgotten to fill must not delete everything.
  if ("prefix" in options && typeof prefix !== "string")
    throw optionError("prefix", "text", prefix);
  return [checkKeyOptions({ prefix: prefix ?? "" }), checkWriteOptions(others)];
}

function checkObject(options: unknown): void {
  if (typeof options === "object" && options !== null) return;
  throw optionError("options", 'an object, such as { prefix: "user:" }', options);
}
