/**
 * The release number, which tells a node which messages a peer reads. A cluster mixes only two
 * releases, so this one number replaces a flag for each new message.
 * @see docs/wire/memberlist.md#release-number
 * @module
 */
import { NO_CHANNELS } from "./ids.ts";
import type { ChannelSet } from "./ids.ts";

/** This node's release number: 10 for version 0.10, and one more for each later release. */
export const RELEASE = 10;

/** The release of a peer that has announced nothing. It is lower than every release of hearsay. */
export const NO_RELEASE = 0;

/** Version 0.9 announces channels, but no number. */
const UNNUMBERED_RELEASE = 9;

/** Returns the release of a peer that has announced these channels and this number. */
export function announcedRelease(channels: ChannelSet, number: number): number {
  return number === NO_RELEASE && channels !== NO_CHANNELS ? UNNUMBERED_RELEASE : number;
}
