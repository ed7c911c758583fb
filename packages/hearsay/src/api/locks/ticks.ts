/**
 * `ring.once`: work that has a name of its own each time, such as a tick of a cron task, goes to one member.
 * @module
 */
import { MAX_CLAIM_KEY_BYTES } from "../../protocols/locks/agreement/index.ts";
import {
  DAY_MS,
  later,
  MINUTE_MS,
  option,
  callOptionTable,
  SECOND_MS,
  waitFor,
} from "../../core/kernel/index.ts";
import type { AbortOptions, OptionTable, Waiter } from "../../core/kernel/index.ts";
import type { Group, ClaimHandle } from "../agreement/group.ts";
import type { Groups } from "../agreement/groups.ts";
import { SIGNAL_OPTION } from "../rings/ring-options.ts";
import type { Resolved } from "../rings/ring-options.ts";
import { checkShortText } from "../requests/request-options.ts";

/** Options of `ring.once`. */
export interface OnceOptions extends AbortOptions {
  /**
   * Ms for which a call waits at most, and by which the calls of two members may be apart, as when
   * their wall clocks differ. The members remember the key for three times as long. @default 300000
   */
  readonly ttlMs?: number;
}

export const ONCE_OPTIONS: OptionTable<Resolved<OnceOptions, "ttlMs">> = callOptionTable<
  Resolved<OnceOptions, "ttlMs">
>(
  {
    // The default is far longer than the clocks of members differ.
    ttlMs: option.integer(SECOND_MS, DAY_MS, 5 * MINUTE_MS),
    signal: SIGNAL_OPTION,
  },
  { group: "options" },
);

/** @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL` */
export async function runsOnce(
  group: Group,
  name: string,
  options: OnceOptions,
  groups: Groups,
): Promise<boolean> {
  checkShortText("key", name, MAX_CLAIM_KEY_BYTES);
  const { ttlMs, signal } = ONCE_OPTIONS.resolve(options);
  const key = `tick:${name}`;
  const { clock } = groups;
  const askedAt = clock.now();
  const start = ({ resolve, reject }: Waiter<boolean>): (() => void) | void => {
    // An old member may run the tick now, so this node must not run it when that member has gone.
    if (group.isBlocked) {
      group.wake();
      return resolve(false);
    }
    let handle: ClaimHandle | undefined;
    const claim = (): void => {
      try {
        handle = group.claim({
          key,
          ttlMs,
          askedAt,
          granted: () => resolve(true),
          ended: (why) => {
            if (why === "late" || why === "uncovered") groups.reportSkipped(group.name, name, why);
            resolve(false);
          },
        });
      } catch (error) {
        reject(error);
      }
    };
    const unwatch = group.watch(() => {
      const { isCommitted, ledger } = group.state ?? {};
      const isTaken = isCommitted === true && ledger?.grants.get(key)?.isTaken === true;
      if (group.isClosed || group.isBlocked || (isTaken && handle === undefined)) resolve(false);
    });
    // Most members see meanwhile that the tick is taken, and need not ask.
    const waitMs = group.headStartMs(name);
    const cancel = waitMs === 0 ? void claim() : clock.wake(later(clock.now(), waitMs), claim);
    return () => {
      cancel?.();
      unwatch();
      handle?.release();
    };
  };
  const onTimeout = (): boolean => {
    groups.reportSkipped(group.name, name, "late");
    return false;
  };
  const deadline = { clock, at: later(askedAt, ttlMs), onTimeout };
  return waitFor(start, { signal, deadline });
}
