/**
 * Waves: a message goes down a multicast tree in sessions, and an echo comes back when all below
 * have it.
 *
 *     origin ── wave ──▶ relay ── wave ──▶ leaf
 *            ◀─ echo ──        ◀─ echo ──          each with the findings of its part
 *
 * A receiver whose echo is late is asked for an acknowledgement of its session. If that is late
 * too, the receiver is silent: it keeps its copy, and the next member takes over its part. So a
 * paused member delays a wave by at most `SILENT_WITHIN_MS`, and later waves not at all. Receivers
 * must be idempotent: they can get a second copy.
 * @see Segall 1983, Distributed network protocols: propagation of information with feedback
 * @module
 */
import { Deadlines, later, LazyMap, NEVER, NO_PEER } from "../kernel/index.ts";
import type { Instant, PeerId, Peers, RouteEffects } from "../kernel/index.ts";
import type { SessionEffects, SessionInput } from "../kernel/index.ts";
import type { Branch, MulticastTree } from "./multicast-tree.ts";

/** The wait for an echo before its sender is probed, and the wait for the probe. */
interface WaveTiming {
  readonly probeAfterMs: number;
  readonly probeMs: number;
}

/** A dial between continents fits. */
const DEFAULT_TIMING: WaveTiming = { probeAfterMs: 250, probeMs: 500 };

/** The longest time for which a wave waits for a paused member. */
export const SILENT_WITHIN_MS: number = DEFAULT_TIMING.probeAfterMs + DEFAULT_TIMING.probeMs;

/** The ticket of the flushes that probe; a tenant's own tickets are above it. */
export const PROBE_TICKET = 0;

interface WaveContext {
  readonly now: Instant;
  readonly effects: Pick<SessionEffects, "flush"> & RouteEffects;
}

/** What waves ask of their tenant. `T` is the context of an input: its effects and the time. */
export interface WavePorts<P, F, T> {
  treeOf(payload: P): MulticastTree;
  /** Posts a wave. With the `id` 0, no echo is wanted. */
  send(peer: PeerId, id: number, reach: number, payload: P, context: T): void;
  /** Posts an echo; or, with `NO_PEER`, a wave of this node has ended. */
  echo(peer: PeerId, id: number, findings: readonly F[], context: T): void;
  /** What the echo says of a member that has not answered. @default nothing */
  passedOver?(peer: PeerId, payload: P): readonly F[];
}

/** Where a wave has come from: `NO_PEER` and any number of the tenant's, if it begins here. */
export interface WaveSource {
  readonly peer: PeerId;
  readonly id: number;
  readonly reach: number;
}

interface Wave<P, F> {
  readonly source: WaveSource;
  readonly payload: P;
  readonly findings: F[];
  /** Echoes that are missing, and one for this node until `finish`. */
  awaited: number;
}

interface Delegation {
  readonly wave: number;
  readonly branch: Branch;
}

interface Receiver {
  readonly delegations: Map<number, Delegation>;
  isProbed: boolean;
  isSilent: boolean;
}

export class Waves<P, F, T extends WaveContext> {
  readonly #peers: Peers;
  readonly #ports: WavePorts<P, F, T>;
  readonly #timing: WaveTiming;
  private readonly waves = new LazyMap<number, Wave<P, F>>();
  /** Those that owe an echo, or are silent. */
  private readonly receivers = new LazyMap<PeerId, Receiver>();
  private readonly timers = new Deadlines<PeerId>();
  private count = 0;

  constructor(peers: Peers, ports: WavePorts<P, F, T>, timing: WaveTiming = DEFAULT_TIMING) {
    this.#timing = timing;
    this.#peers = peers;
    this.#ports = ports;
  }

  get deadline(): Instant {
    return this.timers.next;
  }

  /** Passes a wave on. Returns its number for `finish`. */
  begin(source: WaveSource, payload: P, context: T): number {
    const number = ++this.count;
    const wave: Wave<P, F> = { source, payload, findings: [], awaited: 1 };
    this.waves.set(number, wave);
    if (source.reach === 0) return number;
    for (const branch of this.#ports.treeOf(payload).branches(source.reach)) {
      this.#delegate(number, wave, branch, context);
    }
    return number;
  }

  /** This node has handled the wave itself. */
  finish(number: number, findings: readonly F[], context: T): void {
    const wave = this.waves.get(number) as Wave<P, F>;
    for (const finding of findings) wave.findings.push(finding);
    if (--wave.awaited > 0) return;
    this.waves.delete(number);
    const { peer, id } = wave.source;
    const isWanted = peer === NO_PEER || (id !== 0 && this.#peers.has(peer));
    if (isWanted) this.#ports.echo(peer, id, wave.findings, context);
  }

  onEcho(peer: PeerId, id: number, findings: readonly F[], context: T): void {
    const receiver = this.receivers.get(peer);
    const delegation = receiver?.delegations.get(id);
    if (receiver === undefined || delegation === undefined) return;
    receiver.delegations.delete(id);
    this.#onResponse(peer, receiver, context);
    this.finish(delegation.wave, findings, context);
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
  #delegate(number: number, wave: Wave<P, F>, first: Branch | undefined, context: T): void {
    const { payload } = wave;
    for (let branch = first; branch !== undefined; branch = this.#passOver(wave, branch)) {
      const { peer, reach } = branch;
      const receiver = this.#receiverOf(peer);
      if (receiver.isSilent) {
        this.#ports.send(peer, 0, 0, payload, context);
        this.#probe(peer, receiver, context);
        continue;
      }
      const id = ++this.count;
      wave.awaited++;
      receiver.delegations.set(id, { wave: number, branch });
      if (this.timers.get(peer) === NEVER)
        this.timers.set(peer, later(context.now, this.#timing.probeAfterMs));
      return this.#ports.send(peer, id, reach, payload, context);
    }
  }

  #passOver(wave: Wave<P, F>, branch: Branch): Branch | undefined {
    wave.findings.push(...(this.#ports.passedOver?.(branch.peer, wave.payload) ?? []));
    return this.#ports.treeOf(wave.payload).substitute(branch);
  }

  /** This receiver's echoes will not come, so its parts are delegated again. */
  #withdraw(peer: PeerId, receiver: Receiver, context: T): void {
    const delegations = [...receiver.delegations.values()];
    const { isSilent } = receiver;
    receiver.delegations.clear();
    this.timers.delete(peer);
    for (const { wave: number, branch } of delegations) {
      const wave = this.waves.get(number) as Wave<P, F>;
      this.#delegate(number, wave, isSilent ? this.#passOver(wave, branch) : branch, context);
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
    // Or the wave would pass over a member behind a broken link before its session finds a relay.
    // Before the flush: a receiver that has acknowledged the wave only waits for its own part.
    effects.hurry?.(peer);
    effects.flush(peer, PROBE_TICKET);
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
