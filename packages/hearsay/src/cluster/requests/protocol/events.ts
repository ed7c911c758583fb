/**
 * Commands and events of requests.
 * @module
 */
import type { ErrorCode, Thrown } from "../../../core/kernel/index.ts";
import type { EncodedValue } from "./wire.ts";

/** The owner of a key, followed by its successors. */
export interface KeyLine {
  readonly members: readonly string[];
  /** Whether the ring has no further members. */
  readonly isWhole: boolean;
}

/** A request, as the asking node describes it. */
export interface RequestCommand extends EncodedValue {
  readonly type: "request";
  /** The id, which every event about the request repeats. Never use it twice. */
  readonly id: number;
  /** Name of the member, which can be this node. */
  readonly to: string;
  readonly handler: string;
  readonly key: string | undefined;
  readonly isStream: boolean;
  /** The headers of the caller's trace. */
  readonly trace?: string | undefined;
  readonly isRetry: boolean;
  /**
   * The timeout in milliseconds, including all attempts. For a streamed response, it applies to
   * each part.
   */
  readonly timeoutMs: number;
  /** Whether to ask again when the member was lost before it answered. @default false */
  readonly retry?: boolean;
  /** Whether `to` is the owner of the key. Before each further attempt, `requestOwnerWanted` asks for it again. @default false */
  readonly isOwned?: boolean;
  /** Why the key has no owner at the moment; `to` is empty then. */
  readonly noOwner?: string | undefined;
  /**
   * Whether the request goes to the key's next owner if `to` lacks the handler.
   * @default false
   */
  readonly passesOn?: boolean | undefined;
  /** With `passesOn`: the line up to the first member for which `Requests.endsLine` holds. @default `to` alone */
  readonly line?: KeyLine | undefined;
}

/** Where the next attempt of a request goes. */
export type RequestRoute = Pick<RequestCommand, "to" | "noOwner" | "passesOn" | "line">;

/** What an application asks of `Requests`. */
export type RequestsCommand =
  | RequestCommand
  /** The answer to `requestOwnerWanted`. */
  | (RequestRoute & { readonly type: "route"; readonly id: number })
  /** The application has added or removed a handler. */
  | { readonly type: "handler"; readonly handler: string; readonly isPresent: boolean }
  /** Asks to serve a key for which these members are `before` this node. `requestGranted` or `requestCancelled` follows. */
  | { readonly type: "claim"; readonly handling: number; readonly before: readonly string[] }
  /** Cancels the request. No event follows. */
  | { readonly type: "cancel"; readonly id: number }
  /** The application has read a part of this size, which frees buffer space. */
  | { readonly type: "take"; readonly id: number; readonly bytes: number }
  /** Answers the request that `handling` names. */
  | (EncodedValue & { readonly type: "answer"; readonly handling: number })
  /** Sends a part of the answer. `requestPartWanted` follows when there is room for the next. */
  | (EncodedValue & { readonly type: "part"; readonly handling: number })
  | { readonly type: "end"; readonly handling: number }
  /** This node leaves: asks its peers to send no further requests. `requestsDrained` follows when they have all their answers. */
  | { readonly type: "drain" }
  | {
      readonly type: "refuse";
      readonly handling: number;
      readonly code: ErrorCode;
      readonly words: string;
      readonly hasRun: boolean;
      /** What the handler threw. */
      readonly thrown?: Pick<Thrown, "name" | "code">;
    };

/** A request of another member, or of this node itself. */
export interface RequestReceived extends EncodedValue {
  readonly type: "requestReceived";
  /** The id for the commands that answer it. */
  readonly handling: number;
  readonly from: string;
  readonly handler: string;
  readonly key: string | undefined;
  readonly isStream: boolean;
  /** The headers of the caller's trace. */
  readonly trace?: string | undefined;
  readonly isRetry: boolean;
  /** Whether the caller has passed over the owner of the key. */
  readonly isPassedOn: boolean;
}

/** An event of `Requests`. */
export type RequestsEvent =
  | RequestReceived
  /** The answer is no longer needed. */
  | { readonly type: "requestCancelled"; readonly handling: number }
  | { readonly type: "requestGranted"; readonly handling: number }
  | { readonly type: "requestPartWanted"; readonly handling: number }
  | (EncodedValue & { readonly type: "requestAnswered"; readonly id: number })
  | RequestPart
  | { readonly type: "requestOwnerWanted"; readonly id: number }
  | { readonly type: "requestEnded"; readonly id: number }
  | { readonly type: "requestsDrained" }
  | RequestFailed;

/** A part of an answer. */
export interface RequestPart extends EncodedValue {
  readonly type: "requestPart";
  readonly id: number;
  /** The number of bytes for the command `take`. */
  readonly bytes: number;
}

/** The request has failed. */
export interface RequestFailed {
  readonly type: "requestFailed";
  readonly id: number;
  readonly code: ErrorCode;
  readonly message: string;
  /** Whether the handler may have run, or may still run. */
  readonly mayHaveRun: boolean;
  /** The member that was asked last. */
  readonly member?: string | undefined;
  /** What the handler threw. */
  readonly thrown?: Pick<Thrown, "name" | "code"> | undefined;
}
