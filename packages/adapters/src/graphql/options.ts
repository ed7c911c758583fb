/**
 * The options that the GraphQL adapters share, and their validation.
 * @module
 */
import { HearsayError } from "hearsay";
import type { OptionRow } from "hearsay/internal";
import { topicKeyOption } from "../node/option-rows.ts";

/** The options that both GraphQL adapters have. */
export interface TriggerOptions {
  /**
   * Instances with the same key share their events. If several applications share a cluster, give
   * each application its own key. A key has up to 64 letters, digits and the characters `_.:/-`.
   * @default "graphql"
   */
  readonly key?: string;
}

/** @internal */
export const TRIGGER_KEY: OptionRow<string> = topicKeyOption("graphql");

export function refusedArgument(option: string, expected: string, received: unknown): HearsayError {
  const shown = typeof received === "object" ? typeof received : String(received);
  const message = `${option}: expected ${expected}, got ${received === null ? null : shown}`;
  return new HearsayError("ERR_OPTION", message, { option, expected, received });
}
