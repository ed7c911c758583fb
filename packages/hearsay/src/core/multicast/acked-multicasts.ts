/**
 * Acknowledged multicast. A message travels down a multicast tree over sessions, and each node
 * acknowledges it when all members of its subtree have received it. Each acknowledgement carries
 * the findings of its subtree.
 *
 *     origin ── multicast ──▶ relay ── multicast ──▶ leaf
 *            ◀──── ack ─────        ◀──── ack ─────
 *
 * A receiver whose acknowledgement is late is probed over its session. If the response to the probe
 * is also late, the receiver counts as silent. It still gets its own copy, but the next member
 * takes over its subtree. A paused member therefore delays a multicast by at most
 * `SILENT_WITHIN_MS`, and does not delay later multicasts at all. Receivers must be idempotent,
 * because they can get a second copy.
 * @see Segall 1983, Distributed network protocols: propagation of information with feedback
 * @module
 */
import { Deadlines, later, LazyMap, NEVER, NO_PEER } from "../kernel/index.ts";
import type { Instant, PathQueries, PeerId, Peers, RouteEffects } from "../kernel/index.ts";
import type { SessionEffects, SessionInput } from "../kernel/index.ts";
import type { Branch, MulticastTree } from "./multicast-tree.ts";

/**
 * How long to wait for an acknowledgement before probing the receiver, and how long to wait for the
 * response to the probe.
 */
interface MulticastTiming {
  readonly probeAfterMs: number;
  readonly probeMs: number;
}

/** These times are long enough for a dial between continents. */
const DEFAULT_TIMING: MulticastTiming = { probeAfterMs: 250, probeMs: 500 };

/** The longest time for which a multicast waits for a paused member. */
export const SILENT_WITHIN_MS: number = DEFAULT_TIMING.probeAfterMs + DEFAULT_TIMING.probeMs;

/** The ticket of the flushes that serve as probes. A tenant's own tickets are greater. */
export const PROBE_TICKET = 0;

interface MulticastContext {
  readonly now: Instant;
  readonly effects: Partial<Pick<SessionEffects, "flush">> & RouteEffects & PathQueries;
}

/**
 * The callbacks that multicasts need from their tenant. `T` is the context of an input, which has
 * the effects and the time.
 */
export interface MulticastDependencies<P, F, T> {
  treeOf(payload: P): MulticastTree;
  /** Posts a multicast. An `id` of 0 means that no acknowledgement is wanted. */
  send(peer: PeerId, id: number, reach: number, payload: P, context: T): void;
  /**
   * Posts an acknowledgement. If `peer` is `NO_PEER`, reports instead that a multicast which this
   * node started has completed.
   */
  ack(peer: PeerId, id: number, findings: readonly F[], context: T): void;
  /** Returns the findings to report for a member that has not responded. @default nothing */
  passedOver?(peer: PeerId, payload: P): readonly F[];
  /**
   * Returns the pause in a session's progress that is tolerated in addition to `probeMs`. Without
   * a result, a receiver is silent when its probe is late, whatever its session does.
   */
  graceMs?(peer: PeerId, context: T): number | undefined;
}

/**
 * The sender of a multicast. If this node starts the multicast, `peer` is `NO_PEER` and `id` is any
 * number that the tenant chooses.
 */
export interface MulticastSource {
  readonly peer: PeerId;
  readonly id: number;
  readonly reach: number;
}

interface Multicast<P, F> {
  readonly source: MulticastSource;
  readonly payload: P;
  readonly findings: F[];
  /** The number of missing acknowledgements, plus one for this node until it calls `finish`. */
  awaited: number;
}

interface Delegation {
  readonly multicast: number;
  readonly branch: Branch;
}

interface Receiver {
  readonly delegations: Map<number, Delegation>;
  isProbed: boolean;
  isSilent: boolean;
}

export class AckedMulticasts<P, F, T extends MulticastContext> {
  readonly #peers: Peers;
  readonly #dependencies: MulticastDependencies<P, F, T>;
  readonly #timing: MulticastTiming;
  private readonly multicasts = new LazyMap<number, Multicast<P, F>>();
  /** The receivers that owe an acknowledgement or are silent. */
  private readonly receivers = new LazyMap<PeerId, Receiver>();
  private readonly timers = new Deadlines<PeerId>();
  private count = 0;

  constructor(
    peers: Peers,
    dependencies: MulticastDependencies<P, F, T>,
    timing: MulticastTiming = DEFAULT_TIMING,
  ) {
    this.#timing = timing;
    this.#peers = peers;
    this.#dependencies = dependencies;
  }

  get deadline(): Instant {
    return this.timers.next;
  }

  /** Forwards a multicast to its subtrees. Returns the number to pass to `finish`. */
  begin(source: MulticastSource, payload: P, context: T): number {
    const number = ++this.count;
    const multicast: Multicast<P, F> = { source, payload, findings: [], awaited: 1 };
    this.multicasts.set(number, multicast);
    if (source.reach === 0) return number;
    for (const branch of this.#dependencies.treeOf(payload).branches(source.reach)) {
      this.#delegate(number, multicast, branch, context);
    }
    return number;
  }

  /** Reports that this node, or one of its subtrees, has handled the multicast. */
  finish(number: number, findings: readonly F[], context: T): void {
    const multicast = this.multicasts.get(number) as Multicast<P, F>;
    for (const finding of findings) multicast.findings.push(finding);
    if (--multicast.awaited > 0) return;
    this.multicasts.delete(number);
    const { peer, id } = multicast.source;
    const isWanted = peer === NO_PEER || (id !== 0 && this.#peers.has(peer));
    if (isWanted) this.#dependencies.ack(peer, id, multicast.findings, context);
  }

  onAck(peer: PeerId, id: number, findings: readonly F[], context: T): void {
    const receiver = this.receivers.get(peer);
    const delegation = receiver?.delegations.get(id);
    if (receiver === undefined || delegation === undefined) return;
    receiver.delegations.delete(id);
    this.#onResponse(peer, receiver, context);
    this.finish(delegation.multicast, findings, context);
  }

  /** Handles a session input. Call this method for every session input of the tenant. */
  onSession(input: SessionInput, context: T): void {
    const { peer } = input;
    const receiver = this.receivers.get(peer);
    if (receiver === undefined) return;
    if (input.type === "flushed" && input.ticket === PROBE_TICKET) {
      return this.#onResponse(peer, receiver, context);
    }
    if (input.type !== "sessionDown") return;
    receiver.isProbed = false;
    // A peer that has only lost the session is not silent, because a new session can reach it.
    receiver.isSilent = input.reason !== "replaced";
    this.#withdraw(peer, receiver, context);
    if (input.reason === "dead") this.receivers.delete(peer);
  }

  /** Called when a peer has stopped being a member and has been removed from all trees. */
  onGone(peer: PeerId, context: T): void {
    const receiver = this.receivers.get(peer);
    if (receiver === undefined) return;
    receiver.isSilent = true;
    this.#withdraw(peer, receiver, context);
    this.receivers.delete(peer);
  }

  timeout(context: T): void {
    for (;;) {
      const peer = this.timers.takeDue(context.now);
      if (peer === undefined) return;
      const receiver = this.receivers.get(peer) as Receiver;
      if (receiver.isProbed) {
        this.#onProbeLate(peer, receiver, context);
      } else {
        this.#probe(peer, receiver, context);
        this.timers.set(peer, later(context.now, this.#timing.probeMs));
      }
    }
  }

  /** A late probe is excused while the session makes progress, because it may be queued. */
  #onProbeLate(peer: PeerId, receiver: Receiver, context: T): void {
    const { now, effects } = context;
    const graceMs = this.#dependencies.graceMs?.(peer, context);
    const since = effects.silentSince?.(peer) ?? NEVER;
    if (graceMs !== undefined && since !== NEVER) {
      // Allow for the round trip, so that a distant receiver does not count as silent.
      const waitMs = Math.max(this.#timing.probeMs + graceMs, effects.responseMs?.(peer) ?? 0);
      const silentAt = later(since, waitMs);
      if (silentAt > now) return this.timers.set(peer, silentAt);
    }
    receiver.isSilent = true;
    this.#withdraw(peer, receiver, context);
  }

  /** Delegates a subtree to its first member that is not silent. */
  #delegate(
    number: number,
    multicast: Multicast<P, F>,
    first: Branch | undefined,
    context: T,
  ): void {
    const { payload } = multicast;
    for (let branch = first; branch !== undefined; branch = this.#passOver(multicast, branch)) {
      const { peer, reach } = branch;
      const receiver = this.#receiverOf(peer);
      if (receiver.isSilent) {
        this.#dependencies.send(peer, 0, 0, payload, context);
        this.#probe(peer, receiver, context);
        continue;
      }
      const id = ++this.count;
      multicast.awaited++;
      receiver.delegations.set(id, { multicast: number, branch });
      if (this.timers.get(peer) === NEVER)
        this.timers.set(peer, later(context.now, this.#timing.probeAfterMs));
      return this.#dependencies.send(peer, id, reach, payload, context);
    }
  }

  #passOver(multicast: Multicast<P, F>, branch: Branch): Branch | undefined {
    multicast.findings.push(
      ...(this.#dependencies.passedOver?.(branch.peer, multicast.payload) ?? []),
    );
    return this.#dependencies.treeOf(multicast.payload).substitute(branch);
  }

  /** Delegates a receiver's subtrees again, because its acknowledgements will not arrive. */
  #withdraw(peer: PeerId, receiver: Receiver, context: T): void {
    const delegations = [...receiver.delegations.values()];
    const { isSilent } = receiver;
    receiver.delegations.clear();
    this.timers.delete(peer);
    for (const { multicast: number, branch } of delegations) {
      const multicast = this.multicasts.get(number) as Multicast<P, F>;
      this.#delegate(
        number,
        multicast,
        isSilent ? this.#passOver(multicast, branch) : branch,
        context,
      );
      this.finish(number, [], context);
    }
  }

  #onResponse(peer: PeerId, receiver: Receiver, context: T): void {
    receiver.isProbed = receiver.isSilent = false;
    if (receiver.delegations.size > 0) {
      return this.timers.set(peer, later(context.now, this.#timing.probeAfterMs));
    }
    this.timers.delete(peer);
    this.receivers.delete(peer);
  }

  #probe(peer: PeerId, receiver: Receiver, { effects }: T): void {
    if (receiver.isProbed) return;
    receiver.isProbed = true;
    // Without `hurry`, the multicast would skip a member behind a broken link before the session
    // finds a relay. `hurry` comes before the flush so that it does nothing if the receiver's
    // session has acknowledged the multicast, because such a receiver is only waiting for its own
    // subtree.
    effects.hurry?.(peer);
    effects.flush?.(peer, PROBE_TICKET);
  }

  #receiverOf(peer: PeerId): Receiver {
    let receiver = this.receivers.get(peer);
    if (receiver === undefined) {
      receiver = { delegations: new Map(), isProbed: false, isSilent: false };
      this.receivers.set(peer, receiver);
    }
    return receiver;
  }
}
