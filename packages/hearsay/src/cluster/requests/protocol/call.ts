/**
 * One request of this node: its state over all attempts, why an attempt fails, and whether another
 * attempt follows.
 * @module
 */
import { later, unknownMemberWords } from "../../../core/kernel/index.ts";
import type { ErrorCode, Instant, PeerId, SessionEnd } from "../../../core/kernel/index.ts";
import type { KeyLine, RequestCommand, RequestFailed } from "./events.ts";
import { SELF } from "./partners.ts";

export interface PendingCall {
  readonly command: RequestCommand;
  /** The member of the latest attempt. */
  to: string;
  peer: PeerId;
  /** Whether the next in line is asked if that member lacks the handler. */
  passesOn: boolean;
  /** The line of the key, if the latest attempt has passed over the owner. */
  line: KeyLine | undefined;
  /** Whether it waits until members have reported whether they have the handler. */
  isSearching: boolean;
  /** The number of the open attempt on the wire; 0 between two. */
  attempt: number;
  /** Whether a handler may have run in an earlier attempt. */
  isRetry: boolean;
  endsAt: Instant;
  backoffMs: number;
  /** Why the latest attempt has failed. */
  lastError: string;
  /** Why it is being recalled. */
  givenUp: "timeout" | "cancel" | undefined;
  hasParts: boolean;
  /** Bytes of parts that the application has not read. */
  untakenBytes: number;
  /** Bytes that it has read, and that the other side does not know of yet. */
  takenBytes: number;
}

export function newCall(command: RequestCommand, now: Instant): PendingCall {
  return {
    command,
    to: command.to,
    peer: SELF,
    passesOn: false,
    line: undefined,
    isSearching: false,
    attempt: 0,
    isRetry: command.isRetry,
    endsAt: later(now, command.timeoutMs),
    backoffMs: 0,
    lastError: "",
    givenUp: undefined,
    hasParts: false,
    untakenBytes: 0,
    takenBytes: 0,
  };
}

/**
 * Exponential backoff between attempts. A fast first retry, and then the pace of gossip in a LAN.
 */
const FIRST_BACKOFF_MS = 10;
export const LONGEST_BACKOFF_MS = 200;

/** Errors after which a key may have another owner, if nothing has run. */
const MOVED: ReadonlySet<string> = new Set(["ERR_NO_OWNER", "ERR_SEND", "ERR_UNKNOWN_MEMBER"]);
/** Errors of a member that cannot serve a key. */
export const UNABLE: ReadonlySet<string> = new Set(["ERR_NO_HANDLER", "ERR_PEER_INCAPABLE"]);

const SESSION_ENDS: Readonly<Record<SessionEnd, string>> = {
  dead: "was declared dead",
  refused: "cannot be reached (refused)",
  replaced: "has restarted, or had declared this node dead",
  linkDown: "has lost its connection",
  overLimit:
    "exceeds a limit of this node: composition.maxLinks, or the size of the send queue for one member",
  incapable: "does not support sessions",
};

export type AttemptFailure = Omit<RequestFailed, "type" | "id" | "member">;

export type Rejection = readonly [code: ErrorCode, message: string];

export function nextBackoffMs(previousMs: number): number {
  return Math.min(Math.max(2 * previousMs, FIRST_BACKOFF_MS), LONGEST_BACKOFF_MS);
}

/** A stream of answers that has begun is never requested again. */
export function mayRetry(call: PendingCall, failure: AttemptFailure): boolean {
  const isPassed = call.passesOn && UNABLE.has(failure.code);
  const hasMoved =
    call.command.isOwned === true && !failure.mayHaveRun && (isPassed || MOVED.has(failure.code));
  return !call.hasParts && (isRetriedLoss(call, failure) || hasMoved);
}

/** The member was lost before it answered, and the caller allows the handler to run twice. */
export function isRetriedLoss({ command }: PendingCall, { code }: AttemptFailure): boolean {
  return code === "ERR_UNANSWERED" && command.retry === true;
}

export function unknownMember(name: string): Rejection {
  return ["ERR_UNKNOWN_MEMBER", unknownMemberWords(name)];
}

export function sessionFailure(
  { to }: PendingCall,
  reason: SessionEnd,
  wasSent: boolean,
): AttemptFailure {
  const message = `${wasSent ? "no answer: " : ""}${to} ${SESSION_ENDS[reason]}`;
  const unsentCode = reason === "overLimit" ? "ERR_QUEUE_FULL" : "ERR_SEND";
  return { code: wasSent ? "ERR_UNANSWERED" : unsentCode, message, mayHaveRun: wasSent };
}

export function timeoutFailure(call: PendingCall, mayHaveRun: boolean): AttemptFailure {
  const { timeoutMs, isOwned } = call.command;
  const isOpen = call.attempt !== 0;
  const who = isOpen || isOwned !== true ? `${call.to} has not` : "no owner has";
  const message = `${who} answered within ${timeoutMs} ms${isOpen ? "" : `: ${call.lastError}`}`;
  return { code: "ERR_TIMEOUT", message, mayHaveRun };
}
