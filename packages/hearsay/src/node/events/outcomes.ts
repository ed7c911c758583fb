/**
 * Handles outcomes: the events that carry the result of a command, together with the command's id.
 * @module
 */
import type { AntiEntropyEvent } from "../../gossip/anti-entropy/index.ts";
import { HearsayError } from "../../core/kernel/index.ts";
import type { ErrorCode } from "../../core/kernel/index.ts";
import type { MembershipOutcome } from "../../gossip/swim/index.ts";
import type { MessagingEvent } from "../../gossip/messaging/index.ts";
import type { SerfLayerEvent } from "../../gossip/serf/protocol/index.ts";
import type { OpenCommands } from "../../runtime/events/open-commands.ts";

export type Outcome = MembershipOutcome | MessagingEvent | AntiEntropyEvent | SerfLayerEvent;

/** Settles the command that an outcome belongs to. Returns false if the event is not an outcome. */
export function settle(event: Outcome, commands: OpenCommands): boolean {
  switch (event.type) {
    case "joined":
      commands.resolve(event.id, { contacted: event.contacted, failed: event.failed });
      return true;
    case "leaveDone":
      commands.resolve(event.id, event.complete);
      return true;
    case "pinged":
      commands.resolve(event.id, { rttMs: event.rttMs, payload: event.payload });
      return true;
    case "pathTried":
      commands.resolve(event.id, event);
      return true;
    case "storeOpened":
    case "storeClosed":
    case "storeHandedOver":
    case "mutated":
    case "reconciling":
    case "tagsSet":
    case "forcedOut":
    case "serfDone":
    case "sent":
      commands.resolve(event.id, undefined);
      return true;
    case "serfQueryDone":
      commands.resolve(event.id, event.unanswered);
      return true;
    case "serfRefused":
    case "storeRefused":
    case "sendFailed":
    case "commandFailed":
      commands.reject(event.id, new HearsayError(event.code as ErrorCode, event.message));
      return true;
    default:
      return false;
  }
}
