/**
 * Replicas can have rows of updates that the replicated state lacks. Gossip would bring those rows later, and change a value that the leader
 * has already given. So a node pulls the rows before it decides:
 *
 *     a new ring, or another policy       the founder, or the node that has seen that policy, pulls from all replicas
 *     a recovery, or a continued history  each leader pulls from all replicas, until one has committed `StateEpoch.mergedIn`
 *                                         then each follower pulls from the leader, because it may be the next leader
 *
 * A replica that closes first transfers its rows to another one. So if a replica disappears before it has answered, all are asked again.
 * @see docs/protocols/agreement.md#updates-of-maps
 * @module
 */
import { later, RESPONSE_MS } from "../../../core/kernel/index.ts";
import type { UpdatesEvent } from "./events.ts";
import { UNAWAITED } from "./map-state.ts";
import type { Inheritance, MapStep } from "./map-state.ts";

/** The first pause between two checks. Later ones are a quarter of the time that has passed. */
const CHECK_MS = 2;
/** After this time, the ring continues without a silent replica, and reports that. Half of an update's default timeout. */
const PATIENCE_MS = 5000;

/** Call it before a whole replicated state is taken. */
export function inheritIfNew(step: MapStep): void {
  const { map, ring } = step;
  const isFirst = map.checkpoints === undefined && ring.replicated?.records.size === 0;
  const isFounder = isFirst && ring.role.lead !== undefined && map.rule !== "all";
  if (!isFounder && !map.hasSeenOtherRule) return;
  map.hasSeenOtherRule = false;
  begin(step, false);
}

export function inherit(step: MapStep): void {
  const {
    parts: { maps },
    map,
    store,
    now,
    effects,
  } = step;
  followEpoch(step);
  const { inheritance } = map;
  if (inheritance === undefined || store === undefined || now < inheritance.checkAt) return;
  const { transfer } = store;
  const replicas = sourcesOf(step, inheritance.isMerged);
  const open = inheritance.pending?.filter((name) => transfer.pulls.has(name));
  const isRestart = open?.every((name) => replicas.includes(name)) !== true;
  const names = isRestart ? replicas : (open ?? []);
  const isArriving = transfer.isUnderWay(now);
  if (open === undefined) inheritance.startedAt = now;
  const waitedMs = now - inheritance.startedAt;
  const isDone = names.length === 0 && !awaitsSnapshot(step, inheritance, store.changes);
  if (isDone || (waitedMs >= PATIENCE_MS && !isArriving)) {
    map.inheritance = undefined;
    if (names.length > 0 && !inheritance.isMerged)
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

/** The replicated state will not have the merged rows, so after a crash only the snapshot has them. */
function awaitsSnapshot(
  { map, ring, effects }: MapStep,
  inheritance: Inheritance,
  changes: number,
): boolean {
  if (!ring.disk.isUsed || ring.replicated?.epoch?.mergedIn !== 0) return false;
  const isUrgent = inheritance.changes === undefined;
  inheritance.changes ??= changes;
  if (map.savedChanges >= inheritance.changes) return false;
  effects.notify<UpdatesEvent>({ type: "snapshotWanted", store: map.name, isUrgent });
  return true;
}

function followEpoch(step: MapStep): void {
  const { map, ring } = step;
  const mergedIn = ring.replicated?.epoch?.mergedIn;
  if (mergedIn === undefined) return;
  const isMerged = mergedIn > 0;
  const isDue = ring.role.type === "leader" || (isMerged && ring.role.type === "follower");
  const term = isMerged ? mergedIn : ring.term;
  if (!isDue || map.mergedIn === term) return;
  map.mergedIn = term;
  begin(step, isMerged && map.inheritance?.isMerged !== false);
}

function begin({ map, now }: MapStep, isMerged: boolean): void {
  map.inheritance = { isMerged, pending: undefined, startedAt: now, askedAt: now, checkAt: now };
}

function sourcesOf(
  { parts, map, ring: { role, replicated } }: MapStep,
  isMerged: boolean,
): string[] {
  const { cluster } = parts.agreement;
  if (isMerged && role.type === "follower") return [role.leader];
  const names = new Set(parts.maps.listedHolders(map.name));
  // After a partition, the directory may not list the voters of the recovery yet.
  for (const { name, isVoter } of replicated?.epoch?.mergedIn === 0 ? replicated.members : [])
    if (isVoter && cluster.participates(name) && !role.lead?.closed.has(name)) names.add(name);
  return [...names].filter((name) => !cluster.isGone(name));
}
