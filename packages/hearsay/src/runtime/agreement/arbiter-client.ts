/**
 * Makes the calls of an arbiter that the machine asks for. Each call has a timeout.
 * @module
 */
import { describeThrown, HearsayError, later } from "../../kernel/index.ts";
import type { Arbiter, ArbiterRecord } from "../../kernel/index.ts";
import type { Clock } from "../host/clock.ts";
import { noop } from "../noop.ts";

interface ArbiterClientPorts {
  readonly clock: Clock;
  readonly leaseMs: number;
  trouble(error: Error): void;
}

interface ArbiterCall {
  readonly version: string | undefined;
  /** Without it, the call is a read. */
  readonly value: string | undefined;
}

interface ArbiterOutcome {
  readonly record: ArbiterRecord | undefined;
  readonly hasFailed: boolean;
}

/**
 * A failing arbiter is reported again after this time. Often enough to be noticed, and rare enough
 * for a log.
 */
const REPEAT_MS = 60_000;

export class ArbiterClient {
  readonly #ring: string;
  readonly #arbiter: Arbiter;
  readonly #ports: ArbiterClientPorts;
  #reportedAt = -Infinity;
  #end: () => void = noop;

  constructor(ring: string, arbiter: Arbiter, ports: ArbiterClientPorts) {
    this.#ring = ring;
    this.#arbiter = arbiter;
    this.#ports = ports;
  }

  call(request: ArbiterCall, done: (outcome: ArbiterOutcome) => void): void {
    const { clock, leaseMs } = this.#ports;
    const controller = new AbortController();
    const calledAt = clock.now();
    let isOpen = true;
    const settle = (
      record: ArbiterRecord | undefined,
      failure?: { readonly error: unknown },
    ): void => {
      if (!isOpen) return;
      isOpen = false;
      cancel();
      const tookMs = Math.round(clock.now() - calledAt);
      if (failure !== undefined) {
        const detail = describeThrown(failure.error).message;
        this.#report(`has failed: ${detail}. While it does, no lease is renewed`, failure.error);
      } else if (tookMs > leaseMs / 5) {
        this.#report(
          `took ${tookMs} ms for a call. Beyond ${leaseMs / 5} ms, leases end and jobs move`,
          undefined,
        );
      }
      done({ record, hasFailed: failure !== undefined });
    };
    // Half a lease. A later answer would grant leases that have nearly expired.
    const limitMs = Math.round(leaseMs / 2);
    const cancel = clock.wake(later(clock.now(), limitMs), () => {
      const error = new HearsayError("ERR_TIMEOUT", `no answer within ${limitMs} ms`);
      controller.abort(error);
      settle(undefined, { error });
    });
    this.#end = () => {
      if (isOpen) controller.abort(new HearsayError("ERR_STATE", "the node was stopped"));
      isOpen = false;
      cancel();
    };
    this.#invoke(request, controller.signal).then(settle, (error: unknown) =>
      settle(undefined, { error }),
    );
  }

  end(): void {
    this.#end();
  }

  async #invoke(
    { version, value }: ArbiterCall,
    signal: AbortController["signal"],
  ): Promise<ArbiterRecord | undefined> {
    if (value === undefined) return checked(await this.#arbiter.read(this.#ring, { signal }));
    const next = await this.#arbiter.swap(this.#ring, version, value, { signal });
    return checked(next === undefined ? undefined : { version: next, value });
  }

  #report(what: string, cause: unknown): void {
    const now = this.#ports.clock.now();
    if (now - this.#reportedAt < REPEAT_MS) return;
    this.#reportedAt = now;
    const message = `the arbiter of ring ${this.#ring} ${what}`;
    this.#ports.trouble(new HearsayError("ERR_ARBITER", message, { cause }));
  }
}

function checked(record: ArbiterRecord | undefined): ArbiterRecord | undefined {
  if (record === undefined) return undefined;
  const { version, value } = (record ?? {}) as Partial<ArbiterRecord>;
  if (typeof version === "string" && typeof value === "string") return { version, value };
  throw new TypeError("expected undefined, or a version and a value that are texts");
}
