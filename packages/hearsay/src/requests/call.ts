/**
 * The state of one request of this node, over all its attempts.
 * @module
 */
import { later } from "../kernel/index.ts";
import type { Instant, PeerId } from "../kernel/index.ts";
import type { KeyLine, RequestCommand } from "./events.ts";
import { SELF } from "./partners.ts";

export interface PendingCall {
  readonly command: RequestCommand;
  /** The member of the latest attempt. */
  to: string;
  peer: PeerId;
  /** Whether the next in line is asked if that member lacks the handler. */
  passesOn: boolean;
  /** The line of the key, if the latest attempt has passed over the owner. */
  line: KeyLine | undefined;
  /** Whether it waits until members have reported whether they have the handler. */
  isSearching: boolean;
  /** The number of the open attempt on the wire; 0 between two. */
  attempt: number;
  /** Whether a handler may have run in an earlier attempt. */
  isRetry: boolean;
  endsAt: Instant;
  backoffMs: number;
  /** Why the latest attempt has failed. */
  lastError: string;
  /** Why it is being recalled. */
  givenUp: "timeout" | "cancel" | undefined;
  hasParts: boolean;
  /** Bytes of parts that the application has not read. */
  untakenBytes: number;
  /** Bytes that it has read, and that the other side does not know of yet. */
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
