/**
 * Messages about processes, each encoded as `08 6e kind [fields]`. They share the channel byte of
 * the addressee message, and are sent only to nodes that have announced support for them in the
 * link handshake.
 * @module
 */
import { bool, channelMessage, text, uint32 } from "../../../core/codec/index.ts";
import { MAX_PROCESS_ID_BYTES, registeredChannel } from "../../../core/kernel/index.ts";
import type { Channel, MessageType } from "../../../core/kernel/index.ts";

/** States that the sender is `process`, and has made the membership claims up to `incarnation`. */
export interface Introduction {
  readonly type: "introduction";
  readonly process: string;
  readonly incarnation: number;
}

/** Asks for evidence that `process` has exited. A node without evidence does not answer. */
export interface ExitQuestion {
  readonly type: "exitQuestion";
  readonly process: string;
}

/** States that `process` has certainly exited. */
export interface ExitNotice {
  readonly type: "exitNotice";
  readonly process: string;
  /** The last incarnation of the process if it has announced the exit itself, and otherwise 0. */
  readonly incarnation: number;
  /**
   * Whether the process left the cluster gracefully before it exited. The notice can overtake the
   * gossip about the leave.
   */
  readonly hasLeft: boolean;
}

export type ExitsMessage = Introduction | ExitQuestion | ExitNotice;

const LETTER: Channel = registeredChannel("addressed");
const process = text(MAX_PROCESS_ID_BYTES);

export const EXITS_MESSAGES: readonly MessageType<ExitsMessage>[] = [
  channelMessage<Introduction>(LETTER, 2, "introduction", { process, incarnation: uint32() }),
  channelMessage<ExitQuestion>(LETTER, 3, "exitQuestion", { process }),
  channelMessage<ExitNotice>(LETTER, 4, "exitNotice", {
    process,
    incarnation: uint32(),
    hasLeft: bool(),
  }),
];
