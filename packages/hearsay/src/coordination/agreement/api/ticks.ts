/**
 * Implements `ring.once`, which gives a uniquely named piece of work, such as one tick of a cron
 * task, to one member.
 * @module
 */
import { MAX_TICKS } from "../protocol/index.ts";
import {
  DAY_MS,
  HearsayError,
  later,
  MINUTE_MS,
  option,
  callOptionTable,
  SECOND_MS,
  waitFor,
} from "../../../core/kernel/index.ts";
import type { AbortOptions, OptionTable, Waiter } from "../../../core/kernel/index.ts";
import type { Group, ClaimHandle } from "./group.ts";
import type { Groups } from "./groups.ts";
import { TickTurns } from "./tick-turns.ts";
import { claimTtlMs, isTaken, tickKey } from "./tick.ts";
import type { Tick } from "./tick.ts";
import { SIGNAL_OPTION } from "../../../runtime/options/option-helpers.ts";
import type { Resolved } from "../../../runtime/options/option-helpers.ts";

/** Options of `ring.once`. */
export interface OnceOptions extends AbortOptions {
  /**
   * The maximum wait for a decision, in milliseconds. It is also the maximum time between the calls
   * of two members for one tick, including the difference between their clocks. Members remember
   * the key for three times as long. Without this option, they remember the key for three days.
   * @default 300000
   */
  readonly ttlMs?: number;
}

export const ONCE_OPTIONS: OptionTable<Resolved<OnceOptions, "ttlMs">> = callOptionTable<
  Resolved<OnceOptions, "ttlMs">
>(
  {
    // The default is far greater than the difference between the clocks of members.
    ttlMs: option.integer(SECOND_MS, DAY_MS, 5 * MINUTE_MS),
    signal: SIGNAL_OPTION,
  },
  { group: "options" },
);

interface RingClaimOptions extends AbortOptions {
  readonly headStartMs?: number;
  /** See `ClaimOptions.lookbackMs`. */
  readonly lookbackMs?: number;
  /** Called at the moment of the grant, before the promise resolves. */
  readonly granted?: () => void;
}

/** Each ring has its own queue, so that a halted ring delays no other ring. */
const TURNS = /* @__PURE__ */ new WeakMap<Group, TickTurns>();

/**
 * Resolves with whether the ring grants the tick to this call.
 * @throws HearsayError `ERR_QUEUE_FULL`
 * @internal
 */
export function claimInRing(
  group: Group,
  tick: Tick,
  groups: Groups,
  options: RingClaimOptions,
): Promise<boolean> {
  const decide = (): Promise<boolean> => claimNow(group, tick, groups, options);
  const turns = TURNS.get(group) ?? new TickTurns();
  TURNS.set(group, turns);
  return turns.run(group, tick, groups.clock, options, decide);
}

function claimNow(
  group: Group,
  tick: Tick,
  { clock }: Groups,
  { signal, headStartMs = 0, lookbackMs, granted }: RingClaimOptions,
): Promise<boolean> {
  const { name, ttlMs, askedAt } = tick;
  const reportLate = (): void =>
    group.skipped.add(name, "late", group.isHalted ? group.halt.words : undefined);
  const start = ({ resolve, reject }: Waiter<boolean>): (() => void) | void => {
    let handle: ClaimHandle | undefined;
    const claim = (): void => {
      try {
        handle = group.claim({
          key: tickKey(name),
          ttlMs: claimTtlMs(tick),
          askedAt,
          lookbackMs,
          granted: () => (granted?.(), resolve(true)),
          ended: (why) => {
            if (why === "full") return reject(fullError(group, tick));
            if (why === "late") reportLate();
            if (why === "uncovered") group.skipped.add(name, why);
            resolve(false);
          },
        });
      } catch (error) {
        reject(error);
      }
    };
    const unwatch = group.watch(() => {
      const isLost = handle === undefined && isTaken(group, tick);
      if (group.isClosed || isLost) resolve(false);
    });
    // During the head start, most members see that the tick is taken, and need not claim it.
    const cancel =
      headStartMs === 0 ? void claim() : clock.wake(later(clock.now(), headStartMs), claim);
    const forget = group.addPendingTick(tick);
    return () => {
      forget();
      cancel?.();
      unwatch();
      handle?.release();
    };
  };
  const onTimeout = (): boolean => {
    reportLate();
    return false;
  };
  const deadline = { clock, at: later(askedAt, ttlMs), onTimeout };
  return waitFor(start, { signal, deadline });
}

function fullError(group: Group, { name }: Tick): HearsayError {
  const message =
    `ring ${group.name} has no room for the tick ${JSON.stringify(name)}, because it already remembers ${MAX_TICKS} keys. ` +
    "Try again later, lower ttlMs, use a database, or spread the keys over several rings";
  return new HearsayError("ERR_QUEUE_FULL", message);
}
