/**
 * Scuttlebutt: per-member state, reconciled by three-way exchanges. Every `intervalMs`, a node `a`
 * starts an exchange with a peer `b`:
 *
 *     a   syn    ──▶  b     a's checksums, and the digests of recently changed owners
 *     a   ◀── ack     b     the keys that a lacks, b's requests, and digests of other differences
 *     a   ack2   ──▶  b     the keys that b lacks, and a's requests for those other differences
 *     a  (◀── ack2)   b     the keys that a has requested
 *
 * Guarantee: eventual consistency, with each owner's writes applied in order. A node's copy of an
 * owner's state is the state at some version, minus the keys that were overwritten since. This
 * holds because keys omitted from a delta have greater versions than all keys in it. Connected
 * members converge.
 *
 * A member's state lives as long as the member: other nodes send and accept the state while the
 * membership protocol considers the member alive or suspect. The generation distinguishes a
 * member's successive processes. If no member has state, nothing is sent.
 * @see van Renesse et al. 2008 (Scuttlebutt); Lakshman, Malik 2010 (Cassandra)
 * @module
 */
import {
  checkParts,
  assertNever,
  earlier,
  later,
  NEVER,
  NO_PEER,
  restoreState,
  saveState,
} from "../../../core/kernel/index.ts";
import type {
  Instant,
  NodeSignal,
  PeerId,
  Peers,
  PeerSampler,
  Rng,
  Saved,
  Tenant,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../../../core/kernel/index.ts";
import { resolveStateConfig } from "./config.ts";
import type { StateConfig } from "./config.ts";
import { packDeltas } from "./delta-packing.ts";
import type { PeerLag } from "./delta-packing.ts";
import { compareWithTable, lagsOf, wantOf } from "./digest-comparison.ts";
import type { StateCommand } from "./events.ts";
import { GossipTargets } from "./gossip-targets.ts";
import { OwnState } from "./own-state.ts";
import { digestOf, StateTable } from "./state-table.ts";
import { lostKeys, reread, StateReporter } from "./state-reporter.ts";
import { StateStreams } from "./state-streams.ts";
import { toBytes } from "./stored-value.ts";
import { digestSize, STATE_ACK, STATE_ACK2, STATE_CHANNEL, STATE_SYN } from "./wire.ts";
import type {
  OwnerDelta,
  StateAck,
  StateAck2,
  StateDigest,
  StateMessage,
  StateSyn,
} from "./wire.ts";

/** Options of `ThreeWayExchange`. */
export interface ThreeWayExchangeOptions {
  /** The name of this node. */
  readonly name: string;
  /** The start time in seconds since 1970, which is this node's generation. */
  readonly epoch: number;
  /** The table of peers, which all protocols of a node share. */
  readonly peers: Peers;
  /** Samples the live members that run this protocol. */
  readonly sampler: PeerSampler;
  /** Options that differ from the defaults. */
  readonly config?: Partial<StateConfig>;
}

/** A key with its version and value, as the application reads it. */
export interface StateRow {
  readonly key: string;
  readonly version: number;
  readonly value: Uint8Array;
}

type Effects = TenantEffects<StateMessage>;

/**
 * Builds a reply that contains deltas. Only the first packet of a reply carries the other fields.
 */
type ReplyMaker = (
  deltas: readonly OwnerDelta[],
  stream: boolean,
  isFirst: boolean,
) => StateAck | StateAck2;

/**
 * The number of exchanges that a node answers between two of its own exchanges. Further exchanges
 * are not answered (`tooManyExchanges`). On average, only a few arrive.
 */
const MAX_ANSWERS = 256;
/**
 * The number of digests that each syn lists in rotation, and the bytes reserved for them, which are
 * about a tenth of a packet. The rotation finds differences that a checksum collision hides.
 */
const ROTATING_DIGESTS = 4;
const ROTATING_BYTES = 128;
/** The sizes of an empty syn and an empty ack in the wire format, rounded up. */
const SYN_BYTES = 24;
const ACK_BYTES = 32;

const WIRE: TenantWire<StateMessage> = {
  channel: STATE_CHANNEL,
  messages: [STATE_SYN, STATE_ACK, STATE_ACK2],
};

export class ThreeWayExchange implements Tenant<StateMessage, StateCommand> {
  readonly name: string = "state";
  readonly wire: TenantWire<StateMessage> = WIRE;
  readonly #self: string;
  readonly #peers: Peers;
  readonly #config: StateConfig;
  private readonly table = new StateTable();
  private readonly reporter: StateReporter;
  private readonly own: OwnState;
  private readonly targets: GossipTargets;
  private readonly streams: StateStreams;
  /** The number of messages answered since this node last began a round. */
  private answers = 0;
  private roundAt: Instant = NEVER;

  constructor(options: ThreeWayExchangeOptions) {
    const { name, epoch, peers, sampler, config } = checkParts(options, { config: true });
    this.#self = name;
    this.#peers = peers;
    this.#config = resolveStateConfig(config);
    const understands = (peer: PeerId): boolean => {
      return peers.has(peer) && peers.understands(peer, STATE_CHANNEL);
    };
    this.targets = new GossipTargets({ peers, sampler, understands });
    this.table.admit(name);
    this.reporter = new StateReporter(name, this.table);
    this.own = new OwnState({
      name,
      epoch,
      table: this.table,
      reporter: this.reporter,
      config: this.#config,
    });
    this.streams = new StateStreams(
      this.table,
      this.#config.maxOwnerBytes,
      (deltas, now, effects) => this.#take(deltas, now, effects),
    );
  }

  get deadline(): Instant {
    return earlier(this.roundAt, this.reporter.expiryAt);
  }

  /** The number of owners whose state is known, and the total size of all state in bytes. */
  get size(): { readonly owners: number; readonly bytes: number } {
    return { owners: this.table.size, bytes: this.table.bytes };
  }

  /** Returns the digest of each owner. */
  digests(): StateDigest[] {
    return this.table.allDigests();
  }

  /** Returns the digest of a live member's state, or `undefined` if no state is known. */
  standing(owner: string): StateDigest | undefined {
    const state = this.table.get(owner);
    return state && digestOf(state);
  }

  /** Returns the keys of a live member, in the order in which they were written. */
  of(member: string, now: Instant): StateRow[] {
    const rows: StateRow[] = [];
    for (const { key, version, value, expiresAt } of this.table.get(member)?.entries.values() ??
      []) {
      if (value !== undefined && now < expiresAt)
        rows.push({ key, version, value: toBytes(value) });
    }
    return rows;
  }

  /** Returns the value of one key of a live member. */
  get(member: string, key: string, now: Instant): Uint8Array | undefined {
    const entry = this.table.get(member)?.entries.get(key);
    return entry !== undefined && now < entry.expiresAt ? toBytes(entry.value) : undefined;
  }

  /** The names of live members that have state. */
  owners(): string[] {
    return this.table.allDigests().map(({ owner }) => owner);
  }

  /**
   * The limit that this write would exceed, if any. Keys that have expired by `now` do not count.
   */
  refusal(
    key: string,
    value: Uint8Array,
    now?: Instant,
  ): "tooManyKeys" | "stateTooLarge" | undefined {
    return this.own.refusal(key, value, now);
  }

  handle(
    input: TenantInput<StateMessage, StateCommand>,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    const { streams } = this;
    // Also expire keys before applying a delta. Once the owner's tombstone has replaced a key, a
    // late timeout would no longer find the key.
    const isRead = input.type === "timeout" || input.type === "message" || input.type === "chunk";
    if (isRead && now >= this.reporter.expiryAt) this.own.expire(now, effects);
    switch (input.type) {
      case "message":
        this.#onMessage(input.message, input.peer, now, effects);
        break;
      case "timeout":
        if (now >= this.roundAt) this.#round(now, rng, effects);
        break;
      case "signal":
        this.#onSignal(input.signal, now, effects);
        break;
      case "command":
        this.#onCommand(input.command, now, effects);
        break;
      case "chunk":
        streams.chunk(input.exchange, input.bytes, now, effects);
        break;
      case "start":
        return this.own.start(rng);
      case "accepted":
        return streams.accepted(input.exchange, effects);
      case "opened":
        return streams.opened(input.exchange, effects);
      case "writable":
        return streams.writable(input.exchange, now, effects);
      case "ended":
        return streams.over(input.exchange, now);
      case "failed":
        return streams.failed(input.exchange, now);
      default:
        return;
    }
    this.#scheduleRound(now, rng);
  }

  /** Returns the state as plain data. */
  save(): Saved {
    return saveState(this);
  }

  /** Restores a saved state into a new object with the same options. */
  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  /**
   * Schedules the next round. The timer is off while there is no state. After a change, the node
   * does not wait for the end of the normal interval.
   */
  #scheduleRound(now: Instant, rng: Rng): void {
    if (this.table.size === 0) {
      this.roundAt = NEVER;
      return;
    }
    const { intervalMs, eagerMs } = this.#config;
    const waitMs = this.table.isHot ? eagerMs : intervalMs;
    if (this.roundAt === NEVER || this.roundAt > later(now, waitMs)) {
      this.roundAt = later(now, 1 + rng.below(waitMs));
    }
  }

  #round(now: Instant, rng: Rng, effects: Effects): void {
    const { intervalMs, eagerMs, toDeadAndSeeds } = this.#config;
    const isEager = this.table.isHot;
    this.roundAt = later(now, isEager ? eagerMs : intervalMs);
    this.answers = 0;
    this.own.collect(now);
    const first = this.targets.live(rng);
    if (first !== undefined) this.#begin(first, effects);
    else this.table.cool();
    // Skip dead members and seeds in eager rounds, so that they are not contacted more often.
    if (!toDeadAndSeeds || (isEager && first !== undefined)) return;
    for (const peer of this.targets.others(first, rng)) this.#begin(peer, effects);
  }

  #onSignal(signal: NodeSignal, now: Instant, effects: Effects): void {
    if (signal.type !== "peerUp" && signal.type !== "peerDown") return;
    const { peer } = signal;
    const member = this.#peers.nameOf(peer);
    this.targets.gone(member);
    if (signal.type === "peerUp") {
      const kept = this.table.admit(member);
      if (kept !== undefined) this.reporter.report(member, reread(kept), "deleted", now, effects);
      return;
    }
    // A member that has moved is already up at another address, or is about to be.
    if (member === this.#self || signal.reason === "moved") return;
    const failed = signal.reason === "failed";
    if (failed) this.targets.died(peer);
    const lost = this.table.dismiss(member, failed);
    if (lost === undefined) return;
    this.reporter.report(member, lostKeys(lost), "memberGone", now, effects);
  }

  #onCommand(command: StateCommand, now: Instant, effects: Effects): void {
    if (command.type === "seeds") this.targets.seeds = command.addresses;
    else this.own.onCommand(command, now, effects);
  }

  #begin(peer: PeerId, effects: Effects): void {
    const { digest, packetBytes } = this.#config;
    if (digest === "full") {
      for (const part of this.table.allParts(packetBytes - SYN_BYTES)) {
        effects.send(peer, { type: "syn", sums: undefined, ...part });
      }
      return this.table.cool();
    }
    const sums = this.table.sums();
    const hot = this.table.hotDigests(packetBytes - SYN_BYTES - sums.length - ROTATING_BYTES);
    const { ranges, digests } = this.table.rotatingPart(ROTATING_BYTES, ROTATING_DIGESTS);
    const named = new Set(hot.map(({ owner }) => owner));
    const others = digests.filter(({ owner }) => !named.has(owner));
    effects.send(peer, { type: "syn", sums, ranges, digests: [...hot, ...others] });
  }

  #onMessage(message: StateMessage, from: PeerId, now: Instant, effects: Effects): void {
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
    const { lags, ahead } = compareWithTable(this.table, digests, ranges);
    const wants = this.#credibleWants(ahead, now, effects);
    const capacity = this.#config.packetBytes - ACK_BYTES;
    const { fitting, left } = fit(wants, capacity);
    const elsewhere = sums && this.table.unexplained(sums, digests, left);
    // The peer already has everything, so count this exchange as a send for all hot owners.
    if (lags.length + wants.length === 0 && elsewhere?.ranges.length === 0) this.table.cool();
    this.#sendReplies(from, lags, now, effects, (deltas, stream, isFirst) => ({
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
    const { lags, ahead } = compareWithTable(this.table, digests, ranges);
    const wants = this.#credibleWants(ahead, now, effects);
    const { fitting } = fit(wants, this.#config.packetBytes - ACK_BYTES);
    this.#sendAck2(from, [...lagsOf(this.table, theirs), ...lags], fitting, now, effects);
    if (message.stream) this.streams.ask(this.#peers.addressOf(from), now, effects);
  }

  #onAck2(message: StateAck2, from: PeerId, now: Instant, effects: Effects): void {
    this.#take(message.deltas, now, effects);
    this.#sendAck2(from, lagsOf(this.table, message.wants), [], now, effects);
    if (message.stream) this.streams.ask(this.#peers.addressOf(from), now, effects);
  }

  #sendAck2(
    to: PeerId,
    lags: readonly PeerLag[],
    wants: readonly StateDigest[],
    now: Instant,
    effects: Effects,
  ): void {
    this.#sendReplies(to, lags, now, effects, (deltas, stream, isFirst) => {
      return { type: "ack2", wants: isFirst ? wants : [], deltas, stream };
    });
  }

  /**
   * Sends the data that a peer lacks, within the budget. Sends nothing if the reply would be empty.
   */
  #sendReplies(
    to: PeerId,
    lags: readonly PeerLag[],
    now: Instant,
    effects: Effects,
    make: ReplyMaker,
  ): void {
    const config = this.#config;
    const head = make([], false, true);
    const size = head.type === "ack" ? STATE_ACK.sizeOf(head) : STATE_ACK2.sizeOf(head);
    const isEmpty = head.wants.length === 0 && (head.type === "ack2" || head.ranges.length === 0);
    const { packets, stream } = packDeltas(lags, config, config.packetBytes - size, now);
    if (packets.length === 0 && (!isEmpty || stream)) packets.push([]);
    for (const [i, deltas] of packets.entries()) {
      // Skip the first packet if no delta fitted into it and it carries nothing else.
      if (i === 0 && deltas.length === 0 && isEmpty && packets.length > 1) continue;
      const isLast = i === packets.length - 1;
      effects.send(to, make(deltas, stream && isLast, i === 0));
    }
  }

  /**
   * Returns requests for the newer state that a peer has. Implausible digests are dropped, and a
   * newer version of this node's own state starts a new generation instead.
   */
  #credibleWants(ahead: readonly StateDigest[], now: Instant, effects: Effects): StateDigest[] {
    const wants: StateDigest[] = [];
    for (const digest of ahead) {
      if (!this.own.isCredible(digest)) effects.drop("incredibleState");
      else if (digest.owner === this.#self) this.own.defend(digest, now, effects);
      else wants.push(wantOf(this.table, digest));
    }
    return wants;
  }

  #take(deltas: readonly OwnerDelta[], now: Instant, effects: Effects): void {
    const { maxBytes } = this.#config;
    for (const delta of deltas) {
      const { owner, generation, upTo } = delta;
      // Skip this node's own state, and owners that membership does not know yet or considers gone.
      if (owner === this.#self || !this.table.isLive(owner)) continue;
      if (!this.own.isCredible({ owner, generation, version: upTo })) {
        effects.drop("incredibleState");
        continue;
      }
      if (this.table.bytes >= maxBytes) {
        effects.drop("stateFull");
        continue;
      }
      const isNewGeneration = (this.table.get(owner)?.generation ?? generation) < generation;
      const outcome = this.table.change(owner, generation, (state) => {
        return state.apply(delta, this.#config, now);
      });
      if (typeof outcome === "string") effects.drop(outcome);
      else
        this.reporter.report(
          owner,
          outcome,
          isNewGeneration ? "restarted" : "deleted",
          now,
          effects,
        );
    }
  }
}

/** Returns the digests that fit into the given number of bytes, and the number of bytes left. */
function fit(
  digests: readonly StateDigest[],
  capacity: number,
): { readonly fitting: StateDigest[]; readonly left: number } {
  const fitting: StateDigest[] = [];
  let left = capacity;
  for (const digest of digests) {
    const size = digestSize(digest);
    if (size > left) break;
    left -= size;
    fitting.push(digest);
  }
  return { fitting, left };
}
