/**
 * Requests from one member to another. Each request gets an answer, a stream of answers, or an
 * error.
 *
 *     command request ──▶ caller ──── session ────▶ receiver ──▶ event requestReceived
 *     event answered  ◀── caller ◀─── session ───── receiver ◀── command answer
 *
 * The caller tracks each request until its outcome is known. One timeout covers all attempts.
 *
 *     attempt ─┬─ answer, end or final failure ─▶ done
 *              ├─ part ─▶ the timeout restarts when the application has read all parts
 *              ├─ the handler has not run and the receiver may have changed, or the member was
 *              │  lost and `retry` is set ─▶ back off, then try the same member or the new owner
 *              └─ the member lacks the handler ─▶ try the key's next owner, see `KeyServers`
 *
 * - The session delivers each attempt once, even if connections break. If the session ends, the
 *   request fails, and the error says whether the handler may have run.
 * - The first requests in a session wait one round trip for the reply to a greeting, see `Partners`.
 * - A request to a member without this protocol or without sessions fails with
 *   `ERR_PEER_INCAPABLE`.
 * - A node's requests to itself take the same code path, but without a session.
 * - A streamed answer can be at most `STREAM_WINDOW_BYTES` ahead of the application that reads it.
 *   Beyond that, the handler waits (back-pressure).
 *
 * @see docs/requests.md
 * @module
 */
import {
  checkParts,
  assertNever,
  Deadlines,
  earlier,
  IdTable,
  later,
  LazyMap,
  LivingMembers,
} from "../../../core/kernel/index.ts";
import { MAIN_FLOW, restoreState, saveState, wiring } from "../../../core/kernel/index.ts";
import type { ErrorCode, Instant, PeerId, Peers, Rng, Saved } from "../../../core/kernel/index.ts";
import type {
  SessionEffects,
  SessionEnd,
  SessionInput,
  Tenant,
} from "../../../core/kernel/index.ts";
import type { TenantInput, TenantWire } from "../../../core/kernel/index.ts";
import { isRetriedLoss, LONGEST_BACKOFF_MS, mayRetry, newCall, nextBackoffMs } from "./call.ts";
import { sessionFailure, timeoutFailure, UNABLE, unknownMember } from "./call.ts";
import type { AttemptFailure, PendingCall, Rejection } from "./call.ts";
import { resolveRequestsConfig, SHARES } from "./config.ts";
import type { RequestsConfig } from "./config.ts";
import type {
  RequestFailed,
  RequestCommand,
  RequestRoute,
  RequestsCommand,
  RequestsEvent,
} from "./events.ts";
import { flowOfStream, flowOfValue } from "./flows.ts";
import { KeyServers } from "./key-servers.ts";
import { Partners, SELF } from "./partners.ts";
import type { Effects } from "./partners.ts";
import { GREETING, MAX_REQUEST_BYTES, readThrown, refusalOf, REQUESTS_CHANNEL } from "./wire.ts";
import { REQUESTS_MESSAGES, windowBytesOf, STREAM_WINDOW_BYTES } from "./wire.ts";
import type { AnswerEnd, AnswerMessage, AnswerPart, RefusalMessage } from "./wire.ts";
import type { RequestMessage, RequestsMessage } from "./wire.ts";

/** Options of `Requests`. */
export interface RequestsOptions {
  /** The name of this node. */
  readonly name: string;
  /** The peer table that all protocols of a node share. */
  readonly peers: Peers;
  /** The maximum size of a message on a link. @default 1 MiB */
  readonly maxFrameBytes?: number;
  /** Options that differ from the defaults. */
  readonly config?: Partial<RequestsConfig>;
  /** The live members, if several protocols of a node share the list. @internal */
  readonly members?: LivingMembers;
}

interface HandledRequest {
  readonly handling: number;
  readonly peer: PeerId;
  /** The id of the request at the requesting node. */
  readonly id: number;
  readonly handler: string;
  /**
   * The number of bytes that the requesting node can still accept. It is negative after a large
   * part.
   */
  capacityBytes: number;
  hasParts: boolean;
}

type Reply = Extract<RequestsCommand, { type: "answer" | "part" | "end" | "refuse" }>;

/**
 * The bytes of a message that are reserved for everything but the value. The number is rounded up
 * from the size limits of the handler name, the key and the trace.
 */
const MARGIN_BYTES = 2048;

export class Requests implements Tenant<RequestsMessage, RequestsCommand> {
  readonly name = "requests";
  readonly wire: TenantWire<RequestsMessage>;
  /** The maximum size of the encoded value of a request or an answer. */
  readonly maxValueBytes: number;
  readonly #name: string;
  readonly #peers: Peers;
  readonly #config: RequestsConfig;
  private readonly members: LivingMembers;
  private readonly partners = new Partners();
  private readonly servers: KeyServers;

  /** This node's requests, keyed by their id and by the id of their attempt in flight. */
  private readonly calls = new IdTable<PendingCall>();
  private readonly byAttempt = new IdTable<PendingCall>();
  /** The time at which each call times out, or at which its backoff ends. */
  private readonly deadlines = new Deadlines<number>();
  private attempts = 0;

  /** The requests that the application is handling, by `handling` and by the caller's id. */
  private readonly handled = new IdTable<HandledRequest>();
  private readonly handledByPeer = new LazyMap<PeerId, IdTable<HandledRequest>>();
  /** The number of running requests of each handler. */
  private readonly running = new LazyMap<string, number>();
  private handlings = 0;

  constructor(options: RequestsOptions) {
    const {
      name,
      peers,
      maxFrameBytes = MAX_REQUEST_BYTES,
      config: given,
    } = checkParts(options, { maxFrameBytes: true, config: true, members: true });
    const config = resolveRequestsConfig(given);
    const { maxWaitingBytes: fullBytes, maxMembers: maxLinks } = config;
    const sessions = { fullBytes, maxLinks };
    this.wire = wiring({ channel: REQUESTS_CHANNEL, messages: REQUESTS_MESSAGES, sessions });
    this.maxValueBytes = Math.min(maxFrameBytes, MAX_REQUEST_BYTES) - MARGIN_BYTES;
    this.#name = name;
    this.#peers = peers;
    this.#config = config;
    this.members = options.members ?? new LivingMembers(peers);
    this.servers = new KeyServers(name, peers, this.members, this.partners);
  }

  get deadline(): Instant {
    return this.deadlines.next;
  }

  /**
   * Whether the preference list in a command may be cut off after this member. A `rank` of 0 stands
   * for the owner.
   */
  endsLine(handler: string, member: string, rank: number): boolean {
    return this.servers.endsLine(handler, member, rank);
  }

  /**
   * Describes a request that is waiting for an owner: the last member that was asked, and whether
   * an earlier attempt may have run.
   */
  attemptsOf(id: number): Pick<RequestFailed, "member" | "mayHaveRun"> {
    const call = this.calls.get(id);
    return { member: call?.to || undefined, mayHaveRun: call?.isRetry === true };
  }

  handle(
    input: TenantInput<RequestsMessage, RequestsCommand>,
    now: Instant,
    _rng: Rng,
    effects: SessionEffects<RequestsMessage>,
  ): void {
    switch (input.type) {
      case "message":
        // Only a session proves which member is at the other end, and can carry the answer.
        if (input.isPosted !== true) return effects.drop("notLinked");
        return this.#onMessage(input.peer, input.message, now, effects);
      case "command":
        return this.#onCommand(input.command, now, effects);
      case "signal":
        if (input.signal.type === "peerUp") this.partners.onReturned(input.signal.peer);
        if (input.signal.type === "peerDown") this.servers.onPeerDown(input.signal.peer, effects);
        return this.members.handle(input.signal);
      case "timeout":
        return this.#onTimeout(now, effects);
      default:
    }
  }

  handleSession(
    input: SessionInput,
    now: Instant,
    _rng: Rng,
    effects: SessionEffects<RequestsMessage>,
  ): void {
    const { peer } = input;
    switch (input.type) {
      case "sessionDown": {
        const unsent = new Set([...input.unsent, ...this.partners.forget(peer, effects)]);
        this.servers.onSessionDown(peer, input.reason);
        this.#cancelAllOf(peer, effects);
        return this.#failAttemptsTo(peer, input.reason, unsent, now, effects);
      }
      case "sessionFull":
      case "sessionFree":
        return this.partners.setFull(peer, input.type === "sessionFull");
      case "recalled":
        return this.#onRecalled(input.ticket, input.wasSent, now, effects);
      default:
    }
  }

  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  #onCommand(command: RequestsCommand, now: Instant, effects: Effects): void {
    switch (command.type) {
      case "request":
        return this.#ask(command, now, effects);
      case "route":
        return this.#route(command.id, command, now, effects);
      case "cancel": {
        const call = this.calls.get(command.id);
        return call && this.#giveUp(call, "cancel", now, effects);
      }
      case "take":
        return this.#take(command.id, command.bytes, now, effects);
      case "answer":
      case "part":
      case "end":
      case "refuse":
        return this.#reply(command, now, effects);
      case "claim":
        return this.#claim(command.handling, command.before, now, effects);
      case "handler":
        return this.servers.setHandler(command.handler, command.isPresent, effects);
      case "drain":
        return this.partners.drain(effects);
      default:
        assertNever(command);
    }
  }

  #onMessage(peer: PeerId, message: RequestsMessage, now: Instant, effects: Effects): void {
    switch (message.type) {
      case "request":
        if (message.isQuestion === true)
          return this.servers.onQuestion(peer, message.handler, effects);
        if (message.handler === GREETING.handler) return this.partners.onGreeting(peer, effects);
        return this.#onRequest(peer, message, now, effects);
      case "refusal":
        if (message.id === GREETING.id) return this.#onGreeted(peer, now, effects);
        return this.#onAnswer(peer, message, now, effects);
      case "answer":
      case "part":
      case "end":
        return this.#onAnswer(peer, message, now, effects);
      case "presence":
        return this.servers.onPresence(peer, message, now, effects);
      case "more":
        return this.#onMore(peer, message.id, message.bytes, effects);
      case "cancel":
        return this.#onCancel(peer, message.id, effects);
      case "leaving":
        return this.partners.onLeaving(peer, effects);
      case "released":
        return this.partners.onReleased(peer, effects);
      default:
        assertNever(message);
    }
  }

  /** Posts a message in the session with `peer`. With `SELF`, this node receives it at once. */
  #send(
    peer: PeerId,
    message: RequestsMessage,
    now: Instant,
    effects: Effects,
    flow = MAIN_FLOW,
  ): void {
    if (peer === SELF) this.#onMessage(SELF, message, now, effects);
    else effects.post(peer, message, flow);
  }

  // The caller's side.

  #ask(command: RequestCommand, now: Instant, effects: Effects): void {
    const call = newCall(command, now);
    const max = SHARES * this.#config.maxRequests;
    if (this.calls.size >= max) {
      const message = `${max} requests are already in flight`;
      return this.#fail(call, { code: "ERR_QUEUE_FULL", message, mayHaveRun: false }, effects);
    }
    this.calls.set(command.id, call);
    this.#route(command.id, command, now, effects);
  }

  /** Makes the next attempt, or backs off if the route has `noOwner`. */
  #route(id: number, route: RequestRoute, now: Instant, effects: Effects): void {
    const call = this.calls.get(id);
    if (call === undefined || call.attempt !== 0) return;
    if (route.noOwner !== undefined) return this.#backOff(call, route.noOwner, now);
    call.passesOn = route.passesOn === true;
    call.line = undefined;
    if (route.line === undefined) return this.#attempt(call, route.to, now, effects);
    const { handler, timeoutMs } = call.command;
    const beganAt = call.endsAt - timeoutMs;
    const choice = this.servers.choose(handler, route.line, beganAt, now, effects);
    if (choice.type === "member") {
      if (choice.name !== route.to) call.line = route.line;
      // Reset the backoff, because `#onAnswer` takes a long backoff as a sign that the receiver has
      // missed an update. A long backoff during a search is no such sign.
      if (call.isSearching) call.backoffMs = 0;
      call.isSearching = false;
      return this.#attempt(call, choice.name, now, effects);
    }
    call.to = route.to;
    call.isSearching = true;
    if (choice.type === "wait") return this.#backOff(call, choice.reason, now);
    this.#fail(
      call,
      { code: "ERR_NO_HANDLER", message: choice.reason, mayHaveRun: false },
      effects,
    );
  }

  /** Records that the application has read a part. */
  #take(id: number, bytes: number, now: Instant, effects: Effects): void {
    const call = this.calls.get(id);
    if (call === undefined || call.attempt === 0) return;
    call.untakenBytes -= bytes;
    call.takenBytes += bytes;
    if (call.untakenBytes <= 0) {
      call.endsAt = later(now, call.command.timeoutMs);
      this.deadlines.set(id, call.endsAt);
    } else if (call.takenBytes < STREAM_WINDOW_BYTES / 2) return;
    const more = { type: "more", id: call.attempt, bytes: call.takenBytes } as const;
    call.takenBytes = 0;
    this.#send(call.peer, more, now, effects);
  }

  #onAnswer(
    peer: PeerId,
    message: AnswerMessage | AnswerPart | AnswerEnd | RefusalMessage,
    now: Instant,
    effects: Effects,
  ): void {
    const call = this.byAttempt.get(message.id);
    if (call?.peer !== peer) return effects.drop("lateAnswer");
    const { id } = call.command;
    if (message.type === "part") return this.#onPart(call, message, effects);
    if (message.type === "refusal") {
      const { code, words, hasRun } = message;
      // Gossip has had time to spread, but the two nodes still see different members, so one of the
      // nodes has missed an update.
      const isStale = code === "ERR_NO_OWNER" && call.backoffMs === LONGEST_BACKOFF_MS;
      if (isStale && peer !== SELF) effects.signal({ type: "backlog", peer, isStale });
      const failure = { code: code as ErrorCode, message: words, mayHaveRun: hasRun };
      return this.#failAttempt(call, { ...failure, thrown: readThrown(message) }, now, effects);
    }
    // Only a stream can end without an answer. Any other call keeps its timeout.
    if (message.type === "end" && !call.command.isStream) return effects.drop("lateAnswer");
    this.#endCall(call, effects);
    if (message.type === "end") return notify({ type: "requestEnded", id }, effects);
    const { payload, isJson } = message;
    notify({ type: "requestAnswered", id, payload, isJson }, effects);
  }

  #onTimeout(now: Instant, effects: Effects): void {
    for (;;) {
      const id = this.deadlines.takeDue(now);
      if (id === undefined) return;
      const call = this.calls.get(id) as PendingCall;
      if (call.endsAt <= now) this.#giveUp(call, "timeout", now, effects);
      else if (call.command.isOwned !== true) this.#attempt(call, call.to, now, effects);
      else {
        this.deadlines.set(id, call.endsAt);
        notify({ type: "requestOwnerWanted", id }, effects);
      }
    }
  }

  /** Called when the session reports whether an abandoned attempt had already been sent. */
  #onRecalled(attempt: number, wasSent: boolean, now: Instant, effects: Effects): void {
    const call = this.byAttempt.get(attempt);
    if (call === undefined) return;
    const flow = flowOfValue(call.command.payload);
    if (wasSent) this.#send(call.peer, { type: "cancel", id: attempt }, now, effects, flow);
    this.#endGivenUp(call, wasSent, effects);
  }

  #failAttemptsTo(
    peer: PeerId,
    reason: SessionEnd,
    unsent: ReadonlySet<number>,
    now: Instant,
    effects: Effects,
  ): void {
    for (const call of this.byAttempt.values()) {
      if (call.peer !== peer) continue;
      const wasSent = !unsent.has(call.attempt);
      const failure = sessionFailure(call, reason, wasSent);
      if (call.givenUp !== undefined) this.#endGivenUp(call, wasSent, effects);
      else if (!wasSent && reason === "replaced") {
        this.#closeAttempt(call, effects);
        this.#backOff(call, failure.message, now);
      } else this.#failAttempt(call, failure, now, effects);
    }
  }

  #attempt(call: PendingCall, to: string, now: Instant, effects: Effects): void {
    const peer = to === this.#name ? SELF : this.members.get(to);
    call.to = to;
    const refusal = this.#whyUnsendable(to, peer);
    if (refusal !== undefined || peer === undefined) {
      return this.#reject(call, refusal ?? unknownMember(to), now, effects);
    }
    const attempt = ++this.attempts;
    call.peer = peer;
    call.attempt = attempt;
    this.byAttempt.set(attempt, call);
    this.deadlines.set(call.command.id, call.endsAt);
    this.partners.count(peer, "asked", 1, effects);
    const bytes = call.command.payload?.length ?? 0;
    if (peer !== SELF && this.partners.hold(peer, attempt, bytes, effects)) return;
    this.#sendAttempt(call, now, effects);
  }

  /** Sends the attempts that were held, unless the peer has announced its leave. */
  #onGreeted(peer: PeerId, now: Instant, effects: Effects): void {
    for (const attempt of this.partners.onGreeted(peer)) {
      const call = this.byAttempt.get(attempt);
      if (call === undefined) continue;
      if (this.partners.get(peer)?.departure === "none") this.#sendAttempt(call, now, effects);
      else this.#reject(call, unknownMember(call.to), now, effects);
    }
  }

  #reject(call: PendingCall, [code, message]: Rejection, now: Instant, effects: Effects): void {
    this.#failAttempt(call, { code, message, mayHaveRun: false }, now, effects);
  }

  #sendAttempt(call: PendingCall, now: Instant, effects: Effects): void {
    const { handler, key, payload, isJson, isStream, trace } = call.command;
    const { peer, attempt, isRetry } = call;
    const type = "request";
    const message = {
      type,
      id: attempt,
      handler,
      key,
      payload,
      isJson,
      isStream,
      isRetry,
      isPassedOn: call.line === undefined ? undefined : true,
      trace,
    } as const;
    if (peer === SELF) this.#onMessage(SELF, message, now, effects);
    else effects.post(peer, message, flowOfValue(payload), attempt);
  }

  /** Returns the reason why a request cannot be sent, or `undefined` if it can be. */
  #whyUnsendable(to: string, peer: PeerId | undefined): Rejection | undefined {
    if (peer === undefined) return unknownMember(to);
    if (peer !== SELF && !this.#peers.understands(peer, REQUESTS_CHANNEL)) {
      const what = `${to} does not handle requests: it has them turned off, or is a plain memberlist or Serf node`;
      return ["ERR_PEER_INCAPABLE", what];
    }
    const partner = this.partners.get(peer);
    if (partner === undefined) return undefined;
    if (partner.departure !== "none") return unknownMember(to);
    if (partner.asked >= this.#config.maxRequests) {
      return [
        "ERR_QUEUE_FULL",
        `${this.#config.maxRequests} requests to ${to} are already in flight`,
      ];
    }
    if (!partner.isFull && partner.heldBytes < this.#config.maxWaitingBytes) return undefined;
    return [
      "ERR_QUEUE_FULL",
      `requests of ${this.#config.maxWaitingBytes} bytes are already waiting for ${to}`,
    ];
  }

  /** Updates the cache of handlers from a refusal. */
  #learn({ peer, line, command }: PendingCall, code: string, now: Instant, effects: Effects): void {
    if (UNABLE.has(code) && peer !== SELF) {
      this.servers.onMissing(peer, command.handler, now, effects);
    } else if (code === "ERR_NO_OWNER" && line !== undefined) {
      this.servers.recheck(command.handler, line, now, effects);
    }
  }

  #onPart(call: PendingCall, part: AnswerPart, effects: Effects): void {
    const { id, isStream } = call.command;
    if (!isStream || call.untakenBytes >= STREAM_WINDOW_BYTES) return effects.drop("lateAnswer");
    const bytes = windowBytesOf(part);
    call.hasParts = true;
    call.untakenBytes += bytes;
    this.deadlines.delete(id);
    notify({ type: "requestPart", id, payload: part.payload, isJson: part.isJson, bytes }, effects);
  }

  /** Schedules another attempt if the failure allows one, or else fails the request. */
  #failAttempt(call: PendingCall, failure: AttemptFailure, now: Instant, effects: Effects): void {
    const wasRefused = call.attempt !== 0 && !failure.mayHaveRun;
    if (call.passesOn && wasRefused) this.#learn(call, failure.code, now, effects);
    if (!mayRetry(call, failure)) return this.#fail(call, failure, effects);
    this.#closeAttempt(call, effects);
    call.isRetry ||= isRetriedLoss(call, failure);
    this.#backOff(call, failure.message, now);
  }

  #backOff(call: PendingCall, lastError: string, now: Instant): void {
    call.lastError = lastError;
    call.backoffMs = nextBackoffMs(call.backoffMs);
    this.deadlines.set(call.command.id, earlier(later(now, call.backoffMs), call.endsAt));
  }

  #giveUp(call: PendingCall, why: "timeout" | "cancel", now: Instant, effects: Effects): void {
    call.givenUp = why;
    const isUnsent = call.attempt === 0 || this.partners.recall(call.peer, call.attempt);
    if (isUnsent) this.#endGivenUp(call, false, effects);
    else if (call.peer === SELF) this.#onRecalled(call.attempt, true, now, effects);
    else effects.recall(call.peer, call.attempt);
  }

  #endGivenUp(call: PendingCall, mayHaveRun: boolean, effects: Effects): void {
    if (call.givenUp === "cancel") return this.#endCall(call, effects);
    this.#fail(call, timeoutFailure(call, mayHaveRun), effects);
  }

  #fail(call: PendingCall, failure: AttemptFailure, effects: Effects): void {
    this.#endCall(call, effects);
    const mayHaveRun = failure.mayHaveRun || call.isRetry;
    const member = call.to === "" ? undefined : call.to;
    notify({ ...failure, type: "requestFailed", id: call.command.id, member, mayHaveRun }, effects);
  }

  #endCall(call: PendingCall, effects: Effects): void {
    this.#closeAttempt(call, effects);
    this.calls.delete(call.command.id);
    this.deadlines.delete(call.command.id);
  }

  #closeAttempt(call: PendingCall, effects: Effects): void {
    if (!this.byAttempt.delete(call.attempt)) return;
    call.attempt = 0;
    this.partners.count(call.peer, "asked", -1, effects);
  }

  // The receiver's side.

  #onRequest(peer: PeerId, message: RequestMessage, now: Instant, effects: Effects): void {
    const { id, handler, key, payload, isJson, isStream, isRetry, trace } = message;
    const running = this.running.get(handler) ?? 0;
    if (
      running >= this.#config.maxHandled ||
      this.handled.size >= SHARES * this.#config.maxHandled
    ) {
      effects.drop("tooManyHandled");
      const reason = `${this.#name} is already handling ${this.handled.size} requests, ${running} of them for this handler`;
      return this.#send(peer, refusalOf(id, "ERR_QUEUE_FULL", reason, false), now, effects);
    }
    if (this.handledByPeer.get(peer)?.has(id) === true) return effects.drop("repeatedRequest");
    const handling = ++this.handlings;
    const row = {
      handling,
      peer,
      id,
      handler,
      capacityBytes: STREAM_WINDOW_BYTES,
      hasParts: false,
    };
    const ofPeer = this.handledByPeer.get(peer) ?? new IdTable<HandledRequest>();
    ofPeer.set(id, row);
    this.handledByPeer.set(peer, ofPeer);
    this.handled.set(handling, row);
    this.running.set(handler, running + 1);
    this.partners.count(peer, "handled", 1, effects);
    const from = peer === SELF ? this.#name : this.#peers.nameOf(peer);
    const type = "requestReceived";
    const isPassedOn = message.isPassedOn === true;
    notify(
      { type, handling, from, handler, key, payload, isJson, isStream, isRetry, isPassedOn, trace },
      effects,
    );
  }

  /**
   * Lets the handler run for another member's key, or refuses the request so that its caller tries
   * again.
   */
  #claim(handling: number, before: readonly string[], now: Instant, effects: Effects): void {
    const row = this.handled.get(handling);
    if (row === undefined) return;
    const reason = this.servers.whyNotServe(row.handler, before, now, effects);
    if (reason === undefined) return notify({ type: "requestGranted", handling }, effects);
    this.#reply(
      { type: "refuse", handling, code: "ERR_NO_OWNER", words: reason, hasRun: false },
      now,
      effects,
    );
    notify({ type: "requestCancelled", handling }, effects);
  }

  /** Sends the handler's result to the caller. */
  #reply(reply: Reply, now: Instant, effects: Effects): void {
    const row = this.handled.get(reply.handling);
    if (row === undefined) return;
    const { handling, peer } = row;
    const message = this.#messageOf(reply, row);
    if (message.type !== "part") this.#endHandling(row, effects);
    else row.hasParts = true;
    const payload = message.type === "answer" ? message.payload : undefined;
    const flow = row.hasParts ? flowOfStream(row.id) : flowOfValue(payload);
    this.#send(peer, message, now, effects, flow);
    if (message.type !== "part") return;
    row.capacityBytes -= windowBytesOf(message);
    if (row.capacityBytes > 0) notify({ type: "requestPartWanted", handling }, effects);
  }

  /** Called when the requesting node has capacity for more parts. */
  #onMore(peer: PeerId, id: number, bytes: number, effects: Effects): void {
    const row = this.handledByPeer.get(peer)?.get(id);
    if (row === undefined) return;
    const hadCapacity = row.capacityBytes > 0;
    row.capacityBytes = Math.min(row.capacityBytes + bytes, STREAM_WINDOW_BYTES);
    if (hadCapacity || row.capacityBytes <= 0) return;
    notify({ type: "requestPartWanted", handling: row.handling }, effects);
  }

  #onCancel(peer: PeerId, id: number, effects: Effects): void {
    const row = this.handledByPeer.get(peer)?.get(id);
    if (row === undefined) return;
    this.#endHandling(row, effects);
    notify({ type: "requestCancelled", handling: row.handling }, effects);
  }

  #cancelAllOf(peer: PeerId, effects: Effects): void {
    for (const id of this.handledByPeer.get(peer)?.keys() ?? []) this.#onCancel(peer, id, effects);
    this.handledByPeer.delete(peer);
  }

  #messageOf(reply: Reply, { id, peer }: HandledRequest): RequestsMessage {
    if (reply.type === "end") return { type: "end", id };
    if (reply.type === "refuse") {
      return refusalOf(id, reply.code, reply.words, reply.hasRun, reply.thrown);
    }
    if (reply.type === "answer" && this.partners.get(peer)?.isFull === true) {
      const reason = `answers of ${this.#config.maxWaitingBytes} bytes are already waiting at ${this.#name}`;
      return refusalOf(id, "ERR_QUEUE_FULL", reason, true);
    }
    return { type: reply.type, id, payload: reply.payload, isJson: reply.isJson };
  }

  #endHandling({ handling, peer, id, handler }: HandledRequest, effects: Effects): void {
    this.handled.delete(handling);
    this.handledByPeer.get(peer)?.delete(id);
    const running = (this.running.get(handler) ?? 0) - 1;
    if (running > 0) this.running.set(handler, running);
    else this.running.delete(handler);
    this.partners.count(peer, "handled", -1, effects);
  }
}

/** Reports an event. The parameter type makes the compiler check it. */
function notify(event: RequestsEvent, effects: Effects): void {
  effects.notify(event);
}
