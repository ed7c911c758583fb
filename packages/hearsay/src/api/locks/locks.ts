/**
 * `node.lock`: runs a function while this node has the grant of a name.
 * @see docs/run-it-once.md
 * @module
 */
import { MAX_CLAIM_KEY_BYTES } from "../../protocols/locks/agreement/index.ts";
import type { ClaimEnd } from "../../protocols/locks/agreement/index.ts";
import {
  DAY_MS,
  HearsayError,
  later,
  option,
  optionError,
  callOptionTable,
  waitFor,
} from "../../core/kernel/index.ts";
import type { AbortOptions, OptionRow, OptionTable } from "../../core/kernel/index.ts";
import type { Group, ClaimHandle } from "../agreement/group.ts";
import type { Subsystem } from "../subsystems/subsystem.ts";
import type { Work } from "../lifecycle/work.ts";
import {
  POLICY_OPTION,
  RING_NAME_OPTION,
  SIGNAL_OPTION,
  TAGS_OPTION,
} from "../rings/ring-options.ts";
import type { Resolved, RingOptions } from "../rings/ring-options.ts";
import type { Rings } from "../rings/rings.ts";
import { checkShortText } from "../requests/request-options.ts";
import { noop } from "../noop.ts";
import { JobCall, reasonOf } from "./job-call.ts";
import { STOP_WITHIN_MS } from "./single-options.ts";
import type { SingleRun } from "./single-options.ts";

/** Options of `node.lock`. `signal` and `timeoutMs` end the wait for the lock, not the function. */
export interface LockOptions extends AbortOptions, Pick<RingOptions, "tags" | "policy"> {
  /** The ring whose members decide. It stays open. If it is open already, `policy` may be left out. @default "hearsay.locks" */
  readonly ring?: string;
  /** Ms to wait for the lock. With 0, the call takes the lock only if it is free. @default as long as it takes */
  readonly timeoutMs?: number;
}

/** A lock that `node.acquireLock` has taken. `await using` releases it. */
export interface HeldLock extends SingleRun, AsyncDisposable {
  /**
   * Releases the lock. Further calls do nothing.
   * @throws HearsayError `ERR_LEASE_LOST` if the lock was lost before
   */
  release(): Promise<void>;
}

type ResolvedLockOptions = Resolved<LockOptions, "ring">;

export const LOCK_OPTIONS: OptionTable<ResolvedLockOptions> = callOptionTable<ResolvedLockOptions>(
  {
    policy: POLICY_OPTION,
    tags: TAGS_OPTION,
    ring: { ...(RING_NAME_OPTION as OptionRow<string>), default: "hearsay.locks" },
    timeoutMs: option.integer(0, DAY_MS, undefined),
    signal: SIGNAL_OPTION,
  },
  { group: "lock" },
);

/** One call, from its claim to its release. */
interface LockCall {
  readonly controller: AbortController;
  work: Work | undefined;
}

export class Locks implements Subsystem {
  readonly #rings: Rings;
  readonly #calls = new Set<LockCall>();
  #isOver = false;

  constructor(rings: Rings) {
    this.#rings = rings;
  }

  async run<Result>(
    name: string,
    fn: (run: SingleRun) => Result | Promise<Result>,
    given: LockOptions,
  ): Promise<Result> {
    checkShortText("name", name, MAX_CLAIM_KEY_BYTES);
    if (typeof fn !== "function") throw optionError("fn", "a function", fn);
    const options = LOCK_OPTIONS.resolve(given);
    if (this.#isOver) throw closingError();
    if (options.signal?.aborted === true) throw options.signal.reason;
    const group = this.#groupFor(options);
    const { clock } = this.#rings;
    const isTry = options.timeoutMs === 0;
    // A try waits only until the ring can tell whether the lock is free.
    const { timeoutMs = Infinity } = isTry ? { timeoutMs: this.#rings.haltMs } : options;
    const controller = new AbortController();
    const { signal } = controller;
    const call: LockCall = { controller, work: undefined };
    const onTimeout = (): never => {
      throw timeoutError(group, name, timeoutMs);
    };
    const deadline = { clock, at: later(clock.now(), timeoutMs), onTimeout };
    let handle: ClaimHandle | undefined;
    this.#calls.add(call);
    try {
      const token = await waitFor<number>(
        ({ resolve, reject }) => {
          const ended = (why: ClaimEnd): void =>
            controller.abort(
              why === "held" ? heldError(group, name) : reasonOf(`lock ${name}`, why),
            );
          handle = group.claim({ key: `lock:${name}`, isTry, granted: resolve, ended });
          signal.addEventListener("abort", () => reject(signal.reason));
        },
        { signal: options.signal, deadline },
      );
      if (signal.aborted) throw signal.reason;
      const result = await this.#hold(name, fn, { signal, token }, call);
      // The lease may have ended while the function kept the event loop busy.
      const why = group.isBlocked ? "olderMember" : "leaseEnded";
      const reason: unknown =
        group.mayAct || group.isClosed ? signal.reason : reasonOf(`lock ${name}`, why);
      if (reason instanceof HearsayError && reason.code === "ERR_LEASE_LOST") throw reason;
      return result;
    } finally {
      this.#calls.delete(call);
      handle?.release();
    }
  }

  acquire(name: string, options: LockOptions): Promise<HeldLock> {
    return new Promise((resolve, reject) => {
      const hold = (run: SingleRun): Promise<void> =>
        new Promise((end) => {
          let isReleased = false;
          const release = async (): Promise<void> => {
            if (isReleased) return;
            isReleased = true;
            end();
            await held;
          };
          resolve({ ...run, release, [Symbol.asyncDispose]: release });
        });
      const held = this.run(name, hold, options);
      held.catch(reject);
    });
  }

  start(): void {}

  deliver(): boolean {
    return false;
  }

  /** Ends the waits, and aborts the functions that hold a lock. */
  endAll(): Work[] {
    this.#isOver = true;
    const calls = [...this.#calls];
    for (const { controller } of calls) controller.abort(closingError());
    return calls.flatMap(({ work }) => work ?? []);
  }

  close(): void {
    for (const work of this.endAll()) work.giveUp();
  }

  /** @throws HearsayError `ERR_OPTION` */
  #groupFor({ ring, tags, policy }: ResolvedLockOptions): Group {
    const rings = this.#rings;
    const { options: known, allowsLocks } = rings.find(ring) ?? {};
    const chosen = policy ?? known?.policy ?? rings.defaultPolicy(ring);
    if (chosen === "all" && allowsLocks !== true) {
      const expected = 'one that lets only one side act, such as "majority" or { arbiter }';
      throw optionError("policy", expected, policy ?? known?.policy);
    }
    // Options that the call leaves out come from the open ring.
    const { tags: knownTags = [], weightTag } = known ?? {};
    const asked = { policy: chosen, tags: tags ?? Object.fromEntries(knownTags) };
    return rings.lend(ring, weightTag === undefined ? asked : { ...asked, weightTag }, true).group;
  }

  /** Settles as the function does. A node that ends waits for it only for a while. */
  #hold<Result>(
    name: string,
    fn: (run: SingleRun) => Result | Promise<Result>,
    run: SingleRun,
    lockCall: LockCall,
  ): Promise<Result> {
    const call = new JobCall(`lock ${name}`, STOP_WITHIN_MS, this.#rings);
    return new Promise((resolve, reject) => {
      let end = noop;
      lockCall.work = {
        name: `lock ${JSON.stringify(name)}`,
        ended: new Promise((done) => (end = done)),
        giveUp: () => call.giveUp(),
      };
      const settle = async (): Promise<void> => {
        try {
          resolve(await fn(run));
        } catch (error) {
          reject(error);
        }
      };
      void call.run(settle, run).then(() => {
        // If the function was abandoned or has ignored its signal for too long, the lock is
        // released anyway.
        reject(run.signal.reason);
        end();
      });
    });
  }
}

function closingError(): HearsayError {
  return new HearsayError("ERR_STATE", "the node is ending, and holds no locks any more");
}

function heldError(group: Group, name: string): HearsayError {
  const holder = group.holderOf(`lock:${name}`) ?? "another member";
  const message = `lock ${name} is held by ${holder}, and timeoutMs is 0`;
  return new HearsayError("ERR_TIMEOUT", message, { received: "held" });
}

function timeoutError(group: Group, name: string, timeoutMs: number): HearsayError {
  const holder = group.holderOf(`lock:${name}`);
  const start = `lock ${name} was not granted within ${timeoutMs} ms`;
  if (holder !== undefined) {
    return new HearsayError("ERR_TIMEOUT", `${start}: ${holder} has it`, { received: "held" });
  }
  const why = group.mayAct
    ? "the ring's leader has not answered yet. To take a lock only if it is free, use timeoutMs: 0"
    : `${group.halt.words}. ${group.halt.cure}`;
  return new HearsayError("ERR_TIMEOUT", `${start}: ${why}`);
}
