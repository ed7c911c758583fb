/**
 * `ring.once`: work that has a name of its own each time, such as a tick of a cron task, goes to one member.
 * @module
 */
import { MAX_CLAIM_KEY_BYTES } from "../../agreement/index.ts";
import { checkInteger, checkNames, checkSignal, later } from "../../kernel/index.ts";
import type { Group, ClaimHandle } from "../agreement/group.ts";
import type { Clock } from "../host/clock.ts";
import type { OnceOptions } from "../ownership/ring.ts";
import type { NodeRequests } from "../requests/node-requests.ts";
import { checkShortText } from "../requests/request-options.ts";
import { noop } from "../noop.ts";
import { oldSchedulerOf, reportOldScheduler } from "./peers-of-9fb040c.ts";

interface TickPorts {
  readonly clock: Clock;
  requests(): NodeRequests | undefined;
  trouble(error: Error): void;
}

/** Far longer than the clocks of members differ. */
const DEFAULT_TTL_MS = 300_000;

/** @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL` */
export async function runsOnce(
  group: Group,
  key: string,
  options: OnceOptions,
  ports: TickPorts,
): Promise<boolean> {
  checkShortText("key", key, MAX_CLAIM_KEY_BYTES);
  checkNames(options, { ttlMs: true, signal: true }, "options");
  const { ttlMs = DEFAULT_TTL_MS, signal } = options;
  checkInteger("ttlMs", ttlMs, 1000, 86_400_000);
  checkSignal(signal);
  if (signal?.aborted === true) throw signal.reason;
  const ask = (): Promise<string | undefined> | undefined => {
    const { name, elders } = group;
    return elders.length === 0 ? undefined : oldSchedulerOf(name, elders, ports.requests());
  };
  // A member of 9fb040c may run the tick, and end before the grant comes.
  const early = ask();
  if (!(await claimTick(group, key, { ttlMs, signal }, ports))) return false;
  const asked = early ?? ask();
  if (asked === undefined) return true;
  const oldPeer = await asked;
  if (oldPeer !== undefined) reportOldScheduler(group, oldPeer, ports);
  return oldPeer === undefined;
}

function claimTick(
  group: Group,
  name: string,
  { ttlMs, signal }: OnceOptions & { readonly ttlMs: number },
  { clock }: TickPorts,
): Promise<boolean> {
  const key = `tick:${name}`;
  const endsAt = later(clock.now(), ttlMs);
  return new Promise((resolve, reject) => {
    let handle: ClaimHandle | undefined;
    let cancel = noop;
    const end = (): void => {
      cancel();
      unwatch();
      signal?.removeEventListener("abort", abort);
      handle?.release();
    };
    const settle = (isGranted: boolean): void => {
      end();
      resolve(isGranted);
    };
    const abort = (): void => {
      end();
      reject(signal?.reason);
    };
    const claim = (): void => {
      cancel = clock.wake(endsAt, () => settle(false));
      try {
        handle = group.claim({
          key,
          ttlMs,
          granted: () => settle(true),
          ended: () => settle(false),
        });
      } catch (error) {
        end();
        reject(error);
      }
    };
    const unwatch = group.watch(() => {
      const { isCommitted, ledger } = group.state ?? {};
      const isTaken = isCommitted === true && ledger?.grants.get(key)?.isTaken === true;
      if (group.isClosed || (isTaken && handle === undefined)) settle(false);
    });
    signal?.addEventListener("abort", abort);
    // Most members see meanwhile that the tick is taken, and need not ask.
    const waitMs = group.headStartMs(name);
    if (waitMs === 0) claim();
    else cancel = clock.wake(later(clock.now(), waitMs), claim);
  });
}
