/**
 * Anti-entropy: stores of one name at different nodes come to the same.
 *
 *     mutate ──▶ store ── delta ──▶ news ──▶ some peers, and on from them     at once; nearly all nodes
 *     every intervalMs     words ──▶ one peer                                 what news has missed
 *                          ◀── words
 *                          words ──▶ …                                        until nothing differs
 *
 * Promise: a change that is in the store of one node that lives is in those of all it can reach,
 * eventually, whatever is lost; its price is one comparison a node and round. One machine hosts any
 * number of stores, of any kind that `make` can make; they share rounds, packets and limits. A node
 * without stores sleeps.
 *
 * Messages that fit a packet use datagrams. Larger ones use a stream, where the comparison then
 * stays. Each round has an upper limit; the rest waits for the next round, which continues where
 * differences remain.
 * @see Demers et al. 1987, Epidemic algorithms for replicated database maintenance, sections 1.2
 * and 1.3
 * @module
 */
import {
  assertNever,
  DecodeError,
  HearsayError,
  later,
  NEVER,
  NO_PEER,
  Sfc32,
} from "../kernel/index.ts";
import type {
  Channel,
  ExchangeInput,
  Instant,
  PeerId,
  Peers,
  PeerSampler,
  Rng,
  Saved,
  Tenant,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../kernel/index.ts";
import { resolveAntiEntropyConfig } from "./config.ts";
import type { AntiEntropyConfig } from "./config.ts";
import { HostedStores } from "./hosted-stores.ts";
import type { SavedHostedStores, StoreRow } from "./hosted-stores.ts";
import { ChangeSender } from "./change-sender.ts";
import { Speaker } from "./speaker.ts";
import type { SavedSpeaker } from "./speaker.ts";
import type {
  AntiEntropyCommand,
  AntiEntropyEvent,
  Store,
  StoreMaker,
  StoreSpec,
  StoreTurn,
} from "./store.ts";
import {
  ANTI_ENTROPY_CHANNEL,
  ANTI_ENTROPY_MESSAGES,
  bytesOf,
  ENVELOPE_BYTES,
  MAX_STORE_NAME,
} from "./wire.ts";
import type { AntiEntropyMessage, Confirmed, News, Offer, Talk, TalkPart } from "./wire.ts";

/** Options of `AntiEntropy`. */
export interface AntiEntropyOptions {
  /** The table of peers, which all protocols of a node share. */
  readonly peers: Peers;
  /** Peers for news and comparisons: those that read this channel. */
  readonly sampler: PeerSampler;
  /** Makes a store of a kind, at a command, or when a saved state is read. */
  readonly make: StoreMaker;
  /** Seconds since 1970 at boot: used as the wall clock until a command sets it. */
  readonly epoch: number;
  /** Options that differ from the defaults. */
  readonly config?: Partial<AntiEntropyConfig>;
  /** Letters that other nodes learn of this one: what its comparisons and stores read besides. @default none */
  readonly capabilities?: readonly Channel[];
}

type Effects = TenantEffects<AntiEntropyMessage>;
type MessageInput = Extract<TenantInput<AntiEntropyMessage>, { readonly type: "message" }>;

interface SavedAntiEntropy {
  readonly stores: SavedHostedStores;
  readonly speaker: SavedSpeaker;
  readonly deadline: Instant;
  readonly wallOrigin: number | undefined;
}

export class AntiEntropy implements Tenant<AntiEntropyMessage, AntiEntropyCommand> {
  readonly name: string = "antiEntropy";
  readonly wire: TenantWire<AntiEntropyMessage>;
  deadline: Instant = NEVER;
  readonly #config: AntiEntropyConfig;
  readonly #peers: Peers;
  readonly #sampler: PeerSampler;
  readonly #epoch: number;
  readonly #stores: HostedStores;
  readonly #speaker: Speaker;
  readonly #news: ChangeSender;
  /** The wall clock when the host's clock was 0. */
  #wallOrigin: number | undefined;

  /** @throws HearsayError `ERR_OPTION` */
  constructor({ peers, sampler, make, epoch, config, capabilities }: AntiEntropyOptions) {
    const [channel, messages] = [ANTI_ENTROPY_CHANNEL, ANTI_ENTROPY_MESSAGES];
    this.wire = { channel, messages, capabilities };
    this.#peers = peers;
    this.#config = resolveAntiEntropyConfig(config);
    this.#sampler = sampler;
    this.#epoch = epoch;
    this.#stores = new HostedStores(make, this.#config.maxStores);
    this.#speaker = new Speaker(this.#config, peers);
    this.#news = new ChangeSender(this.#config, peers, sampler, this.#speaker);
  }

  /** Names of the stores of this node. */
  get stores(): readonly string[] {
    return this.#stores.names;
  }

  /** How many members this node can compare its stores with. */
  get partners(): number {
    return this.#sampler.sample(this.#sampler.size, NO_PEER, new Sfc32(0)).length;
  }

  /** The store of this name, to read. */
  store(name: string): Store | undefined {
    return this.#stores.get(name)?.store;
  }

  save(): SavedAntiEntropy {
    return {
      stores: this.#stores.save(),
      speaker: this.#speaker.save(),
      deadline: this.deadline,
      wallOrigin: this.#wallOrigin,
    };
  }

  restore(saved: Saved): void {
    const { stores, speaker, deadline, wallOrigin } = saved as SavedAntiEntropy;
    this.#stores.restore(stores);
    this.#speaker.restore(speaker);
    this.deadline = deadline;
    this.#wallOrigin = wallOrigin;
  }

  handle(
    input: TenantInput<AntiEntropyMessage, AntiEntropyCommand>,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    this.#wallOrigin ??= 1000 * this.#epoch - now;
    switch (input.type) {
      case "message":
        if (input.peer === NO_PEER) return effects.drop("stranger");
        return this.#onMessage(input, now, rng, effects);
      case "timeout":
        if (now >= this.deadline) this.#round(now, rng, effects);
        return;
      case "command":
        return this.#onCommand(input.command, now, rng, effects);
      case "accepted":
      case "opened":
      case "chunk":
      case "ended":
      case "failed":
        return this.#onStream(input, now, rng, effects);
      case "linkUp":
      case "linkDown":
        return this.#speaker.links.changed(input.peer, input.type === "linkUp");
      default:
        return;
    }
  }

  /** On a busy node, a large message takes long to arrive: its store learns that the sender lives. */
  #onStream(input: ExchangeInput, now: Instant, rng: Rng, effects: Effects): void {
    const before = this.#speaker.talk(input.exchange);
    this.#speaker.handle(input, effects, (message) => this.#onStreamed(message, now, rng, effects));
    const talk = this.#speaker.talk(input.exchange);
    const name = (talk ?? before)?.store;
    if (name === undefined) return;
    const hasCome = input.type === "chunk" && talk?.continues === true;
    this.#stores.get(name)?.store.streamed?.(this.#speaker.hasTalk(name), hasCome, now);
  }

  #onCommand(command: AntiEntropyCommand, now: Instant, rng: Rng, effects: Effects): void {
    switch (command.type) {
      case "mutate":
        return this.#mutate(command, now, rng, effects);
      case "clock":
        this.#wallOrigin = command.wallMs - now;
        return;
      case "open":
        return this.#open(command, now, rng, effects);
      case "close":
        return this.#close(command.id, command.store, effects);
      case "reconcile":
        return this.#reconcile(command, now, rng, effects);
      default:
        assertNever(command);
    }
  }

  #open(
    { id, store, kind, options }: { readonly id: number } & StoreSpec,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    this.#attempt(id, store, effects, () => {
      this.#stores.open({ store, kind, options });
      // Anywhere within an interval, so that a cluster started at once does not compare at once.
      if (this.deadline === NEVER) {
        this.deadline = later(now, 1 + rng.below(this.#config.intervalMs));
      }
      tell(effects, { type: "storeOpened", id, store });
    });
  }

  #close(id: number, store: string, effects: Effects): void {
    this.#stores.close(store);
    if (this.#stores.size === 0) this.deadline = NEVER;
    tell(effects, { type: "storeClosed", id, store });
  }

  #mutate(
    { id, store, mutation, wallMs }: Extract<AntiEntropyCommand, { readonly type: "mutate" }>,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    this.#wallOrigin = wallMs - now;
    this.#attempt(id, store, effects, () => {
      const row = this.#stores.find(store);
      const delta = row.store.mutate(mutation, this.#turn(store, now, rng, effects));
      const wanted = row.store.copies?.wanted;
      const told = delta === undefined ? 0 : this.#news.start(store, delta, rng, effects, wanted);
      tell(effects, { type: "mutated", id, store, told });
    });
  }

  #reconcile(
    { id, store, peers = 1 }: Extract<AntiEntropyCommand, { readonly type: "reconcile" }>,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    this.#attempt(id, store, effects, () => {
      const row = this.#stores.find(store);
      const chosen = this.#sampler.sample(peers, NO_PEER, rng);
      for (const peer of chosen) this.#begin([row], peer, now, rng, effects);
      tell(effects, { type: "reconciling", id, store, peers: chosen.length });
    });
  }

  /** An error of the caller is reported to the caller; nothing has changed then. */
  #attempt(id: number, store: string, effects: Effects, act: () => void): void {
    try {
      act();
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      const { code, message } = error;
      tell(effects, { type: "storeRefused", id, store, code, message });
    }
  }

  /** One round: some stores are compared with one peer. */
  #round(now: Instant, rng: Rng, effects: Effects): void {
    const { intervalMs, storesPerRound } = this.#config;
    this.deadline = later(now, intervalMs);
    this.#speaker.renew(effects, (message) => this.#onStreamed(message, now, rng, effects));
    const chosen = this.#stores.takeTurns(storesPerRound);
    for (const { spec, store } of chosen) store.tend?.(this.#turn(spec.store, now, rng, effects));
    for (const peer of this.#sampler.sample(1, NO_PEER, rng)) {
      this.#begin(chosen, peer, now, rng, effects);
    }
  }

  #begin(rows: readonly StoreRow[], peer: PeerId, now: Instant, rng: Rng, effects: Effects): void {
    const { packetBytes } = this.#config;
    const parts: TalkPart[] = [];
    for (const { spec, comparison } of rows) {
      if (this.#speaker.isTalking(spec.store, peer)) continue;
      const room = packetBytes - ENVELOPE_BYTES - 3 * spec.store.length;
      const turn = this.#turn(spec.store, now, rng, effects, room);
      const words =
        comparison.beginWith === undefined
          ? comparison.begin(turn)
          : comparison.beginWith(this.#peers.channelsOf(peer), turn);
      if (words !== undefined) parts.push({ store: spec.store, step: 0, words });
    }
    this.#speaker.say(parts, peer, effects);
  }

  #onMessage(
    { message, peer: from, carrier }: MessageInput,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    switch (message.type) {
      case "talk":
        return this.#speaker.say(this.#answers(message, now, rng, effects), from, effects);
      case "news":
        return this.#onNews(message, from, now, rng, effects);
      case "offer": {
        const confirmed = this.#onOffer(message, from, now, rng, effects);
        if (confirmed === undefined) return;
        if (carrier === "link") effects.sendLinked(from, confirmed);
        else this.#speaker.send(confirmed, from, effects);
        return;
      }
      case "confirmed":
        return this.#onConfirmed(message, now, rng, effects);
      default:
        assertNever(message);
    }
  }

  /** A message from a stream is answered there. */
  #onStreamed(
    message: AntiEntropyMessage,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): AntiEntropyMessage | undefined {
    switch (message.type) {
      case "talk": {
        const parts = this.#answers(message, now, rng, effects);
        return parts.length === 0 ? undefined : { type: "talk", parts };
      }
      case "news":
        this.#onNews(message, NO_PEER, now, rng, effects);
        return undefined;
      case "offer":
        return this.#onOffer(message, NO_PEER, now, rng, effects);
      case "confirmed":
        this.#onConfirmed(message, now, rng, effects);
        return undefined;
      default:
        assertNever(message);
    }
  }

  #answers({ parts }: Talk, now: Instant, rng: Rng, effects: Effects): TalkPart[] {
    const { maxSteps } = this.#config;
    const answers: TalkPart[] = [];
    for (const { store, step, words } of parts) {
      const row = this.#stores.get(store);
      if (row === undefined) this.#unknown(store, effects);
      else if (step + 1 >= maxSteps) effects.drop("talkTooLong");
      else if (this.#speaker.mayAnswer(effects)) {
        const turn = this.#turn(store, now, rng, effects);
        const answer = guarded(effects, () => row.comparison.answer(bytesOf(words), turn));
        if (answer !== undefined) answers.push({ store, step: step + 1, words: answer });
      }
    }
    return answers;
  }

  #unknown(store: string, effects: Effects): void {
    effects.drop("unknownStore");
    tell(effects, { type: "storeUnknown", store });
  }

  #onNews(news: News, from: PeerId, now: Instant, rng: Rng, effects: Effects): void {
    const row = this.#stores.get(news.store);
    if (row === undefined) return this.#unknown(news.store, effects);
    const delta = bytesOf(news.delta);
    const turn = this.#turn(news.store, now, rng, effects);
    const gained = guarded(effects, () => row.store.merge(delta, turn)) ?? false;
    if (gained) this.#news.passOn(news, from, rng, effects);
  }

  /** Takes up a change as news, and confirms it if it is here then. */
  #onOffer(
    { store, hops, delta, ticket }: Offer,
    from: PeerId,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): Confirmed | undefined {
    this.#onNews({ type: "news", store, hops, delta }, from, now, rng, effects);
    const copies = this.#stores.get(store)?.store.copies;
    const holder = guarded(effects, () => copies?.confirm(bytesOf(delta), now));
    return holder === undefined ? undefined : { type: "confirmed", store, ticket, holder };
  }

  #onConfirmed(
    { store, ticket, holder }: Confirmed,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    const copies = this.#stores.get(store)?.store.copies;
    copies?.confirmed(ticket, holder, this.#turn(store, now, rng, effects));
  }

  #turn(
    store: string,
    now: Instant,
    rng: Rng,
    effects: Effects,
    packetBytes: number = this.#config.packetBytes,
  ): StoreTurn {
    return {
      now,
      wallMs: now + (this.#wallOrigin ?? 0),
      rng,
      maxBytes: this.#config.maxWordsBytes - 2 * ENVELOPE_BYTES - MAX_STORE_NAME,
      packetBytes,
      notify: (event) => effects.notify(event),
      drop: (reason) => effects.drop(reason),
      spread: (delta, wanted, isOneOfMany) =>
        this.#news.startBurst(store, delta, rng, effects, wanted, isOneOfMany),
    };
  }
}

/** A store's or comparison's own bytes: what it cannot read is the network's doing. */
function guarded<T>(effects: Effects, act: () => T): T | undefined {
  try {
    return act();
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    effects.drop(error.reason);
    return undefined;
  }
}

function tell(effects: Effects, event: AntiEntropyEvent): void {
  effects.notify(event);
}
