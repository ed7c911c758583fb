/**
 * Whether packets can reach a member, and how.
 *
 * this node has UDP   the member has UDP          as datagrams; if those get lost, on a link to a
 * hearsay node
 *                         the member is streamsOnly   on a link
 *     it is streamsOnly   a hearsay node              on a link
 *                         a memberlist node           no packets: TCP pings, and state exchanges in place of gossip
 *
 * `composition/tcp-fallback.ts` sends packets on links. Membership only handles the last case
 * itself.
 * @see docs/tcp-only.md
 * @module
 */
import { NO_CHANNELS, STREAMS_ONLY } from "../../kernel/index.ts";
import type { Peers } from "../../kernel/index.ts";
import type { LocalMember } from "../members/local-member.ts";
import type { Member } from "../members/member.ts";

export class Reachability {
  readonly #peers: Peers;
  readonly #self: Member;

  constructor(peers: Peers, local: LocalMember) {
    this.#peers = peers;
    this.#self = local.member;
  }

  /** Whether this node uses only streams, and no datagrams. */
  get streamsOnly(): boolean {
    return this.#peers.understands(this.#self.peer, STREAMS_ONLY);
  }

  /** Whether packets reach the member, as datagrams or on a link. */
  getsPackets({ peer }: Member): boolean {
    return !this.streamsOnly || this.#peers.channelsOf(peer) !== NO_CHANNELS;
  }

  /** Whether this node or the member uses no datagrams. */
  areStreamsOnly({ peer }: Member): boolean {
    return this.streamsOnly || this.#peers.understands(peer, STREAMS_ONLY);
  }
}
