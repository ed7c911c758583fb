/**
 * A member's metadata consists of tags, encoded in Serf's format.
 *
 *     ff 82 a2 "dc" a4 "east" a4 "role" a3 "web"    0xFF, then a map of strings
 *     "web"                                         before Serf's protocol 3: only the role
 *
 * Two tags belong to hearsay. `hs` lists the channels that a node reads, and ends with its release
 * number, as in `mt10`. A node of `createNode` puts the mark of its process between them, as in
 * `mt48213_10`. A node without this tag is a plain memberlist or Serf node, and gets only
 * messages that such nodes understand. `hc` holds the name of the cluster, if the cluster has one.
 *
 * If the application's protocols share letters with the node's, these letters follow again after a
 * `+`, as in `emt+e10`. A node of 0.9 reads them as repetitions.
 * @module
 */
import { decodeUtf8, Reader, textMap, Writer } from "../../core/codec/index.ts";
import type { Field } from "../../core/codec/index.ts";
import {
  announcedRelease,
  channelBit,
  IS_FORMING,
  DecodeError,
  HearsayError,
  NO_CHANNELS,
  NO_RELEASE,
  parseChannels,
} from "../../core/kernel/index.ts";
import type { ChannelSet } from "../../core/kernel/index.ts";
import { MAX_META_RECEIVED_BYTES } from "./wire.ts";

/** The tags of a member. */
export type Tags = ReadonlyMap<string, string>;

/**
 * The encoded size in bytes of this node's tags and metadata, excluding the `hs` tag (memberlist's
 * `MetaMaxSize`). Larger metadata is refused with `ERR_META_TOO_LARGE`.
 */
export const MAX_META_BYTES = 512;

/** The key of the tag that lists the channels that a node reads. */
export const CAPABILITY_TAG = "hs";

/** The capability that a node announces while it has not yet found its cluster. */
export const FORMING: ChannelSet = /* @__PURE__ */ channelBit(IS_FORMING);

/**
 * Whether a member will exit soon. A member that announces neither state does not support draining.
 */
export type DrainState = "serving" | "draining";

/**
 * The letter for each drain state, which follows the channels in the capability tag. These letters
 * have no bits in a `ChannelSet`.
 */
export const DRAIN_LETTERS: Readonly<Record<DrainState, string>> = { serving: "F", draining: "G" };

/** Follows the drain letter. A node of 0.9 gives keys of every ring to a member without it. */
export const DECLARES_RINGS_LETTER = "J";

/**
 * Why a member is degraded: it repeatedly loses contact with the other members (`network`), or its
 * event loop is often blocked (`eventLoop`).
 */
export type DegradedReason = "network" | "eventLoop";

/** The last letter of a degraded member's capability tag. */
export const DEGRADED_LETTERS: Readonly<Record<DegradedReason, string>> = {
  network: "H",
  eventLoop: "I",
};

/** The letters that the application's protocols share with the node's own. */
const MOVED_LETTERS = /(?<=\+)[a-z]+/u;

/** The release number at the end of the capability tag. */
const RELEASE_DIGITS = /(?<!\d)\d{1,3}$/u;

/** The five digits that tell the processes of one name apart. */
const PROCESS_MARK = /\d{5}_/u;

/** The key of the tag that names the member's cluster. */
export const CLUSTER_TAG = "hc";

// The limit is an eighth of `MAX_META_BYTES`, because the cluster name shares that space with the
// tags.
/** The length of a cluster name, in bytes of UTF-8. */
export const MAX_CLUSTER_BYTES = 64;

/** The tag under which Serf shows metadata that is a bare role. */
const ROLE_TAG = "role";

/**
 * Serf's `tagMagicByte`. It distinguishes a map of tags from a bare role, because no UTF-8 string
 * starts with this byte.
 */
const TAGS_BYTE = 0xff;

/**
 * The number of tags of a member. It follows from the size of the metadata, because each tag takes
 * at least two bytes.
 */
const MAX_TAGS = MAX_META_RECEIVED_BYTES / 2;

const TAGS: Field<Tags> = textMap(MAX_TAGS, MAX_META_RECEIVED_BYTES);

/**
 * Encodes `tags` as metadata, with the keys in byte order.
 * @throws HearsayError `ERR_META_TOO_LARGE` if the size exceeds `MAX_META_BYTES`
 */
export function encodeTags(tags: Tags): Uint8Array {
  // The tag `hs` does not count, so all tags that fit in Serf fit here. memberlist checks the limit
  // only for its own node.
  const size = 1 + TAGS.sizeOf(new Map([...tags].filter(([key]) => key !== CAPABILITY_TAG)));
  if (size > MAX_META_BYTES) {
    const expected = `tags of at most ${MAX_META_BYTES} bytes encoded`;
    throw new HearsayError("ERR_META_TOO_LARGE", `tags: expected ${expected}, got ${size} bytes`, {
      option: "tags",
      expected,
      received: size,
    });
  }
  const meta = new Uint8Array(1 + TAGS.sizeOf(tags));
  const writer = new Writer(meta);
  writer.uint8(TAGS_BYTE);
  TAGS.write(writer, tags);
  return meta;
}

/**
 * Decodes the tags in `meta`. As in Serf, metadata without the leading 0xFF is the value of the
 * `role` tag.
 * @throws DecodeError for metadata in another format
 */
export function decodeTags(meta: Uint8Array | undefined): Tags {
  if (meta === undefined || meta[0] !== TAGS_BYTE) {
    return new Map([[ROLE_TAG, meta === undefined ? "" : decodeUtf8(meta)]]);
  }
  return TAGS.read(new Reader(meta, 1));
}

/**
 * Returns the channels that a member's metadata announces, or no channels if the metadata has
 * another format.
 */
export function channelsIn(meta: Uint8Array | undefined): ChannelSet {
  const letters = ownTag(meta, CAPABILITY_TAG);
  return letters === undefined ? NO_CHANNELS : parseChannels(letters);
}

/** Returns the letters under which a member runs both its own protocol and the application's. */
export function movedChannelsIn(meta: Uint8Array | undefined): ChannelSet {
  return parseChannels(MOVED_LETTERS.exec(ownTag(meta, CAPABILITY_TAG) ?? "")?.[0] ?? "");
}

/** Returns the channels and the release number in a member's metadata, which it decodes once. */
export function capabilitiesIn(meta: Uint8Array | undefined): {
  channels: ChannelSet;
  release: number;
} {
  const tag = ownTag(meta, CAPABILITY_TAG) ?? "";
  const channels = parseChannels(tag);
  const number = Number(RELEASE_DIGITS.exec(tag)?.[0] ?? NO_RELEASE);
  return { channels, release: announcedRelease(channels, number) };
}

/** Formats a process mark. Two processes get the same mark with a probability of 1 in 100,000. */
export function processMarkOf(hash: number): string {
  return `${String(hash % 100_000).padStart(5, "0")}_`;
}

/** Whether two claims of one member come from different processes, as far as their marks show. */
export function haveDifferentProcesses(one: Uint8Array, other: Uint8Array): boolean {
  const markIn = (meta: Uint8Array): string | undefined =>
    PROCESS_MARK.exec(ownTag(meta, CAPABILITY_TAG) ?? "")?.[0];
  return markIn(one) !== markIn(other);
}

export function drainStateIn(meta: Uint8Array | undefined): DrainState | undefined {
  const letters = ownTag(meta, CAPABILITY_TAG) ?? "";
  if (letters.includes(DRAIN_LETTERS.draining)) return "draining";
  return letters.includes(DRAIN_LETTERS.serving) ? "serving" : undefined;
}

/**
 * Returns the condition that a member declares, or `undefined` if the member does not support
 * degradation. A drain letter implies that support.
 */
export function conditionIn(meta: Uint8Array): DegradedReason | "healthy" | undefined {
  const letters = ownTag(meta, CAPABILITY_TAG) ?? "";
  if (letters.includes(DEGRADED_LETTERS.network)) return "network";
  if (letters.includes(DEGRADED_LETTERS.eventLoop)) return "eventLoop";
  const { serving, draining } = DRAIN_LETTERS;
  return letters.includes(serving) || letters.includes(draining) ? "healthy" : undefined;
}

/** The cluster name in a member's metadata, if there is one. */
export function clusterIn(meta: Uint8Array | undefined): string | undefined {
  return ownTag(meta, CLUSTER_TAG);
}

/**
 * Returns the value of one tag, or `undefined` if the tag is missing or the metadata has another
 * format.
 */
function ownTag(meta: Uint8Array | undefined, key: string): string | undefined {
  if (meta === undefined || meta[0] !== TAGS_BYTE) return undefined;
  try {
    return decodeTags(meta).get(key);
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}

/**
 * Whether a refusal's text comes from `checkCluster`. The wire format has no error code for that
 * refusal.
 */
export function namesTwoClusters(text: string | undefined): boolean {
  return text?.includes('the clusters are "') === true;
}
