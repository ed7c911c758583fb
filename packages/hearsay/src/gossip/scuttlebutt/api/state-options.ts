/**
 * The options of `node.state`.
 * @module
 */
import { optionError } from "../../../core/kernel/index.ts";
import { resolveStateConfig } from "../protocol/index.ts";
import type { StateConfig } from "../protocol/index.ts";
import type { TopicEncoding } from "../../../runtime/encoding/topic-encoding.ts";

/** Options of the per-member state (`node.state`). */
export interface StateOptions extends Partial<StateConfig> {
  /**
   * Functions that convert a value to bytes and back. Use the same encoding on every node.
   * @default JSON
   */
  readonly encoding?: TopicEncoding<unknown>;
}

/**
 * Returns the options without `encoding`, which leaves the protocol's configuration as plain data.
 */
export function configOf(options: StateOptions): Partial<StateConfig> {
  const config: { encoding?: unknown } & Partial<StateConfig> = { ...options };
  delete config.encoding;
  return config;
}

/**
 * Validates the options that can be checked before a node is created.
 * @throws HearsayError `ERR_OPTION`
 */
export function checkStateOptions(state: StateOptions | false): StateOptions | undefined {
  if (state === false) return undefined;
  if (typeof state !== "object" || state === null) {
    throw optionError("state", "an object, or false for none", state);
  }
  const { encoding, ...config } = state;
  resolveStateConfig(config);
  if (encoding === undefined) return state;
  if (typeof encoding?.encode !== "function" || typeof encoding.decode !== "function") {
    throw optionError("state.encoding", "an object with functions encode and decode", encoding);
  }
  return state;
}
