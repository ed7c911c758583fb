/**
 * The Serf layer on top of membership. It makes this node a full member of a cluster of Serf
 * agents.
 *
 *     input                    handled by        purpose
 *     leave and join intents   IntentAnnouncer   distinguishes leaving, left and failed members
 *     user events, digests     UserEvents        delivers and forwards each event once
 *     queries, responses       Queries           tracks a query until all members have responded
 *     multicasts               Spreader          spreads events and queries to all members
 *     signal stateMerged       shared-state      repairs what was missed during a long outage
 *
 * Every node forwards what it receives, even if its application does not use the layer. Otherwise,
 * the events of Serf agents would stop spreading at this node. If all members are hearsay nodes and
 * no application uses the layer, the layer sends nothing.
 * @see docs/wire/serf.md; docs/serf.md
 * @module
 */
import {
  assertNever,
  DecodeError,
  earlier,
  restoreState,
  saveState,
} from "../../../core/kernel/index.ts";
import type {
  Instant,
  NodeSignal,
  PeerId,
  Rng,
  Saved,
  Tenant,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../../../core/kernel/index.ts";
import type { SerfCommand } from "./commands.ts";
import { SERF_LAYER_OPTIONS } from "./config.ts";
import type { SerfLayerOptions } from "./config.ts";
import { MULTICAST_MESSAGES, SERF_MULTICAST, unpack } from "./multicast-wire.ts";
import type { LayerMessage, Multicast } from "./multicast-wire.ts";
import { NetworkMap } from "./network-map.ts";
import { done } from "./outcomes.ts";
import { IntentAnnouncer } from "./announcer.ts";
import { Queries } from "./queries.ts";
import { decodeState, encodeState } from "./shared-state.ts";
import type { SharedState } from "./shared-state.ts";
import { Spreader } from "./spreader.ts";
import { UserEvents } from "./user-events.ts";
import { SERF_MESSAGES } from "./wire.ts";

type Effects = TenantEffects<LayerMessage>;

const MESSAGES = [...SERF_MESSAGES, ...MULTICAST_MESSAGES];
const CAPABILITIES = [SERF_MULTICAST];

export class SerfLayer implements Tenant<LayerMessage, SerfCommand> {
  readonly name = "serf";
  readonly wire: TenantWire<LayerMessage> = {
    messages: MESSAGES,
    capabilities: CAPABILITIES,
    newsFor: "present",
    // The queue holds Serf's `MaxQueueDepth` messages of the size `QuerySizeLimit`.
    queue: { maxMessages: 4096, maxBytes: 4 << 20 },
  };
  readonly #options: SerfLayerOptions;
  private readonly announcer: IntentAnnouncer;
  private readonly events: UserEvents;
  private readonly queries: Queries;
  private readonly spreader: Spreader;
  /** The coordinates of members, if this node keeps them. */
  readonly networkMap: NetworkMap | undefined;
  private hasJoined = false;

  constructor(options: SerfLayerOptions) {
    const config = SERF_LAYER_OPTIONS.resolve(options.config ?? undefined);
    const spreader = new Spreader(config, options);
    this.#options = options;
    this.spreader = spreader;
    this.announcer = new IntentAnnouncer(options, config.announceTimeoutMs, spreader);
    this.events = new UserEvents(config.maxEventBytes, spreader);
    this.queries = new Queries(options, config.maxQueryBytes, spreader);
    this.networkMap = config.coordinates ? new NetworkMap(options.name) : undefined;
  }

  /** Returns the payload for acks, which is this node's coordinate if coordinates are enabled. */
  ackPayload(): Uint8Array | undefined {
    return this.networkMap?.payload();
  }

  get deadline(): Instant {
    const own = earlier(this.queries.deadline, this.announcer.deadline);
    return earlier(own, earlier(this.events.deadline, this.spreader.deadline));
  }

  /** Whether a member has announced that it is leaving, but has not left yet. */
  isLeaving(name: string): boolean {
    return this.announcer.isLeaving(name);
  }

  /** The current Lamport times of intents, events and queries. */
  get clocks(): { readonly members: number; readonly events: number; readonly queries: number } {
    return {
      members: this.announcer.clock.time,
      events: this.events.clock.time,
      queries: this.queries.clock.time,
    };
  }

  /**
   * Returns Serf's part of a state exchange, or `undefined` if none of the clocks has advanced yet.
   */
  sharedState(): Uint8Array | undefined {
    const { members, events, queries } = this.clocks;
    if (members + events + queries === 3) return undefined;
    return encodeState({
      ltime: members,
      ...this.announcer.share(),
      eventTime: events,
      events: this.events.share(),
      queryTime: queries,
    });
  }

  handle(
    input: TenantInput<LayerMessage, SerfCommand>,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    switch (input.type) {
      case "message":
        return this.#handleMessage(input.message, input.peer, now, rng, effects);
      case "command":
        return this.#handleCommand(input.command, now, rng, effects);
      case "signal":
        this.networkMap?.handleSignal(input.signal, this.#options.peers, rng);
        this.spreader.ring.handleSignal(input.signal);
        if (input.signal.type === "peerUp") this.queries.handlePeerUp(now, rng, effects);
        return this.#handleSignal(input.signal, now, effects);
      case "timeout":
        this.spreader.handleTimeout(now, rng, effects);
        this.events.handleTimeout(now, effects);
        this.queries.handleTimeout(now, effects);
        return this.announcer.handleTimeout(now, effects);
      case "spent":
        return this.announcer.handleSpent(input.key, now);
      default:
    }
  }

  /** Returns the state as plain data. */
  save(): Saved {
    return saveState(this);
  }

  /** Restores a saved state into a new object with the same options. */
  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  #handleMessage(
    message: LayerMessage,
    peer: PeerId,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    switch (message.type) {
      case "leaveIntent":
        return this.announcer.handleLeave(message, now, effects);
      case "joinIntent":
        return this.announcer.handleJoin(message, now, effects);
      case "userEvent":
        return this.events.handle(message, peer, now, rng, effects);
      case "query":
        return this.queries.take(message, false, now, rng, effects);
      case "answer":
        return this.queries.handleAnswer(message, effects);
      case "relay":
        return this.queries.passOn(message, effects);
      case "digest":
        return this.events.handleDigest(message, peer, effects);
      case "multicast":
        return this.#handleMulticast(message, now, rng, effects);
      case "bundle":
        return unpack(
          message.packet,
          (one) => this.#handleMessage(one, peer, now, rng, effects),
          (reason) => effects.drop(reason),
        );
      default:
        assertNever(message);
    }
  }

  #handleMulticast(message: Multicast, now: Instant, rng: Rng, effects: Effects): void {
    if (message.to !== this.#options.name) return effects.drop("newsOfAnother");
    this.spreader.passOn(message, rng, effects);
    unpack(
      message.packet,
      (one) => {
        if (one.type === "userEvent") this.events.handleMulticast(one, now, effects);
        else this.queries.take(one, true, now, rng, effects);
      },
      (reason) => effects.drop(reason),
    );
  }

  #handleCommand(command: SerfCommand, now: Instant, rng: Rng, effects: Effects): void {
    switch (command.type) {
      case "event":
        return this.events.send(command, now, rng, effects);
      case "query":
        return this.queries.ask(command, now, rng, effects);
      case "respond":
        return this.queries.respond(command, now, rng, effects);
      case "announceLeave":
        return this.announcer.leave(command.id, now, effects);
      case "replay":
        // Only the first join skips earlier events, so treat the next join as a later one.
        this.hasJoined = true;
        return done(command.id, effects);
      case "resume":
        this.announcer.clock.witness(command.members);
        this.events.resume(command.events);
        this.queries.resume(command.queries);
        return done(command.id, effects);
      case "announceGone":
        this.announcer.announceGone(command.name, command.prune, now, effects);
        return done(command.id, effects);
      default:
        assertNever(command);
    }
  }

  #handleSignal(signal: NodeSignal, now: Instant, effects: Effects): void {
    if (signal.type !== "stateMerged") {
      return this.announcer.handleSignal(signal, effects);
    }
    const { application, joining, healing = false } = signal;
    // A node that looks for lost members has been in the cluster before, so this is not its first
    // join.
    const isFirst = joining && !healing && !this.hasJoined;
    this.hasJoined ||= joining;
    this.#mergeState(application, isFirst, now, effects);
    this.announcer.handleExchange(joining, now, effects);
  }

  #mergeState(
    source: Uint8Array | undefined,
    isFirst: boolean,
    now: Instant,
    effects: Effects,
  ): void {
    if (source === undefined) return;
    let state: SharedState;
    try {
      state = decodeState(source);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      return effects.drop(error.reason);
    }
    this.announcer.clock.witness(state.ltime - 1);
    this.events.clock.witness(state.eventTime - 1);
    this.queries.clock.witness(state.queryTime - 1);
    this.announcer.merge(state, now, effects);
    // A node that joins should not get events from before its join.
    if (isFirst) this.events.ignoreBefore(state.eventTime);
    this.events.merge(state.events, now, effects);
  }
}
