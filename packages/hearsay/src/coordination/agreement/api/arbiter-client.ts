/**
 * Makes the arbiter calls that the state machine requests. Each call has a timeout.
 * @module
 */
import { describeThrown, HearsayError, later, within } from "../../../core/kernel/index.ts";
import type { Arbiter, ArbiterRecord } from "../../../core/kernel/index.ts";
import type { Clock } from "../../../runtime/host/clock.ts";
import { detached } from "../../../runtime/host/clock.ts";
import { causeOf } from "../../../runtime/events/lasting-troubles.ts";
import type { ReportTrouble } from "../../../runtime/events/lasting-troubles.ts";

interface ArbiterCall {
  readonly version: string | undefined;
  /** The value to write. Without a value, the call is a read. */
  readonly value: string | undefined;
}

interface ArbiterOutcome {
  readonly record: ArbiterRecord | undefined;
  readonly hasFailed: boolean;
}

interface RingStatus {
  readonly needsLeader: boolean;
  readonly isHalted: boolean;
}

/** The arbiter that the users of a ring have chosen. */
export interface ArbiterChoice {
  readonly arbiter: Arbiter;
  /**
   * Called for each failure that soon follows another failure. It is set only if the arbiter is the
   * node's database.
   */
  readonly onDatabaseFailing: ((message: string) => void) | undefined;
}

export class ArbiterClient {
  /**
   * The choice is replaced when the ring is reopened. A call that is in flight still completes with
   * the previous arbiter.
   */
  choice: ArbiterChoice;
  readonly #ring: string;
  readonly #clock: Clock;
  readonly #leaseMs: number;
  readonly #trouble: ReportTrouble;
  readonly #group: () => RingStatus | undefined;
  #failedAt = -Infinity;
  /** Whether the latest call has failed or was slow. */
  #isTroubled = false;
  /** The arbiter whose latest answer contained the ring's record. */
  #recordKeeper: Arbiter | undefined;
  #controller: AbortController | undefined;

  constructor(
    ring: string,
    choice: ArbiterChoice,
    clock: Clock,
    leaseMs: number,
    trouble: ReportTrouble,
    group: () => RingStatus | undefined,
  ) {
    this.#ring = ring;
    this.choice = choice;
    this.#clock = clock;
    this.#leaseMs = leaseMs;
    this.#trouble = trouble;
    this.#group = group;
  }

  /** Calls the arbiter and passes the outcome to `done`. `done` is not called after `end`. */
  call(request: ArbiterCall, done: (outcome: ArbiterOutcome) => void): void {
    const clock = this.#clock;
    const { arbiter } = this.choice;
    const controller = (this.#controller = new AbortController());
    const { signal } = controller;
    const calledAt = clock.now();
    // The timeout is half a lease, because a later answer would grant leases that have nearly
    // expired.
    const limitMs = Math.round(this.#leaseMs / 2);
    const onTimeout = (): never => {
      controller.abort(new HearsayError("ERR_TIMEOUT", `no answer within ${limitMs} ms`));
      throw signal.reason;
    };
    const settle = (record: ArbiterRecord | undefined, failure?: { error: unknown }): void => {
      if (this.#controller !== controller) return;
      this.#controller = undefined;
      this.#isTroubled = false;
      const tookMs = Math.round(clock.now() - calledAt);
      const slowMs = this.#leaseMs / 5;
      if (failure !== undefined) this.#reportFailure(failure.error);
      else if (tookMs > slowMs && this.#needsLeader) {
        const message = `the ${this.#noun} of ring ${this.#ring} took ${tookMs} ms for a call. Beyond ${slowMs} ms, leases expire and jobs move`;
        this.#report("ERR_ARBITER", message);
      }
      if (failure === undefined && (record !== undefined || request.value === undefined)) {
        this.#noteRecord(arbiter, record !== undefined);
      }
      done({ record, hasFailed: failure !== undefined });
    };
    const deadline = { clock, at: later(calledAt, limitMs), onTimeout };
    const answer = detached(clock, () => this.#invoke(arbiter, request, signal));
    within(answer, { signal, deadline }).then(settle, (error: unknown) =>
      settle(undefined, { error }),
    );
  }

  end(): void {
    this.#controller?.abort(new HearsayError("ERR_STATE", "the node was stopped"));
    this.#isTroubled = false;
    this.#controller = undefined;
  }

  get #needsLeader(): boolean {
    return this.#group()?.needsLeader !== false;
  }

  /**
   * The word for the arbiter in messages. A user who has only set `database` does not know the term
   * "arbiter".
   */
  get #noun(): string {
    return this.choice.onDatabaseFailing === undefined ? "arbiter" : "database";
  }

  async #invoke(
    arbiter: Arbiter,
    { version, value }: ArbiterCall,
    signal: AbortController["signal"],
  ): Promise<ArbiterRecord | undefined> {
    if (value === undefined) return checked(await arbiter.read(this.#ring, { signal }));
    const next = await arbiter.swap(this.#ring, version, value, { signal });
    return checked(next === undefined ? undefined : { version: next, value });
  }

  #noteRecord(arbiter: Arbiter, exists: boolean): void {
    const hasVanished = this.#recordKeeper === arbiter && !exists;
    this.#recordKeeper = exists ? arbiter : undefined;
    if (!hasVanished) return;
    const message = `the record of ring ${this.#ring} has vanished from its ${this.#noun}, and will be created again. Find out what has deleted it`;
    this.#trouble(new HearsayError("ERR_ARBITER", message));
  }

  #reportFailure(cause: unknown): void {
    const { message } = describeThrown(cause);
    const now = this.#clock.now();
    // Ignore successes in between: reads may succeed while writes keep failing, for example when
    // commits wait for a standby.
    if (now - this.#failedAt < 2 * this.#leaseMs) this.choice.onDatabaseFailing?.(message);
    this.#failedAt = now;
    const failed = `of ring ${this.#ring} has failed: ${message}`;
    if (this.#needsLeader) {
      this.#report(
        "ERR_ARBITER",
        `the ${this.#noun} ${failed}. No lease is renewed until the ${this.#noun} works again`,
        cause,
      );
    } else {
      this.#report(
        "ERR_DATABASE",
        `the database ${failed}. Ticks wait until the database answers`,
        cause,
      );
    }
  }

  #report(code: "ERR_ARBITER" | "ERR_DATABASE", message: string, cause?: unknown): void {
    const at = this.#clock.now();
    this.#isTroubled = true;
    this.#trouble(new HearsayError(code, message, { cause }), {
      kind: "rings",
      name: this.#ring,
      cause: `${this.#noun} ${cause === undefined ? "slow" : causeOf(cause, this.#ring)}`,
      // One success proves no recovery, because reads may succeed between failed writes. A
      // follower that has found its leader makes no further call.
      persists: () =>
        (this.#isTroubled && this.#group()?.isHalted === true) ||
        this.#clock.now() - at < 2 * this.#leaseMs,
    });
  }
}

function checked(record: ArbiterRecord | undefined): ArbiterRecord | undefined {
  if (record === undefined) return undefined;
  const { version, value } = (record ?? {}) as Partial<ArbiterRecord>;
  if (typeof version === "string" && typeof value === "string") return { version, value };
  throw new TypeError("expected undefined, or a version and a value that are strings");
}
