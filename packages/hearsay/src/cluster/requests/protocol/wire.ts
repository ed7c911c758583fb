/**
 * Messages of requests in sessions, each `08 6a kind [fields]`.
 *
 *     asker    request ──────────────▶            handler
 *                      ◀────────────── answer     or refusal
 *
 *     asker    request (isStream) ───▶            handler
 *                      ◀── part, part, … ── end   or refusal
 *              more ─────────────────▶            room for further parts
 *
 *     asker    cancel ───────────────▶            the answer is no longer needed
 *
 *     asker    request (isQuestion) ─▶            see `KeyServers`
 *                      ◀────────────── presence   now, and at each change
 *
 *     asker            ◀────────────── leaving    see `Partners`
 *              released ─────────────▶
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
import { cutText, MAX_NAME_BYTES, registeredChannel, Slab } from "../../../core/kernel/index.ts";
import type { Channel, ErrorCode, MessageType, Thrown } from "../../../core/kernel/index.ts";

export const REQUESTS_CHANNEL: Channel = registeredChannel("requests");

// Each request carries the name, the key and the trace.
/** Bytes of a handler's name. Longer ones are refused with `ERR_OPTION`. */
export const MAX_HANDLER_BYTES = 128;
/** Bytes of a request's key. Longer ones are refused with `ERR_OPTION`. */
export const MAX_REQUEST_KEY_BYTES = 1024;
// The default size of a frame on a link.
/** Bytes of a request or an answer, with 2 KiB for names and numbers. Larger ones are refused with `ERR_MESSAGE_TOO_LARGE`. */
export const MAX_REQUEST_BYTES: number = 1 << 20;
// Room for any message that people read.
/** Bytes of a handler's error message that the caller gets. The rest is truncated. */
export const MAX_WORDS_BYTES = 4096;
/**
 * Bytes of the name and of the code of a handler's error, enough for 128 characters of three bytes.
 * The rest is truncated.
 */
const MAX_LABEL_BYTES = 384;
/**
 * Bytes of an answer in parts that may be under way, or wait for the application. A larger window
 * is faster on long links, and holds more memory.
 */
export const STREAM_WINDOW_BYTES: number = 256 << 10;
/** What a part counts toward that window beside its payload: the same as in a session. */
const PART_BYTES = 128;

/** An encoded value: `undefined` has no bytes. */
export interface EncodedValue {
  readonly payload: Uint8Array | undefined;
  /** Whether the bytes are JSON. Otherwise they are the value. */
  readonly isJson: boolean;
}

/** Asks a handler of another member. */
export interface RequestMessage extends EncodedValue {
  readonly type: "request";
  /** Counts the requests of the asker. */
  readonly id: number;
  /** Name of the handler. */
  readonly handler: string;
  /** The key of a request to its owner. */
  readonly key: string | undefined;
  /** Whether the asking node reads the answer in parts. */
  readonly isStream: boolean;
  /** Whether a handler may have run for this request before. */
  readonly isRetry: boolean;
  /** Whether the members before the receiver in line for the key seem to lack the handler. */
  readonly isPassedOn?: boolean | undefined;
  /** Whether it only asks if the receiver has the handler. */
  readonly isQuestion?: boolean | undefined;
  /** The headers of the caller's trace, as JSON. */
  readonly trace?: string | undefined;
}

/** Whether the sender has a handler. */
export interface PresenceMessage {
  readonly type: "presence";
  readonly handler: string;
  readonly isPresent: boolean;
}

/** The whole answer. */
export interface AnswerMessage extends EncodedValue {
  readonly type: "answer";
  readonly id: number;
}

/** One value of an answer in parts. */
export interface AnswerPart extends EncodedValue {
  readonly type: "part";
  readonly id: number;
}

/** The answer in parts is complete. */
export interface AnswerEnd {
  readonly type: "end";
  readonly id: number;
}

/** There is no answer, or no further part. */
export interface RefusalMessage {
  readonly type: "refusal";
  readonly id: number;
  /** A code of `HearsayError`. */
  readonly code: string;
  readonly words: string;
  /** Whether the handler has begun to run. */
  readonly hasRun: boolean;
  /** The name and the code of what the handler threw. */
  readonly thrownName?: string | undefined;
  readonly thrownCode?: string | undefined;
  /** Whether that code was a number. */
  readonly isNumeric?: boolean | undefined;
}

/** The asking node has room for so many more bytes. */
export interface MoreMessage {
  readonly type: "more";
  readonly id: number;
  readonly bytes: number;
}

/** The asking node has cancelled the request. */
export interface CancelMessage {
  readonly type: "cancel";
  readonly id: number;
}

/** The sender leaves the cluster, and wants no further requests. */
export interface LeavingMessage {
  readonly type: "leaving";
}

/** The sender has all its answers from the node that leaves. */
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

/** Bytes that a part takes of its stream's window. */
export function roomFor({ payload }: AnswerPart): number {
  return PART_BYTES + (payload?.length ?? 0);
}

/** A refusal, with texts that fit. */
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

/** Cuts a text to `maxBytes` of valid UTF-8. One UTF-16 unit takes at most three bytes. */
function fitted(given: string, maxBytes: number): string {
  return cutText(given, Math.floor(maxBytes / 3)).replaceAll(/\p{Surrogate}/gu, "\uFFFD");
}

/** What the handler threw, if it did. */
export function readThrown(refusal: RefusalMessage): Pick<Thrown, "name" | "code"> | undefined {
  const { code, thrownName: name, thrownCode, isNumeric } = refusal;
  if (code !== "ERR_HANDLER") return undefined;
  return { name, code: isNumeric === true ? Number(thrownCode) : thrownCode };
}
