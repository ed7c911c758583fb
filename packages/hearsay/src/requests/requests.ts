/**
 * Requests from one member to another. Each gets an answer, a stream of answers, or a reason why
 * there is none.
 *
 *     command request ──▶ OwnRequests ──▶ Lanes ── link ──▶ HandledRequests ──▶ event requestReceived
 *     event answered  ◀── OwnRequests ◀─────────── link ◀── Lanes ◀──────────── command answer
 *
 * - A request is sent once. If it cannot be delivered, it fails, and says whether the handler may
 *   have run.
 * - It also fails when its member is declared dead, or when the link breaks, which after a crash is
 *   at once.
 * - Members that do not run this protocol get no requests: `ERR_PEER_INCAPABLE`.
 * - Requests of a node to itself take the same way without a link.
 *
 * @see docs/requests.md, docs/decisions/0024-requests-on-links.md
 * @module
 */
import {
  assertNever,
  cutText,
  LivingMembers,
  NO_PEER,
  unknownMemberWords,
} from "../kernel/index.ts";
import type {
  ErrorCode,
  Instant,
  NodeSignal,
  PeerId,
  Peers,
  Rng,
  Saved,
  StreamFailure,
  Tenant,
  TenantEffects,
  TenantInput,
  TenantWire,
} from "../kernel/index.ts";
import { resolveRequestsConfig } from "./config.ts";
import type { RequestsConfig } from "./config.ts";
import { Departures } from "./departures.ts";
import type { SavedDepartures } from "./departures.ts";
import type { RequestCommand, RequestsCommand, RequestsEvent } from "./events.ts";
import { HandledRequests } from "./handled-requests.ts";
import type { SavedHandledRequests } from "./handled-requests.ts";
import { roomFor, Lanes } from "./lanes.ts";
import type { SavedLane } from "./lanes.ts";
import { OwnRequests } from "./own-requests.ts";
import type { SavedOwnRequests } from "./own-requests.ts";
import { MAX_REQUEST_BYTES, MAX_WORDS_BYTES, REQUESTS_CHANNEL, REQUESTS_MESSAGES } from "./wire.ts";
import type { EncodedValue, RequestMessage, RequestsMessage } from "./wire.ts";

/** Options of `Requests`. */
export interface RequestsOptions {
  /** The name of this node. */
  readonly name: string;
  /** The peer table that all protocols of a node share. */
  readonly peers: Peers;
  /** Largest message on a link. @default 1 MiB */
  readonly maxFrameBytes?: number;
  /** Options that differ from the defaults. */
  readonly config?: Partial<RequestsConfig>;
}

interface SavedRequests {
  readonly members: ReadonlyMap<string, PeerId>;
  readonly own: SavedOwnRequests;
  readonly handled: SavedHandledRequests;
  readonly lanes: readonly SavedLane[];
  readonly departures: SavedDepartures;
}

type Effects = TenantEffects<RequestsMessage>;

/** Bytes of a message for names and numbers, at most. */
const MARGIN_BYTES = 2048;

/** Stands for this node in place of a peer. */
const SELF = NO_PEER;

export class Requests implements Tenant<RequestsMessage, RequestsCommand> {
  readonly name = "requests";
  readonly wire: TenantWire<RequestsMessage> = {
    channel: REQUESTS_CHANNEL,
    messages: REQUESTS_MESSAGES,
    isPaced: true,
  };
  /** Largest value of a request or of an answer, encoded. */
  readonly maxValueBytes: number;
  readonly #name: string;
  readonly #peers: Peers;
  readonly #config: RequestsConfig;
  readonly #members: LivingMembers;
  readonly #own = new OwnRequests();
  readonly #handled = new HandledRequests();
  readonly #lanes = new Lanes({
    isWanted: (message) => message.type !== "request" || this.#own.has(message.id),
    sent: (message) => void (message.type === "request" && this.#own.sent(message.id)),
  });
  readonly #departures = new Departures(this.#lanes, this.#own);

  constructor({ name, peers, maxFrameBytes = MAX_REQUEST_BYTES, config }: RequestsOptions) {
    this.maxValueBytes = Math.min(maxFrameBytes, MAX_REQUEST_BYTES) - MARGIN_BYTES;
    this.#name = name;
    this.#peers = peers;
    this.#members = new LivingMembers(peers);
    this.#config = resolveRequestsConfig(config);
  }

  get deadline(): Instant {
    return this.#own.deadline;
  }

  handle(
    input: TenantInput<RequestsMessage, RequestsCommand>,
    now: Instant,
    _rng: Rng,
    effects: Effects,
  ): void {
    this.#onInput(input, now, effects);
    this.#departures.settle(effects);
  }

  save(): SavedRequests {
    return {
      members: this.#members.save(),
      own: this.#own.save(),
      handled: this.#handled.save(),
      lanes: this.#lanes.save(),
      departures: this.#departures.save(),
    };
  }

  restore(saved: Saved): void {
    const { members, own, handled, lanes, departures } = saved as SavedRequests;
    this.#members.restore(members);
    this.#own.restore(own);
    this.#handled.restore(handled);
    this.#lanes.restore(lanes);
    this.#departures.restore(departures);
  }

  #onInput(
    input: TenantInput<RequestsMessage, RequestsCommand>,
    now: Instant,
    effects: Effects,
  ): void {
    switch (input.type) {
      case "message":
        // Only a link proves which member is at the other end.
        if (input.carrier !== "link" || input.peer === NO_PEER) return effects.drop("notLinked");
        this.#lanes.hear(input.peer, effects);
        return this.#onMessage(input.peer, input.message, now, effects);
      case "command":
        return this.#onCommand(input.command, now, effects);
      case "signal":
        return this.#onSignal(input.signal, effects);
      case "linkUp":
        return this.#lanes.linkUp(input.peer, effects);
      case "linkFree":
        return this.#lanes.linkFree(input.peer, effects);
      case "linkDown":
        return this.#onLinkDown(input.peer, input.reason, effects);
      case "timeout":
        return this.#onTimeout(now, effects);
      case "start":
      case "spent":
      case "news":
      case "accepted":
      case "opened":
      case "chunk":
      case "writable":
      case "ended":
      case "failed":
        return;
      default:
        assertNever(input);
    }
  }

  #onCommand(command: RequestsCommand, now: Instant, effects: Effects): void {
    switch (command.type) {
      case "request":
        return this.#ask(command, now, effects);
      case "cancel":
        return this.#giveUp(command.id, now, effects);
      case "take": {
        const { id } = command;
        const peer = this.#own.get(id)?.peer;
        const bytes = this.#own.take(id, command.bytes, now);
        if (peer === undefined || bytes === 0) return;
        return this.#post(peer, { type: "more", id, bytes }, now, effects);
      }
      case "part":
        return this.#sendPart(command.handling, command, now, effects);
      case "answer":
      case "end":
      case "refuse":
        return this.#finish(command, now, effects);
      case "drain":
        return this.#departures.drain(effects);
      default:
        assertNever(command);
    }
  }

  #ask(command: RequestCommand, now: Instant, effects: Effects): void {
    const { id, to, timeoutMs, payload, isJson, handler, key, isStream, isRetry } = command;
    const peer = to === this.#name ? SELF : this.#members.get(to);
    const refusal = this.#refusalOf(to, peer, payload?.length ?? 0, effects);
    if (peer === undefined || refusal !== undefined) {
      const [code, message] = refusal ?? unknownMember(to);
      return tell({ type: "requestFailed", id, code, message, mayHaveRun: false }, effects);
    }
    this.#own.add({ id, peer, isStream, timeoutMs }, now);
    const value = { payload, isJson };
    const message = { type: "request", id, handler, key, ...value, isStream, isRetry } as const;
    this.#post(peer, message, now, effects);
  }

  /** Why a request cannot be sent. */
  #refusalOf(
    to: string,
    peer: PeerId | undefined,
    bytes: number,
    effects: Effects,
  ): readonly [code: ErrorCode, message: string] | undefined {
    const { maxRequests, maxWaitingBytes } = this.#config;
    if (peer === undefined || this.#departures.isLeaving(peer)) return unknownMember(to);
    if (peer !== SELF && !this.#peers.understands(peer, REQUESTS_CHANNEL)) {
      const what = `${to} does not handle requests: it runs an older version, or plain memberlist`;
      return ["ERR_PEER_INCAPABLE", what];
    }
    if (this.#own.size >= maxRequests) {
      return ["ERR_QUEUE_FULL", `${maxRequests} requests are under way already`];
    }
    if (this.#lanes.waitingBytes + bytes > maxWaitingBytes) {
      return ["ERR_QUEUE_FULL", `requests of ${maxWaitingBytes} bytes wait for links already`];
    }
    if (peer === SELF || this.#lanes.has(peer) || this.#makeRoom(effects)) return undefined;
    const what = `requests to ${this.#config.maxMembers} members are under way already`;
    return ["ERR_QUEUE_FULL", what];
  }

  /** Closes a link that no request needs, if there are too many. */
  #makeRoom(effects: Effects): boolean {
    if (this.#lanes.size < this.#config.maxMembers) return true;
    for (const peer of this.#lanes.peers()) {
      if (this.#own.isAsking(peer) || this.#handled.isAskedBy(peer)) continue;
      this.#lanes.close(peer, effects);
      return true;
    }
    return false;
  }

  #sendPart(handling: number, value: EncodedValue, now: Instant, effects: Effects): void {
    const row = this.#handled.get(handling);
    if (row === undefined) return;
    const { payload, isJson } = value;
    const part = { type: "part", id: row.id, payload, isJson } as const;
    this.#post(row.peer, part, now, effects);
    if (this.#handled.spend(handling, roomFor(part)))
      tell({ type: "requestPartWanted", handling }, effects);
  }

  /** Sends the last message about a request of another member. */
  #finish(
    command: Extract<RequestsCommand, { type: "answer" | "end" | "refuse" }>,
    now: Instant,
    effects: Effects,
  ): void {
    const row = this.#handled.get(command.handling);
    if (row === undefined) return;
    this.#handled.end(command.handling);
    const { id, peer } = row;
    if (command.type === "end") return this.#post(peer, { type: "end", id }, now, effects);
    if (command.type === "refuse") {
      const { code, hasRun } = command;
      const words = cutText(command.words, Math.floor(MAX_WORDS_BYTES / 3));
      return this.#post(peer, { type: "refusal", id, code, words, hasRun }, now, effects);
    }
    const { payload, isJson } = command;
    if (this.#lanes.waitingBytes + (payload?.length ?? 0) > this.#config.maxWaitingBytes) {
      const code: ErrorCode = "ERR_QUEUE_FULL";
      const words = `answers of ${this.#config.maxWaitingBytes} bytes wait at ${this.#name} already`;
      return this.#post(peer, { type: "refusal", id, code, words, hasRun: true }, now, effects);
    }
    this.#post(peer, { type: "answer", id, payload, isJson }, now, effects);
  }

  /** Sends a message. One to this node itself arrives at once. */
  #post(peer: PeerId, message: RequestsMessage, now: Instant, effects: Effects): void {
    if (peer === SELF) {
      if (message.type === "request") this.#own.sent(message.id);
      this.#onMessage(SELF, message, now, effects);
    } else this.#lanes.send(peer, message, effects);
  }

  #onMessage(peer: PeerId, message: RequestsMessage, now: Instant, effects: Effects): void {
    switch (message.type) {
      case "request":
        return this.#onRequest(peer, message, now, effects);
      case "answer": {
        const { id, payload, isJson } = message;
        if (!this.#own.end(id, peer)) return effects.drop("lateAnswer");
        return tell({ type: "requestAnswered", id, payload, isJson }, effects);
      }
      case "part": {
        const { id, payload, isJson } = message;
        if (!this.#own.receive(message, peer)) return effects.drop("lateAnswer");
        const bytes = roomFor(message);
        return tell({ type: "requestPart", id, payload, isJson, bytes }, effects);
      }
      case "end":
        if (!this.#own.end(message.id, peer)) return effects.drop("lateAnswer");
        return tell({ type: "requestEnded", id: message.id }, effects);
      case "refusal": {
        const { id, code, words, hasRun } = message;
        if (!this.#own.end(id, peer)) return effects.drop("lateAnswer");
        const failed = { type: "requestFailed", id, message: words, mayHaveRun: hasRun } as const;
        return tell({ ...failed, code: code as ErrorCode }, effects);
      }
      case "more": {
        const handling = this.#handled.makeRoom(peer, message.id, message.bytes);
        if (handling !== undefined) tell({ type: "requestPartWanted", handling }, effects);
        return;
      }
      case "cancel": {
        const handling = this.#handled.cancel(peer, message.id);
        if (handling !== undefined) tell({ type: "requestCancelled", handling }, effects);
        return;
      }
      case "leaving":
        return this.#departures.onLeaving(peer);
      case "released":
        return this.#departures.onReleased(peer);
      default:
        assertNever(message);
    }
  }

  #onRequest(peer: PeerId, message: RequestMessage, now: Instant, effects: Effects): void {
    const { id, handler, key, payload, isJson, isStream, isRetry } = message;
    if (this.#handled.size >= this.#config.maxHandled) {
      effects.drop("tooManyHandled");
      const words = `${this.#name} handles ${this.#config.maxHandled} requests already`;
      const refusal = {
        type: "refusal",
        id,
        code: "ERR_QUEUE_FULL",
        words,
        hasRun: false,
      } as const;
      return this.#post(peer, refusal, now, effects);
    }
    const handling = this.#handled.add(peer, message);
    if (handling === undefined) return effects.drop("repeatedRequest");
    const from = peer === SELF ? this.#name : this.#peers.nameOf(peer);
    const received = { type: "requestReceived", handling, from, handler, key } as const;
    tell({ ...received, payload, isJson, isStream, isRetry }, effects);
  }

  /** Cancels a request, by the application or after a timeout. */
  #giveUp(id: number, now: Instant, effects: Effects): void {
    const row = this.#own.get(id);
    if (row === undefined) return;
    this.#own.end(id, row.peer);
    if (row.isSent) this.#post(row.peer, { type: "cancel", id }, now, effects);
  }

  #onTimeout(now: Instant, effects: Effects): void {
    for (;;) {
      const id = this.#own.takeDue(now);
      const row = id === undefined ? undefined : this.#own.get(id);
      if (row === undefined) return;
      const { isSent, peer, timeoutMs } = row;
      const name = peer === SELF ? this.#name : this.#peers.nameOf(peer);
      this.#giveUp(row.id, now, effects);
      const message = `${name} has not answered within ${timeoutMs} ms`;
      const failed = { type: "requestFailed", id: row.id, message, mayHaveRun: isSent } as const;
      tell({ ...failed, code: "ERR_TIMEOUT" }, effects);
    }
  }

  #onSignal(signal: NodeSignal, effects: Effects): void {
    this.#members.handle(signal);
    if (signal.type === "peerUp") this.#departures.forget(signal.peer);
    if (signal.type !== "peerDown") return;
    const { peer } = signal;
    // A member that leaves finishes its work first. Its link closes when it is gone.
    if (signal.reason === "left" || !this.#lanes.has(peer)) return;
    // A process that was only paused reads this when it continues, and does not begin the handler.
    for (const { id, isSent } of this.#own.of(peer)) {
      if (isSent) this.#lanes.send(peer, { type: "cancel", id }, effects);
    }
    this.#lanes.close(peer, effects);
    const words = `${this.#peers.nameOf(peer)} was declared dead`;
    this.#failSent(peer, words, effects);
    this.#failUnsent(peer, "ERR_SEND", words, effects);
    this.#cancelHandled(peer, effects);
  }

  #onLinkDown(peer: PeerId, reason: StreamFailure | "closed", effects: Effects): void {
    if (!this.#lanes.has(peer)) return;
    const name = this.#peers.nameOf(peer);
    this.#departures.forget(peer);
    this.#cancelHandled(peer, effects);
    this.#failSent(peer, `the connection to ${name} broke (${reason})`, effects);
    if (this.#lanes.linkDown(peer, effects)) return;
    const isFull = reason === "overLimit";
    const words = isFull
      ? `no link to ${name}: there are as many as composition.maxLinks allows`
      : `${name} cannot be reached (${reason})`;
    this.#failUnsent(peer, isFull ? "ERR_QUEUE_FULL" : "ERR_SEND", words, effects);
  }

  /** Ends the requests to a peer that were not sent yet. */
  #failUnsent(peer: PeerId, code: ErrorCode, message: string, effects: Effects): void {
    for (const { id, isSent } of this.#own.of(peer)) {
      if (isSent) continue;
      this.#own.end(id, peer);
      tell({ type: "requestFailed", id, code, message, mayHaveRun: false }, effects);
    }
  }

  /** Ends the requests that were sent to a peer. */
  #failSent(peer: PeerId, reason: string, effects: Effects): void {
    const message = `no answer: ${reason}`;
    for (const { id, isSent } of this.#own.of(peer)) {
      if (!isSent) continue;
      this.#own.end(id, peer);
      const failed = { type: "requestFailed", id, message, mayHaveRun: true } as const;
      tell({ ...failed, code: "ERR_UNANSWERED" }, effects);
    }
  }

  #cancelHandled(peer: PeerId, effects: Effects): void {
    for (const handling of this.#handled.cancelAll(peer)) {
      tell({ type: "requestCancelled", handling }, effects);
    }
  }
}

/** Reports an event. The parameter type makes the compiler check it. */
function tell(event: RequestsEvent, effects: Effects): void {
  effects.notify(event);
}

function unknownMember(name: string): readonly [code: ErrorCode, message: string] {
  return ["ERR_UNKNOWN_MEMBER", unknownMemberWords(name)];
}
