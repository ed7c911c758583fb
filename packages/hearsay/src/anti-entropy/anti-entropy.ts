/**
 * Anti-entropy: stores of one name at different nodes come to the same.
 *
 *     mutate ──▶ store ── delta ──▶ the other holders       at once: see `Changes`
 *     every intervalMs     words ──▶ one holder             what changes have missed
 *                          ◀── words
 *                          words ──▶ …                      until nothing differs
 *
 * Promise: a change that is in the store of one node that lives is in those of all it can reach,
 * eventually, whatever is lost; its price is one comparison a node and round. One machine hosts any
 * number of stores, of any kind that `make` can make; they share rounds, packets and limits. A node
 * without stores sleeps.
 *
 * In a `HearsayNode`, the directory lists the holders of each store. A machine without one takes each member for a holder, and
 * spreads changes by rumor.
 *
 * Words that fit a packet use datagrams. A larger comparison uses a stream, where it then stays. Each round has an upper limit; the
 * rest waits for the next round, which continues where differences remain.
 * @see Demers et al. 1987, Epidemic algorithms for replicated database maintenance, sections 1.2
 * and 1.3
 * @module
 */
import {
  assertNever,
  earlier,
  HearsayError,
  later,
  NEVER,
  NO_PEER,
  Sfc32,
} from "../kernel/index.ts";
import type {
  Channel,
  DirectoryInput,
  DirectoryView,
  ExchangeInput,
  Instant,
  PeerId,
  Peers,
  PeerSampler,
  Rng,
  Saved,
  SessionEffects,
  SessionInput,
  Tenant,
  TenantInput,
  TenantWire,
} from "../kernel/index.ts";
import { Changes } from "./changes.ts";
import type { SavedChanges } from "./changes.ts";
import { resolveAntiEntropyConfig } from "./config.ts";
import type { AntiEntropyConfig } from "./config.ts";
import { HostedStores } from "./hosted-stores.ts";
import type { SavedHostedStores } from "./hosted-stores.ts";
import { ListedHolders } from "./listed-holders.ts";
import { guarded } from "./moment.ts";
import type { Moment } from "./moment.ts";
import { answerUnposted, unlistedAmong, unpostedAnswer } from "./old-peers.ts";
import { Searches } from "./searches.ts";
import type { SavedSearches } from "./searches.ts";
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
import { Summaries } from "./summaries.ts";
import { Talks } from "./talks.ts";
import {
  ANTI_ENTROPY_CHANNEL,
  ANTI_ENTROPY_MESSAGES,
  ENVELOPE_BYTES,
  MAX_STORE_NAME,
} from "./wire.ts";
import type { AntiEntropyMessage } from "./wire.ts";

/** Options of `AntiEntropy`. */
export interface AntiEntropyOptions {
  /** The name of this node, from which it chooses the peers for large changes. @default it chooses them by `epoch` */
  readonly name?: string;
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
  /** Lists the holders of each store. @default each member may hold any store @internal */
  readonly directory?: DirectoryView | undefined;
}

type Effects = SessionEffects<AntiEntropyMessage>;
type MessageInput = Extract<TenantInput<AntiEntropyMessage>, { readonly type: "message" }>;

interface SavedAntiEntropy {
  readonly stores: SavedHostedStores;
  readonly speaker: SavedSpeaker;
  readonly changes: SavedChanges;
  readonly searches: SavedSearches;
  readonly summaries: readonly string[];
  readonly isListing: boolean;
  readonly roundAt: Instant;
  readonly wallOrigin: number | undefined;
}

/** Bytes of changes that wait for one peer. It gets further changes by comparison (`peerFull`), and further offers when there is room. */
const MAX_POSTED_BYTES = 4 << 20;

export class AntiEntropy implements Tenant<AntiEntropyMessage, AntiEntropyCommand> {
  readonly name: string = "antiEntropy";
  readonly wire: TenantWire<AntiEntropyMessage>;
  readonly #config: AntiEntropyConfig;
  readonly #peers: Peers;
  readonly #sampler: PeerSampler;
  /** The members of which the directory does not say what they hold. */
  readonly #unlisted: PeerSampler;
  readonly #directory: DirectoryView | undefined;
  readonly #holders: ListedHolders;
  readonly #epoch: number;
  readonly #stores: HostedStores;
  readonly #speaker: Speaker;
  readonly #changes: Changes;
  readonly #searches: Searches;
  readonly #talks: Talks;
  readonly #summaries: Summaries;
  /** Whether the application waits for `storesListed`. */
  #isListing = false;
  #roundAt: Instant = NEVER;
  /** The wall clock when the host's clock was 0. */
  #wallOrigin: number | undefined;

  /** @throws HearsayError `ERR_OPTION` */
  constructor(options: AntiEntropyOptions) {
    const { peers, sampler, make, epoch, config, capabilities, directory } = options;
    const [channel, messages] = [ANTI_ENTROPY_CHANNEL, ANTI_ENTROPY_MESSAGES];
    const sessions = { fullBytes: MAX_POSTED_BYTES, isReadByOldPeers: true };
    this.wire = { channel, messages, capabilities, sessions };
    this.#peers = peers;
    this.#config = resolveAntiEntropyConfig(config);
    this.#sampler = sampler;
    this.#epoch = epoch;
    this.#stores = new HostedStores(make, this.#config.maxStores);
    this.#speaker = new Speaker(this.#config, peers);
    this.#directory = directory;
    this.#holders = new ListedHolders(directory, peers);
    this.#unlisted = directory === undefined ? sampler : unlistedAmong(directory, peers);
    const parts = {
      name: options.name ?? `${epoch}`,
      config: this.#config,
      peers,
      holders: this.#holders,
      sampler: this.#unlisted,
      speaker: this.#speaker,
      stores: this.#stores,
      turn: (store: string, moment: Moment, room?: number) => this.#turn(store, moment, room),
    };
    const compare = (store: string, peer: PeerId, moment: Moment, isPosted = false): void =>
      this.#talks.begin([this.#stores.find(store)], peer, moment, isPosted);
    const searches = new Searches({ ...parts, compare });
    const knowsHolders = (store: string): boolean => searches.knowsHolders(store);
    const changes = new Changes({ ...parts, members: sampler, compare, knowsHolders });
    const talks = new Talks({
      ...parts,
      searches,
      unknown: (store, moment) => changes.unknown(store, moment),
    });
    this.#searches = searches;
    this.#changes = changes;
    this.#talks = talks;
    this.#summaries = new Summaries({
      ...parts,
      isSearching: (store) => searches.has(store),
      compare: (rows, peer, moment) => talks.begin(rows, peer, moment),
    });
  }

  get deadline(): Instant {
    return earlier(earlier(this.#roundAt, this.#searches.deadline), this.#changes.deadline);
  }

  /** Names of the stores of this node. */
  get stores(): readonly string[] {
    return this.#stores.names;
  }

  /** How many members this node can compare its stores with. */
  get partners(): number {
    return this.#sampler.sample(this.#sampler.size, NO_PEER, new Sfc32(0)).length;
  }

  /** The stores that other members have open, as far as the directory lists them. @internal */
  get listedStores(): Iterable<string> {
    return this.#directory?.names("store") ?? [];
  }

  /** The names of the members of which the directory does not say what they hold. @internal */
  get unlistedMembers(): string[] {
    const all = this.#unlisted.sample(this.#unlisted.size, NO_PEER, new Sfc32(0));
    return all.map((peer) => this.#peers.nameOf(peer));
  }

  /** The names of the other members that the directory lists as holders of a store. @internal */
  listedHolders(store: string): string[] {
    return this.#holders.of(store).map((peer) => this.#peers.nameOf(peer));
  }

  /** Whether there is such a member. @internal */
  isListed(store: string): boolean {
    return this.#holders.of(store).length > 0;
  }

  /** The store of this name, to read. */
  store(name: string): Store | undefined {
    return this.#stores.get(name)?.store;
  }

  save(): SavedAntiEntropy {
    return {
      stores: this.#stores.save(),
      speaker: this.#speaker.save(),
      changes: this.#changes.save(),
      searches: this.#searches.save(),
      summaries: this.#summaries.save(),
      isListing: this.#isListing,
      roundAt: this.#roundAt,
      wallOrigin: this.#wallOrigin,
    };
  }

  restore(saved: Saved): void {
    const { stores, speaker, changes, roundAt, wallOrigin, ...rest } = saved as SavedAntiEntropy;
    this.#stores.restore(stores);
    this.#speaker.restore(speaker);
    this.#changes.restore(changes);
    this.#searches.restore(rest.searches);
    this.#summaries.restore(rest.summaries);
    this.#isListing = rest.isListing;
    this.#roundAt = roundAt;
    this.#wallOrigin = wallOrigin;
  }

  handle(
    input: TenantInput<AntiEntropyMessage, AntiEntropyCommand>,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    this.#wallOrigin ??= 1000 * this.#epoch - now;
    const moment: Moment = { now, rng, effects };
    switch (input.type) {
      case "message":
        if (input.peer === NO_PEER) return effects.drop("stranger");
        return this.#onMessage(input, moment);
      case "timeout":
        if (now >= this.#roundAt) this.#round(moment);
        this.#searches.timeout(moment);
        return this.#changes.timeout(moment);
      case "command":
        return this.#onCommand(input.command, moment);
      case "accepted":
      case "opened":
      case "chunk":
      case "ended":
      case "failed":
        return this.#onStream(input, moment);
      case "signal":
        if (input.signal.type === "peerDown" && input.signal.reason === "failed") {
          this.#searches.onFailed(now);
        }
        return this.#changes.onSignal(input.signal, moment);
      default:
        return;
    }
  }

  handleSession(input: SessionInput, now: Instant, rng: Rng, effects: Effects): void {
    const moment: Moment = { now, rng, effects };
    this.#changes.onSession(input, moment);
    if (input.type === "sessionDown" && input.reason === "refused")
      this.#searches.onEnded(input.peer, moment);
  }

  /** @internal */
  handleDirectory(input: DirectoryInput, now: Instant, rng: Rng, effects: Effects): void {
    const moment: Moment = { now, rng, effects };
    if (input.type === "zonesChanged") this.#holders.zonesChanged();
    if (input.type === "settled") this.#onSettled(moment);
    if (input.type !== "changed" || input.kind !== "store") return;
    const { peer, names, isOpen } = input;
    for (const store of names) {
      if (this.#stores.get(store) !== undefined) {
        this.#changes.onListedHolder(store, peer, isOpen, moment);
        this.#searches.onHolder(store, peer, isOpen);
      } else if (isOpen && this.#holders.of(store).length === 1)
        tell(moment, { type: "storeUnknown", store });
    }
  }

  #onSettled(moment: Moment): void {
    this.#changes.settled(moment);
    this.#searches.settled(moment);
    if (!this.#isListing || this.#directory?.isComplete === false) return;
    this.#isListing = false;
    tell(moment, { type: "storesListed" });
  }

  /** On a busy node, a large message takes long to arrive: its store learns that the sender lives. */
  #onStream(input: ExchangeInput, moment: Moment): void {
    const before = this.#speaker.talk(input.exchange);
    this.#speaker.handle(input, moment.effects, (message) => this.#onStreamed(message, moment));
    const talk = this.#speaker.talk(input.exchange);
    const name = (talk ?? before)?.store;
    if (name === undefined) return;
    const hasCome = input.type === "chunk" && talk?.continues === true;
    this.#stores.get(name)?.store.streamed?.(this.#speaker.hasTalk(name), hasCome, moment.now);
  }

  #onCommand(command: AntiEntropyCommand, moment: Moment): void {
    switch (command.type) {
      case "mutate":
        return this.#mutate(command, moment);
      case "clock":
        this.#wallOrigin = command.wallMs - moment.now;
        if (command.busyMs !== undefined) this.#searches.onBusy(later(moment.now, command.busyMs));
        return;
      case "open":
        return this.#open(command, moment);
      case "close":
        return this.#close(command.id, command.store, moment);
      case "reconcile":
        return this.#reconcile(command, moment);
      case "search":
        this.#searches.begin(command.store, moment);
        this.#changes.settled(moment);
        return tell(moment, {
          type: "reconciling",
          id: command.id,
          store: command.store,
          peers: 0,
        });
      case "list":
        this.#isListing = true;
        this.#holders.wake(moment);
        return this.#onSettled(moment);
      default:
        assertNever(command);
    }
  }

  #open({ id, store, kind, options }: { readonly id: number } & StoreSpec, moment: Moment): void {
    this.#attempt(id, store, moment, () => {
      const isNew = this.#stores.get(store) === undefined;
      this.#stores.open({ store, kind, options });
      if (isNew) this.#holders.declare(store, true, moment);
      this.#searches.opened(store);
      // Anywhere within an interval, so that a cluster started at once does not compare at once.
      if (this.#roundAt === NEVER) {
        this.#roundAt = later(moment.now, 1 + moment.rng.below(this.#config.intervalMs));
      }
      tell(moment, { type: "storeOpened", id, store });
      this.#changes.opened(store, moment);
    });
  }

  #close(id: number, store: string, moment: Moment): void {
    this.#stores.close(store);
    this.#holders.declare(store, false, moment);
    this.#changes.closed(store);
    this.#searches.closed(store);
    if (this.#stores.size === 0) this.#roundAt = NEVER;
    tell(moment, { type: "storeClosed", id, store });
  }

  #mutate(
    { id, store, mutation, wallMs }: Extract<AntiEntropyCommand, { readonly type: "mutate" }>,
    moment: Moment,
  ): void {
    this.#wallOrigin = wallMs - moment.now;
    this.#attempt(id, store, moment, () => {
      const row = this.#stores.find(store);
      const delta = row.store.mutate(mutation, this.#turn(store, moment));
      const wanted = row.store.copies?.wanted;
      const told = delta === undefined ? 0 : this.#changes.start(store, delta, wanted, moment);
      tell(moment, { type: "mutated", id, store, told });
    });
  }

  #reconcile(
    {
      id,
      store,
      peers = 1,
      peer: named,
    }: Extract<AntiEntropyCommand, { readonly type: "reconcile" }>,
    moment: Moment,
  ): void {
    this.#attempt(id, store, moment, () => {
      const row = this.#stores.find(store);
      const isNamed = named !== undefined && this.#peers.has(named);
      const chosen = isNamed ? [named] : this.#draw(store, peers, moment.rng);
      for (const peer of chosen) this.#talks.begin([row], peer, moment);
      tell(moment, { type: "reconciling", id, store, peers: chosen.length });
    });
  }

  /** Some holders of a store; unlisted members if too few are listed. */
  #draw(store: string, count: number, rng: Rng): PeerId[] {
    const listed = [...this.#holders.of(store)];
    while (listed.length > count) listed.splice(rng.below(listed.length), 1);
    return listed.concat(this.#unlisted.sample(count - listed.length, NO_PEER, rng));
  }

  /** An error of the caller is reported to the caller; nothing has changed then. */
  #attempt(id: number, store: string, moment: Moment, act: () => void): void {
    try {
      act();
    } catch (error) {
      if (!(error instanceof HearsayError)) throw error;
      const { code, message } = error;
      tell(moment, { type: "storeRefused", id, store, code, message });
    }
  }

  /** One round: summaries for listed holders; and if the lot falls on an unlisted member, some stores are compared with it. */
  #round(moment: Moment): void {
    const { intervalMs, storesPerRound } = this.#config;
    this.#roundAt = later(moment.now, intervalMs);
    this.#changes.renew();
    this.#speaker.renew(moment.effects, (message) => this.#onStreamed(message, moment));
    const chosen = this.#stores.takeTurns(storesPerRound);
    for (const { spec, store } of chosen) store.tend?.(this.#turn(spec.store, moment));
    this.#summaries.round(moment);
    if (this.#unlisted.size === 0) return;
    for (const peer of this.#sampler.sample(1, NO_PEER, moment.rng)) {
      if (!this.#holders.lists(peer)) this.#talks.begin(chosen, peer, moment);
    }
  }

  #onMessage({ message, peer, carrier, isPosted }: MessageInput, moment: Moment): void {
    const { effects } = moment;
    this.#changes.heard(peer);
    switch (message.type) {
      case "change":
        return this.#changes.onChange(message, peer, moment);
      case "changeWave":
        return this.#changes.onWave(message, peer, moment);
      case "changeEcho":
        return this.#changes.onEcho(message, peer, moment);
      case "summary":
        return guarded(moment, () => this.#summaries.onSummary(message, peer, moment));
      case "seek":
        return this.#searches.onSeek(message, peer, isPosted === true, moment);
      case "sought":
        return this.#searches.onSought(message, peer, isPosted === true, moment);
      case "talk":
        this.#talks.say(this.#talks.answers(message, moment), peer, isPosted === true, moment);
        if (this.#holders.lists(peer)) return;
        for (const { store, step } of message.parts) {
          if (step <= 1) this.#changes.onUnlistedHolder(store, peer, moment);
        }
        return;
      case "news":
        return this.#changes.onNews(message, peer, moment);
      case "offer": {
        const answer = this.#changes.onOffer(message, peer, moment);
        if (isPosted) return effects.post(peer, answer);
        return answerUnposted(answer, peer, carrier, this.#speaker, moment);
      }
      case "confirmed":
      case "declined":
        return this.#changes.onAnswer(message, peer, isPosted ? "session" : carrier, moment);
      default:
        assertNever(message);
    }
  }

  /** A message from a stream is answered there. Only earlier versions send changes on streams. */
  #onStreamed(message: AntiEntropyMessage, moment: Moment): AntiEntropyMessage | undefined {
    switch (message.type) {
      case "talk": {
        const parts = this.#talks.answers(message, moment);
        return parts.length === 0 ? undefined : { type: "talk", parts };
      }
      case "news":
        this.#changes.onNews(message, NO_PEER, moment);
        return undefined;
      case "offer":
        return unpostedAnswer(this.#changes.onOffer(message, NO_PEER, moment));
      default:
        moment.effects.drop("unasked");
        return undefined;
    }
  }

  #turn(store: string, moment: Moment, packetBytes: number = this.#config.packetBytes): StoreTurn {
    const { now, rng, effects } = moment;
    return {
      now,
      wallMs: now + (this.#wallOrigin ?? 0),
      rng,
      maxBytes: this.#config.maxWordsBytes - 2 * ENVELOPE_BYTES - MAX_STORE_NAME,
      packetBytes,
      notify: (event) => effects.notify(event),
      drop: (reason) => effects.drop(reason),
      spread: (delta, wanted, isOneOfMany = false) =>
        this.#changes.startBurst(store, delta, wanted, isOneOfMany, moment),
    };
  }
}

function tell({ effects }: Moment, event: AntiEntropyEvent): void {
  effects.notify(event);
}
