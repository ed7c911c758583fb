/**
 * Typed metadata: a value of an application-defined type that describes a node and that all members
 * can read.
 *
 * The value is sent as the string value of one tag, and shares the limit of 512 bytes with the
 * other tags, so that Serf agents display and forward it. A string that cannot be decoded counts as
 * no metadata, so that a member with a newer format causes no exception on this node.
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

/** The key of the tag that carries the encoded metadata. */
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
 * @throws HearsayError `ERR_OPTION` if the codec does not return a string
 */
export function encodeMetadata<Metadata>(codec: MetadataCodec<Metadata>, value: Metadata): string {
  const text: unknown = codec.encode(value);
  if (typeof text !== "string")
    throw optionError("metadata", "a value that its codec encodes", text);
  return text;
}

/**
 * Decodes the metadata in a member's tags. Returns `undefined` if there is no metadata, or if the
 * codec cannot decode it.
 */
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
