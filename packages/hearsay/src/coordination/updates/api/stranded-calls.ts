/**
 * Fails stranded calls: requests that wait for a leader that has been replaced and does not answer.
 * The failure detector can take longer than a call's timeout to declare a paused leader dead,
 * whereas the next leader is elected within two seconds.
 * @module
 */
import { later, LazySet, RESPONSE_MS } from "../../../core/kernel/index.ts";
import { RequestError } from "../../../cluster/requests/api/request-error.ts";
import type { Rings } from "../../rings/api/rings.ts";

interface AwaitedCall {
  readonly leaderOf: () => string;
  readonly reject: (error: unknown) => void;
  to: string | undefined;
  /**
   * Whether the previous check found a different leader. A call fails only at the second such
   * check, because a leader that has transferred leadership still answers in time.
   */
  isReplaced: boolean;
  error: StrandedError | undefined;
}

export class StrandedError extends RequestError {
  constructor(leader: string) {
    super(
      "ERR_UNANSWERED",
      `${leader} has lost its leadership, and has not answered`,
      leader,
      true,
    );
  }
}

export class StrandedCalls {
  readonly #rings: Rings;
  readonly #calls = new LazySet<AwaitedCall>();
  #isClosed = false;
  #cancelCheck: (() => void) | undefined;

  constructor(rings: Rings) {
    this.#rings = rings;
  }

  /**
   * Sends a request, and rejects with a `StrandedError` if the request is stranded. The request is
   * not retried after that.
   */
  watch(leaderOf: () => string, send: (route: () => string) => Promise<unknown>): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const call: AwaitedCall = {
        leaderOf,
        reject,
        to: undefined,
        isReplaced: false,
        error: undefined,
      };
      const sent = send(() => {
        if (call.error !== undefined) throw call.error;
        call.isReplaced = false;
        call.to = undefined;
        return (call.to = leaderOf());
      });
      this.#calls.add(call);
      this.#schedule();
      sent.then(
        (answer) => this.#end(call, resolve, answer),
        (error: unknown) => this.#end(call, reject, error),
      );
    });
  }

  /**
   * Cancels the timer when the node has stopped. Until then, the shared timer keeps running after
   * its calls have settled, so that calls need no timers of their own.
   */
  close(): void {
    this.#isClosed = true;
    this.#cancelCheck?.();
  }

  #end(call: AwaitedCall, settle: (outcome: unknown) => void, outcome: unknown): void {
    this.#calls.delete(call);
    settle(outcome);
  }

  #schedule(): void {
    if (this.#isClosed) return;
    const { clock } = this.#rings;
    this.#cancelCheck ??= clock.wake(later(clock.now(), RESPONSE_MS / 2), () => this.#check());
  }

  #check(): void {
    this.#cancelCheck = undefined;
    for (const call of this.#calls) {
      const { to, isReplaced } = call;
      call.isReplaced = hasOtherLeader(call);
      if (to === undefined || !isReplaced || !call.isReplaced) continue;
      call.error = new StrandedError(to);
      this.#end(call, call.reject, call.error);
    }
    if (this.#calls.size > 0) this.#schedule();
  }
}

function hasOtherLeader({ leaderOf, to }: AwaitedCall): boolean {
  try {
    return leaderOf() !== to;
  } catch {
    // No new leader is known yet, so the old leader may still answer.
    return false;
  }
}
