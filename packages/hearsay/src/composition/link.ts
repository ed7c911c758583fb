/**
 * One link: its stream, and its holders. `links.ts` has the rules.
 * @module
 */
import { NEVER, NO_CHANNELS } from "../kernel/index.ts";
import type { ChannelSet, Instant, PeerId, StreamId } from "../kernel/index.ts";
import { FrameReader } from "./frames.ts";
import type { SavedFrame } from "./frames.ts";

export interface SavedLink {
  readonly stream: StreamId;
  readonly dialed: boolean;
  readonly frames: SavedFrame;
  /** Indexes of tenants, `TCP_FALLBACK` and `SESSIONS`. */
  readonly holders: readonly number[];
  readonly awaiting: readonly number[];
  readonly peer: PeerId | undefined;
  readonly channels: ChannelSet;
  readonly hasSessions: boolean;
  readonly up: boolean;
  readonly upAt: Instant;
  readonly backlogBytes: number;
  readonly congested: boolean;
}

export class Link {
  readonly stream: StreamId;
  readonly dialed: boolean;
  readonly frames: FrameReader;
  readonly holders: Set<number> = new Set();
  /** Tenants that wait for `linkFree`. */
  readonly awaiting: Set<number> = new Set();
  /** Known from the start if this node dialed, else after the hello. Retained while it is set. */
  peer: PeerId | undefined;
  channels: ChannelSet = NO_CHANNELS;
  hasSessions = false;
  up = false;
  upAt: Instant = NEVER;
  backlogBytes = 0;
  /** It has passed the high-water mark, and has not drained since. */
  congested = false;

  constructor(stream: StreamId, dialed: boolean, maxFrameBytes: number) {
    this.stream = stream;
    this.dialed = dialed;
    this.frames = new FrameReader(maxFrameBytes);
  }

  save(): SavedLink {
    const { stream, dialed, peer, channels, up, upAt, backlogBytes, congested } = this;
    const [holders, awaiting] = [[...this.holders], [...this.awaiting]];
    const row = { stream, dialed, peer, channels, up, upAt, backlogBytes, congested };
    return { ...row, hasSessions: this.hasSessions, frames: this.frames.save(), holders, awaiting };
  }

  static restored(saved: SavedLink, maxFrameBytes: number): Link {
    const link = new Link(saved.stream, saved.dialed, maxFrameBytes);
    for (const holder of saved.holders) link.holders.add(holder);
    for (const tenant of saved.awaiting) link.awaiting.add(tenant);
    link.frames.restore(saved.frames);
    link.peer = saved.peer;
    link.channels = saved.channels;
    link.hasSessions = saved.hasSessions;
    link.up = saved.up;
    link.upAt = saved.upAt;
    link.backlogBytes = saved.backlogBytes;
    link.congested = saved.congested;
    return link;
  }
}
