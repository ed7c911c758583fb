/**
 * Acknowledged multicast: a message goes down a multicast tree in sessions, and an acknowledgement comes back when all below
 * have it.
 *
 *     origin ── multicast ──▶ relay ── multicast ──▶ leaf
 *            ◀──── ack ─────        ◀──── ack ─────        each with the findings of its part
 *
 * A receiver whose acknowledgement is late is probed in its session. If that answer is late
 * too, the receiver is silent: it keeps its copy, and the next member takes over its part. So a
 * paused member delays a multicast by at most `SILENT_WITHIN_MS`, and later multicasts not at all. Receivers
 * must be idempotent: they can get a second copy.
 * @see Segall 1983, Distributed network protocols: propagation of information with feedback
 * @module
 */
import { Deadlines, later, LazyMap, NEVER, NO_PEER } from "../kernel/index.ts";
import type { Instant, PeerId, Peers, RouteEffects } from "../kernel/index.ts";
import type { SessionEffects, SessionInput } from "../kernel/index.ts";
import type { Branch, MulticastTree } from "./multicast-tree.ts";

/** The wait for an acknowledgement before its sender is probed, and the wait for the probe. */
interface MulticastTiming {
  readonly probeAfterMs: number;
  readonly probeMs: number;
}

/** A dial between continents fits. */
const DEFAULT_TIMING: MulticastTiming = { probeAfterMs: 250, probeMs: 500 };

/** The longest time for which a multicast waits for a paused member. */
export const SILENT_WITHIN_MS: number = DEFAULT_TIMING.probeAfterMs + DEFAULT_TIMING.probeMs;

/** The ticket of the flushes that probe; a tenant's own tickets are above it. */
export const PROBE_TICKET = 0;

interface MulticastContext {
  readonly now: Instant;
  readonly effects: Partial<Pick<SessionEffects, "flush">> & RouteEffects;
}

/** What multicasts ask of their tenant. `T` is the context of an input: its effects and the time. */
export interface MulticastDependencies<P, F, T> {
  treeOf(payload: P): MulticastTree;
  /** Posts a multicast. With the `id` 0, no acknowledgement is wanted. */
  send(peer: PeerId, id: number, reach: number, payload: P, context: T): void;
  /** Posts an acknowledgement; or, with `NO_PEER`, a multicast of this node has ended. */
  ack(peer: PeerId, id: number, findings: readonly F[], context: T): void;
  /** What the acknowledgement says of a member that has not answered. @default nothing */
  passedOver?(peer: PeerId, payload: P): readonly F[];
}

/** Where a multicast has come from: `NO_PEER` and any number of the tenant's, if it begins here. */
export interface MulticastSource {
  readonly peer: PeerId;
  readonly id: number;
  readonly reach: number;
}

interface Multicast<P, F> {
  readonly source: MulticastSource;
  readonly payload: P;
  readonly findings: F[];
  /** Acknowledgements that are missing, and one for this node until `finish`. */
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
  /** Those that owe an acknowledgement, or are silent. */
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

  /** Passes a multicast on. Returns its number for `finish`. */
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

  /** This node has handled the multicast itself. */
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

  /** Give it every input of sessions. */
  onSession(input: SessionInput, context: T): void {
    const { peer } = input;
    const receiver = this.receivers.get(peer);
    if (receiver === undefined) return;
    if (input.type === "flushed" && input.ticket === PROBE_TICKET) {
      return this.#onResponse(peer, receiver, context);
    }
    if (input.type !== "sessionDown") return;
    receiver.isProbed = false;
    // A peer that has lost the session can be reached in a new one.
    receiver.isSilent = input.reason !== "replaced";
    this.#withdraw(peer, receiver, context);
    if (input.reason === "dead") this.receivers.delete(peer);
  }

  /** The peer is no member any more, and no longer in any tree. */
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
        receiver.isSilent = true;
        this.#withdraw(peer, receiver, context);
      } else {
        this.#probe(peer, receiver, context);
        this.timers.set(peer, later(context.now, this.#timing.probeMs));
      }
    }
  }

  /** Gives a part to its first member that is not silent. */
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

  /** This receiver's acknowledgements will not come, so its parts are delegated again. */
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
    // Or the multicast would pass over a member behind a broken link before its session finds a relay.
    // Before the flush: a receiver that has acknowledged the multicast only waits for its own part.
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
