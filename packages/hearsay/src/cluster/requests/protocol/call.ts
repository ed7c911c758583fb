/**
 * One request of this node: its state over all attempts, why an attempt fails, and whether another
 * attempt follows.
 * @module
 */
import { later, unknownMemberMessage } from "../../../core/kernel/index.ts";
import type { ErrorCode, Instant, PeerId, SessionEnd } from "../../../core/kernel/index.ts";
import type { KeyPreference, RequestCommand, RequestFailed } from "./events.ts";
import { SELF } from "./partners.ts";

export interface PendingCall {
  readonly command: RequestCommand;
  /** The member to which the latest attempt was sent. */
  to: string;
  peer: PeerId;
  /**
   * Whether the request goes to the next member in the preference list if `to` lacks the handler.
   */
  passesOn: boolean;
  /** The key's preference list, if the latest attempt has skipped the owner. */
  line: KeyPreference | undefined;
  /** Whether the request is waiting for members to report whether they have the handler. */
  isSearching: boolean;
  /** The wire id of the attempt in flight, or 0 between attempts. */
  attempt: number;
  /** Whether a handler may have run in an earlier attempt. */
  isRetry: boolean;
  endsAt: Instant;
  backoffMs: number;
  /** Why the latest attempt has failed. */
  lastError: string;
  /** Why the request was given up, and its attempt is being recalled from the session. */
  givenUp: "timeout" | "cancel" | undefined;
  hasParts: boolean;
  /** The number of bytes of received parts that the application has not read. */
  untakenBytes: number;
  /**
   * The number of bytes that the application has read, but that have not been reported to the
   * responding node yet.
   */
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
 * The bounds of the exponential backoff between attempts. The first retry is fast, and later
 * retries slow down to the pace of gossip in a LAN.
 */
const FIRST_BACKOFF_MS = 10;
export const LONGEST_BACKOFF_MS = 200;

/**
 * The errors after which a key may have a new owner, so that the request is retried if the handler
 * has not run.
 */
const MOVED: ReadonlySet<string> = new Set(["ERR_NO_OWNER", "ERR_SEND", "ERR_UNKNOWN_MEMBER"]);
/** The errors which show that a member cannot serve a key. */
export const UNABLE: ReadonlySet<string> = new Set(["ERR_NO_HANDLER", "ERR_PEER_INCAPABLE"]);

const SESSION_ENDS: Readonly<Record<SessionEnd, string>> = {
  dead: "was declared dead",
  refused: "cannot be reached (refused)",
  replaced: "has restarted, or had declared this node dead",
  overLimit:
    "exceeds a limit of this node: composition.maxLinks, or the size of the send queue for one member",
};

export type AttemptFailure = Omit<RequestFailed, "type" | "id" | "member">;

export type Rejection = readonly [code: ErrorCode, message: string];

export function nextBackoffMs(previousMs: number): number {
  return Math.min(Math.max(2 * previousMs, FIRST_BACKOFF_MS), LONGEST_BACKOFF_MS);
}

/**
 * Whether another attempt may follow. A streamed answer that has begun is never requested again.
 */
export function mayRetry(call: PendingCall, failure: AttemptFailure): boolean {
  const isPassed = call.passesOn && UNABLE.has(failure.code);
  const hasMoved =
    call.command.isOwned === true && !failure.mayHaveRun && (isPassed || MOVED.has(failure.code));
  return !call.hasParts && (isRetriedLoss(call, failure) || hasMoved);
}

/**
 * Whether the member was lost before it answered, and the caller allows the handler to run twice.
 */
export function isRetriedLoss({ command }: PendingCall, { code }: AttemptFailure): boolean {
  return code === "ERR_UNANSWERED" && command.retry === true;
}

export function unknownMember(name: string): Rejection {
  return ["ERR_UNKNOWN_MEMBER", unknownMemberMessage(name)];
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
