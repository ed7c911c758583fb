/**
 * When data in memory must survive. The manual: a map survives deployments and one crash at a time,
 * apart from its latest writes, and a `close()` that cannot transfer its data reports that.
 * @module
 */
import { overlaps } from "../run/history.ts";
import type { Call, Instance } from "../run/history.ts";
import type { Conditions } from "./conditions.ts";

/** In a calm cluster, a write has its second copy after this time. */
export const SPREAD_MS = 3000;
/** Several rounds of repair, which is time enough for a connected cluster to spread anything. */
export const REPAIR_MS = 15_000;
/** After an instance has joined or crashed, the spare replicas are in place within this time. */
const SPARES_MS = 10_000;

export interface Datum {
  readonly fromMs: number;
  /** From when a calm cluster has a second copy. */
  readonly copiedMs: number;
}

/** Whether no exit until `atMs` may have destroyed the last copy of a datum. */
export function isKept(given: Conditions, { fromMs, copiedMs }: Datum, atMs: number): boolean {
  return given.history.instances.every((instance) => {
    const { endMs, exitMs, isCrash } = instance;
    if (exitMs < fromMs || atMs < endMs) return true;
    if (isCrash) return copiedMs <= endMs && isOnlyCrash(given, instance);
    const isHandedOver = hasHandedOver(given, instance) && !meetsOldBug(given, instance);
    return isHandedOver || isOnDisk(given, instance, atMs);
  });
}

/**
 * Whether the code of 0.9 may have dropped a map during this close, which no later release can
 * prevent. A closing node of 0.9 takes a refused connection for an exit. Its successor of 0.9 discards
 * the map if the program opens the map and closes it before it is ready.
 */
function meetsOldBug(given: Conditions, { release, closeMs, exitMs }: Instance): boolean {
  const { faults, calls } = given.history;
  const isRefused = faults.some((it) => it.kind === "proxy" && overlaps(it, closeMs, exitMs));
  const isClosedEarly = ({ by, what, error, settledMs }: Call): boolean =>
    by.release === "previous" &&
    what.endsWith(".ready()") &&
    error?.code === "ERR_STATE" &&
    closeMs <= settledMs &&
    settledMs <= Math.min(exitMs, by.endMs);
  return release === "previous" && (isRefused || calls.some(isClosedEarly));
}

/** Whether an instance closed without a report, while an instance that it had met stayed. */
export function hasHandedOver(given: Conditions, closer: Instance): boolean {
  const { closeMs, exitMs, readyMs } = closer;
  if (closer.isCrash || closer.hasReported("ERR_TIMEOUT", closeMs)) return false;
  return given.history.instances.some((other) => {
    if (!other.serves(closeMs, exitMs)) return false;
    const metMs = Math.max(Math.min(readyMs, closeMs), other.readyMs);
    const isApart = [closer, other].some((it) => given.mayBeApart(it, closeMs, exitMs));
    return !isApart && (given.isConnected(metMs) || given.calmFrom(metMs) <= closeMs);
  });
}

function isOnlyCrash(given: Conditions, crashed: Instance): boolean {
  const { instances } = given.history;
  const [fromMs, toMs] = [crashed.endMs - SPARES_MS, crashed.exitMs];
  const others = instances.filter((it) => it !== crashed);
  return (
    given.faultsAround(fromMs, toMs).length === 1 &&
    others.every((it) => it.exitMs < fromMs || toMs < it.endMs || leftTwo(given, it, crashed)) &&
    others.some((it) => it.serves(fromMs, toMs))
  );
}

/** Whether an instance has closed before a crash, and could give its maps to two other instances. */
function leftTwo(given: Conditions, closer: Instance, crashed: Instance): boolean {
  const { closeMs, exitMs, release } = closer;
  const { instances, service } = given.history;
  const staying = instances.filter((it) => it.serves(closeMs - SPREAD_MS, exitMs));
  const seeksTwo = service.kind === "node" && release === "current";
  return seeksTwo && exitMs <= crashed.endMs && staying.length > 1 && hasHandedOver(given, closer);
}

/** Whether the snapshot of a closed instance is back in the cluster by `atMs`. */
function isOnDisk(given: Conditions, closer: Instance, atMs: number): boolean {
  const { service, instances, faults, interventions } = given.history;
  const { machine, exitMs } = closer;
  const next = instances.find((it) => it.machine === machine && it.startMs >= exitMs);
  return (
    service.diskMs > 0 &&
    !closer.hasReported("ERR_TIMEOUT", closer.closeMs) &&
    !faults.some(({ kind, machines }) => kind === "disk" && machines.includes(machine)) &&
    !interventions.some((it) => it.what === `wipe ${machine}` && it.atMs >= exitMs) &&
    next !== undefined &&
    given.calmFrom(next.readyMs, SPARES_MS) <= Math.min(atMs, next.endMs)
  );
}
