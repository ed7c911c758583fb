/**
 * Implements `node.lock`, which runs a function while this node holds the grant for a name.
 * @see docs/locks.md
 * @module
 */
import { MAX_CLAIM_KEY_BYTES } from "../../agreement/protocol/index.ts";
import type { ClaimEnd } from "../../agreement/protocol/index.ts";
import {
  DAY_MS,
  HearsayError,
  later,
  LazySet,
  option,
  optionError,
  callOptionTable,
  waitFor,
} from "../../../core/kernel/index.ts";
import type { AbortOptions, OptionRow, OptionTable } from "../../../core/kernel/index.ts";
import type { Group, ClaimHandle } from "../../agreement/api/group.ts";
import type { Subsystem } from "../../../runtime/subsystem/subsystem.ts";
import type { Work } from "../../../runtime/calls/work.ts";
import { RING_NAME_OPTION, TAGS_OPTION } from "../../agreement/api/ring-options.ts";
import { POLICY_OPTION } from "../../../runtime/options/policy-option.ts";
import { SIGNAL_OPTION } from "../../../runtime/options/option-helpers.ts";
import type { RingOptions } from "../../agreement/api/ring-options.ts";
import type { Resolved } from "../../../runtime/options/option-helpers.ts";
import type { Ring } from "../../rings/api/ring.ts";
import type { Rings } from "../../rings/api/rings.ts";
import { checkShortText } from "../../../runtime/options/request-options.ts";
import { reasonOf } from "./job-call.ts";
import { LockCall } from "./lock-call.ts";
import type { MemberLock } from "./member-work.ts";
import type { SingleRun } from "./single-options.ts";

/**
 * Options of `node.lock`. `signal` and `timeoutMs` limit only the wait for the lock, not the
 * function that holds it.
 */
export interface LockOptions extends AbortOptions, Pick<RingOptions, "tags" | "policy"> {
  /**
   * The name of the ring whose leader grants the lock. The ring stays open after the call. If the
   * ring is already open, you can omit `policy`.
   * @default "hearsay.locks"
   */
  readonly ring?: string;
  /**
   * Milliseconds to wait for the lock. With 0, the call takes the lock only if it is free.
   * @default no timeout
   */
  readonly timeoutMs?: number;
}

/** A lock returned by `node.acquireLock`. Release it with `release()` or `await using`. */
export interface HeldLock extends SingleRun, AsyncDisposable {
  /**
   * Releases the lock. Further calls do nothing.
   * @throws HearsayError `ERR_LEASE_LOST` if the lock had already been lost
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

/** @internal */
export class Locks implements Subsystem {
  readonly #rings: Rings;
  readonly #calls = new LazySet<LockCall>();
  readonly #acquired = new WeakSet<Ring>();
  #isClosed = false;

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
    if (this.#isClosed) throw closingError();
    if (options.signal?.aborted === true) throw options.signal.reason;
    const group = this.#groupFor(options);
    const { clock } = this.#rings;
    const isTry = options.timeoutMs === 0;
    // A call with `timeoutMs: 0` waits only until the ring can tell whether the lock is free.
    const { timeoutMs = Infinity } = isTry ? { timeoutMs: this.#rings.haltMs } : options;
    const call = new LockCall(name, group, this.#rings);
    const onTimeout = (): never => {
      throw timeoutError(group, name, timeoutMs);
    };
    const deadline = { clock, at: later(call.since, timeoutMs), onTimeout };
    let handle: ClaimHandle | undefined;
    this.#calls.add(call);
    try {
      const token = await waitFor<number>(
        ({ resolve, reject }) => {
          const ended = (why: ClaimEnd): void =>
            call.abort(why === "held" ? heldError(group, name) : reasonOf(`lock ${name}`, why));
          handle = group.claim({
            key: `lock:${name}`,
            isTry,
            isBatched: true,
            granted: resolve,
            ended,
          });
          call.reject = reject;
        },
        { signal: options.signal, deadline },
      );
      if (call.reason !== undefined) throw call.reason;
      const result = await call.hold(fn, token);
      // The lease may have expired while the function blocked the event loop.
      const reason: unknown = group.hasLease ? call.reason : reasonOf(`lock ${name}`, "leaseEnded");
      if (reason instanceof HearsayError && reason.code === "ERR_LEASE_LOST") throw reason;
      return result;
    } finally {
      this.#calls.delete(call);
      handle?.release();
      call.end();
      // The caller may block the event loop or exit next, so the release must be sent first.
      await this.#rings.groups.sent;
    }
  }

  acquire(name: string, options: LockOptions): Promise<HeldLock> {
    return new Promise((resolve, reject) => {
      const hold = (run: SingleRun): Promise<void> =>
        new Promise((end) => {
          let isReleased = false;
          const release = (): Promise<void> =>
            this.#rings.host.calls.runClose(async () => {
              if (isReleased) return;
              isReleased = true;
              end();
              await held;
            });
          resolve({ ...run, release, [Symbol.asyncDispose]: release });
        });
      const held = this.run(name, hold, options);
      const { waits } = this.#rings.host.calls;
      const period = waits.begin();
      void held.catch(reject).then(() => waits.end(period));
    });
  }

  /** Whether this node holds any lock. */
  get isHeld(): boolean {
    return [...this.#calls].some(({ work }) => work !== undefined);
  }

  /** One row for each lock that this node holds or waits for. */
  work(): MemberLock[] {
    const { clock, self } = this.#rings;
    const now = clock.now();
    const locks = new Map<string, MemberLock>();
    for (const { name, group, since, isHolding } of this.#calls) {
      const key = JSON.stringify([name, group.name]);
      const lock = locks.get(key) ?? {
        name,
        ring: group.name,
        holder: group.holderOf(`lock:${name}`),
        heldMs: undefined,
        waitingCalls: 0,
        waitingMs: 0,
      };
      locks.set(key, lock);
      const ms = Math.round(now - since);
      if (isHolding) {
        lock.holder = self;
        lock.heldMs = ms;
      } else {
        lock.waitingCalls++;
        lock.waitingMs = Math.max(lock.waitingMs, ms);
      }
    }
    return [...locks.values()];
  }

  start(): void {}

  deliver(): boolean {
    return false;
  }

  /** Rejects the calls that are waiting for a lock, and aborts the functions that hold one. */
  endAll(): Work[] {
    this.#isClosed = true;
    const calls = [...this.#calls];
    for (const call of calls) call.abort(closingError());
    return calls.flatMap(({ work }) => work ?? []);
  }

  close(): void {
    for (const work of this.endAll()) work.giveUp();
  }

  /** @throws HearsayError `ERR_OPTION` */
  #groupFor({ ring, tags, policy }: ResolvedLockOptions): Group {
    const rings = this.#rings;
    const open = rings.find(ring);
    const { options: known, allowsLocks } = open ?? {};
    // The default policy of jobs is not enough for a lock, which needs an explicit choice.
    const ofRing = known?.isStrict === true || known?.policy === "all" ? known.policy : undefined;
    const chosen = policy ?? (known ? ofRing : rings.inheritedPolicy(ring));
    if ((chosen ?? "all") === "all" && allowsLocks !== true) {
      const expected = "a policy that lets only one side of a partition act";
      const remedy =
        'Give the node a database, such as postgres(pool) from "hearsay/postgres", and leave out the policy. Without a database, use "majority" with at least three instances';
      throw optionError("policy", expected, policy ?? ofRing, remedy);
    }
    // Skip the comparison with the ring's options if possible, because it costs more than a claim.
    const isAsBefore = tags === undefined && chosen === ofRing;
    if (open !== undefined && isAsBefore && this.#acquired.has(open)) return open.group;
    // Options that the call leaves out come from the open ring.
    const { tags: knownTags = [], weightTag } = known ?? {};
    const asked = {
      tags: tags ?? Object.fromEntries(knownTags),
      ...(chosen !== undefined && { policy: chosen }),
      ...(weightTag !== undefined && { weightTag }),
    };
    const acquired = rings.acquire(ring, asked, true);
    this.#acquired.add(acquired);
    return acquired.group;
  }
}

function closingError(): HearsayError {
  return new HearsayError("ERR_STATE", "the node is shutting down, and no longer takes locks");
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
