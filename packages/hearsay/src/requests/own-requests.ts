/**
 * The requests of this node, each from its call to its outcome. One time limit covers all attempts.
 *
 *     attempt ──answer, end, a failure that is final──▶ done
 *      │ ▲ └─part─▶ the application reads it; the time limit begins anew when it has read all
 *      │ └── to the same member, or to the owner that the application names now ◀─┐
 *      ├─nothing has run and the receiver may have changed; or lost, with `retry`─▶ backoff
 *      ├─the member lacks the handler ─▶ the next in line for the key, see `KeyServers`
 *      └─timeout, cancel─▶ recalled if it still waits here, else cancelled there
 *
 * @module
 */
import { Deadlines, earlier, IdTable, later, MAIN_FLOW } from "../kernel/index.ts";
import type { ErrorCode, Instant, PeerId } from "../kernel/index.ts";
import type { SessionEnd } from "../kernel/index.ts";
import { SHARES } from "./config.ts";
import type { RequestCommand } from "./events.ts";
import type { RequestRoute } from "./events.ts";
import { SELF } from "./partners.ts";
import type { Effects } from "./partners.ts";
import { readThrown, roomFor, STREAM_WINDOW_BYTES } from "./wire.ts";
import type { AnswerEnd, AnswerMessage, AnswerPart } from "./wire.ts";
import type { RefusalMessage } from "./wire.ts";
import { newCall } from "./call.ts";
import type { PendingCall } from "./call.ts";
import { notifyOfRequest } from "./parts.ts";
import type { RequestsParts } from "./parts.ts";
import { isRetriedLoss, LONGEST_BACKOFF_MS, mayRetry, nextBackoffMs } from "./retries.ts";
import { sessionFailure, timeoutFailure, unknownMember, whyUnsendable } from "./retries.ts";
import type { AttemptFailure } from "./retries.ts";

export interface SavedOwnRequests {
  readonly calls: readonly Readonly<PendingCall>[];
  readonly deadlines: readonly (readonly [id: number, at: Instant])[];
  readonly attempts: number;
}

export class OwnRequests {
  readonly #parts: RequestsParts;
  readonly #calls = new IdTable<PendingCall>();
  readonly #byAttempt = new IdTable<PendingCall>();
  /** The end of each call, or of its pause. */
  readonly #deadlines = new Deadlines<number>();
  #attempts = 0;

  constructor(parts: RequestsParts) {
    this.#parts = parts;
  }

  get deadline(): Instant {
    return this.#deadlines.next;
  }

  /** A number that no other request on the wire has. */
  nextAttempt(): number {
    return ++this.#attempts;
  }

  ask(command: RequestCommand, now: Instant, effects: Effects): void {
    const call = newCall(command, now);
    const max = SHARES * this.#parts.config.maxRequests;
    if (this.#calls.size >= max) {
      const message = `${max} requests are under way already`;
      return this.#fail(call, { code: "ERR_QUEUE_FULL", message, mayHaveRun: false }, effects);
    }
    this.#calls.set(command.id, call);
    this.route(command.id, command, now, effects);
  }

  /** Makes the next attempt; or, if there is `noOwner`, waits for one. */
  route(id: number, route: RequestRoute, now: Instant, effects: Effects): void {
    const call = this.#calls.get(id);
    if (call === undefined || call.attempt !== 0) return;
    if (route.noOwner !== undefined) return this.#backOff(call, route.noOwner, now);
    call.passesOn = route.passesOn === true;
    call.line = undefined;
    if (route.line === undefined) return this.#attempt(call, route.to, now, effects);
    const { handler, timeoutMs } = call.command;
    const beganAt = call.endsAt - timeoutMs;
    const choice = this.#parts.servers.choose(handler, route.line, beganAt, now, effects);
    if (choice.type === "member") {
      if (choice.name !== route.to) call.line = route.line;
      // A long backoff during a search does not mean that the receiver has missed news.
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

  cancel(id: number, now: Instant, effects: Effects): void {
    const call = this.#calls.get(id);
    if (call !== undefined) this.#giveUp(call, "cancel", now, effects);
  }

  /** The application has read a part. */
  take(id: number, bytes: number, now: Instant, effects: Effects): void {
    const call = this.#calls.get(id);
    if (call === undefined || call.attempt === 0) return;
    call.untakenBytes -= bytes;
    call.takenBytes += bytes;
    if (call.untakenBytes <= 0) {
      call.endsAt = later(now, call.command.timeoutMs);
      this.#deadlines.set(id, call.endsAt);
    } else if (call.takenBytes < STREAM_WINDOW_BYTES / 2) return;
    const more = { type: "more", id: call.attempt, bytes: call.takenBytes } as const;
    call.takenBytes = 0;
    this.#parts.send(call.peer, more, now, effects);
  }

  receive(
    peer: PeerId,
    message: AnswerMessage | AnswerPart | AnswerEnd | RefusalMessage,
    now: Instant,
    effects: Effects,
  ): void {
    const call = this.#byAttempt.get(message.id);
    if (call?.peer !== peer) return effects.drop("lateAnswer");
    const { id } = call.command;
    if (message.type === "part") return this.#onPart(call, message, effects);
    if (message.type === "refusal") {
      const { code, words, hasRun } = message;
      if (call.passesOn && !hasRun) this.#learn(call, code, now, effects);
      // Gossip has had time, and the two still see different members: one of them has missed news.
      const isStale = code === "ERR_NO_OWNER" && call.backoffMs === LONGEST_BACKOFF_MS;
      if (isStale && peer !== SELF) effects.signal({ type: "backlog", peer, isStale });
      const failure = { code: code as ErrorCode, message: words, mayHaveRun: hasRun };
      return this.#failAttempt(call, { ...failure, thrown: readThrown(message) }, now, effects);
    }
    this.#end(call, effects);
    if (message.type === "end") return notifyOfRequest({ type: "requestEnded", id }, effects);
    const { payload, isJson } = message;
    notifyOfRequest({ type: "requestAnswered", id, payload, isJson }, effects);
  }

  timeout(now: Instant, effects: Effects): void {
    for (;;) {
      const id = this.#deadlines.takeDue(now);
      if (id === undefined) return;
      const call = this.#calls.get(id) as PendingCall;
      if (call.endsAt <= now) this.#giveUp(call, "timeout", now, effects);
      else if (call.command.isOwned !== true) this.#attempt(call, call.to, now, effects);
      else {
        this.#deadlines.set(id, call.endsAt);
        notifyOfRequest({ type: "requestOwnerWanted", id }, effects);
      }
    }
  }

  /** The session has said whether an attempt that was given up had been sent. */
  onRecalled(attempt: number, wasSent: boolean, now: Instant, effects: Effects): void {
    const call = this.#byAttempt.get(attempt);
    if (call === undefined) return;
    if (wasSent) this.#parts.send(call.peer, { type: "cancel", id: attempt }, now, effects);
    this.#endGivenUp(call, wasSent, effects);
  }

  onSessionDown(
    peer: PeerId,
    reason: SessionEnd,
    unsent: ReadonlySet<number>,
    now: Instant,
    effects: Effects,
  ): void {
    for (const call of this.#byAttempt.values()) {
      if (call.peer !== peer) continue;
      const wasSent = !unsent.has(call.attempt);
      const failure = sessionFailure(call, reason, wasSent);
      if (call.givenUp !== undefined) this.#endGivenUp(call, wasSent, effects);
      else if (!wasSent && (reason === "replaced" || reason === "linkDown")) {
        this.#closeAttempt(call, effects);
        this.#backOff(call, failure.message, now);
      } else this.#failAttempt(call, failure, now, effects);
    }
  }

  save(): SavedOwnRequests {
    const calls = Array.from(this.#calls.values(), (call) => ({ ...call }));
    return { calls, deadlines: this.#deadlines.entries(), attempts: this.#attempts };
  }

  restore({ calls, deadlines, attempts }: SavedOwnRequests): void {
    for (const saved of calls) {
      const call = { ...saved };
      this.#calls.set(call.command.id, call);
      if (call.attempt !== 0) this.#byAttempt.set(call.attempt, call);
    }
    for (const [id, at] of deadlines) this.#deadlines.set(id, at);
    this.#attempts = attempts;
  }

  #attempt(call: PendingCall, to: string, now: Instant, effects: Effects): void {
    const { name, members, partners } = this.#parts;
    const peer = to === name ? SELF : members.get(to);
    call.to = to;
    const refusal = whyUnsendable(this.#parts, to, peer);
    if (refusal !== undefined || peer === undefined) {
      const [code, message] = refusal ?? unknownMember(to);
      return this.#failAttempt(call, { code, message, mayHaveRun: false }, now, effects);
    }
    const { handler, key, payload, isJson, isStream, trace } = call.command;
    const attempt = this.nextAttempt();
    call.peer = peer;
    call.attempt = attempt;
    this.#byAttempt.set(attempt, call);
    this.#deadlines.set(call.command.id, call.endsAt);
    partners.count(peer, "asked", 1, effects);
    const { isRetry } = call;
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
    if (peer === SELF) this.#parts.send(SELF, message, now, effects);
    else effects.post(peer, message, MAIN_FLOW, attempt);
  }

  /** Updates the cache of handlers from a refusal. */
  #learn({ peer, line, command }: PendingCall, code: string, now: Instant, effects: Effects): void {
    const { directory, servers } = this.#parts;
    if (code === "ERR_NO_HANDLER" && peer !== SELF) {
      directory.onMissing(peer, command.handler, now, effects);
    } else if (code === "ERR_NO_OWNER" && line !== undefined) {
      servers.recheck(command.handler, line, now, effects);
    }
  }

  #onPart(call: PendingCall, part: AnswerPart, effects: Effects): void {
    const { id, isStream } = call.command;
    if (!isStream || call.untakenBytes >= STREAM_WINDOW_BYTES) return effects.drop("lateAnswer");
    const bytes = roomFor(part);
    call.hasParts = true;
    call.untakenBytes += bytes;
    this.#deadlines.delete(id);
    notifyOfRequest(
      { type: "requestPart", id, payload: part.payload, isJson: part.isJson, bytes },
      effects,
    );
  }

  /** Schedules another attempt if the failure allows one, or else fails the request. */
  #failAttempt(call: PendingCall, failure: AttemptFailure, now: Instant, effects: Effects): void {
    if (!mayRetry(call, failure)) return this.#fail(call, failure, effects);
    this.#closeAttempt(call, effects);
    call.isRetry ||= isRetriedLoss(call, failure);
    this.#backOff(call, failure.message, now);
  }

  #backOff(call: PendingCall, lastError: string, now: Instant): void {
    call.lastError = lastError;
    call.backoffMs = nextBackoffMs(call.backoffMs);
    this.#deadlines.set(call.command.id, earlier(later(now, call.backoffMs), call.endsAt));
  }

  #giveUp(call: PendingCall, why: "timeout" | "cancel", now: Instant, effects: Effects): void {
    call.givenUp = why;
    if (call.attempt === 0) this.#endGivenUp(call, false, effects);
    else if (call.peer === SELF) this.onRecalled(call.attempt, true, now, effects);
    else effects.recall(call.peer, call.attempt);
  }

  #endGivenUp(call: PendingCall, mayHaveRun: boolean, effects: Effects): void {
    if (call.givenUp === "cancel") return this.#end(call, effects);
    this.#fail(call, timeoutFailure(call, mayHaveRun), effects);
  }

  #fail(call: PendingCall, failure: AttemptFailure, effects: Effects): void {
    this.#end(call, effects);
    const mayHaveRun = failure.mayHaveRun || call.isRetry;
    const member = call.to === "" ? undefined : call.to;
    notifyOfRequest(
      { ...failure, type: "requestFailed", id: call.command.id, member, mayHaveRun },
      effects,
    );
  }

  #end(call: PendingCall, effects: Effects): void {
    this.#closeAttempt(call, effects);
    this.#calls.delete(call.command.id);
    this.#deadlines.delete(call.command.id);
  }

  #closeAttempt(call: PendingCall, effects: Effects): void {
    if (!this.#byAttempt.delete(call.attempt)) return;
    call.attempt = 0;
    this.#parts.partners.count(call.peer, "asked", -1, effects);
  }
}
