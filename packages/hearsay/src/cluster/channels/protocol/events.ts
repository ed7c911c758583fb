/**
 * The commands and events of application channels.
 * @module
 */
import type { SessionEnd } from "../../../core/kernel/index.ts";
import type { ChannelValue } from "./wire.ts";

export type ChannelsCommand =
  | { readonly type: "open" | "close"; readonly name: string }
  /**
   * Sends a value. Without `to`, the value goes to all members that have the channel open or have
   * not answered yet.
   */
  | (ChannelValue & {
      readonly type: "send";
      readonly name: string;
      readonly to?: string | undefined;
    })
  /**
   * Reports that the application has handled `count` more values of a conversation, which is
   * identified by `channelValue.conversation`.
   */
  | {
      readonly type: "take";
      readonly conversation: number;
      readonly direction: number;
      readonly count: number;
      readonly bytes: number;
    }
  /**
   * Asks the members of these conversations to acknowledge as soon as they have handled the values
   * sent so far.
   */
  | { readonly type: "ask"; readonly conversations: readonly number[] }
  /**
   * Requests a `memberFlushed` event when the member has read everything that any protocol has sent
   * to it, or is gone.
   */
  | { readonly type: "flush"; readonly id: number; readonly member: string };

/** Why a conversation has ended. */
export type ChannelEnd = SessionEnd | "closed" | "dropped" | "notOpen";

export interface ChannelValueEvent extends ChannelValue {
  readonly type: "channelValue";
  readonly name: string;
  readonly member: string;
  /** `conversation`, `direction` and `bytes` are passed back in the `take` command. */
  readonly conversation: number;
  readonly direction: number;
  readonly bytes: number;
}

export interface ChannelDownEvent {
  readonly type: "channelDown";
  readonly name: string;
  readonly member: string;
  readonly reason: ChannelEnd;
  /** Whether a `channelUp` event preceded this event. */
  readonly wasUp: boolean;
  /** The number of values sent to the member that it has not reported as handled. */
  readonly lost: number;
}

export type ChannelsEvent =
  | { readonly type: "channelUp"; readonly name: string; readonly member: string }
  | ChannelValueEvent
  | ChannelDownEvent
  /** A member has handled more values. */
  | { readonly type: "channelProgress"; readonly name: string }
  | { readonly type: "memberFlushed"; readonly id: number };
