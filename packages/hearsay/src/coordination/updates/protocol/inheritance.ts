/**
 * Collects updates that exist as rows on replicas, but that the replicated state lacks. Gossip
 * would deliver those rows later, and would change a value that the leader has already returned. So
 * a node pulls the rows before it decides any update:
 *
 * - In a new ring, the node that bootstrapped the ring pulls from all replicas. After a change of
 *   policy, each node that has seen the other policy does the same.
 * - After a recovery, or when a ring continues an earlier history, each leader pulls from all
 *   replicas, until a leader has committed `StateEpoch.mergedIn`. Each follower then pulls from the
 *   leader, because it may become the next leader.
 *
 * A replica that closes transfers its rows to another replica first. So if a replica disappears
 * before it has answered, all replicas are asked again.
 * @see docs/protocols/agreement.md#updates-of-maps
 * @module
 */
import { later, RESPONSE_MS } from "../../../core/kernel/index.ts";
import type { UpdatesEvent } from "./events.ts";
import { UNAWAITED } from "./map-state.ts";
import type { Inheritance, MapStep } from "./map-state.ts";

/**
 * The delay between the first two checks. Later delays are a quarter of the time that has elapsed.
 */
const CHECK_MS = 2;
/**
 * After this time, the ring continues without a replica that has not answered, and reports that
 * replica. The value is half the default timeout of an update.
 */
const TIMEOUT_MS = 5000;

/**
 * Starts pulling rows if this node has bootstrapped the ring or has seen another policy. Call this
 * before applying a complete replicated state.
 */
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
  const isArriving = transfer.isInFlight(now);
  if (open === undefined) inheritance.startedAt = now;
  const waitedMs = now - inheritance.startedAt;
  const isDone = names.length === 0 && !awaitsSnapshot(step, inheritance, store.changes);
  if (isDone || (waitedMs >= TIMEOUT_MS && !isArriving)) {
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

/**
 * Whether the merged rows still have to be saved in a snapshot. The replicated state will not
 * contain them, so only the snapshot preserves them across a crash.
 */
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
  const names = new Set(parts.maps.listedReplicas(map.name));
  // After a partition, the directory may not list the voters of the recovery yet.
  for (const { name, isVoter } of replicated?.epoch?.mergedIn === 0 ? replicated.members : [])
    if (isVoter && cluster.participates(name) && !role.lead?.closed.has(name)) names.add(name);
  return [...names].filter((name) => !cluster.is(name, "gone"));
}
