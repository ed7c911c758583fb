/**
 * Makes the calls of an arbiter that the machine asks for. Each call has a timeout.
 * @module
 */
import {
  describeThrown,
  HearsayError,
  later,
  REPORT_INTERVAL_MS,
  within,
} from "../../../core/kernel/index.ts";
import type { Arbiter, ArbiterRecord } from "../../../core/kernel/index.ts";
import type { Clock } from "../../../runtime/host/clock.ts";
import { detached } from "../../../runtime/host/clock.ts";

interface ArbiterCall {
  readonly version: string | undefined;
  /** Without it, the call is a read. */
  readonly value: string | undefined;
}

interface ArbiterOutcome {
  readonly record: ArbiterRecord | undefined;
  readonly hasFailed: boolean;
}

/** The arbiter that the users of a ring have chosen. */
export interface ArbiterChoice {
  readonly arbiter: Arbiter;
  /** Set if the arbiter is the node's database; called for each failure that soon follows another. */
  readonly onDatabaseFailing: ((message: string) => void) | undefined;
}

export class ArbiterClient {
  /** Replaced when the ring is reopened. A call that is in flight ends with the previous arbiter. */
  choice: ArbiterChoice;
  readonly #ring: string;
  readonly #clock: Clock;
  readonly #leaseMs: number;
  readonly #trouble: (error: Error) => void;
  readonly #needsLeader: () => boolean;
  #failedAt = -Infinity;
  #reportedAt = -Infinity;
  /** The arbiter whose latest answer had the record. */
  #recordKeeper: Arbiter | undefined;
  /** Aborts the call that is in flight. */
  #controller: AbortController | undefined;

  constructor(
    ring: string,
    choice: ArbiterChoice,
    clock: Clock,
    leaseMs: number,
    trouble: (error: Error) => void,
    needsLeader: () => boolean,
  ) {
    this.#ring = ring;
    this.choice = choice;
    this.#clock = clock;
    this.#leaseMs = leaseMs;
    this.#trouble = trouble;
    this.#needsLeader = needsLeader;
  }

  /** Does not call back after `end`. */
  call(request: ArbiterCall, done: (outcome: ArbiterOutcome) => void): void {
    const clock = this.#clock;
    const { arbiter } = this.choice;
    const controller = (this.#controller = new AbortController());
    const { signal } = controller;
    const calledAt = clock.now();
    // Half a lease. A later answer would grant leases that have nearly expired.
    const limitMs = Math.round(this.#leaseMs / 2);
    const onTimeout = (): never => {
      controller.abort(new HearsayError("ERR_TIMEOUT", `no answer within ${limitMs} ms`));
      throw signal.reason;
    };
    const settle = (record: ArbiterRecord | undefined, failure?: { error: unknown }): void => {
      if (this.#controller !== controller) return;
      this.#controller = undefined;
      const tookMs = Math.round(clock.now() - calledAt);
      const slowMs = this.#leaseMs / 5;
      if (failure !== undefined) this.#reportFailure(failure.error);
      else if (tookMs > slowMs && this.#needsLeader()) {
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
    this.#controller = undefined;
  }

  /** A user who has passed `database` has never heard of an arbiter. */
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
    // Reads may succeed between the failures, as when commits wait for a standby.
    if (now - this.#failedAt < 2 * this.#leaseMs) this.choice.onDatabaseFailing?.(message);
    this.#failedAt = now;
    const failed = `of ring ${this.#ring} has failed: ${message}`;
    if (this.#needsLeader()) {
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
    const now = this.#clock.now();
    if (now - this.#reportedAt < REPORT_INTERVAL_MS) return;
    this.#reportedAt = now;
    this.#trouble(new HearsayError(code, message, { cause }));
  }
}

function checked(record: ArbiterRecord | undefined): ArbiterRecord | undefined {
  if (record === undefined) return undefined;
  const { version, value } = (record ?? {}) as Partial<ArbiterRecord>;
  if (typeof version === "string" && typeof value === "string") return { version, value };
  throw new TypeError("expected undefined, or a version and a value that are strings");
}
