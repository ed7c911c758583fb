/**
 * Notices tell the members outside a ring who its leader is. A notice travels down the multicast
 * tree, so the leader needs only about log n connections to reach n members.
 *
 * The acknowledgement carries a checksum: the sum of the hash ring positions of the members that
 * received the notice. Relays may know different members than the leader does, so the leader
 * resends its latest notice until the checksum matches the members that it knows.
 * @module
 */
import { Deadlines, earlier, later, LazyMap, NO_PEER } from "../../../../core/kernel/index.ts";
import type {
  Instant,
  PeerId,
  Peers,
  SessionEffects,
  SessionInput,
} from "../../../../core/kernel/index.ts";
import {
  EVERY_ZONE,
  MulticastTree,
  ringPlaceOf,
  AckedMulticasts,
  WHOLE_RING,
} from "../../../../core/multicast/index.ts";
import type { ClusterState } from "../cluster-state.ts";
import type { AgreementMessage, Notice, NoticeAck, NoticeMulticast } from "../wire.ts";

interface Context {
  readonly now: Instant;
  readonly effects: SessionEffects<AgreementMessage>;
}

export interface NoticesParts {
  readonly self: string;
  readonly peers: Peers;
  readonly cluster: ClusterState;
  /** Returns the notice for a ring, or `undefined` if this node does not lead the ring. */
  noticeOf(ring: string, serial: number): Notice | undefined;
}

/** The latest multicast for a ring, which is kept until all members have acknowledged it. */
interface OwnMulticast {
  readonly serial: number;
  readonly waitMs: number;
}

/**
 * The delay before a notice is resent starts at `FIRST_REPEAT_MS` and doubles up to
 * `LAST_REPEAT_MS`. Gossip needs a second or two to spread a membership change.
 */
const FIRST_REPEAT_MS = 2000;
const LAST_REPEAT_MS = 32_000;

export class Notices {
  readonly #parts: NoticesParts;
  private readonly multicasts: AckedMulticasts<Notice, number, Context>;
  private readonly own = new LazyMap<string, OwnMulticast>();
  private readonly repeatAt = new Deadlines<string>();
  private serial = 0;
  #tree: MulticastTree | undefined;

  constructor(parts: NoticesParts) {
    const { peers } = parts;
    this.#parts = parts;
    this.multicasts = new AckedMulticasts(peers, {
      treeOf: () => (this.#tree ??= this.#newTree()),
      send: (peer, id, reach, notice, { effects }) => {
        effects.post(peer, { type: "notice", id, reach, notice });
      },
      ack: (peer, id, places, { effects }) => {
        if (peer === NO_PEER) this.#onOwnAck(id, sumOf(places));
        else effects.post(peer, { type: "noticed", id, sum: sumOf(places) });
      },
      // A peer that has not answered counts as reached, because its copy of the notice stays queued
      // in its session.
      passedOver: (peer) => (peers.has(peer) ? [ringPlaceOf(peers.nameOf(peer))] : []),
    });
  }

  get deadline(): Instant {
    return earlier(this.multicasts.deadline, this.repeatAt.next);
  }

  /**
   * Tells all members that this node leads the ring. Does nothing if this node is not the leader.
   */
  spread(ring: string, context: Context, waitMs: number = FIRST_REPEAT_MS): void {
    const notice = this.#parts.noticeOf(ring, ++this.serial);
    if (notice === undefined) return this.#end(ring);
    this.own.set(ring, { serial: notice.serial, waitMs });
    this.repeatAt.set(ring, later(context.now, waitMs));
    const source = { peer: NO_PEER, id: notice.serial, reach: EVERY_ZONE };
    this.multicasts.finish(this.multicasts.begin(source, notice, context), [], context);
  }

  /**
   * Relays a notice. A node that does not know the leader as a live member cannot contact it, so
   * the node leaves itself out of the checksum.
   */
  passOn(peer: PeerId, { id, reach, notice }: NoticeMulticast, context: Context): void {
    const { self, cluster } = this.#parts;
    const own = cluster.live.has(notice.leaderName) ? [ringPlaceOf(self)] : [];
    this.multicasts.finish(
      this.multicasts.begin({ peer, id, reach }, notice, context),
      own,
      context,
    );
  }

  onAck(peer: PeerId, { id, sum }: NoticeAck, context: Context): void {
    this.multicasts.onAck(peer, id, [sum], context);
  }

  onSession(input: SessionInput, context: Context): void {
    this.multicasts.onSession(input, context);
  }

  onMemberChanged(peer: PeerId, isGone: boolean, context: Context): void {
    this.#tree = undefined;
    if (isGone) this.multicasts.onGone(peer, context);
  }

  timeout(context: Context): void {
    this.multicasts.timeout(context);
    for (let ring; (ring = this.repeatAt.takeDue(context.now)) !== undefined;) {
      const { waitMs } = this.own.get(ring) as OwnMulticast;
      this.spread(ring, context, Math.min(2 * waitMs, LAST_REPEAT_MS));
    }
  }

  #onOwnAck(serial: number, sum: number): void {
    const [ring] = [...this.own].find(([, multicast]) => multicast.serial === serial) ?? [];
    if (ring === undefined) return;
    if (sum === sumOf(this.#parts.cluster.participants.map(ringPlaceOf))) this.#end(ring);
  }

  #end(ring: string): void {
    this.own.delete(ring);
    this.repeatAt.delete(ring);
  }

  /**
   * Builds a tree that ignores zones, because zones are tracked only while the directory is active.
   */
  #newTree(): MulticastTree {
    const { self, peers, cluster } = this.#parts;
    const place = ringPlaceOf(self);
    return new MulticastTree(
      cluster.participants.map((name) => cluster.peerOf(name)),
      {
        zone: "",
        zoneOf: () => "",
        isDegraded: (peer) => cluster.isDegraded(peers.nameOf(peer)),
        distanceTo: (peer) => (ringPlaceOf(peers.nameOf(peer)) - place + WHOLE_RING) % WHOLE_RING,
      },
    );
  }
}

function sumOf(places: readonly number[]): number {
  return places.reduce((sum, place) => (sum + place) % WHOLE_RING, 0);
}
