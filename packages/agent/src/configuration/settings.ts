/**
 * Parses the options of commands that need no agent, from flags and environment variables.
 * @module
 */
import type { Environment } from "@hearsay/terminal";
import { parseOptions } from "./option-sources.ts";
import type { Flags, Settings } from "./option-sources.ts";
import { DECODE_OPTIONS, DEMO_NODES, DEMO_OPTIONS, KEY_BYTES, KEYGEN_OPTIONS } from "./options.ts";
import { ANY_TEXT, one, choice, ON_OFF, atMostOne, wholeNumber } from "./rules.ts";
import { keyTexts, LABEL } from "./wire-rules.ts";

const DEMO_FIELDS = { nodes: one(wholeNumber(DEMO_NODES), DEMO_NODES.usual) };

const DECODE_FIELDS = {
  file: atMostOne(ANY_TEXT),
  key: keyTexts,
  label: atMostOne(LABEL),
  stream: one(ON_OFF, false),
};

const KEYGEN_FIELDS = { bytes: one(choice(KEY_BYTES), "32") };

export type DemoSettings = Settings<typeof DEMO_FIELDS>;
export type DecodeSettings = Settings<typeof DECODE_FIELDS>;

/** @throws UsageError */
export function demoSettings(flags: Flags, env: Environment): DemoSettings {
  return parseOptions(DEMO_FIELDS, DEMO_OPTIONS, { flags, env });
}

/** @throws UsageError */
export function decodeSettings(flags: Flags, env: Environment): DecodeSettings {
  return parseOptions(DECODE_FIELDS, DECODE_OPTIONS, { flags, env });
}

/** @throws UsageError */
export function keygenSettings(flags: Flags, env: Environment): { readonly bytes: number } {
  return { bytes: Number(parseOptions(KEYGEN_FIELDS, KEYGEN_OPTIONS, { flags, env }).bytes) };
}
