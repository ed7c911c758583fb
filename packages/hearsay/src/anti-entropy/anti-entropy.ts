/**
 * Anti-entropy: stores of one name at different nodes come to the same.
 *
 *     mutate ──▶ store ── delta ──▶ the other replicas       at once: see `Changes`
 *     every intervalMs     message ──▶ one replica           what changes have missed
 *                          ◀── answer
 *                          message ──▶ …                     until nothing differs
 *
 * Guarantee: a change at a living node eventually reaches every node that it can reach, whatever is lost.
 * The cost is one comparison for each node and round. One machine hosts any
 * number of stores, of any kind that `make` can make; they share rounds, packets and limits. A node
 * without stores sleeps.
 *
 * In a `HearsayNode`, the directory lists the replicas of each store. A machine without one takes each member for a replica, and
 * spreads changes by rumor.
 *
 * Messages that fit a packet use datagrams. A larger comparison uses a stream, where it then stays. Each round has an upper limit; the
 * rest waits for the next round, which continues where differences remain.
 * @see Demers et al. 1987, Epidemic algorithms for replicated database maintenance, sections 1.2
 * and 1.3
 * @module
 */
import { assertNever, earlier, later, NEVER, NO_PEER, Sfc32 } from "../kernel/index.ts";
import type {
  DirectoryInput,
  DirectoryView,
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
import { HandOvers } from "./hand-overs.ts";
import type { SavedHandOvers } from "./hand-overs.ts";
import { HostedStores } from "./hosted-stores.ts";
import type { SavedHostedStores } from "./hosted-stores.ts";
import { ListedReplicas } from "./listed-replicas.ts";
import { MessageDispatch } from "./message-dispatch.ts";
import { notifyApplication } from "./input-context.ts";
import type { InputContext } from "./input-context.ts";
import type { AntiEntropyOptions } from "./options.ts";
import { unlistedAmong } from "./peers-of-9fb040c.ts";
import { Searches } from "./searches.ts";
import type { SavedSearches } from "./searches.ts";
import { ThrottledSender } from "./throttled-sender.ts";
import type { SavedThrottledSender } from "./throttled-sender.ts";
import type { AntiEntropyCommand, Store, StoreTurn } from "./store.ts";
import { StoreCommands } from "./store-commands.ts";
import { Summaries } from "./summaries.ts";
import type { SavedSummaries } from "./summaries.ts";
import { HandOverAnswers } from "./hand-over-answers.ts";
import type { SavedHandOverAnswers } from "./hand-over-answers.ts";
import { Comparisons } from "./comparisons.ts";
import {
  ANTI_ENTROPY_CHANNEL,
  ANTI_ENTROPY_MESSAGES,
  ENVELOPE_BYTES,
  MAX_STORE_NAME,
} from "./wire.ts";
import type { AntiEntropyMessage } from "./messages.ts";

type Effects = SessionEffects<AntiEntropyMessage>;

interface SavedAntiEntropy {
  readonly stores: SavedHostedStores;
  readonly throttled: SavedThrottledSender;
  readonly changes: SavedChanges;
  readonly searches: SavedSearches;
  readonly handOvers: SavedHandOvers;
  readonly handOverAnswers: SavedHandOverAnswers;
  readonly summaries: SavedSummaries;
  readonly isListing: boolean;
  readonly roundAt: Instant;
  readonly wallOrigin: number | undefined;
}

/**
 * Bytes of changes that wait for one peer. It gets further changes by comparison (`peerFull`), and
 * further offers when there is room. This is back-pressure. 64 of the largest values.
 */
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
  readonly #replicas: ListedReplicas;
  readonly #epoch: number;
  readonly #stores: HostedStores;
  readonly #throttled: ThrottledSender;
  readonly #changes: Changes;
  readonly #searches: Searches;
  readonly #handOvers: HandOvers;
  readonly #handOverAnswers: HandOverAnswers;
  readonly #comparisons: Comparisons;
  readonly #summaries: Summaries;
  readonly #dispatch: MessageDispatch;
  readonly #commands: StoreCommands;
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
    this.#throttled = new ThrottledSender(this.#config, peers);
    this.#directory = directory;
    this.#replicas = new ListedReplicas(directory, peers);
    this.#unlisted = directory === undefined ? sampler : unlistedAmong(directory, peers);
    const parts = {
      name: options.name ?? `${epoch}`,
      config: this.#config,
      peers,
      replicas: this.#replicas,
      sampler: this.#unlisted,
      throttled: this.#throttled,
      stores: this.#stores,
      turn: (store: string, context: InputContext, room?: number) =>
        this.#turn(store, context, room),
    };
    const compare = (store: string, peer: PeerId, context: InputContext, isPosted = false): void =>
      this.#comparisons.begin([this.#stores.find(store)], peer, context, isPosted);
    const searches = new Searches({ ...parts, compare });
    const knowsReplicas = (store: string): boolean => searches.knowsReplicas(store);
    const changes = new Changes({ ...parts, members: sampler, compare, knowsReplicas });
    const comparisons = new Comparisons({
      ...parts,
      searches,
      unknown: (store, context) => changes.unknown(store, context),
      answered: (store, context) => this.#handOverAnswers.review(store, context),
    });
    this.#searches = searches;
    this.#changes = changes;
    this.#comparisons = comparisons;
    this.#summaries = new Summaries({
      ...parts,
      isSearching: (store) => searches.has(store),
      compare: (rows, peer, context) => comparisons.begin(rows, peer, context),
    });
    const handOvers = (this.#handOvers = new HandOvers(parts));
    const handOverAnswers = (this.#handOverAnswers = new HandOverAnswers({
      ...parts,
      comparisons,
    }));
    const summaries = this.#summaries;
    const all = { ...parts, changes, searches, comparisons, summaries, handOvers, handOverAnswers };
    this.#dispatch = new MessageDispatch(all);
    this.#commands = new StoreCommands({
      ...all,
      startRounds: (context) => this.#startRounds(context),
    });
  }

  get deadline(): Instant {
    const usual = earlier(earlier(this.#roundAt, this.#searches.deadline), this.#changes.deadline);
    return earlier(usual, earlier(this.#handOvers.deadline, this.#handOverAnswers.deadline));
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

  /** The names of the other members that the directory lists as replicas of a store. @internal */
  listedHolders(store: string): string[] {
    return this.#replicas.of(store).map((peer) => this.#peers.nameOf(peer));
  }

  /** Whether there is such a member. @internal */
  isListed(store: string): boolean {
    return this.#replicas.of(store).length > 0;
  }

  /** The store of this name, to read. */
  store(name: string): Store | undefined {
    return this.#stores.get(name)?.store;
  }

  save(): SavedAntiEntropy {
    return {
      stores: this.#stores.save(),
      throttled: this.#throttled.save(),
      changes: this.#changes.save(),
      searches: this.#searches.save(),
      handOvers: this.#handOvers.save(),
      handOverAnswers: this.#handOverAnswers.save(),
      summaries: this.#summaries.save(),
      isListing: this.#isListing,
      roundAt: this.#roundAt,
      wallOrigin: this.#wallOrigin,
    };
  }

  restore(saved: Saved): void {
    const { stores, throttled, changes, roundAt, wallOrigin, ...rest } = saved as SavedAntiEntropy;
    this.#stores.restore(stores);
    this.#throttled.restore(throttled);
    this.#changes.restore(changes);
    this.#searches.restore(rest.searches);
    this.#handOvers.restore(rest.handOvers);
    this.#handOverAnswers.restore(rest.handOverAnswers);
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
    const context: InputContext = { now, rng, effects };
    switch (input.type) {
      case "message":
        if (input.peer === NO_PEER) return effects.drop("stranger");
        return this.#dispatch.onMessage(input, context);
      case "timeout":
        if (now >= this.#roundAt) this.#round(context);
        this.#searches.timeout(context);
        this.#handOvers.timeout(context);
        this.#handOverAnswers.timeout(context);
        return this.#changes.timeout(context);
      case "command":
        return this.#onCommand(input.command, context);
      case "accepted":
      case "opened":
      case "chunk":
      case "ended":
      case "failed":
        return this.#dispatch.onStream(input, context);
      case "signal":
        if (input.signal.type === "peerDown" && input.signal.reason === "failed") {
          this.#searches.onFailed(now);
        }
        this.#handOvers.onSignal(input.signal, context);
        return this.#changes.onSignal(input.signal, context);
      default:
        return;
    }
  }

  handleSession(input: SessionInput, now: Instant, rng: Rng, effects: Effects): void {
    const context: InputContext = { now, rng, effects };
    this.#changes.onSession(input, context);
    this.#handOvers.onSession(input, context);
    if (input.type === "sessionDown" && input.reason === "refused")
      this.#searches.onEnded(input.peer, context);
  }

  /** @internal */
  handleDirectory(input: DirectoryInput, now: Instant, rng: Rng, effects: Effects): void {
    const context: InputContext = { now, rng, effects };
    if (input.type === "zonesChanged") this.#replicas.zonesChanged();
    if (input.type === "settled") this.#onSettled(context);
    if (input.type !== "changed" || input.kind !== "store") return;
    const { peer, names, isOpen } = input;
    for (const store of names) {
      if (this.#stores.get(store) !== undefined) {
        this.#changes.onListedReplica(store, peer, isOpen, context);
        this.#searches.onReplica(store, peer, isOpen);
        this.#handOvers.onReplica(store, peer, isOpen, context);
        if (!isOpen) this.#handOverAnswers.forget(store, peer);
      } else if (isOpen && this.#replicas.of(store).length === 1)
        notifyApplication(context, { type: "storeUnknown", store });
    }
  }

  #onSettled(context: InputContext): void {
    this.#changes.settled(context);
    this.#searches.settled(context);
    if (!this.#isListing || this.#directory?.isComplete === false) return;
    this.#isListing = false;
    notifyApplication(context, { type: "storesListed" });
  }

  #onCommand(command: AntiEntropyCommand, context: InputContext): void {
    switch (command.type) {
      case "mutate":
        this.#wallOrigin = command.wallMs - context.now;
        return this.#commands.mutate(command, context);
      case "clock":
        this.#wallOrigin = command.wallMs - context.now;
        if (command.busyMs !== undefined) this.#searches.onBusy(later(context.now, command.busyMs));
        return;
      case "open":
        return this.#commands.open(command, context);
      case "close":
        this.#commands.close(command.id, command.store, context);
        if (this.#stores.size === 0) this.#roundAt = NEVER;
        return;
      case "reconcile":
        return this.#commands.reconcile(command, context);
      case "search":
        return this.#commands.search(command.id, command.store, context);
      case "handOver":
        return this.#handOvers.begin(command, context);
      case "list":
        this.#isListing = true;
        this.#replicas.wake(context);
        return this.#onSettled(context);
      default:
        assertNever(command);
    }
  }

  /** Anywhere within an interval, so that nodes that start together do not compare at the same time. */
  #startRounds({ now, rng }: InputContext): void {
    if (this.#roundAt === NEVER) this.#roundAt = later(now, 1 + rng.below(this.#config.intervalMs));
  }

  /** One round: summaries for listed replicas; and if a random member is unlisted, some stores are compared with it. */
  #round(context: InputContext): void {
    const { intervalMs, storesPerRound } = this.#config;
    this.#roundAt = later(context.now, intervalMs);
    this.#changes.renew();
    this.#throttled.renew(context.effects, (message) =>
      this.#dispatch.onStreamed(message, context),
    );
    const chosen = this.#stores.takeTurns(storesPerRound);
    for (const { spec, store } of chosen) store.tend?.(this.#turn(spec.store, context));
    this.#summaries.round(context);
    if (this.#unlisted.size === 0) return;
    for (const peer of this.#sampler.sample(1, NO_PEER, context.rng)) {
      if (!this.#replicas.lists(peer)) this.#comparisons.begin(chosen, peer, context);
    }
  }

  #turn(
    store: string,
    context: InputContext,
    packetBytes: number = this.#config.packetBytes,
  ): StoreTurn {
    const { now, rng, effects } = context;
    return {
      now,
      wallMs: now + (this.#wallOrigin ?? 0),
      rng,
      maxBytes: this.#config.maxWordsBytes - 2 * ENVELOPE_BYTES - MAX_STORE_NAME,
      maxRows: this.#config.maxWordsRows,
      packetBytes,
      notify: (event) => effects.notify(event),
      drop: (reason) => effects.drop(reason),
      spread: (delta, wanted, isOneOfMany = false) =>
        this.#changes.startBurst(store, delta, wanted, isOneOfMany, context),
    };
  }
}
