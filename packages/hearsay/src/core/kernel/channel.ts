/**
 * Channel IDs. A letter marks a tenant's messages, and a bit in a `ChannelSet` marks the capability
 * to read those messages.
 * @module
 */
import { registeredChannel } from "./channel-registry.ts";
import { optionError } from "./errors.ts";
import type { Channel, ChannelSet } from "./ids.ts";

/** The ASCII letters `a` to `z`. */
const FIRST = 0x61;
const COUNT = 26;
/**
 * All lower-case letters are taken, so further capabilities use `A` to `E`. These five extra bits
 * fill a 31-bit integer. `C` means nothing, but some nodes of 0.9 advertise it.
 */
const FIRST_CAPITAL = 0x41;
const CAPITALS = 5;

/** The capability of nodes that have a directory. */
export const HAS_DIRECTORY = "A" as Channel;

/** Set by a node with discovery until it has found its cluster. */
export const IS_FORMING = "B" as Channel;

/** Set by a node with the option `database`. */
export const HAS_DATABASE = "D" as Channel;

/** Set by a node that encrypts, and begins its connections with a handshake. */
export const HAS_HANDSHAKE = "E" as Channel;

/** Returns the bit position of a channel letter in a set, or -1 for any other character. */
function bitOf(code: number): number {
  if (code >= FIRST) return code < FIRST + COUNT ? code - FIRST : -1;
  const capital = code - FIRST_CAPITAL;
  return capital >= 0 && capital < CAPITALS ? COUNT + capital : -1;
}

/**
 * Returns a letter as a `Channel`. For your own protocol, use one of `PROGRAM_CHANNELS`.
 * @throws HearsayError `ERR_OPTION` unless the letter is in `a` to `z`
 */
export function channel(letter: string): Channel {
  if (!/^[a-z]$/.test(letter)) throw optionError("channel", "one letter, a to z", letter);
  return letter as Channel;
}

/** Set in the byte of a letter that the application's protocol shares with one of the node's. */
export const MOVED_BIT = 0x80;

/** The channel of the application's protocol, on a node that uses `letter` itself. */
export function movedChannel(letter: Channel): Channel {
  return String.fromCharCode(MOVED_BIT | letter.charCodeAt(0)) as Channel;
}

/** The set that holds exactly `letter`. A moved channel implies the letter that it came from. */
export function channelBit(letter: Channel): ChannelSet {
  return (1 << bitOf(letter.charCodeAt(0) & ~MOVED_BIT)) as ChannelSet;
}

/**
 * The capability of a node that uses only streams, and no datagrams. No tenant has this channel.
 */
export const STREAMS_ONLY: Channel = registeredChannel("streamsOnly");

/** Parses a capability tag such as `"mt"`. Unknown letters are ignored. */
export function parseChannels(tag: string): ChannelSet {
  let set = 0;
  for (let i = 0; i < tag.length && i < COUNT + CAPITALS; i++) {
    const bit = bitOf(tag.charCodeAt(i));
    if (bit >= 0) set |= 1 << bit;
  }
  return set as ChannelSet;
}

/**
 * Formats a capability tag. The letters are in alphabetical order, with the upper-case letters
 * last.
 */
export function formatChannels(set: ChannelSet): string {
  let tag = "";
  for (let bit = 0; bit < COUNT + CAPITALS; bit++) {
    const code = bit < COUNT ? FIRST + bit : FIRST_CAPITAL + bit - COUNT;
    if ((set & (1 << bit)) !== 0) tag += String.fromCharCode(code);
  }
  return tag;
}

/** Whether every channel of `needed` is in `set`. */
export function includesChannels(set: ChannelSet, needed: ChannelSet): boolean {
  return (set & needed) === needed;
}

/** The union of two sets. */
export function joinChannels(a: ChannelSet, b: ChannelSet): ChannelSet {
  return (a | b) as ChannelSet;
}
