/**
 * Changes that wait for all replicas: a change goes down the multicast tree, and a count of its copies comes back.
 *
 *     waits until the replicas are known ──▶ wave ── echo ─┬─ all replicas are counted ─────────▶ everywhere
 *                                                          └─ some are new or missing ─▶ wave ─▶ everywhere
 *
 * If the second echo still counts too few, a relay does not know all replicas of its part, and this node sends to each itself. A
 * replica that this node does not know by then is not settled yet, and gets the change from the replica that it compares with.
 * @module
 */
import { earlier, NO_PEER } from "../kernel/index.ts";
import type { Instant, PeerId, Peers, SessionInput } from "../kernel/index.ts";
import { EACH_MEMBER, EVERY_ZONE, Waves } from "../multicast/index.ts";
import type { SavedWaves } from "../multicast/index.ts";
import type { ChangeSender } from "./change-sender.ts";
import type { ListedReplicas } from "./listed-replicas.ts";
import type { InputContext } from "./input-context.ts";
import { UnlistedWaits } from "./peers-of-9fb040c.ts";
import type { SavedUnlistedWaits } from "./peers-of-9fb040c.ts";
import type { StoreOffering, StoreTurn } from "./store.ts";
import { bytesOf } from "./wire.ts";
import type { ChangeEcho, ChangeWave } from "./messages.ts";

export interface ChangeWavesParts {
  readonly peers: Peers;
  readonly replicas: ListedReplicas;
  readonly sender: ChangeSender;
  /** The members that may hold any store. */
  unlisted(): readonly PeerId[];
  /** Whether this node and the other replicas of a store know each other. */
  knowsReplicas(store: string): boolean;
  offeringOf(store: string): StoreOffering | undefined;
  turn(store: string, context: InputContext): StoreTurn;
}

/** What has become of a change at the replicas of a part of the tree. */
export type Reached = Pick<ChangeEcho, "holders" | "refusals">;

interface Payload {
  readonly store: string;
  readonly delta: Uint8Array;
}

interface OwnWave extends Payload {
  readonly ticket: number;
  /** The replicas at the start of the first wave; `undefined` from the second one on. */
  first: readonly PeerId[] | undefined;
  isDirect: boolean;
  /** Of the listed and the unlisted replicas: how many of the two have not answered. */
  awaited: number;
  isRefused: boolean;
}

export interface SavedChangeWaves {
  readonly waves: SavedWaves<Payload, Reached>;
  readonly unlisted: SavedUnlistedWaits;
  readonly queues: readonly (readonly [store: string, tickets: readonly number[]])[];
  readonly own: readonly (readonly [id: number, wave: OwnWave])[];
  readonly count: number;
}

/**
 * Bytes of this node's changes that are on their way to all replicas. Further ones wait for their turn. Half of `MAX_POSTED_BYTES`, so
 * that they do not fill a session.
 */
const MAX_WAVE_BYTES: number = 2 << 20;
const PASSED_OVER: readonly Reached[] = [{ holders: 1, refusals: 0 }];

export class ChangeWaves {
  readonly #parts: ChangeWavesParts;
  readonly #waves: Waves<Payload, Reached, InputContext>;
  readonly #unlisted: UnlistedWaits;
  /** By store: the tickets of changes whose wave has not begun. */
  readonly #queues = new Map<string, Set<number>>();
  readonly #own = new Map<number, OwnWave>();
  #bytes = 0;
  #count = 0;

  constructor(parts: ChangeWavesParts) {
    const { peers, replicas, sender } = parts;
    this.#parts = parts;
    this.#unlisted = new UnlistedWaits(peers, sender, (id, context) => this.#answered(id, context));
    this.#waves = new Waves(peers, {
      treeOf: ({ store }) => replicas.treeOf(store),
      send: (peer, id, reach, { store, delta }, { effects }) => {
        if (id === 0 && sender.isFull(peer)) return effects.drop("peerFull");
        effects.post(peer, { type: "changeWave", store, delta, reach, id });
      },
      echo: (peer, id, findings, context) => {
        const reached = sumOf(findings);
        if (peer === NO_PEER) this.#onOwnEcho(id, reached, context);
        else context.effects.post(peer, { type: "changeEcho", id, ...reached });
      },
      passedOver: () => PASSED_OVER,
    });
  }

  get deadline(): Instant {
    return earlier(this.#waves.deadline, this.#unlisted.deadline);
  }

  /** A change of this node waits for all replicas. Its delta is asked for again if its wave cannot begin now. */
  start(store: string, delta: Uint8Array, ticket: number, context: InputContext): void {
    if (!this.#queues.has(store) && this.#mayBegin(store)) {
      return this.#begin({ store, delta }, ticket, context);
    }
    this.#queues.set(store, (this.#queues.get(store) ?? new Set<number>()).add(ticket));
  }

  /** Begins the waves that have waited for the replicas to be known, or for room. */
  resume(context: InputContext): void {
    for (const [store, tickets] of this.#queues) {
      const offering = this.#parts.offeringOf(store);
      for (const ticket of tickets) {
        if (offering?.awaits(ticket) !== true) tickets.delete(ticket);
        else if (!this.#mayBegin(store)) break;
        else {
          tickets.delete(ticket);
          this.#begin({ store, delta: offering.delta(ticket) }, ticket, context);
        }
      }
      if (tickets.size === 0) this.#queues.delete(store);
    }
  }

  /** Passes a wave on. `take` merges its change here. */
  onWave(
    { store, delta, reach, id }: ChangeWave,
    peer: PeerId,
    take: () => Reached,
    context: InputContext,
  ): void {
    const wave = this.#waves.begin({ peer, id, reach }, { store, delta: bytesOf(delta) }, context);
    this.#waves.finish(wave, [take()], context);
  }

  onEcho({ id, holders, refusals }: ChangeEcho, peer: PeerId, context: InputContext): void {
    this.#waves.onEcho(peer, id, [{ holders, refusals }], context);
  }

  /** An unlisted member has answered an offer; or, without a ticket, has shown that it holds the store. */
  onUnlisted(store: string, peer: PeerId, ticket: number | undefined, context: InputContext): void {
    this.#unlisted.heard(store, peer, ticket, context);
  }

  onSession(input: SessionInput, context: InputContext): void {
    this.#waves.onSession(input, context);
  }

  onGone(peer: PeerId, context: InputContext): void {
    this.#waves.onGone(peer, context);
    this.#unlisted.gone(peer, context);
  }

  closed(store: string): void {
    this.#queues.delete(store);
    this.#unlisted.closed(store);
  }

  timeout(context: InputContext): void {
    this.#waves.timeout(context);
    this.#unlisted.timeout(context);
  }

  save(): SavedChangeWaves {
    return {
      waves: this.#waves.save(),
      unlisted: this.#unlisted.save(),
      queues: Array.from(this.#queues, ([store, tickets]) => [store, [...tickets]]),
      own: Array.from(this.#own, ([id, wave]) => [id, { ...wave }]),
      count: this.#count,
    };
  }

  restore({ waves, unlisted, queues, own, count }: SavedChangeWaves): void {
    this.#waves.restore(waves);
    this.#unlisted.restore(unlisted);
    for (const [store, tickets] of queues) this.#queues.set(store, new Set(tickets));
    for (const [id, wave] of own) {
      this.#own.set(id, { ...wave });
      this.#bytes += wave.delta.length;
    }
    this.#count = count;
  }

  #mayBegin(store: string): boolean {
    return this.#bytes < MAX_WAVE_BYTES && this.#parts.knowsReplicas(store);
  }

  #begin({ store, delta }: Payload, ticket: number, context: InputContext): void {
    const { replicas, unlisted } = this.#parts;
    const id = ++this.#count;
    const isAwaited = this.#unlisted.start(id, { store, delta, ticket }, unlisted(), context);
    const awaited = isAwaited ? 2 : 1;
    this.#own.set(id, {
      store,
      delta,
      ticket,
      first: replicas.of(store),
      isDirect: false,
      awaited,
      isRefused: false,
    });
    this.#bytes += delta.length;
    this.#send(id, { store, delta }, context);
  }

  #send(id: number, payload: Payload, context: InputContext, reach: number = EVERY_ZONE): void {
    const wave = this.#waves.begin({ peer: NO_PEER, id, reach }, payload, context);
    this.#waves.finish(wave, [], context);
  }

  #onOwnEcho(id: number, { holders, refusals }: Reached, context: InputContext): void {
    const wave = this.#own.get(id) as OwnWave;
    const { store, delta, first } = wave;
    const present = this.#parts.replicas.of(store);
    wave.isRefused = refusals > 0;
    const isAll = holders >= present.length && (first === undefined || isAmong(present, first));
    if (isAll || wave.isDirect) return this.#answered(id, context);
    wave.isDirect = first === undefined;
    wave.first = undefined;
    this.#send(id, { store, delta }, context, wave.isDirect ? EACH_MEMBER : EVERY_ZONE);
  }

  #answered(id: number, context: InputContext): void {
    const wave = this.#own.get(id) as OwnWave;
    if (--wave.awaited > 0) return;
    const { store, delta, ticket, isRefused } = wave;
    const { offeringOf, turn } = this.#parts;
    this.#own.delete(id);
    this.#bytes -= delta.length;
    if (!isRefused) offeringOf(store)?.everywhere?.(ticket, turn(store, context));
  }
}

function sumOf(findings: readonly Reached[]): Reached {
  let [holders, refusals] = [0, 0];
  for (const one of findings) {
    holders += one.holders;
    refusals += one.refusals;
  }
  return { holders, refusals };
}

function isAmong(some: readonly PeerId[], all: readonly PeerId[]): boolean {
  return some === all || some.every((peer) => all.includes(peer));
}
