/**
 * Typed metadata: a value of the application's own type about each node, for all to see.
 *
 * It travels as the text of one tag, beside the tags and within the same 512 bytes, so that Serf's
 * agents show it and pass it on. Text that does not decode counts as no metadata, so that a member
 * with a newer format causes no exception here.
 * @module
 */
import { describeThrown, HearsayError, optionError } from "../../core/kernel/index.ts";
import { jsonText } from "../../runtime/encoding/topic-encoding.ts";

/** Functions that convert metadata to a string and back. The default is JSON. */
export interface MetadataCodec<Metadata> {
  /**
   * Converts metadata to a string. Keep the string short, because tags and metadata share 512
   * bytes.
   */
  encode(value: Metadata): string;
  /** Parses metadata. It may throw or return `undefined` if the string is invalid. */
  decode(text: string): Metadata | undefined;
}

/** The tag that carries the text. */
export const METADATA_TAG = "md";

/** A JSON codec that does not validate the parsed values. */
export function jsonCodec<Metadata>(): MetadataCodec<Metadata> {
  return {
    encode: metadataJson,
    decode: (text) => JSON.parse(text) as Metadata,
  };
}

function metadataJson(value: unknown): string {
  try {
    return jsonText(value);
  } catch (cause) {
    const message = `metadata: ${describeThrown(cause).message}`;
    throw new HearsayError("ERR_OPTION", message, { option: "metadata", cause });
  }
}

/**
 * Encodes the caller's `value`.
 * @throws HearsayError `ERR_OPTION` when the codec does not give text
 */
export function encodeMetadata<Metadata>(codec: MetadataCodec<Metadata>, value: Metadata): string {
  const text: unknown = codec.encode(value);
  if (typeof text !== "string")
    throw optionError("metadata", "a value that its codec encodes", text);
  return text;
}

/** The value in a member's tags; `undefined` when there is none, or none that the codec understands. */
export function decodeMetadata<Metadata>(
  codec: MetadataCodec<Metadata>,
  tags: ReadonlyMap<string, string>,
): Metadata | undefined {
  const text = tags.get(METADATA_TAG);
  if (text === undefined) return undefined;
  try {
    return codec.decode(text);
  } catch {
    return undefined;
  }
}
