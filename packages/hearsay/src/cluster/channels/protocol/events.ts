/**
 * Commands and events of programs' channels.
 * @module
 */
import type { SessionEnd } from "../../../core/kernel/index.ts";
import type { ChannelValue } from "./wire.ts";

export type ChannelsCommand =
  | { readonly type: "open" | "close"; readonly name: string }
  /** Without `to`, to all members that have the channel open, or have not said yet. */
  | (ChannelValue & {
      readonly type: "send";
      readonly name: string;
      readonly to?: string | undefined;
    })
  /** The application has handled so many more values of one `channelValue.conversation`. */
  | {
      readonly type: "take";
      readonly conversation: number;
      readonly direction: number;
      readonly count: number;
      readonly bytes: number;
    }
  /** Asks these conversations to report soon what they have handled. */
  | { readonly type: "ask"; readonly conversations: readonly number[] }
  /** Asks for `memberFlushed` when a member has read all that any protocol has sent to it, or is gone. */
  | { readonly type: "flush"; readonly id: number; readonly member: string };

/** Why a conversation has ended. */
export type ChannelEnd = SessionEnd | "closed" | "dropped" | "notOpen";

export interface ChannelValueEvent extends ChannelValue {
  readonly type: "channelValue";
  readonly name: string;
  readonly member: string;
  /** These three are for the command `take`. */
  readonly conversation: number;
  readonly direction: number;
  readonly bytes: number;
}

export interface ChannelDownEvent {
  readonly type: "channelDown";
  readonly name: string;
  readonly member: string;
  readonly reason: ChannelEnd;
  /** Whether `channelUp` came before. */
  readonly wasUp: boolean;
  /** Values for the member that it has not reported as handled. */
  readonly lost: number;
}

export type ChannelsEvent =
  | { readonly type: "channelUp"; readonly name: string; readonly member: string }
  | ChannelValueEvent
  | ChannelDownEvent
  /** A member has handled more values. */
  | { readonly type: "channelProgress"; readonly name: string }
  | { readonly type: "memberFlushed"; readonly id: number };
