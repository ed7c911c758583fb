/**
 * Commands and events of requests.
 * @module
 */
import type { ErrorCode, Thrown } from "../../../core/kernel/index.ts";
import type { EncodedValue } from "./wire.ts";

/** The preference list of a key: its owner, followed by the members that would own it next. */
export interface KeyPreference {
  readonly members: readonly string[];
  /** Whether the ring has no further members. */
  readonly isWhole: boolean;
}

/** A request, as the requesting node describes it. */
export interface RequestCommand extends EncodedValue {
  readonly type: "request";
  /** The id that every event about the request carries. It must never be reused. */
  readonly id: number;
  /** The name of the receiving member, which can be this node. */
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
  /** Whether to retry if the member was lost before it answered. @default false */
  readonly retry?: boolean;
  /**
   * Whether `to` is the owner of the key. If so, a `requestOwnerWanted` event asks for the current
   * owner before each further attempt.
   * @default false
   */
  readonly isOwned?: boolean;
  /** The reason why the key currently has no owner. If it is set, `to` is empty. */
  readonly noOwner?: string | undefined;
  /**
   * Whether the request goes to the key's next owner if `to` lacks the handler.
   * @default false
   */
  readonly passesOn?: boolean | undefined;
  /**
   * The key's preference list, up to the first member for which `Requests.endsLine` is true. It is
   * used only with `passesOn`.
   * @default `to` alone
   */
  readonly line?: KeyPreference | undefined;
}

/** Where the next attempt of a request goes. */
export type RequestRoute = Pick<RequestCommand, "to" | "noOwner" | "passesOn" | "line">;

/** The commands that an application sends to `Requests`. */
export type RequestsCommand =
  | RequestCommand
  /** The answer to `requestOwnerWanted`. */
  | (RequestRoute & { readonly type: "route"; readonly id: number })
  /** The application has added or removed a handler. */
  | { readonly type: "handler"; readonly handler: string; readonly isPresent: boolean }
  /**
   * Asks for permission to serve a key although the members in `before` precede this node in the
   * key's preference list. `requestGranted` or `requestCancelled` follows.
   */
  | { readonly type: "claim"; readonly handling: number; readonly before: readonly string[] }
  /** Cancels the request. No event follows. */
  | { readonly type: "cancel"; readonly id: number }
  /** The application has read a part of this size, which frees buffer space. */
  | { readonly type: "take"; readonly id: number; readonly bytes: number }
  /** Answers the request that `handling` identifies. */
  | (EncodedValue & { readonly type: "answer"; readonly handling: number })
  /**
   * Sends a part of the answer. `requestPartWanted` follows when there is capacity for the next
   * part.
   */
  | (EncodedValue & { readonly type: "part"; readonly handling: number })
  | { readonly type: "end"; readonly handling: number }
  /**
   * Asks the peers to send no further requests, because this node is leaving. `requestsDrained`
   * follows when they have all their answers.
   */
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

/** A request has arrived from another member, or from this node itself. */
export interface RequestReceived extends EncodedValue {
  readonly type: "requestReceived";
  /** The id by which commands refer to this request when they answer it. */
  readonly handling: number;
  readonly from: string;
  readonly handler: string;
  readonly key: string | undefined;
  readonly isStream: boolean;
  /** The headers of the caller's trace. */
  readonly trace?: string | undefined;
  readonly isRetry: boolean;
  /** Whether the caller has skipped the owner of the key. */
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
  /** The size of the part, which is passed back in the `take` command. */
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
