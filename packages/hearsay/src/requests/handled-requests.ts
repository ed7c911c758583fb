/**
 * Requests that this node's application is handling, also its requests to itself.
 *
 * An answer in parts can be `STREAM_WINDOW_BYTES` ahead of the program that reads it. Then the
 * handler waits (back-pressure).
 * @module
 */
import { IdTable } from "../kernel/index.ts";
import type { Instant, PeerId } from "../kernel/index.ts";
import { SHARES } from "./config.ts";
import type { RequestsCommand } from "./events.ts";
import { notifyOfRequest } from "./parts.ts";
import type { RequestsParts } from "./parts.ts";
import { SELF } from "./partners.ts";
import type { Effects } from "./partners.ts";
import { refusalOf, roomFor, STREAM_WINDOW_BYTES } from "./wire.ts";
import type { RequestMessage, RequestsMessage } from "./wire.ts";

interface HandledRequest {
  readonly handling: number;
  readonly peer: PeerId;
  /** The id of the request at the asking node. */
  readonly id: number;
  readonly handler: string;
  /** Bytes that the asking node can take; below 0 after a large part. */
  roomBytes: number;
}

type Reply = Extract<RequestsCommand, { type: "answer" | "part" | "end" | "refuse" }>;

export interface SavedHandledRequests {
  readonly rows: readonly Readonly<HandledRequest>[];
  readonly count: number;
}

export class HandledRequests {
  readonly #parts: RequestsParts;
  readonly #rows = new IdTable<HandledRequest>();
  readonly #byPeer = new Map<PeerId, IdTable<HandledRequest>>();
  /** How many each handler has. */
  readonly #running = new Map<string, number>();
  #count = 0;

  constructor(parts: RequestsParts) {
    this.#parts = parts;
  }

  receive(peer: PeerId, message: RequestMessage, now: Instant, effects: Effects): void {
    const { name, peers, partners, config } = this.#parts;
    const { id, handler, key, payload, isJson, isStream, isRetry, trace } = message;
    const running = this.#running.get(handler) ?? 0;
    if (running >= config.maxHandled || this.#rows.size >= SHARES * config.maxHandled) {
      effects.drop("tooManyHandled");
      const reason = `${name} handles ${this.#rows.size} requests already, ${running} of this name`;
      return this.#parts.send(peer, refusalOf(id, "ERR_QUEUE_FULL", reason, false), now, effects);
    }
    if (this.#byPeer.get(peer)?.has(id) === true) return effects.drop("repeatedRequest");
    const handling = ++this.#count;
    this.#insert({ handling, peer, id, handler, roomBytes: STREAM_WINDOW_BYTES });
    partners.count(peer, "handled", 1, effects);
    const from = peer === SELF ? name : peers.nameOf(peer);
    const type = "requestReceived";
    const isPassedOn = message.isPassedOn === true;
    notifyOfRequest(
      { type, handling, from, handler, key, payload, isJson, isStream, isRetry, isPassedOn, trace },
      effects,
    );
  }

  /** Lets the handler run for a key of another member, or refuses the request: then its caller tries again. */
  claim(handling: number, before: readonly string[], now: Instant, effects: Effects): void {
    const row = this.#rows.get(handling);
    if (row === undefined) return;
    const words = this.#parts.servers.whyNotServe(row.handler, before, now, effects);
    if (words === undefined) return notifyOfRequest({ type: "requestGranted", handling }, effects);
    this.reply(
      { type: "refuse", handling, code: "ERR_NO_OWNER", words, hasRun: false },
      now,
      effects,
    );
    notifyOfRequest({ type: "requestCancelled", handling }, effects);
  }

  /** Sends what the handler has given. */
  reply(reply: Reply, now: Instant, effects: Effects): void {
    const row = this.#rows.get(reply.handling);
    if (row === undefined) return;
    const { handling, peer } = row;
    const message = this.#messageOf(reply, row);
    if (message.type !== "part") this.#end(row, effects);
    this.#parts.send(peer, message, now, effects);
    if (message.type !== "part") return;
    row.roomBytes -= roomFor(message);
    if (row.roomBytes > 0) notifyOfRequest({ type: "requestPartWanted", handling }, effects);
  }

  /** The asking node has room again. */
  onMore(peer: PeerId, id: number, bytes: number, effects: Effects): void {
    const row = this.#byPeer.get(peer)?.get(id);
    if (row === undefined) return;
    const hadRoom = row.roomBytes > 0;
    row.roomBytes = Math.min(row.roomBytes + bytes, STREAM_WINDOW_BYTES);
    if (hadRoom || row.roomBytes <= 0) return;
    notifyOfRequest({ type: "requestPartWanted", handling: row.handling }, effects);
  }

  onCancel(peer: PeerId, id: number, effects: Effects): void {
    const row = this.#byPeer.get(peer)?.get(id);
    if (row === undefined) return;
    this.#end(row, effects);
    notifyOfRequest({ type: "requestCancelled", handling: row.handling }, effects);
  }

  onSessionDown(peer: PeerId, effects: Effects): void {
    for (const id of this.#byPeer.get(peer)?.keys() ?? []) this.onCancel(peer, id, effects);
    this.#byPeer.delete(peer);
  }

  save(): SavedHandledRequests {
    return { rows: Array.from(this.#rows.values(), (row) => ({ ...row })), count: this.#count };
  }

  restore({ rows, count }: SavedHandledRequests): void {
    for (const row of rows) this.#insert({ ...row });
    this.#count = count;
  }

  #messageOf(reply: Reply, { id, peer }: HandledRequest): RequestsMessage {
    if (reply.type === "end") return { type: "end", id };
    if (reply.type === "refuse") {
      return refusalOf(id, reply.code, reply.words, reply.hasRun, reply.thrown);
    }
    const { name, partners, config } = this.#parts;
    if (reply.type === "answer" && partners.get(peer)?.isFull === true) {
      const reason = `answers of ${config.maxWaitingBytes} bytes wait at ${name} already`;
      return refusalOf(id, "ERR_QUEUE_FULL", reason, true);
    }
    return { type: reply.type, id, payload: reply.payload, isJson: reply.isJson };
  }

  #insert(row: HandledRequest): void {
    this.#rows.set(row.handling, row);
    this.#running.set(row.handler, (this.#running.get(row.handler) ?? 0) + 1);
    const ofPeer = this.#byPeer.get(row.peer) ?? new IdTable<HandledRequest>();
    ofPeer.set(row.id, row);
    this.#byPeer.set(row.peer, ofPeer);
  }

  #end({ handling, peer, id, handler }: HandledRequest, effects: Effects): void {
    this.#rows.delete(handling);
    this.#byPeer.get(peer)?.delete(id);
    const running = (this.#running.get(handler) ?? 0) - 1;
    if (running > 0) this.#running.set(handler, running);
    else this.#running.delete(handler);
    this.#parts.partners.count(peer, "handled", -1, effects);
  }
}
