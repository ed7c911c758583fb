/**
 * The requests of this node, each from its call to its outcome. One time limit covers all attempts.
 *
 *     attempt ──answer, end, a failure that is final──▶ done
 *      │ ▲ └─part─▶ the application reads it; the time limit begins anew when it has read all
 *      │ └── to the same member, or to the owner that the application names now ◀─┐
 *      ├─nothing has run and the receiver may have changed; or lost, with `retry`─▶ pause
 *      ├─the member lacks the handler ─▶ the next in line for the key, see `KeyServers`
 *      └─timeout, cancel─▶ recalled if it still waits here, else cancelled there
 *
 * @module
 */
import {
  Deadlines,
  earlier,
  IdTable,
  later,
  MAIN_FLOW,
  unknownMemberWords,
} from "../kernel/index.ts";
import type { ErrorCode, Instant, LivingMembers, PeerId, Peers } from "../kernel/index.ts";
import type { SessionEnd } from "../kernel/index.ts";
import { SHARES } from "./config.ts";
import type { RequestsConfig } from "./config.ts";
import type { KeyLine, RequestCommand, RequestFailed } from "./events.ts";
import type { RequestRoute, RequestsEvent } from "./events.ts";
import type { HandlerDirectory } from "./handler-directory.ts";
import type { KeyServers } from "./key-servers.ts";
import { SELF } from "./partners.ts";
import type { Effects, Partners } from "./partners.ts";
import { readThrown, REQUESTS_CHANNEL, roomFor, STREAM_WINDOW_BYTES } from "./wire.ts";
import type { AnswerEnd, AnswerMessage, AnswerPart } from "./wire.ts";
import type { RefusalMessage, RequestsMessage } from "./wire.ts";

/** The first pause before another attempt, and the longest; it doubles. */
const FIRST_PAUSE_MS = 10;
const LONGEST_PAUSE_MS = 200;

/** Errors after which a key may have another owner, if nothing has run. */
const MOVED: ReadonlySet<string> = new Set(["ERR_NO_OWNER", "ERR_SEND", "ERR_UNKNOWN_MEMBER"]);
/** Errors of a member that cannot serve a key. */
const UNABLE: ReadonlySet<string> = new Set(["ERR_NO_HANDLER", "ERR_PEER_INCAPABLE"]);

const SESSION_ENDS: Readonly<Record<SessionEnd, string>> = {
  dead: "was declared dead",
  refused: "cannot be reached (refused)",
  replaced: "has restarted, or had declared this node dead",
  linkDown: "has lost its connection",
  overLimit: "is beyond a limit of this node: composition.maxLinks, or what may wait for a member",
  incapable: "does not handle requests",
};

type Failure = Omit<RequestFailed, "type" | "id" | "member">;

interface Call {
  readonly command: RequestCommand;
  /** The member of the latest attempt. */
  to: string;
  peer: PeerId;
  /** Whether the next in line is asked if that member lacks the handler. */
  passesOn: boolean;
  /** The line of the key, if the latest attempt has passed over the owner. */
  line: KeyLine | undefined;
  /** Whether it pauses until members have said if they have the handler. */
  isSearching: boolean;
  /** The number of the open attempt on the wire; 0 between two. */
  attempt: number;
  /** Whether a handler may have run in an earlier attempt. */
  isRetry: boolean;
  endsAt: Instant;
  pauseMs: number;
  /** Why the latest attempt has failed. */
  words: string;
  /** Why it is being recalled. */
  givenUp: "timeout" | "cancel" | undefined;
  hasParts: boolean;
  /** Bytes of parts that the application has not read. */
  untakenBytes: number;
  /** Bytes that it has read, and that the other side does not know of yet. */
  takenBytes: number;
}

export interface OwnRequestsParts {
  readonly name: string;
  readonly peers: Peers;
  readonly members: LivingMembers;
  readonly partners: Partners;
  readonly directory: HandlerDirectory;
  readonly servers: KeyServers;
  readonly config: RequestsConfig;
  /** Gives a message to this node's own handlers. */
  toSelf(message: RequestsMessage, now: Instant, effects: Effects): void;
}

export interface SavedOwnRequests {
  readonly calls: readonly Readonly<Call>[];
  readonly deadlines: readonly (readonly [id: number, at: Instant])[];
  readonly attempts: number;
}

export class OwnRequests {
  readonly #parts: OwnRequestsParts;
  readonly #calls = new IdTable<Call>();
  readonly #byAttempt = new IdTable<Call>();
  /** The end of each call, or of its pause. */
  readonly #deadlines = new Deadlines<number>();
  #attempts = 0;

  constructor(parts: OwnRequestsParts) {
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
    const call: Call = {
      command,
      to: command.to,
      peer: SELF,
      passesOn: false,
      line: undefined,
      isSearching: false,
      attempt: 0,
      isRetry: command.isRetry,
      endsAt: later(now, command.timeoutMs),
      pauseMs: 0,
      words: "",
      givenUp: undefined,
      hasParts: false,
      untakenBytes: 0,
      takenBytes: 0,
    };
    const most = SHARES * this.#parts.config.maxRequests;
    if (this.#calls.size >= most) {
      const message = `${most} requests are under way already`;
      return this.#fail(call, { code: "ERR_QUEUE_FULL", message, mayHaveRun: false }, effects);
    }
    this.#calls.set(command.id, call);
    this.route(command.id, command, now, effects);
  }

  /** Makes the next attempt; or, if there is `noOwner`, waits for one. */
  route(id: number, route: RequestRoute, now: Instant, effects: Effects): void {
    const call = this.#calls.get(id);
    if (call === undefined || call.attempt !== 0) return;
    if (route.noOwner !== undefined) return this.#pause(call, route.noOwner, now);
    call.passesOn = route.passesOn === true;
    call.line = undefined;
    if (route.line === undefined) return this.#attempt(call, route.to, now, effects);
    const { handler, timeoutMs } = call.command;
    const beganAt = call.endsAt - timeoutMs;
    const choice = this.#parts.servers.choose(handler, route.line, beganAt, now, effects);
    if (choice.type === "member") {
      if (choice.name !== route.to) call.line = route.line;
      // Long pauses of a search are no sign that the receiver has missed news.
      if (call.isSearching) call.pauseMs = 0;
      call.isSearching = false;
      return this.#attempt(call, choice.name, now, effects);
    }
    call.to = route.to;
    call.isSearching = true;
    if (choice.type === "wait") return this.#pause(call, choice.words, now);
    this.#fail(call, { code: "ERR_NO_HANDLER", message: choice.words, mayHaveRun: false }, effects);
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
    this.#send(call.peer, more, now, effects);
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
      const isStale = code === "ERR_NO_OWNER" && call.pauseMs === LONGEST_PAUSE_MS;
      if (isStale && peer !== SELF) effects.signal({ type: "backlog", peer, isStale });
      const failure = { code: code as ErrorCode, message: words, mayHaveRun: hasRun };
      return this.#failAttempt(call, { ...failure, thrown: readThrown(message) }, now, effects);
    }
    this.#end(call, effects);
    if (message.type === "end") return tell({ type: "requestEnded", id }, effects);
    const { payload, isJson } = message;
    tell({ type: "requestAnswered", id, payload, isJson }, effects);
  }

  timeout(now: Instant, effects: Effects): void {
    for (;;) {
      const id = this.#deadlines.takeDue(now);
      if (id === undefined) return;
      const call = this.#calls.get(id) as Call;
      if (call.endsAt <= now) this.#giveUp(call, "timeout", now, effects);
      else if (call.command.isOwned !== true) this.#attempt(call, call.to, now, effects);
      else {
        this.#deadlines.set(id, call.endsAt);
        tell({ type: "requestOwnerWanted", id }, effects);
      }
    }
  }

  /** The session has said whether an attempt that was given up had been sent. */
  onRecalled(attempt: number, wasSent: boolean, now: Instant, effects: Effects): void {
    const call = this.#byAttempt.get(attempt);
    if (call === undefined) return;
    if (wasSent) this.#send(call.peer, { type: "cancel", id: attempt }, now, effects);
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
      const message = `${wasSent ? "no answer: " : ""}${call.to} ${SESSION_ENDS[reason]}`;
      const unsentCode = reason === "overLimit" ? "ERR_QUEUE_FULL" : "ERR_SEND";
      const code = wasSent ? "ERR_UNANSWERED" : unsentCode;
      if (call.givenUp !== undefined) this.#endGivenUp(call, wasSent, effects);
      else if (!wasSent && (reason === "replaced" || reason === "linkDown")) {
        this.#closeAttempt(call, effects);
        this.#pause(call, message, now);
      } else this.#failAttempt(call, { code, message, mayHaveRun: wasSent }, now, effects);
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

  #attempt(call: Call, to: string, now: Instant, effects: Effects): void {
    const { name, members, partners } = this.#parts;
    const peer = to === name ? SELF : members.get(to);
    call.to = to;
    const refusal = this.#refusalOf(to, peer);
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
    if (peer === SELF) this.#parts.toSelf(message, now, effects);
    else effects.post(peer, message, MAIN_FLOW, attempt);
  }

  /** Takes from a refusal what it says about handlers. */
  #learn({ peer, line, command }: Call, code: string, now: Instant, effects: Effects): void {
    const { directory, servers } = this.#parts;
    if (code === "ERR_NO_HANDLER" && peer !== SELF) {
      directory.onMissing(peer, command.handler, now, effects);
    } else if (code === "ERR_NO_OWNER" && line !== undefined) {
      servers.doubt(command.handler, line, now, effects);
    }
  }

  /** Why a request cannot be sent. */
  #refusalOf(to: string, peer: PeerId | undefined): readonly [ErrorCode, string] | undefined {
    const { peers, partners, config } = this.#parts;
    if (peer === undefined) return unknownMember(to);
    if (peer !== SELF && !peers.understands(peer, REQUESTS_CHANNEL)) {
      const what = `${to} does not handle requests: it runs an older version, or plain memberlist`;
      return ["ERR_PEER_INCAPABLE", what];
    }
    const partner = partners.get(peer);
    if (partner === undefined) return undefined;
    if (partner.departure !== "none") return unknownMember(to);
    if (partner.asked >= config.maxRequests) {
      return ["ERR_QUEUE_FULL", `${config.maxRequests} requests to ${to} are under way already`];
    }
    if (!partner.isFull) return undefined;
    return ["ERR_QUEUE_FULL", `requests of ${config.maxWaitingBytes} bytes wait for ${to} already`];
  }

  #onPart(call: Call, part: AnswerPart, effects: Effects): void {
    const { id, isStream } = call.command;
    if (!isStream || call.untakenBytes >= STREAM_WINDOW_BYTES) return effects.drop("lateAnswer");
    const bytes = roomFor(part);
    call.hasParts = true;
    call.untakenBytes += bytes;
    this.#deadlines.delete(id);
    tell({ type: "requestPart", id, payload: part.payload, isJson: part.isJson, bytes }, effects);
  }

  /** A stream that has begun is not asked for again. */
  #failAttempt(call: Call, failure: Failure, now: Instant, effects: Effects): void {
    const { isOwned, retry } = call.command;
    const isLost = failure.code === "ERR_UNANSWERED" && retry === true;
    const isPassed = call.passesOn && UNABLE.has(failure.code);
    const hasMoved =
      isOwned === true && !failure.mayHaveRun && (isPassed || MOVED.has(failure.code));
    if (call.hasParts || !(isLost || hasMoved)) return this.#fail(call, failure, effects);
    this.#closeAttempt(call, effects);
    call.isRetry ||= isLost;
    this.#pause(call, failure.message, now);
  }

  #pause(call: Call, words: string, now: Instant): void {
    call.words = words;
    call.pauseMs = Math.min(Math.max(2 * call.pauseMs, FIRST_PAUSE_MS), LONGEST_PAUSE_MS);
    this.#deadlines.set(call.command.id, earlier(later(now, call.pauseMs), call.endsAt));
  }

  #giveUp(call: Call, why: "timeout" | "cancel", now: Instant, effects: Effects): void {
    call.givenUp = why;
    if (call.attempt === 0) this.#endGivenUp(call, false, effects);
    else if (call.peer === SELF) this.onRecalled(call.attempt, true, now, effects);
    else effects.recall(call.peer, call.attempt);
  }

  #endGivenUp(call: Call, mayHaveRun: boolean, effects: Effects): void {
    if (call.givenUp === "cancel") return this.#end(call, effects);
    const { timeoutMs, isOwned } = call.command;
    const isOpen = call.attempt !== 0;
    const who = isOpen || isOwned !== true ? `${call.to} has not` : "no owner has";
    const message = `${who} answered within ${timeoutMs} ms${isOpen ? "" : `: ${call.words}`}`;
    this.#fail(call, { code: "ERR_TIMEOUT", message, mayHaveRun }, effects);
  }

  #fail(call: Call, failure: Failure, effects: Effects): void {
    this.#end(call, effects);
    const mayHaveRun = failure.mayHaveRun || call.isRetry;
    const member = call.to === "" ? undefined : call.to;
    tell({ ...failure, type: "requestFailed", id: call.command.id, member, mayHaveRun }, effects);
  }

  #end(call: Call, effects: Effects): void {
    this.#closeAttempt(call, effects);
    this.#calls.delete(call.command.id);
    this.#deadlines.delete(call.command.id);
  }

  #closeAttempt(call: Call, effects: Effects): void {
    if (!this.#byAttempt.delete(call.attempt)) return;
    call.attempt = 0;
    this.#parts.partners.count(call.peer, "asked", -1, effects);
  }

  #send(peer: PeerId, message: RequestsMessage, now: Instant, effects: Effects): void {
    if (peer === SELF) this.#parts.toSelf(message, now, effects);
    else effects.post(peer, message);
  }
}

/** Reports an event. The parameter type makes the compiler check it. */
function tell(event: RequestsEvent, effects: Effects): void {
  effects.notify(event);
}

function unknownMember(name: string): readonly [code: ErrorCode, message: string] {
  return ["ERR_UNKNOWN_MEMBER", unknownMemberWords(name)];
}
