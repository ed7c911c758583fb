/**
 * The messages of requests. They travel in sessions, each as `08 6a kind [fields]`.
 *
 *     requester   request ──────────────▶            handler
 *                         ◀────────────── answer     or refusal
 *
 *     requester   request (isStream) ───▶            handler
 *                         ◀── part, part, … ── end   or refusal
 *                 more ─────────────────▶            grants capacity for further parts
 *
 *     requester   cancel ───────────────▶            the answer is no longer needed
 *
 *     requester   request (isQuestion) ─▶            see `KeyServers`
 *                         ◀────────────── presence   sent immediately, and at each change
 *
 *     requester   request (greeting) ───▶            see `Partners`
 *                         ◀────────────── refusal
 *                         ◀────────────── leaving
 *                 released ─────────────▶
 *
 * @module
 */
import {
  bool,
  bytes,
  channelMessage,
  int,
  optional,
  text,
  uint32,
  traceField,
} from "../../../core/codec/index.ts";
import type { WireMessage } from "../../../core/codec/index.ts";
import {
  truncateText,
  MAX_NAME_BYTES,
  registeredChannel,
  Slab,
} from "../../../core/kernel/index.ts";
import type { Channel, ErrorCode, MessageType, Thrown } from "../../../core/kernel/index.ts";

export const REQUESTS_CHANNEL: Channel = registeredChannel("requests");

// These limits are small because every request carries the handler name, the key and the trace.
/** The maximum size, in bytes, of a handler's name. Longer ones are refused with `ERR_OPTION`. */
export const MAX_HANDLER_BYTES = 128;
/** The maximum size, in bytes, of a request's key. Longer ones are refused with `ERR_OPTION`. */
export const MAX_REQUEST_KEY_BYTES = 1024;
// This limit equals the default maximum size of a frame on a link.
/**
 * The maximum size, in bytes, of a request or an answer, including 2 KiB that are reserved for
 * names and numbers. Larger ones are refused with `ERR_MESSAGE_TOO_LARGE`.
 */
export const MAX_REQUEST_BYTES: number = 1 << 20;
// This limit is enough for any message that is meant for humans.
/**
 * The maximum size, in bytes, of a handler's error message that the caller gets. The rest is
 * truncated.
 */
export const MAX_WORDS_BYTES = 4096;
/**
 * The maximum size, in bytes, of the name and of the code of a handler's error, enough for 128
 * characters of three bytes. The rest is truncated.
 */
const MAX_LABEL_BYTES = 384;
/**
 * The number of bytes of a streamed answer that may be in flight or waiting for the application. A
 * larger window is faster on links with high latency, but uses more memory.
 */
export const STREAM_WINDOW_BYTES: number = 256 << 10;
/**
 * The overhead that each part counts towards the window in addition to its payload. Sessions count
 * the same overhead.
 */
const PART_BYTES = 128;

/** An encoded value. The value `undefined` has no payload. */
export interface EncodedValue {
  readonly payload: Uint8Array | undefined;
  /** Whether the payload is encoded JSON. Otherwise, the payload itself is the value. */
  readonly isJson: boolean;
}

/** A request to a handler of another member. */
export interface RequestMessage extends EncodedValue {
  readonly type: "request";
  /** A sequence number that the requester assigns. */
  readonly id: number;
  /** The name of the handler. */
  readonly handler: string;
  /** The key, if the request is addressed to the owner of a key. */
  readonly key: string | undefined;
  /** Whether the requester reads the answer as a stream of parts. */
  readonly isStream: boolean;
  /** Whether a handler may have run for this request before. */
  readonly isRetry: boolean;
  /**
   * Whether the members that precede the receiver in the key's preference list seem to lack the
   * handler.
   */
  readonly isPassedOn?: boolean | undefined;
  /** Whether the message only asks if the receiver has the handler. */
  readonly isQuestion?: boolean | undefined;
  /** The headers of the caller's trace, as JSON. */
  readonly trace?: string | undefined;
}

/** Reports whether the sender has a handler. */
export interface PresenceMessage {
  readonly type: "presence";
  readonly handler: string;
  readonly isPresent: boolean;
}

/** A complete answer that is not streamed. */
export interface AnswerMessage extends EncodedValue {
  readonly type: "answer";
  readonly id: number;
}

/** One value of a streamed answer. */
export interface AnswerPart extends EncodedValue {
  readonly type: "part";
  readonly id: number;
}

/** Marks the end of a streamed answer. */
export interface AnswerEnd {
  readonly type: "end";
  readonly id: number;
}

/** Reports that the request has failed, so that no answer or further part follows. */
export interface RefusalMessage {
  readonly type: "refusal";
  readonly id: number;
  /** The code of the `HearsayError`. */
  readonly code: string;
  readonly words: string;
  /** Whether the handler has begun to run. */
  readonly hasRun: boolean;
  /** The name and the code of the error that the handler threw. */
  readonly thrownName?: string | undefined;
  readonly thrownCode?: string | undefined;
  /** Whether `thrownCode` was originally a number. */
  readonly isNumeric?: boolean | undefined;
}

/** Reports that the requester has capacity for this many more bytes. */
export interface MoreMessage {
  readonly type: "more";
  readonly id: number;
  readonly bytes: number;
}

/** Reports that the requester has cancelled the request. */
export interface CancelMessage {
  readonly type: "cancel";
  readonly id: number;
}

/** Announces that the sender is leaving the cluster, and wants no further requests. */
export interface LeavingMessage {
  readonly type: "leaving";
}

/** Confirms that the sender has received all its answers from the leaving node. */
export interface ReleasedMessage {
  readonly type: "released";
}

/** A message of `Requests`. */
export type RequestsMessage =
  | RequestMessage
  | AnswerMessage
  | AnswerPart
  | AnswerEnd
  | RefusalMessage
  | MoreMessage
  | CancelMessage
  | LeavingMessage
  | ReleasedMessage
  | PresenceMessage;

const id = int(0);
const value = { payload: bytes(MAX_REQUEST_BYTES, /* @__PURE__ */ new Slab()), isJson: bool() };

const REQUEST: WireMessage<RequestMessage> = channelMessage<RequestMessage>(
  REQUESTS_CHANNEL,
  1,
  "request",
  {
    id,
    handler: text(MAX_HANDLER_BYTES),
    key: optional(text(MAX_REQUEST_KEY_BYTES)),
    ...value,
    isStream: bool(),
    isRetry: bool(),
    isPassedOn: optional(bool()),
    isQuestion: optional(bool()),
    trace: traceField(),
  },
);

const ANSWER: WireMessage<AnswerMessage> = channelMessage<AnswerMessage>(
  REQUESTS_CHANNEL,
  2,
  "answer",
  { id, ...value },
);

const PART = /* @__PURE__ */ channelMessage<AnswerPart>(REQUESTS_CHANNEL, 3, "part", {
  id,
  ...value,
});

const END = /* @__PURE__ */ channelMessage<AnswerEnd>(REQUESTS_CHANNEL, 4, "end", { id });

const REFUSAL = /* @__PURE__ */ channelMessage<RefusalMessage>(REQUESTS_CHANNEL, 5, "refusal", {
  id,
  code: text(MAX_NAME_BYTES),
  words: text(MAX_WORDS_BYTES),
  hasRun: bool(),
  thrownName: optional(text(MAX_LABEL_BYTES)),
  thrownCode: optional(text(MAX_LABEL_BYTES)),
  isNumeric: optional(bool()),
});

const MORE = /* @__PURE__ */ channelMessage<MoreMessage>(REQUESTS_CHANNEL, 6, "more", {
  id,
  bytes: uint32(),
});

const CANCEL = /* @__PURE__ */ channelMessage<CancelMessage>(REQUESTS_CHANNEL, 7, "cancel", { id });

const LEAVING = /* @__PURE__ */ channelMessage<LeavingMessage>(REQUESTS_CHANNEL, 8, "leaving", {});

const RELEASED = /* @__PURE__ */ channelMessage<ReleasedMessage>(
  REQUESTS_CHANNEL,
  9,
  "released",
  {},
);

const PRESENCE = /* @__PURE__ */ channelMessage<PresenceMessage>(REQUESTS_CHANNEL, 10, "presence", {
  handler: text(MAX_HANDLER_BYTES),
  isPresent: bool(),
});

/** The messages of `Requests`. */
export const REQUESTS_MESSAGES: readonly MessageType<RequestsMessage>[] = [
  REQUEST,
  ANSWER,
  PART,
  END,
  REFUSAL,
  MORE,
  CANCEL,
  LEAVING,
  RELEASED,
  PRESENCE,
];

/**
 * Precedes the first request in a session. The greeting is a request for a name that no handler can
 * have, so the receiver replies as to any request, and counts the sender as a partner.
 */
export const GREETING: RequestMessage = {
  type: "request",
  id: 0,
  handler: "",
  key: undefined,
  payload: undefined,
  isJson: false,
  isStream: false,
  isRetry: false,
};

/** Returns the number of bytes that a part occupies in its stream's window. */
export function windowBytesOf({ payload }: AnswerPart): number {
  return PART_BYTES + (payload?.length ?? 0);
}

/** Builds a refusal, and truncates its strings to their limits. */
export function refusalOf(
  request: number,
  code: ErrorCode,
  words: string,
  hasRun: boolean,
  thrown?: Pick<Thrown, "name" | "code">,
): RefusalMessage {
  const label = (given: string | number | undefined): string | undefined => {
    return given === undefined ? undefined : fitted(String(given), MAX_LABEL_BYTES);
  };
  return {
    type: "refusal",
    id: request,
    code,
    words: fitted(words, MAX_WORDS_BYTES),
    hasRun,
    thrownName: label(thrown?.name),
    thrownCode: label(thrown?.code),
    isNumeric: typeof thrown?.code === "number",
  };
}

/**
 * Truncates a string to at most `maxBytes` of valid UTF-8. One UTF-16 code unit takes at most three
 * bytes.
 */
function fitted(given: string, maxBytes: number): string {
  return truncateText(given, Math.floor(maxBytes / 3)).replaceAll(/\p{Surrogate}/gu, "\uFFFD");
}

/**
 * Returns the name and code of the handler's error, or `undefined` if the handler did not throw.
 */
export function readThrown(refusal: RefusalMessage): Pick<Thrown, "name" | "code"> | undefined {
  const { code, thrownName: name, thrownCode, isNumeric } = refusal;
  if (code !== "ERR_HANDLER") return undefined;
  return { name, code: isNumeric === true ? Number(thrownCode) : thrownCode };
}
