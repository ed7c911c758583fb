/**
 * What stores need for members of 9fb040c and c5a98ea. They have no directory, so each of them may hold any store: they are _unlisted_.
 * They get changes by rumor (`ChangeSender`), and comparisons with random peers. In a machine without a directory, all members are unlisted.
 *
 *     9fb040c    confirms offers, but never declines one: it is silent. It sends large changes on a link or on a stream.
 *     c5a98ea    reads news, but no offers. Its context in a comparison shows which writes it has.
 *
 * Both read posted messages on a link, up to `maxFrameBytes`, and end a link on which they get a message of an unknown kind.
 * @module
 */
import { later, NEVER, NO_PEER } from "../kernel/index.ts";
import type {
  Carrier,
  DirectoryView,
  Instant,
  PeerId,
  Peers,
  PeerSampler,
  Rng,
} from "../kernel/index.ts";
import { SILENT_WITHIN_MS } from "../multicast/index.ts";
import type { InputContext } from "./input-context.ts";
import type { SearchState } from "./search-state.ts";
import type { ThrottledSender } from "./throttled-sender.ts";
import { ANTI_ENTROPY_CHANNEL, ROW_RANGES } from "./wire.ts";
import type { Confirmed, Declined, News, Offer } from "./messages.ts";

/** Peers of c5a98ea that are asked for their context at a time. The default of `newsFanout`. */
const COMPARED = 3;
/**
 * Unlisted members that do not hold a store are silent. A search ends after so many tries, 3.2 s,
 * and asks at most so many in one. These tries reach about 200 members.
 */
const SEARCH = { tries: 6, most: 64 } as const;

/** The members without a directory that have stores. */
export function unlistedAmong(directory: DirectoryView, peers: Peers): PeerSampler {
  return {
    get size() {
      return directory.membersOf9fb040c.size;
    },
    sample(count, except, rng) {
      const all = [...directory.membersOf9fb040c].filter((peer) => {
        return peer !== except && peers.understands(peer, ANTI_ENTROPY_CHANNEL);
      });
      const chosen: PeerId[] = [];
      while (chosen.length < count && all.length > 0)
        chosen.push(...all.splice(rng.below(all.length), 1));
      return chosen;
    },
  };
}

/** The unlisted members with which a search compares its store in this try: each in turn, and more in each try. */
export function nextUnlisted(state: SearchState, sampler: PeerSampler, rng: Rng): PeerId[] {
  if (state.unlisted.length === 0) state.unlisted = sampler.sample(sampler.size, NO_PEER, rng);
  const next = state.unlisted.splice(
    -Math.min(state.tries * state.tries * state.tries, SEARCH.most),
  );
  if (state.unlisted.length === 0) state.passes++;
  return next;
}

/** Whether no unlisted member has the contents of a store. `searching` of the `members` have shown that they search too. */
export function isNotAmongUnlisted(
  state: SearchState,
  searching: number,
  members: number,
): boolean {
  return searching >= members || (state.tries > SEARCH.tries && state.passes > 0);
}

/** A change as this peer reads it. */
export function readableBy(peer: PeerId, peers: Peers, change: News | Offer): News | Offer {
  if (change.type === "news" || peers.understands(peer, ROW_RANGES)) return change;
  const { store, hops, delta } = change;
  return { type: "news", store, hops, delta };
}

/** Some of these peers that confirm only in a comparison. */
export function confirmingByContext(waiting: readonly PeerId[], peers: Peers, rng: Rng): PeerId[] {
  const old = waiting.filter((peer) => !peers.understands(peer, ROW_RANGES));
  while (old.length > COMPARED) old.splice(rng.below(old.length), 1);
  return old;
}

/** The answer to an offer that came outside a session. Its sender may not read `declined`. */
export function unpostedAnswer(answer: Confirmed | Declined): Confirmed | undefined {
  return answer.type === "confirmed" ? answer : undefined;
}

/** Answers such an offer on the way that it came. Today's nodes also send offers in datagrams. */
export function answerUnposted(
  answer: Confirmed | Declined,
  peer: PeerId,
  carrier: Carrier,
  throttled: ThrottledSender,
  { effects }: InputContext,
): void {
  const confirmed = unpostedAnswer(answer);
  if (confirmed === undefined) return;
  if (carrier === "link") effects.sendLinked(peer, confirmed);
  else throttled.send(confirmed, peer, effects);
}

interface OfferSender {
  offer(offer: Offer, peer: PeerId, isOneOfMany: boolean, context: InputContext): boolean;
}

interface UnlistedWait {
  readonly store: string;
  readonly ticket: number;
  readonly until: Instant;
  readonly peers: Set<PeerId>;
}

export interface SavedUnlistedWaits {
  readonly waits: readonly (readonly [id: number, wait: UnlistedWait])[];
  readonly silent: readonly (readonly [store: string, peers: readonly PeerId[]])[];
}

/** Changes that wait for all replicas, at unlisted members. One that was silent is not waited for until it shows that it holds the store. */
export class UnlistedWaits {
  readonly #peers: Peers;
  readonly #sender: OfferSender;
  readonly #done: (id: number, context: InputContext) => void;
  /** The oldest first. */
  readonly #waits = new Map<number, UnlistedWait>();
  readonly #silent = new Map<string, Set<PeerId>>();

  constructor(
    peers: Peers,
    sender: OfferSender,
    done: (id: number, context: InputContext) => void,
  ) {
    this.#peers = peers;
    this.#sender = sender;
    this.#done = done;
  }

  get deadline(): Instant {
    if (this.#waits.size === 0) return NEVER;
    const [oldest] = this.#waits.values();
    return oldest?.until ?? NEVER;
  }

  /** Offers a change to these members. Returns whether `done` will be called. */
  start(
    id: number,
    change: Pick<Offer, "store" | "delta" | "ticket">,
    members: readonly PeerId[],
    context: InputContext,
  ): boolean {
    const { store, ticket } = change;
    const peers = new Set<PeerId>();
    for (const peer of members) {
      this.#sender.offer({ type: "offer", hops: 0, ...change }, peer, true, context);
      const isSilent = this.#silent.get(store)?.has(peer) === true;
      if (!isSilent && this.#peers.understands(peer, ROW_RANGES)) peers.add(peer);
    }
    if (peers.size === 0) return false;
    this.#waits.set(id, { store, ticket, until: later(context.now, SILENT_WITHIN_MS), peers });
    return true;
  }

  /** A member has answered an offer; or, without a ticket, has shown that it holds the store. */
  heard(store: string, peer: PeerId, ticket: number | undefined, context: InputContext): void {
    this.#silent.get(store)?.delete(peer);
    for (const [id, wait] of this.#waits) {
      if (wait.store === store && wait.ticket === ticket) this.#release(id, wait, peer, context);
    }
  }

  gone(peer: PeerId, context: InputContext): void {
    for (const peers of this.#silent.values()) peers.delete(peer);
    for (const [id, wait] of this.#waits) this.#release(id, wait, peer, context);
  }

  closed(store: string): void {
    this.#silent.delete(store);
  }

  timeout(context: InputContext): void {
    for (const [id, { store, until, peers }] of this.#waits) {
      if (until > context.now) return;
      this.#silent.set(store, new Set([...(this.#silent.get(store) ?? []), ...peers]));
      this.#waits.delete(id);
      this.#done(id, context);
    }
  }

  save(): SavedUnlistedWaits {
    return {
      waits: Array.from(this.#waits, ([id, one]) => [id, { ...one, peers: new Set(one.peers) }]),
      silent: Array.from(this.#silent, ([store, peers]) => [store, [...peers]]),
    };
  }

  restore({ waits, silent }: SavedUnlistedWaits): void {
    for (const [id, one] of waits) this.#waits.set(id, { ...one, peers: new Set(one.peers) });
    for (const [store, peers] of silent) this.#silent.set(store, new Set(peers));
  }

  #release(id: number, { peers }: UnlistedWait, peer: PeerId, context: InputContext): void {
    if (!peers.delete(peer) || peers.size > 0) return;
    this.#waits.delete(id);
    this.#done(id, context);
  }
}
