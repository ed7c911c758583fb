/**
 * How the many members outside a ring learn of its leader: from a notice that travels down the
 * multicast tree. So the leader needs about log n links for them.
 *
 * The acknowledgement sums up the ring places of the members that got it. Relays may know other members than
 * the leader, so it sends its latest notice again until that sum is the one it expects.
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
  /** The notice of a ring, if this node leads it. */
  noticeOf(ring: string, serial: number): Notice | undefined;
}

/** The latest multicast of a ring, until its acknowledgement is complete. */
interface OwnMulticast {
  readonly serial: number;
  readonly waitMs: number;
}

/**
 * The wait before a notice is sent again doubles from the first to the second. Gossip needs a
 * second or two.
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
      // It keeps its copy in its session.
      passedOver: (peer) => (peers.has(peer) ? [ringPlaceOf(peers.nameOf(peer))] : []),
    });
  }

  get deadline(): Instant {
    return earlier(this.multicasts.deadline, this.repeatAt.next);
  }

  /** Tells all members of the ring's leader, if that is this node. */
  spread(ring: string, context: Context, waitMs: number = FIRST_REPEAT_MS): void {
    const notice = this.#parts.noticeOf(ring, ++this.serial);
    if (notice === undefined) return this.#end(ring);
    this.own.set(ring, { serial: notice.serial, waitMs });
    this.repeatAt.set(ring, later(context.now, waitMs));
    const source = { peer: NO_PEER, id: notice.serial, reach: EVERY_ZONE };
    this.multicasts.finish(this.multicasts.begin(source, notice, context), [], context);
  }

  /** A node that does not know the leader cannot ask it, so it does not count itself. */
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

  /** It ignores zones: only a directory that is awake keeps track of them. */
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
