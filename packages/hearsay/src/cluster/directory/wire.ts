/**
 * The messages of the directory. They travel in sessions, each as `08 6d kind [fields]`, and share
 * their channel id with direct messages to members.
 *
 *     changes ──▶ down the tree   the keys that one member has opened and closed
 *     ◀── echo                    the subtree has the changes; lists its members with such a key
 *     check ──▶                   the checksum of all rows
 *     ◀── versions ──▶            all versions if checksums differ, or those the receiver may lack
 *     want ──▶  ◀── rows          a request for rows, and its answer
 *
 * A key consists of the first letter of its kind, followed by a name.
 * @module
 */
import { bool, channelMessage, int, list, record, text, uint32 } from "../../core/codec/index.ts";
import { MAX_NAME_BYTES, registeredChannel } from "../../core/kernel/index.ts";
import type {
  DirectoryEffects,
  Instant,
  MessageType,
  Rng,
  PathQueries,
  RouteEffects,
} from "../../core/kernel/index.ts";
import { EVERY_ZONE } from "../../core/multicast/index.ts";

/**
 * The number of keys of one member, which are its topics and stores. A message with more is invalid
 * (`tooMany`). The limit is far above real use.
 */
const MAX_MEMBER_KEYS: number = 1 << 21;
/**
 * The maximum number of members in one message of the directory. A message with more is invalid
 * (`tooMany`). The limit is far above any real cluster.
 */
const MAX_LISTED_MEMBERS: number = 1 << 16;
/**
 * The maximum size, in bytes, of a key of the directory. Longer ones are invalid (`tooLarge`). The
 * limit is twice the longest name of a topic.
 */
const MAX_DIRECTORY_KEY_BYTES = 256;

/** A version of one member's keys. Versions increase, even across restarts. */
export interface RowVersion {
  readonly member: string;
  readonly version: number;
}

export interface DirectoryRow extends RowVersion {
  /** The first version of the member's process. */
  readonly run: number;
  readonly keys: readonly string[];
}

/**
 * The keys that changed between two versions, or all keys if `base` equals `run`. If `base` is 0,
 * the message is a survey and contains all keys of its version.
 */
export interface RowChanges extends DirectoryRow {
  readonly base: number;
  readonly closed: readonly string[];
}

interface Changes {
  readonly type: "changes";
  readonly id: number;
  readonly reach: number;
  readonly changes: RowChanges;
}

interface Ack {
  readonly type: "echo";
  readonly id: number;
  readonly versions: readonly RowVersion[];
}

interface Check {
  readonly type: "check";
  readonly sum: number;
}

interface Versions {
  readonly type: "versions";
  readonly versions: readonly RowVersion[];
  /**
   * Whether these are all the versions that the sender has, in which case the sender asks for newer
   * rows.
   */
  readonly isAll: boolean;
}

interface Want {
  readonly type: "want";
  readonly members: readonly string[];
}

interface Rows {
  readonly type: "rows";
  readonly rows: readonly DirectoryRow[];
  /** Whether this is the last answer to the `want`. */
  readonly isLast: boolean;
}

export type DirectoryMessage = Changes | Ack | Check | Versions | Want | Rows;

const CHANNEL = registeredChannel("messaging");
const member = text(MAX_NAME_BYTES);
const count = int(0);
/** Three quarters of the safe integers, so that a version from a peer can still grow. */
const version = int(0, 0x18_0000_0000_0000);
const keys = list(text(MAX_DIRECTORY_KEY_BYTES), MAX_MEMBER_KEYS);
const versions = list(record<RowVersion>({ member, version }), MAX_LISTED_MEMBERS);
const ROW = { member, version, run: version, keys };

/** The messages that carry keys, and can therefore be large. */
export const KEY_MESSAGES: readonly MessageType<DirectoryMessage>[] = [
  channelMessage<Changes>(CHANNEL, 48, "changes", {
    id: count,
    reach: int(0, EVERY_ZONE - 1),
    changes: record<RowChanges>({ ...ROW, base: version, closed: keys }),
  }),
  channelMessage<Rows>(CHANNEL, 53, "rows", {
    rows: list(record<DirectoryRow>(ROW), MAX_LISTED_MEMBERS),
    isLast: bool(),
  }),
];

export const DIRECTORY_MESSAGES: readonly MessageType<DirectoryMessage>[] = [
  ...KEY_MESSAGES,
  channelMessage<Ack>(CHANNEL, 49, "echo", { id: count, versions }),
  channelMessage<Check>(CHANNEL, 50, "check", { sum: uint32() }),
  channelMessage<Versions>(CHANNEL, 51, "versions", { versions, isAll: bool() }),
  channelMessage<Want>(CHANNEL, 52, "want", { members: list(member, MAX_LISTED_MEMBERS) }),
];

/** The context that the parts of the directory receive with each input. */
export interface DirectoryContext {
  readonly now: Instant;
  readonly rng: Rng;
  readonly effects: DirectoryEffects<DirectoryMessage> & RouteEffects & PathQueries;
}
