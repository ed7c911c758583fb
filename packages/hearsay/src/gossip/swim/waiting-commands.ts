/**
 * Tracks the `leave` and `setTags` commands that are waiting until this node's claim has been
 * gossiped often enough. The gossip queue has one entry for this node, which each newer claim
 * replaces, so all waiting commands finish together.
 * @module
 */
import { earlier, HearsayError, later, NEVER } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import type { MembershipConfig } from "./config.ts";
import type { CurrentCall } from "./current-call.ts";
import type { MembershipOutcome } from "./events.ts";

/**
 * The maximum number of joins, leaves and changes of tags in flight, each counted separately.
 * Further calls are refused with `ERR_QUEUE_FULL`. Only a loop that does not await these calls
 * reaches the limit.
 */
const MAX_WAITING_COMMANDS = 256;

interface Queue {
  readonly ids: number[];
  /** The deadline for all commands in the queue. Each new command extends it. */
  deadline: Instant;
}

export class WaitingCommands {
  private readonly leaves: Queue = { ids: [], deadline: NEVER };
  private readonly updates: Queue = { ids: [], deadline: NEVER };
  readonly #config: MembershipConfig;
  readonly #call: CurrentCall;

  constructor(config: MembershipConfig, call: CurrentCall) {
    this.#config = config;
    this.#call = call;
  }

  /** When `settle` must next be called. */
  get deadline(): Instant {
    return earlier(this.leaves.deadline, this.updates.deadline);
  }

  get leaveCount(): number {
    return this.leaves.ids.length;
  }

  get updateCount(): number {
    return this.updates.ids.length;
  }

  addLeave(id: number): void {
    this.leaves.ids.push(id);
    this.leaves.deadline = later(this.#call.now, this.#config.leaveTimeoutMs);
  }

  addUpdate(id: number): void {
    this.updates.ids.push(id);
    this.updates.deadline = later(this.#call.now, this.#config.updateTimeoutMs);
  }

  /**
   * Finishes all commands if the claim needs no more gossip. Otherwise it finishes only the
   * commands that have timed out.
   */
  settle(isSpread: boolean): void {
    const { now, effects } = this.#call;
    for (const id of takeDue(this.updates, isSpread, now)) {
      effects.notify<MembershipOutcome>({ type: "tagsSet", id });
    }
    for (const id of takeDue(this.leaves, isSpread, now)) {
      effects.notify<MembershipOutcome>({ type: "leaveDone", id, complete: isSpread });
    }
  }
}

/** @throws HearsayError `ERR_QUEUE_FULL` */
export function refuseTooMany(command: string, waiting: number): void {
  if (waiting < MAX_WAITING_COMMANDS) return;
  const message = `${command}: ${MAX_WAITING_COMMANDS} calls are already in flight`;
  throw new HearsayError("ERR_QUEUE_FULL", message);
}

function takeDue(queue: Queue, isSpread: boolean, now: Instant): readonly number[] {
  if (queue.ids.length === 0 || (!isSpread && now < queue.deadline)) return NO_IDS;
  queue.deadline = NEVER;
  return queue.ids.splice(0);
}

const NO_IDS: readonly number[] = [];
