/**
 * The steps of an exchange with one peer: syn, ack and ack2. Each step compares digests, applies
 * the deltas that it receives, and sends those that the peer lacks. `ThreeWayExchange` decides when
 * and with whom.
 * @module
 */
import { assertNever, NO_PEER } from "../kernel/index.ts";
import type { Instant, PeerId, Peers, TenantEffects } from "../kernel/index.ts";
import type { StateConfig } from "./config.ts";
import type { Debt } from "./delta-packing.ts";
import type { OwnState } from "./own-state.ts";
import { fit, sendReplies } from "./replies.ts";
import { ALL_OWNERS, debtOf, debtsOf, standings, wantOf } from "./standings.ts";
import type { StateReporter } from "./state-reporter.ts";
import { StateStreams } from "./state-streams.ts";
import type { StateTable } from "./state-table.ts";
import type { OwnerDelta, StateAck, StateAck2, StateDigest } from "./wire.ts";
import type { StateMessage, StateSyn } from "./wire.ts";

type Effects = TenantEffects<StateMessage>;

/**
 * Exchanges answered between two of this node's own. More are not answered (`tooManyExchanges`).
 */
const MAX_ANSWERS = 256;
/** Owners that each syn names in turn, whatever the sums say: what two sums hide by chance comes out so. */
const ROTATING_DIGESTS = 4;
const ROTATING_BYTES = 128;
/** Bytes of a syn or an ack without its contents. */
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
  readonly #teller: StateReporter;

  constructor(
    self: string,
    peers: Peers,
    config: StateConfig,
    table: StateTable,
    own: OwnState,
    teller: StateReporter,
  ) {
    this.#self = self;
    this.#peers = peers;
    this.#config = config;
    this.#table = table;
    this.#own = own;
    this.#teller = teller;
    this.streams = new StateStreams({
      digests: () => this.#table.allDigests(),
      debts: (digests) => standings(this.#table, digests, ALL_OWNERS).debts,
      debt: (digest) => debtOf(this.#table, digest),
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
    const { debts, ahead } = standings(this.#table, digests, ranges);
    const wants = this.#believed(ahead, now, effects);
    const room = this.#config.packetBytes - ACK_BYTES;
    const { fitting, left } = fit(wants, room);
    const elsewhere = sums && this.#table.unexplained(sums, digests, left);
    // A peer has the same state: the news is a little older.
    if (debts.length + wants.length === 0 && elsewhere?.ranges.length === 0) this.#table.cool();
    sendReplies(from, debts, this.#config, now, effects, (deltas, stream, isFirst) => ({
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
    const { debts, ahead } = standings(this.#table, digests, ranges);
    const wants = this.#believed(ahead, now, effects);
    const { fitting } = fit(wants, this.#config.packetBytes - ACK_BYTES);
    this.#answer2(from, [...debtsOf(this.#table, theirs), ...debts], fitting, now, effects);
    if (message.stream) this.streams.ask(this.#peers.addressOf(from), now, effects);
  }

  #onAck2(message: StateAck2, from: PeerId, now: Instant, effects: Effects): void {
    this.#take(message.deltas, now, effects);
    this.#answer2(from, debtsOf(this.#table, message.wants), [], now, effects);
    if (message.stream) this.streams.ask(this.#peers.addressOf(from), now, effects);
  }

  #answer2(
    to: PeerId,
    debts: readonly Debt[],
    wants: readonly StateDigest[],
    now: Instant,
    effects: Effects,
  ): void {
    sendReplies(to, debts, this.#config, now, effects, (deltas, stream, isFirst) => {
      return { type: "ack2", wants: isFirst ? wants : [], deltas, stream };
    });
  }

  /** What this node lacks and a peer has, as far as it is credible; not the own state. */
  #believed(ahead: readonly StateDigest[], now: Instant, effects: Effects): StateDigest[] {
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
      else this.#teller.tell(owner, outcome, isNewRun ? "restarted" : "deleted", now, effects);
    }
  }
}
