/**
 * Messages about processes, each `08 6e kind [fields]`. They share the channel byte of the
 * addressee message, and go only to nodes whose link handshake has announced that they read them.
 * @module
 */
import { bool, channelMessage, text, uint32 } from "../../../core/codec/index.ts";
import { MAX_PROCESS_ID_BYTES, registeredChannel } from "../../../core/kernel/index.ts";
import type { Channel, MessageType } from "../../../core/kernel/index.ts";

/** The sender is this process, and has made the membership claims up to `incarnation`. */
export interface Introduction {
  readonly type: "introduction";
  readonly process: string;
  readonly incarnation: number;
}

/** Asks for evidence. A node that has none does not answer. */
export interface ExitQuestion {
  readonly type: "exitQuestion";
  readonly process: string;
}

/** The process has certainly exited. */
export interface ExitNotice {
  readonly type: "exitNotice";
  readonly process: string;
  /** Its last incarnation, if it has announced the exit itself; otherwise 0. */
  readonly incarnation: number;
  /**
   * Whether it left the cluster gracefully first. The notice can overtake the gossip about the
   * leave.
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
