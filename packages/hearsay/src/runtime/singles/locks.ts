/**
 * `node.lock`: runs a function while this node has the grant of a name.
 * @see docs/run-it-once.md
 * @module
 */
import { MAX_CLAIM_KEY_BYTES } from "../../agreement/index.ts";
import { checkInteger, checkNames, checkSignal, HearsayError } from "../../kernel/index.ts";
import { later, optionError } from "../../kernel/index.ts";
import type { AbortOptions } from "../../kernel/index.ts";
import type { Group, ClaimHandle } from "../agreement/group.ts";
import type { Subsystem } from "../subsystems/subsystem.ts";
import type { Clock } from "../host/clock.ts";
import { Work } from "../lifecycle/work.ts";
import type { RingOptions } from "../ownership/ring-options.ts";
import type { Rings } from "../ownership/rings.ts";
import { checkShortText } from "../requests/request-options.ts";
import { noop } from "../noop.ts";
import { JobCall, reasonOf } from "./job-call.ts";
import { STOP_WITHIN_MS } from "./single-options.ts";
import type { SingleRun } from "./single-options.ts";

/** Options of `node.lock`. `signal` and `timeoutMs` end the wait for the lock, not the function. */
export interface LockOptions extends AbortOptions, Pick<RingOptions, "tags" | "policy"> {
  /** The ring whose members decide. It stays open. If it is open already, `policy` may be left out. @default "hearsay.locks" */
  readonly ring?: string;
  /** Ms to wait for the lock. Range 1..86,400,000. @default as long as it takes */
  readonly timeoutMs?: number;
}

interface LocksPorts {
  readonly clock: Clock;
  readonly rings: Rings;
  trouble(error: Error): void;
}

/** One call, from its claim to its release. */
interface LockCall {
  readonly controller: AbortController;
  work: Work | undefined;
}

const NAMES: Readonly<Record<keyof LockOptions, true>> = {
  policy: true,
  tags: true,
  ring: true,
  timeoutMs: true,
  signal: true,
};

export class Locks implements Subsystem {
  readonly #ports: LocksPorts;
  readonly #calls = new Set<LockCall>();
  #isOver = false;

  constructor(ports: LocksPorts) {
    this.#ports = ports;
  }

  async run<Result>(
    name: string,
    fn: (run: SingleRun) => Result | Promise<Result>,
    options: LockOptions,
  ): Promise<Result> {
    const group = this.#groupFor(name, fn, options);
    const call: LockCall = { controller: new AbortController(), work: undefined };
    const { signal } = call.controller;
    this.#calls.add(call);
    const { handle, granted } = this.#claim(group, name, call, options);
    try {
      const token = await granted;
      if (signal.aborted) throw signal.reason;
      const result = await this.#hold(name, fn, { signal, token }, call);
      // The lease may have ended while the function kept the event loop busy.
      const reason: unknown =
        group.mayAct || group.isClosed ? signal.reason : reasonOf(`lock ${name}`, "leaseEnded");
      if (reason instanceof HearsayError && reason.code === "ERR_LEASE_LOST") throw reason;
      return result;
    } finally {
      this.#calls.delete(call);
      handle?.release();
    }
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

  /** @throws HearsayError `ERR_OPTION`, `ERR_STATE` */
  #groupFor(name: string, fn: unknown, options: LockOptions): Group {
    checkShortText("name", name, MAX_CLAIM_KEY_BYTES);
    if (typeof fn !== "function") throw optionError("fn", "a function", fn);
    if (typeof options !== "object" || options === null)
      throw optionError("options", "an object", options);
    checkNames(options, NAMES, "lock");
    const { ring = "hearsay.locks", tags, policy, timeoutMs = 1, signal } = options;
    checkInteger("timeoutMs", timeoutMs, 1, 86_400_000);
    checkSignal(signal);
    if (this.#isOver) throw closingError();
    if (signal?.aborted === true) throw signal.reason;
    const { rings } = this.#ports;
    const known = rings.find(ring)?.options;
    const chosen = policy ?? known?.policy;
    if (chosen === undefined || chosen === "all") {
      const expected = 'one that lets only one side act, such as "majority" or { arbiter }';
      throw optionError("policy", expected, chosen);
    }
    // Options that the call leaves out come from the open ring.
    const { tags: knownTags = [], weightTag } = known ?? {};
    const asked = { policy: chosen, tags: tags ?? Object.fromEntries(knownTags) };
    return rings.lend(ring, weightTag === undefined ? asked : { ...asked, weightTag }).group;
  }

  #claim(
    group: Group,
    name: string,
    { controller }: LockCall,
    { timeoutMs, signal }: LockOptions,
  ): { readonly handle: ClaimHandle | undefined; readonly granted: Promise<number> } {
    const { clock } = this.#ports;
    let handle: ClaimHandle | undefined;
    let cancel: (() => void) | undefined;
    const giveUp = (): void => controller.abort(signal?.reason);
    const stopWaiting = (): void => {
      cancel?.();
      signal?.removeEventListener("abort", giveUp);
    };
    const granted = new Promise<number>((resolve, reject) => {
      handle = group.claim({
        key: `lock:${name}`,
        granted: (token) => {
          stopWaiting();
          resolve(token);
        },
        ended: (why) => controller.abort(reasonOf(`lock ${name}`, why)),
      });
      controller.signal.addEventListener("abort", () => {
        stopWaiting();
        reject(controller.signal.reason);
      });
      signal?.addEventListener("abort", giveUp);
      if (timeoutMs === undefined) return;
      cancel = clock.wake(later(clock.now(), timeoutMs), () =>
        controller.abort(timeoutError(group, name, timeoutMs)),
      );
    });
    return { handle, granted };
  }

  /** Settles as the function does. A node that ends waits for it only for a while. */
  #hold<Result>(
    name: string,
    fn: (run: SingleRun) => Result | Promise<Result>,
    run: SingleRun,
    lockCall: LockCall,
  ): Promise<Result> {
    const { clock, trouble } = this.#ports;
    const after = (ms: number, callback: () => void): (() => void) =>
      clock.wake(later(clock.now(), ms), callback);
    const call = new JobCall(`lock ${name}`, STOP_WITHIN_MS, { after, trouble, threw: noop });
    return new Promise((resolve, reject) => {
      let end = noop;
      lockCall.work = new Work({
        name: `lock ${JSON.stringify(name)}`,
        ended: new Promise((done) => (end = done)),
        call: () => call.promise,
        giveUp: () => call.giveUp(),
      });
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

function timeoutError(group: Group, name: string, timeoutMs: number): HearsayError {
  const holder = group.holderOf(`lock:${name}`);
  const why = group.mayAct
    ? `${holder ?? "another member"} has it`
    : `${group.halt.words}. ${group.halt.cure}`;
  return new HearsayError(
    "ERR_TIMEOUT",
    `lock ${name} was not granted within ${timeoutMs} ms: ${why}`,
  );
}
