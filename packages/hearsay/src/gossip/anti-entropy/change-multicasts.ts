/**
 * Sends the changes that wait for all replicas by acknowledged multicast. A change travels down the
 * multicast tree, and an acknowledgement with the number of copies comes back.
 *
 *     wait for the ──▶ multicast ── ack ─┬─ all replicas are counted ──────────────▶ done
 *     replica list                       └─ some are new or missing ─▶ multicast ──▶ done
 *
 * The acknowledgement names the unresponsive replicas. If the second acknowledgement still counts
 * too few replicas, or if an acknowledgement cannot hold all of those names, this node sends the
 * change to each replica directly. A replica that this node does not know by then is still joining,
 * and gets the change in its first comparison.
 *
 * A machine without a directory has no tree. It offers the change to every member, and waits for
 * the members that answer.
 * @module
 */
import { earlier, later, LazyMap, NO_PEER } from "../../core/kernel/index.ts";
import type { Instant, PeerId, SessionInput } from "../../core/kernel/index.ts";
import {
  EACH_MEMBER,
  EVERY_ZONE,
  SILENT_WITHIN_MS,
  AckedMulticasts,
} from "../../core/multicast/index.ts";
import type { ChangeSender } from "./change-sender.ts";
import type { InputContext } from "./input-context.ts";
import type { ChangeAck, ChangeMulticast } from "./messages.ts";
import type { AntiEntropyParts } from "./parts.ts";
import type { Searches } from "./searches.ts";
import { bytesOf, MAX_SILENT_NAMES } from "./wire.ts";

/** The outcome of a change at the replicas in one subtree. */
type Reached = Pick<ChangeAck, "replicas" | "refusals" | "answers" | "silent">;

interface Payload {
  readonly store: string;
  readonly delta: Uint8Array;
}

interface OwnMulticast extends Payload {
  readonly ticket: number;
  /** The replicas at the start of the first multicast; `undefined` from the second multicast on. */
  first: readonly PeerId[] | undefined;
  isDirect: boolean;
}

/** The unlisted members that have not answered the offer of a change. */
interface UnlistedWait {
  readonly until: Instant;
  readonly peers: Set<PeerId>;
}

/**
 * The maximum size, in bytes, of this node's changes in flight to all replicas. Further changes
 * wait. The limit is half of `MAX_POSTED_BYTES`, so that these changes do not fill a session.
 */
const MAX_MULTICAST_BYTES: number = 2 << 20;
const UNKNOWN: Reached = { replicas: 0, refusals: 0, answers: 0, silent: [] };

export class ChangeMulticasts {
  readonly #parts: AntiEntropyParts;
  readonly #sender: ChangeSender;
  readonly #searches: Searches;
  private readonly multicasts: AckedMulticasts<Payload, Reached, InputContext>;
  /** The tickets of the changes whose multicast has not begun, by store. */
  private readonly queues = new LazyMap<string, Set<number>>();
  private readonly own = new LazyMap<number, OwnMulticast>();
  /** The changes that wait for unlisted members, by the same ids as `own`, oldest first. */
  private readonly waits = new LazyMap<number, UnlistedWait>();
  /**
   * The unlisted members that did not answer, by store. Later changes do not wait for such a member
   * until it shows that it has the store.
   */
  private readonly silent = new LazyMap<string, Set<PeerId>>();
  private bytes = 0;
  private count = 0;

  constructor(parts: AntiEntropyParts, sender: ChangeSender, searches: Searches) {
    const { peers } = parts;
    this.#parts = parts;
    this.#sender = sender;
    this.#searches = searches;
    this.multicasts = new AckedMulticasts(peers, {
      treeOf: ({ store }) => parts.replicas.treeOf(store),
      send: (peer, id, reach, { store, delta }, { effects }) => {
        if (id === 0 && sender.isFull(peer)) return effects.drop("peerFull");
        effects.post(peer, { type: "changeMulticast", store, delta, reach, id });
      },
      ack: (peer, id, findings, context) => {
        const reached = sumOf(findings);
        if (peer === NO_PEER) this.#onOwnAck(id, reached, context);
        else {
          const silent = reached.silent.slice(0, MAX_SILENT_NAMES);
          const { replicas, refusals, answers } = reached;
          context.effects.post(peer, {
            type: "changeAck",
            id,
            replicas,
            refusals,
            answers,
            silent,
          });
        }
      },
      passedOver: (peer) =>
        peers.has(peer) ? [{ ...UNKNOWN, replicas: 1, silent: [peers.nameOf(peer)] }] : [],
    });
  }

  get deadline(): Instant {
    if (this.waits.size === 0) return this.multicasts.deadline;
    const [oldest] = this.waits.values();
    return earlier(this.multicasts.deadline, (oldest as UnlistedWait).until);
  }

  /**
   * Sends a local change that waits for all replicas. If the multicast must wait, the delta is read
   * from the store again later.
   */
  start(store: string, delta: Uint8Array, ticket: number, context: InputContext): void {
    if (!this.queues.has(store) && this.#mayBegin(store)) {
      return this.#begin({ store, delta }, ticket, context);
    }
    this.queues.set(store, (this.queues.get(store) ?? new Set<number>()).add(ticket));
  }

  /** Starts the multicasts that have waited for the replica list or for the byte limit. */
  resume(context: InputContext): void {
    if (this.queues.size === 0) return;
    for (const [store, tickets] of this.queues) {
      const offering = this.#parts.stores.get(store)?.store.copies?.offering;
      for (const ticket of tickets) {
        if (offering?.awaits(ticket) !== true) tickets.delete(ticket);
        else if (!this.#mayBegin(store)) break;
        else {
          tickets.delete(ticket);
          this.#begin({ store, delta: offering.delta(ticket) }, ticket, context);
        }
      }
      if (tickets.size === 0) this.queues.delete(store);
    }
  }

  /**
   * Forwards a multicast. `take` merges its change on this node, and returns whether the store has
   * refused the change.
   */
  onMulticast(
    { store, delta, reach, id }: ChangeMulticast,
    peer: PeerId,
    take: () => boolean,
    context: InputContext,
  ): void {
    const multicast = this.multicasts.begin(
      { peer, id, reach },
      { store, delta: bytesOf(delta) },
      context,
    );
    this.multicasts.finish(
      multicast,
      [{ replicas: 1, refusals: Number(take()), answers: 1, silent: [] }],
      context,
    );
  }

  onAck(
    { id, replicas, refusals, answers, silent }: ChangeAck,
    peer: PeerId,
    context: InputContext,
  ): void {
    this.multicasts.onAck(peer, id, [{ replicas, refusals, answers, silent }], context);
    this.resume(context);
  }

  /**
   * Handles an unlisted member's answer to an offer. Without a ticket, it records only that the
   * member has the store.
   */
  onUnlisted(store: string, peer: PeerId, ticket: number | undefined, context: InputContext): void {
    this.silent.get(store)?.delete(peer);
    for (const id of this.waits.keys()) {
      const multicast = this.own.get(id) as OwnMulticast;
      if (multicast.store === store && multicast.ticket === ticket)
        this.#release(id, peer, context);
    }
  }

  onSession(input: SessionInput, context: InputContext): void {
    this.multicasts.onSession(input, context);
    this.resume(context);
  }

  onGone(peer: PeerId, context: InputContext): void {
    this.multicasts.onGone(peer, context);
    for (const peers of this.silent.values()) peers.delete(peer);
    for (const id of this.waits.keys()) this.#release(id, peer, context);
    this.resume(context);
  }

  closed(store: string): void {
    this.queues.delete(store);
    this.silent.delete(store);
  }

  timeout(context: InputContext): void {
    this.multicasts.timeout(context);
    for (const [id, { until, peers }] of this.waits) {
      if (until > context.now) break;
      const { store } = this.own.get(id) as OwnMulticast;
      this.silent.set(store, new Set([...(this.silent.get(store) ?? []), ...peers]));
      this.#end(id, UNKNOWN, context);
    }
    this.resume(context);
  }

  #mayBegin(store: string): boolean {
    return this.bytes < MAX_MULTICAST_BYTES && this.#searches.knowsReplicas(store);
  }

  #begin({ store, delta }: Payload, ticket: number, context: InputContext): void {
    const id = ++this.count;
    const first = this.#parts.replicas.of(store);
    this.own.set(id, { store, delta, ticket, first, isDirect: false });
    this.bytes += delta.length;
    const partners = this.#sender.partnersOf(store);
    if (partners.length === 0) return this.#send(id, { store, delta }, context);
    const peers = new Set<PeerId>();
    for (const peer of partners) {
      this.#sender.offer({ type: "offer", store, hops: 0, delta, ticket }, peer, true, context);
      if (this.silent.get(store)?.has(peer) !== true) peers.add(peer);
    }
    if (peers.size === 0) this.#send(id, { store, delta }, context);
    else this.waits.set(id, { until: later(context.now, SILENT_WITHIN_MS), peers });
  }

  #send(id: number, payload: Payload, context: InputContext, reach: number = EVERY_ZONE): void {
    const multicast = this.multicasts.begin({ peer: NO_PEER, id, reach }, payload, context);
    this.multicasts.finish(multicast, [], context);
  }

  #onOwnAck(id: number, reached: Reached, context: InputContext): void {
    const { replicas, answers, silent } = reached;
    const isNamed = answers + silent.length >= replicas;
    const multicast = this.own.get(id) as OwnMulticast;
    const { store, delta, first } = multicast;
    const present = this.#parts.replicas.of(store);
    const isAll = replicas >= present.length && (first === undefined || isAmong(present, first));
    if ((isAll && isNamed) || multicast.isDirect) return this.#end(id, reached, context);
    multicast.isDirect = first === undefined || !isNamed;
    multicast.first = undefined;
    this.#send(id, { store, delta }, context, multicast.isDirect ? EACH_MEMBER : EVERY_ZONE);
  }

  #release(id: number, peer: PeerId, context: InputContext): void {
    const { peers } = this.waits.get(id) as UnlistedWait;
    if (peers.delete(peer) && peers.size === 0) this.#end(id, UNKNOWN, context);
  }

  #end(id: number, { refusals, silent }: Reached, context: InputContext): void {
    const { store, delta, ticket } = this.own.get(id) as OwnMulticast;
    const { lost, peers, replicas, stores, turn } = this.#parts;
    this.own.delete(id);
    this.waits.delete(id);
    this.bytes -= delta.length;
    if (refusals > 0) return;
    const present = replicas.of(store);
    const names = silent.length === 0 ? [] : present.map((peer) => peers.nameOf(peer));
    const unconfirmed = names.filter((name) => silent.includes(name));
    const copies = present.length - unconfirmed.length;
    if (copies === 0) unconfirmed.push(...lost.namesOf(store, context.now));
    const offering = stores.get(store)?.store.copies?.offering;
    offering?.everywhere(ticket, turn(store, context), copies, unconfirmed.sort());
  }
}

function sumOf(findings: readonly Reached[]): Reached {
  if (findings.length === 1) return findings[0] as Reached;
  let [replicas, refusals, answers] = [0, 0, 0];
  const silent: string[] = [];
  for (const one of findings) {
    replicas += one.replicas;
    refusals += one.refusals;
    answers += one.answers;
    silent.push(...one.silent);
  }
  return { replicas, refusals, answers, silent };
}

function isAmong(some: readonly PeerId[], all: readonly PeerId[]): boolean {
  return some === all || some.every((peer) => all.includes(peer));
}
