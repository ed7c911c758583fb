/**
 * The steps of an exchange with one peer: syn, ack and ack2. Each step compares digests, applies
 * the deltas that it receives, and sends those that the peer lacks. `ThreeWayExchange` decides when
 * and with whom.
 * @module
 */
import { assertNever, NO_PEER } from "../kernel/index.ts";
import type { Instant, PeerId, Peers, TenantEffects } from "../kernel/index.ts";
import type { StateConfig } from "./config.ts";
import type { PeerLag } from "./delta-packing.ts";
import type { OwnState } from "./own-state.ts";
import { fit, sendReplies } from "./replies.ts";
import { ALL_OWNERS, lagOf, lagsOf, compareWithTable, wantOf } from "./digest-comparison.ts";
import type { StateReporter } from "./state-reporter.ts";
import { StateStreams } from "./state-streams.ts";
import type { StateTable } from "./state-table.ts";
import type { OwnerDelta, StateAck, StateAck2, StateDigest } from "./wire.ts";
import type { StateMessage, StateSyn } from "./wire.ts";

type Effects = TenantEffects<StateMessage>;

/**
 * Exchanges answered between two of this node's own. More are not answered (`tooManyExchanges`).
 * Far above the few that come on average.
 */
const MAX_ANSWERS = 256;
/**
 * Owners that each syn lists in rotation, and their bytes. This finds differences that a collision
 * of sums hides. A tenth of a packet.
 */
const ROTATING_DIGESTS = 4;
const ROTATING_BYTES = 128;
/** Bytes of a syn or an ack without its contents. Rounded up from the wire format. */
const SYN_BYTES = 24;
const ACK_BYTES = 32;

export class DigestExchanges {
  readonly streams: StateStreams;
  /** Messages that were answered since this node last began a round. */
  answers = 0;
  readonly #self: string;
  readonly #peers: Peers;
  readonly #config: StateConfig;
  readonly #table: StateTable;
  readonly #own: OwnState;
  readonly #reporter: StateReporter;

  constructor(
    self: string,
    peers: Peers,
    config: StateConfig,
    table: StateTable,
    own: OwnState,
    reporter: StateReporter,
  ) {
    this.#self = self;
    this.#peers = peers;
    this.#config = config;
    this.#table = table;
    this.#own = own;
    this.#reporter = reporter;
    this.streams = new StateStreams({
      digests: () => this.#table.allDigests(),
      lags: (digests) => compareWithTable(this.#table, digests, ALL_OWNERS).lags,
      lag: (digest) => lagOf(this.#table, digest),
      take: (deltas, now, effects) => this.#take(deltas, now, effects),
      maxOwnerBytes: this.#config.maxOwnerBytes,
    });
  }

  begin(peer: PeerId, effects: Effects): void {
    const { digest, packetBytes } = this.#config;
    if (digest === "full") {
      for (const part of this.#table.allParts(packetBytes - SYN_BYTES)) {
        effects.send(peer, { type: "syn", sums: undefined, ...part });
      }
      return this.#table.cool();
    }
    const sums = this.#table.sums();
    const hot = this.#table.hotDigests(packetBytes - SYN_BYTES - sums.length - ROTATING_BYTES);
    const { ranges, digests } = this.#table.rotatingPart(ROTATING_BYTES, ROTATING_DIGESTS);
    const named = new Set(hot.map(({ owner }) => owner));
    const others = digests.filter(({ owner }) => !named.has(owner));
    effects.send(peer, { type: "syn", sums, ranges, digests: [...hot, ...others] });
  }

  onMessage(message: StateMessage, from: PeerId, now: Instant, effects: Effects): void {
    if (from === NO_PEER) return effects.drop("stranger");
    if (this.answers >= MAX_ANSWERS) return effects.drop("tooManyExchanges");
    this.answers++;
    switch (message.type) {
      case "syn":
        return this.#onSyn(message, from, now, effects);
      case "ack":
        return this.#onAck(message, from, now, effects);
      case "ack2":
        return this.#onAck2(message, from, now, effects);
      case "pull":
        return effects.drop("misplacedPull");
      default:
        assertNever(message);
    }
  }

  #onSyn({ sums, ranges, digests }: StateSyn, from: PeerId, now: Instant, effects: Effects): void {
    const { lags, ahead } = compareWithTable(this.#table, digests, ranges);
    const wants = this.#credibleWants(ahead, now, effects);
    const room = this.#config.packetBytes - ACK_BYTES;
    const { fitting, left } = fit(wants, room);
    const elsewhere = sums && this.#table.unexplained(sums, digests, left);
    // The peer already has everything, so the hot owners cool down.
    if (lags.length + wants.length === 0 && elsewhere?.ranges.length === 0) this.#table.cool();
    sendReplies(from, lags, this.#config, now, effects, (deltas, stream, isFirst) => ({
      type: "ack",
      ranges: (isFirst && elsewhere?.ranges) || [],
      digests: (isFirst && elsewhere?.digests) || [],
      wants: isFirst ? fitting : [],
      deltas,
      stream,
    }));
  }

  #onAck(message: StateAck, from: PeerId, now: Instant, effects: Effects): void {
    this.#take(message.deltas, now, effects);
    const { digests, ranges, wants: theirs } = message;
    const { lags, ahead } = compareWithTable(this.#table, digests, ranges);
    const wants = this.#credibleWants(ahead, now, effects);
    const { fitting } = fit(wants, this.#config.packetBytes - ACK_BYTES);
    this.#sendAck2(from, [...lagsOf(this.#table, theirs), ...lags], fitting, now, effects);
    if (message.stream) this.streams.ask(this.#peers.addressOf(from), now, effects);
  }

  #onAck2(message: StateAck2, from: PeerId, now: Instant, effects: Effects): void {
    this.#take(message.deltas, now, effects);
    this.#sendAck2(from, lagsOf(this.#table, message.wants), [], now, effects);
    if (message.stream) this.streams.ask(this.#peers.addressOf(from), now, effects);
  }

  #sendAck2(
    to: PeerId,
    lags: readonly PeerLag[],
    wants: readonly StateDigest[],
    now: Instant,
    effects: Effects,
  ): void {
    sendReplies(to, lags, this.#config, now, effects, (deltas, stream, isFirst) => {
      return { type: "ack2", wants: isFirst ? wants : [], deltas, stream };
    });
  }

  /** What this node lacks and a peer has, as far as it is credible; not the own state. */
  #credibleWants(ahead: readonly StateDigest[], now: Instant, effects: Effects): StateDigest[] {
    const wants: StateDigest[] = [];
    for (const digest of ahead) {
      if (!this.#own.isCredible(digest)) effects.drop("incredibleState");
      else if (digest.owner === this.#self) this.#own.defend(digest, now, effects);
      else wants.push(wantOf(this.#table, digest));
    }
    return wants;
  }

  #take(deltas: readonly OwnerDelta[], now: Instant, effects: Effects): void {
    const { maxBytes } = this.#config;
    for (const delta of deltas) {
      const { owner, generation, upTo } = delta;
      // Membership does not know it yet, or knows that it is gone.
      if (owner === this.#self || !this.#table.isLive(owner)) continue;
      if (!this.#own.isCredible({ owner, generation, version: upTo })) {
        effects.drop("incredibleState");
        continue;
      }
      if (this.#table.bytes >= maxBytes) {
        effects.drop("stateFull");
        continue;
      }
      const isNewRun = (this.#table.get(owner)?.generation ?? generation) < generation;
      const outcome = this.#table.change(owner, generation, (state) => {
        return state.apply(delta, this.#config, now);
      });
      if (typeof outcome === "string") effects.drop(outcome);
      else this.#reporter.report(owner, outcome, isNewRun ? "restarted" : "deleted", now, effects);
    }
  }
}
