/**
 * A new ring starts with an empty ledger, so the last updates of an earlier ring are only in the stores of some replicas. The founder
 * of a ring with a policy, and each node that has seen another policy, therefore pulls the rows of all replicas before it decides.
 *
 * A replica that closes first transfers its rows to another one. So if a replica disappears before it has answered, all are asked again.
 * @see docs/decisions/0056-updates-are-a-machine.md
 * @module
 */
import { later, RESPONSE_MS } from "../../../core/kernel/index.ts";
import type { UpdatesEvent } from "./events.ts";
import { UNAWAITED } from "./map-state.ts";
import type { MapStep } from "./map-state.ts";

/** The first pause between two checks. Later ones are a quarter of the time that has passed. */
const CHECK_MS = 2;
/** After this time, the ring continues without a silent replica, and reports that. Half of an update's default timeout. */
const PATIENCE_MS = 5000;

/** Call it before a whole ledger is taken. */
export function inheritIfNew({ map, ring, now }: MapStep): void {
  const isFirst = map.checkpoints === undefined && ring.ledger?.records.size === 0;
  const isFounder = isFirst && ring.role.lead !== undefined && map.rule !== "all";
  if (!isFounder && !map.hasSeenOtherRule) return;
  map.hasSeenOtherRule = false;
  map.inheritance = { pending: undefined, startedAt: now, askedAt: now, checkAt: now };
}

export function inherit({ parts: { agreement, maps }, map, store, now, effects }: MapStep): void {
  const { inheritance } = map;
  if (inheritance === undefined || store === undefined || now < inheritance.checkAt) return;
  const { transfer } = store;
  const replicas = maps.listedHolders(map.name).filter((name) => !agreement.cluster.isGone(name));
  const open = inheritance.pending?.filter((name) => transfer.pulls.has(name));
  const isRestart = open?.every((name) => replicas.includes(name)) !== true;
  const names = isRestart ? replicas : (open ?? []);
  const isArriving = transfer.isUnderWay(now);
  if (open === undefined) inheritance.startedAt = now;
  const waitedMs = now - inheritance.startedAt;
  if (names.length === 0 || (waitedMs >= PATIENCE_MS && !isArriving)) {
    map.inheritance = undefined;
    if (names.length > 0)
      effects.notify<UpdatesEvent>({ type: "updatesMissing", store: map.name, names });
    return;
  }
  inheritance.pending = names;
  inheritance.checkAt = later(now, CHECK_MS + waitedMs / 4);
  if (!isRestart && (isArriving || now < later(inheritance.askedAt, RESPONSE_MS / 2))) return;
  inheritance.askedAt = now;
  for (const pullFrom of names) {
    effects.command(maps.name, { type: "reconcile", id: UNAWAITED, store: map.name, pullFrom });
  }
}
