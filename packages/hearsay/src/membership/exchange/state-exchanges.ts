/**
 * Opens state exchanges for the parts that want one, and reports to them how it has ended.
 *
 *     Joins, Healer ── openExchange ──▶ PushPull ── merge ──▶ the claims' rules
 *           ▲                              │
 *           └────────── exchanged ─────────┘
 *
 * @module
 */
import { NO_PEER } from "../../kernel/index.ts";
import type { Address, ExchangeId, NodeEvent, ProbeSeq, StreamPart } from "../../kernel/index.ts";
import type { NewsSender } from "../claims/news-sender.ts";
import type { CurrentCall } from "../current-call.ts";
import type { PingSender } from "../probing/ping-sender.ts";
import type { Prober } from "../probing/prober.ts";
import type { PushNodeState } from "../wire.ts";
import type { Healer, HealerEffects } from "./healer.ts";
import type { Joins, JoinsEffects } from "./joins.ts";
import type { PushPull, PushPullEffects } from "./push-pull.ts";
import { namesTwoClusters } from "../tags.ts";
import type { ExchangeFailure } from "./state-check.ts";
import { mergeRows, refuteEarlierRun } from "./state-merge.ts";
import type { StateMergeNeeds } from "./state-merge.ts";
import type { RemoteState } from "./state-stream.ts";

export interface StateExchangesNeeds extends StateMergeNeeds {
  readonly call: CurrentCall;
  readonly pushPull: PushPull;
  readonly joins: Joins;
  readonly healer: Healer;
  readonly prober: Pick<Prober, "handleJoined">;
  readonly pingSender: Pick<PingSender, "pingAt">;
  readonly news: NewsSender;
}

export class StateExchanges implements PushPullEffects, JoinsEffects, HealerEffects {
  readonly #needs: StateExchangesNeeds;
  readonly #call: CurrentCall;

  constructor(needs: StateExchangesNeeds) {
    this.#needs = needs;
    this.#call = needs.call;
  }

  openExchange(address: Address): ExchangeId {
    return this.#needs.pushPull.open(address, true, this.#call.now, this);
  }

  exchanged(exchange: ExchangeId, failure: ExchangeFailure | undefined, address: Address): void {
    const { joins, healer, prober, news, table, deathClaims } = this.#needs;
    const { now, rng } = this.#call;
    joins.handleExchanged(exchange, failure, now, rng, this);
    healer.handleExchanged(exchange, failure !== undefined, now);
    const member = namesTwoClusters(failure?.detail) ? table.at(address) : undefined;
    if (member !== undefined) deathClaims.handleOtherCluster(member, now, news);
    if (failure !== undefined) return;
    prober.handleJoined(now);
    news.announceToAll();
  }

  merge(rows: readonly PushNodeState[], from: Address): void {
    mergeRows(rows, from, this.#needs, this.#call.now, this.#call.rng, this.#needs.news);
  }

  merged(state: RemoteState, from: Address, joining: boolean): void {
    const { joins, news } = this.#needs;
    if (joining) refuteEarlierRun(state, from, this.#needs, this.#call.now, news);
    const peer = this.#needs.table.at(from)?.peer ?? NO_PEER;
    const healing = joining && !joins.isContacting(from);
    news.signal({ type: "stateMerged", peer, joining, healing, application: state.application });
    // Streams that others have opened come from no member's address.
    if (joining && peer !== NO_PEER) news.announceToSome(from);
  }

  pingAt(address: Address, name: string, seq: ProbeSeq): void {
    this.#needs.pingSender.pingAt(address, name, seq);
  }

  notify<E extends NodeEvent>(event: E): void {
    this.#call.effects.notify(event);
  }

  drop(reason: string): void {
    this.#call.effects.drop(reason);
  }

  dial(exchange: ExchangeId, to: Address): void {
    this.#call.effects.dial(exchange, to);
  }

  write(exchange: ExchangeId, bytes: Uint8Array): void {
    this.#call.effects.write(exchange, bytes);
  }

  writePart(exchange: ExchangeId, part: StreamPart): void {
    this.#call.effects.writePart(exchange, part);
  }

  finish(exchange: ExchangeId): void {
    this.#call.effects.finish(exchange);
  }

  abort(exchange: ExchangeId): void {
    this.#call.effects.abort(exchange);
  }
}
