/**
 * Why an attempt of a request fails, whether another attempt follows, and after how long.
 * @module
 */
import { unknownMemberWords } from "../kernel/index.ts";
import type { ErrorCode, PeerId, SessionEnd } from "../kernel/index.ts";
import type { PendingCall } from "./call.ts";
import type { RequestFailed } from "./events.ts";
import { SELF } from "./partners.ts";
import type { RequestsParts } from "./parts.ts";
import { REQUESTS_CHANNEL } from "./wire.ts";

/**
 * Exponential backoff between attempts. A fast first retry, and then the pace of gossip in a LAN.
 */
const FIRST_BACKOFF_MS = 10;
export const LONGEST_BACKOFF_MS = 200;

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

export type AttemptFailure = Omit<RequestFailed, "type" | "id" | "member">;

type Rejection = readonly [code: ErrorCode, message: string];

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

/** Why a request cannot be sent. */
export function whyUnsendable(
  { peers, partners, config }: RequestsParts,
  to: string,
  peer: PeerId | undefined,
): Rejection | undefined {
  if (peer === undefined) return unknownMember(to);
  if (peer !== SELF && !peers.understands(peer, REQUESTS_CHANNEL)) {
    const what = `${to} does not handle requests: it has them off, or runs c5a98ea or plain memberlist`;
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
