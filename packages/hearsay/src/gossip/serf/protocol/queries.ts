/**
 * Sends this node's queries, and answers and forwards the queries of other members.
 *
 *     ask ─▶ OwnQueries ─────────────────────────────▶ responses, until all have responded
 *      └──▶ take ─▶ forward once ─▶ do filters match? ─▶ open ─▶ respond ─▶ keep, send
 *
 * Responses are sent only to members. Otherwise, a forged query could make a whole cluster send
 * packets to an arbitrary address. A response is kept until the query's deadline. It is sent again
 * if the requester repeats the query, and it waits for a requester whose join has not arrived yet.
 * @module
 */
import { decodeUtf8, NO_BYTES } from "../../../core/codec/index.ts";
import {
  addressBytes,
  addressPort,
  DAY_MS,
  Deadlines,
  DecodeError,
  earlier,
  formatAddress,
  later,
  LazyMap,
  NO_PEER,
} from "../../../core/kernel/index.ts";
import type { Address, Instant, Rng, TenantEffects } from "../../../core/kernel/index.ts";
import type { SerfCommand } from "./commands.ts";
import type { SerfLayerOptions } from "./config.ts";
import { encodeConflictAnswer } from "./conflict.ts";
import { encodeFilters, matchFilters } from "./filters.ts";
import { KeptAnswers } from "./kept-answers.ts";
import type { Kept, ReturnPath } from "./kept-answers.ts";
import { LamportClock } from "./lamport-clock.ts";
import type { LayerMessage } from "./multicast-wire.ts";
import { done, fits, refuse } from "./outcomes.ts";
import { MAX_OWN_QUERIES, OwnQueries, ROUNDS } from "./own-queries.ts";
import type { OwnQueriesEffects } from "./own-queries.ts";
import { SeenBuffer } from "./seen-buffer.ts";
import type { Spreader } from "./spreader.ts";
import {
  ANSWER,
  ANSWER_IS_ACK,
  CONFLICT_QUERY,
  INTERNAL_PREFIX,
  payloadOf,
  PING_QUERY,
  QUERY,
  QUERY_FLAG,
} from "./wire.ts";
import type { Query, QueryAnswer, Relayed } from "./wire.ts";

/**
 * The longest timeout of a received query, in milliseconds. The limit is one day, so that every
 * open query expires.
 */
const MAX_QUERY_MS = DAY_MS;

/** Serf's query ids are random numbers of 31 bits. */
const QUERY_IDS = 0x8000_0000;

/** The fields of a query that are remembered in order to detect duplicates. */
interface SeenQuery {
  readonly ltime: number;
  readonly id: number;
}

/**
 * The number of received queries that can still be answered, like Serf's `MaxQueueDepth`. Beyond
 * the limit, the query that expires first is dropped.
 */
export const MAX_OPEN_QUERIES = 4096;

/** A received query that this node has not answered yet. */
interface OpenQuery extends SeenQuery, ReturnPath {}

type Effects = TenantEffects<LayerMessage>;

export class Queries {
  readonly clock: LamportClock = new LamportClock();
  readonly #options: SerfLayerOptions;
  readonly #maxBytes: number;
  readonly #spreader: Spreader;
  private readonly seen = new SeenBuffer<SeenQuery>(this.clock, { isSame: isSameQuery });
  private readonly open = new LazyMap<string, OpenQuery>();
  private readonly openUntil = new Deadlines<string>();
  private readonly kept = new KeptAnswers();
  private readonly own = new OwnQueries();

  constructor(options: SerfLayerOptions, maxBytes: number, spreader: Spreader) {
    this.#options = options;
    this.#maxBytes = maxBytes;
    this.#spreader = spreader;
  }

  get deadline(): Instant {
    return earlier(this.own.deadline, earlier(this.openUntil.next, this.kept.deadline));
  }

  ask(
    command: Extract<SerfCommand, { type: "query" }>,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    const { id, name, payload, filter, acks, relayFactor } = command;
    const { address, members, matchPattern } = this.#options;
    if (this.own.size >= MAX_OWN_QUERIES) {
      return refuse(
        id,
        "ERR_QUEUE_FULL",
        `query: ${MAX_OWN_QUERIES} queries are already in flight`,
        effects,
      );
    }
    const timeoutMs = command.timeoutMs || this.#spreader.queryTimeoutMs;
    const query: Query = {
      type: "query",
      ltime: this.clock.time,
      id: rng.below(QUERY_IDS),
      addr: addressBytes(address),
      port: addressPort(address),
      sourceNode: this.#options.name,
      filters: encodeFilters(filter),
      flags: acks ? QUERY_FLAG.ack : 0,
      relayFactor,
      timeoutNs: timeoutMs * 1_000_000,
      name,
      payload: payload.length === 0 ? undefined : payload,
    };
    if (!fits("query", QUERY.sizeOf(query), this.#maxBytes, id, effects)) return;
    const match = matchFilters(query.filters, matchPattern);
    const asked = members.live().filter((member) => match(member) !== "differs");
    const names = asked.map((member) => member.name);
    this.own.start(id, query, names, now, timeoutMs);
    this.take(query, false, now, rng, effects);
  }

  /**
   * Handles a query from another member or from this node.
   * @param isSpread Whether other nodes are already spreading the query to all members.
   */
  take(query: Query, isSpread: boolean, now: Instant, rng: Rng, effects: Effects): void {
    const { ltime, id, name, flags, timeoutNs } = query;
    if (isHarmful(query)) return effects.drop("malformed");
    this.clock.witness(ltime);
    const sighting = this.seen.see({ ltime, id });
    if (sighting === "old") effects.drop("oldQuery");
    // A requester repeats a query in a multicast, whereas gossip delivers many copies of any query.
    if (sighting === "repeated" && isSpread) this.#answerAgain(keyOf(query), now, rng, effects);
    if (sighting !== "new") return;
    if ((flags & QUERY_FLAG.noBroadcast) === 0) {
      if (isSpread) this.#spreader.gossipToPlain(query, effects);
      else this.#spreader.spread(query, now, rng, effects);
    }
    const { members, matchPattern } = this.#options;
    const result = matchFilters(query.filters, matchPattern)(members.self());
    if (result === "unknown") effects.drop("unreadableFilter");
    if (result !== "matches") return;
    const address = formatAddress(query.addr, query.port);
    if (address === undefined) return effects.drop("badAddress");
    const timeoutMs = Math.min(Math.max(timeoutNs, 0) / 1_000_000, MAX_QUERY_MS);
    const deadline = later(now, timeoutMs);
    const key = keyOf(query);
    // Half a round, so that each of the requester's retries is answered despite jitter.
    const gapMs = timeoutMs / ROUNDS / 2;
    const open = { ltime, id, requester: address, relayFactor: query.relayFactor, deadline, gapMs };
    this.open.set(key, open);
    this.openUntil.set(key, deadline);
    if (this.open.size > MAX_OPEN_QUERIES) this.#expire(this.openUntil.next);
    if ((flags & QUERY_FLAG.ack) !== 0) {
      this.#answer(open, this.#answerTo(query, undefined, ANSWER_IS_ACK), now, rng, effects);
    }
    if (name === PING_QUERY) return;
    if (name === CONFLICT_QUERY) return this.#describe(query, open, now, rng, effects);
    const from = query.sourceNode;
    const asked = { name, payload: payloadOf(query), ltime, from, address, deadline, at: now };
    effects.notify({ type: "serfQuery", key, ...asked });
  }

  respond(
    { id, query: key, payload }: Extract<SerfCommand, { type: "respond" }>,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    this.#expire(now);
    const query = this.open.get(key);
    if (query === undefined) {
      const message = "respond: the query was already answered, or has timed out";
      return refuse(id, "ERR_TIMEOUT", message, effects);
    }
    const answer = this.#answerTo(query, payload, 0);
    if (!fits("respond", ANSWER.sizeOf(answer), this.#maxBytes, id, effects)) return;
    this.open.delete(key);
    this.openUntil.delete(key);
    this.#answer(query, answer, now, rng, effects);
    done(id, effects);
  }

  /** Ignores queries up to this Lamport time, because they were handled before a restart. */
  resume(ltime: number): void {
    this.clock.witness(ltime);
    this.seen.ignoreBefore(ltime + 1);
  }

  handleAnswer(answer: QueryAnswer, effects: Effects): void {
    this.own.handleAnswer(answer, this.#ownEffects(effects));
  }

  /** Sends the answers to queries that arrived before their requester's join. */
  handlePeerUp(now: Instant, rng: Rng, effects: Effects): void {
    for (const kept of this.kept.unsent()) this.#send(kept, kept.answers, now, rng, effects);
  }

  handleTimeout(now: Instant, effects: Effects): void {
    this.own.handleTimeout(now, this.#ownEffects(effects));
    this.kept.expire(now, effects);
    this.#expire(now);
  }

  /**
   * Answers a name conflict query with the address of the named member. A node does not answer a
   * query about its own name.
   */
  #describe(query: Query, open: OpenQuery, now: Instant, rng: Rng, effects: Effects): void {
    const name = textOf(payloadOf(query));
    if (name === undefined) return effects.drop("notUtf8");
    if (name === this.#options.name) return;
    const payload = encodeConflictAnswer(this.#options.members.describe(name));
    this.#answer(open, this.#answerTo(query, payload, 0), now, rng, effects);
  }

  #answerTo(
    { ltime, id }: Pick<Query, "ltime" | "id">,
    payload: Uint8Array | undefined,
    flags: number,
  ): QueryAnswer {
    return { type: "answer", ltime, id, from: this.#options.name, flags, payload };
  }

  #answer(query: OpenQuery, answer: QueryAnswer, now: Instant, rng: Rng, effects: Effects): void {
    if (query.requester === this.#options.address) return this.handleAnswer(answer, effects);
    const kept = this.kept.add(keyOf(query), query, answer, effects);
    this.#send(kept, [answer], now, rng, effects);
  }

  #answerAgain(key: string, now: Instant, rng: Rng, effects: Effects): void {
    const kept = this.kept.toRepeat(key, now);
    if (kept !== undefined) this.#send(kept, kept.answers, now, rng, effects);
  }

  /** Sends some of the kept answers, if their requester is a member. */
  #send(
    kept: Kept,
    answers: readonly QueryAnswer[],
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    if (!this.#isMember(kept.path.requester)) return;
    kept.sentAt = now;
    for (const answer of answers) this.#transmit(answer, kept.path, rng, effects);
  }

  /** If the query has a relay factor, other members relay the answer too. */
  #transmit(answer: QueryAnswer, path: ReturnPath, rng: Rng, effects: Effects): void {
    const { requester: to, relayFactor } = path;
    const { peers, sampler } = this.#options;
    const peer = peers.at(to);
    effects.send(peer, answer);
    if (relayFactor === 0 || sampler.size < relayFactor) return;
    const target = { ip: addressBytes(to), port: addressPort(to), zone: "" };
    const message: Relayed = {
      type: "relay",
      to: { address: target, name: peers.nameOf(peer) },
      answer,
    };
    for (const relay of sampler.sample(relayFactor, peer, rng)) effects.send(relay, message);
  }

  passOn({ to, answer }: Relayed, effects: Effects): void {
    const { address, peers } = this.#options;
    const target = formatAddress(to.address.ip, to.address.port);
    if (target === address) return this.handleAnswer(answer, effects);
    if (target === undefined || !this.#isMember(target)) return effects.drop("relayToStranger");
    effects.send(peers.at(target), answer);
  }

  #ownEffects(effects: Effects): OwnQueriesEffects {
    return {
      notify: (event) => effects.notify(event),
      drop: (reason) => effects.drop(reason),
      askAgain: (name, query) => {
        const { name: self, members, peers } = this.#options;
        const member = name === self ? undefined : members.describe(name);
        const at = member && formatAddress(member.addr, member.port);
        if (at === undefined || !this.#isMember(at)) return;
        const peer = peers.at(at);
        // If this node has just joined, the member may be waiting for that join. Gossip may never
        // deliver it, because each response to this node uses up one of its transmissions.
        effects.signal({ type: "introduce", peer, name: self, isSilent: true });
        this.#spreader.sendToMember(peer, query, effects);
      },
    };
  }

  #isMember(address: Address): boolean {
    const { peers, members } = this.#options;
    const peer = peers.at(address);
    return peer !== NO_PEER && members.stateOf(peers.nameOf(peer)) !== undefined;
  }

  #expire(now: Instant): void {
    for (let key; (key = this.openUntil.takeDue(now)) !== undefined;) this.open.delete(key);
  }
}

/** Whether a query would crash Serf agents. Such a query is not forwarded. */
function isHarmful({ name, filters = [], payload }: Query): boolean {
  const isKeyQuery = name.startsWith(INTERNAL_PREFIX) && name.endsWith("-key");
  const isEmpty = payload === undefined || payload.length === 0;
  return filters.some((filter = NO_BYTES) => filter.length === 0) || (isKeyQuery && isEmpty);
}

function textOf(bytes: Uint8Array): string | undefined {
  try {
    return decodeUtf8(bytes);
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}

function keyOf({ ltime, id }: SeenQuery): string {
  return `${ltime}-${id}`;
}

function isSameQuery({ id }: SeenQuery, other: SeenQuery): boolean {
  return id === other.id;
}
