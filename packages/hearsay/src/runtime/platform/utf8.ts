/**
 * The runtime's native UTF-8 encoder and decoder.
 * @module
 */
import util from "node:util";
import type { NativeUtf8 } from "../../core/codec/index.ts";

/**
 * The classes come from `node:util`, because test environments such as jsdom remove the globals.
 */
export function nativeUtf8(): NativeUtf8 {
  const { TextDecoder, TextEncoder } = util;
  const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
  return { encoder: new TextEncoder(), decoder };
}
