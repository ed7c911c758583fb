/**
 * Migrates a map to the database during a rolling deployment. While _plain_ replicas (those without
 * the `durable` option) or a snapshot from before the migration remain, each durable replica also
 * opens the plain store of the map, and keeps that store equal to its table.
 *
 *     plain replicas ◀── replication ──▶ plain store ── newer row: import ──▶ database ──▶ table
 *                                             ▲──────── newer row: export ─────────────────┘
 *
 * Updates wait until no member has the plain store open. At that point, no leader decides updates
 * outside the database, and every row of the plain replicas has been imported.
 * @see docs/protocols/durable-maps.md#migration
 * @module
 */
import { OUTAGE_MS } from "../../../core/kernel/index.ts";
import type { DatabaseRow, PeerId } from "../../../core/kernel/index.ts";
import { stampCount, stampMs, stampOf } from "../../../gossip/crdt/index.ts";
import type { Row } from "../../../gossip/crdt/index.ts";
import type { CommittedRow, MapStore } from "../../../gossip/maps/protocol/index.ts";
import { databaseMs } from "./calls.ts";
import { isMarkIdle, readMark, writeMark } from "./marks.ts";
import { followVotes, onVotesMark } from "./old-votes.ts";
import { mayOpen } from "./opening.ts";
import { resetTable } from "./partial.ts";
import { notify, workAt } from "./state.ts";
import type { DurableMap, Mark, Migration, Step } from "./state.ts";
import type { CachedRow } from "./table.ts";
import { MAX_STATEMENT_ROWS } from "./wire.ts";
import { enqueue, queueOf } from "./writes.ts";

/**
 * How long a plain replica still counts after it was declared dead. Unless there is evidence that
 * it has exited, the replica may only be partitioned, and may still decide updates.
 */
export const FAILED_REPLICA_MS: number = OUTAGE_MS / 2;
/**
 * The maximum number of concurrent imports of keys of one map. Further keys wait in the plain
 * store.
 */
const MAX_IMPORTS = 4 * MAX_STATEMENT_ROWS;
/**
 * The id for commands whose outcome no tenant waits for. It cannot collide with the host's ids,
 * which are positive.
 */
const UNAWAITED = -3;
const MICROSECONDS = 1000;

/** Whether `add`, `update` and `latest` must wait. */
export function isMigrating({ directory }: Step["parts"], map: DurableMap): boolean {
  if (map.membership !== "listed" || map.migration !== undefined || map.plain.size > 0) return true;
  return directory.membersWith("store", map.name).length > 0;
}

/** Returns a message that explains why updates are waiting, and what the user can do. */
export function describeWait({ parts: { directory, peers } }: Step, map: DurableMap): string {
  if (map.membership !== "listed") {
    return "this node has not joined its cluster yet, or cannot read its snapshot store, which may have earlier updates of the map";
  }
  if (map.plain.size > 0) {
    const names = [...map.plain.values()].join(", ");
    return `updates wait until no replica without the option durable remains (${names}). Open the map with durable: true there, or stop them`;
  }
  if (map.votes !== undefined) {
    return "the map's latest updates may exist only in the memory or the vote files of its earlier policy's voters, and a quorum of those has not confirmed them. Start the voters that have disks, or remove lost voters with forceLeave";
  }
  const others = directory.membersWith("store", map.name).map((peer) => peers.nameOf(peer));
  const names = others.length > 0 ? others.join(", ") : "this node";
  return `the import of the map's earlier contents has not finished on ${names}`;
}

/**
 * Advances the migration of a map as far as currently possible, releases its blocked updates when
 * it may, and reports when the map is ready.
 */
export function migrate(step: Step, map: DurableMap): void {
  const { parts } = step;
  const { name } = map;
  if (map.membership === "contacted" && map.isMarkedMigrated === true) map.membership = "joined";
  const dependsOnMarks = map.disks !== "none" && !map.needsImport;
  if (dependsOnMarks && map.disks === "unknown" && isMarkIdle(step, map, "~searched"))
    readMark(step, map, "~searched");
  const lacksMark =
    dependsOnMarks && (map.disks === "unknown" || map.isMarkedMigrated === undefined);
  if (map.membership === "joined" && !lacksMark && parts.directory.isSettled("durable", name)) {
    if (!mayOpen(step, map)) return recordProgress(step, map);
    map.membership = "listed";
    // Opening the plain store starts a search, which makes the other members serve their snapshots.
    // A rollback writes new snapshots, so both marks must be set to skip the search.
    map.needsImport ||=
      dependsOnMarks && !(map.disks === "searched" && map.isMarkedMigrated === true);
    map.needsImport ||= parts.directory.membersWith("store", name).length > 0;
  }
  if (map.membership !== "listed") return recordProgress(step, map);
  const before = map.plain;
  map.plain = plainReplicas(step, map);
  if (map.votes !== undefined && map.plain.size < before.size) map.votes.isDue = true;
  // Keep a link open to each plain replica, because a link shows immediately when the replica is
  // killed.
  for (const peer of map.plain.keys()) if (!before.has(peer)) step.effects.expect(peer, true);
  for (const peer of before.keys()) {
    if (!map.plain.has(peer) && parts.peers.has(peer)) step.effects.expect(peer, false);
  }
  if (map.migration?.phase === "seeding") seed(step, map, map.migration);
  if (map.migration === undefined && (map.plain.size > 0 || map.needsImport)) begin(step, map);
  if (map.migration !== undefined) map.migration.isInconclusive ||= map.plain.size > 0;
  if (map.migration !== undefined && map.load === undefined) advance(step, map, map.migration);
  if (map.importers !== undefined) followImporters(step, map, map.importers);
  recordProgress(step, map);
  if (map.blocked.size > 0 && !isMigrating(parts, map)) {
    for (const pending of map.blocked) enqueue(step, map, pending);
    map.blocked.clear();
  }
  if (map.isReady || map.load !== undefined || map.migration?.first !== undefined) return;
  if (map.votes !== undefined && map.plain.size === 0 && step.now < map.votes.readyAt) return;
  map.isReady = true;
  notify(step, { type: "durableReady", map: name });
}

/**
 * Reports the failure of the last plain replica. A plain replica acknowledges updates before it
 * replicates them, so the latest updates can be lost with it.
 */
export function onPeerFailed(step: Step, map: DurableMap, peer: PeerId): void {
  const name = map.plain.get(peer);
  // If the map has an old ring, nothing is lost, because the ring's voters have the updates.
  if (name === undefined || map.votes !== undefined) return;
  const live = step.parts.directory.membersWith("store", map.name);
  if (!live.some((other) => other !== peer && map.plain.has(other))) {
    notify(step, { type: "plainLost", map: map.name, name });
  }
}

/**
 * Keeps the mark `~migrated` up to date. If that mark is set, a new instance need not wait for
 * listed instances that do not respond.
 */
function recordProgress(step: Step, map: DurableMap): void {
  if (map.membership === "unknown" || !isMarkIdle(step, map, "~migrated")) return;
  if (map.isMarkedMigrated === undefined) return readMark(step, map, "~migrated");
  if (map.membership !== "listed") return;
  const isMigrated = !isMigrating(step.parts, map);
  if (isMigrated !== map.isMarkedMigrated) writeMark(step, map, "~migrated", isMigrated);
}

/**
 * Sets the mark `~searched` once the other members have finished their imports too. This cannot be
 * left to the last member to finish, because members that finish at the same time each see another
 * member still importing.
 */
function followImporters(step: Step, map: DurableMap, importers: readonly PeerId[]): void {
  const { directory } = step.parts;
  const durable = new Set(directory.membersWith("durable", map.name));
  const remaining = directory.membersWith("store", map.name);
  // A member that has stopped or has closed the map may not have finished its import.
  if (importers.some((peer) => !durable.has(peer))) map.importers = undefined;
  else if (remaining.length > 0 || !isMarkIdle(step, map, "~searched"))
    map.importers = [...remaining];
  else {
    map.importers = undefined;
    writeMark(step, map, "~searched", true);
  }
}

/**
 * Handles the result of a call for a mark. `rows` contains the mark's row if it exists, and is
 * `undefined` if the call has failed.
 */
export function onMark(
  step: Step,
  map: DurableMap,
  { mark }: { readonly mark: Mark },
  rows: readonly DatabaseRow[] | undefined,
): void {
  map.markCalls.delete(mark);
  const stamp = rows && (rows[0]?.value === undefined ? 0 : rows[0].stamp);
  if (mark === "~migrated") map.isMarkedMigrated = stamp === undefined ? undefined : stamp > 0;
  else if (stamp === undefined) return;
  else if (mark === "~searched") map.disks = stamp > 0 ? "searched" : "unsearched";
  else if (mark === "~votes") onVotesMark(step, map, stamp / MICROSECONDS);
  else beginComparing(step, map, stamp);
}

function beginComparing(step: Step, map: DurableMap, stamp: number): void {
  const { migration, table } = map;
  const store = step.parts.plain?.store(map.name) as MapStore | undefined;
  if (migration?.phase !== "found" || store === undefined) return;
  migration.phase = "comparing";
  migration.importedStamp = stamp;
  for (const { key } of store.map.save().rows) {
    migration.changed.add(key);
    migration.first?.add(key);
  }
  for (const key of table.keys()) migration.changed.add(key);
}

function plainReplicas({ parts, state }: Step, map: DurableMap): Map<PeerId, string> {
  const plain = new Map([...map.plain].filter(([peer]) => state.failed.has(peer)));
  const stores = parts.directory.membersWith("store", map.name);
  if (stores.length === 0) return plain;
  const durable = new Set(parts.directory.membersWith("durable", map.name));
  for (const peer of stores) if (!durable.has(peer)) plain.set(peer, parts.peers.nameOf(peer));
  return plain;
}

function begin(step: Step, map: DurableMap): void {
  map.needsImport = false;
  map.importers = undefined;
  if (map.isPartial) resetTable(step, map, "all");
  map.migration = {
    phase: map.isReady ? "seeding" : "searching",
    seeds: map.isReady && !map.isPartial ? [...map.table.keys()] : undefined,
    importedStamp: 0,
    hasVoted: map.votes !== undefined,
    isInconclusive: false,
    changed: new Set(),
    delayed: new Set(),
    first: new Set(),
    importing: new Set(),
  };
  notify(step, { type: "plainWanted", map: map.name, isOpen: true });
  workAt(step, step.now);
}

/**
 * Copies the table into the plain store. A plain replica that starts in a durable cluster, as in a
 * rollback, searches for a complete copy, so the plain store must be filled before it responds.
 * Unless the map is partial, this works without the database, whose failure may be the reason for
 * the rollback.
 */
function seed(step: Step, map: DurableMap, migration: Migration): void {
  const store = step.parts.plain?.store(map.name) as MapStore | undefined;
  if (map.load === undefined) migration.seeds ??= [...map.table.keys()];
  if (store === undefined || migration.seeds === undefined) return;
  const rows = migration.seeds.splice(-MAX_STATEMENT_ROWS).flatMap((key) => {
    const isMissing = store.map.rowsAt(key).length === 0;
    return isMissing ? exportOf(key, map.table.row(key), 1) : [];
  });
  exportRows(step, map, rows);
  if (migration.seeds.length > 0) return workAt(step, step.now + 1);
  migration.phase = "searching";
  notify(step, { type: "plainSeeded", map: map.name });
}

function advance(step: Step, map: DurableMap, migration: Migration): void {
  const { name, votes } = map;
  if (migration.phase === "found" && isMarkIdle(step, map, "~imported"))
    readMark(step, map, "~imported");
  if (migration.phase !== "comparing") return;
  compareChanged(step, map, migration);
  const isImported = map.plain.size + migration.changed.size + migration.importing.size === 0;
  if (votes !== undefined) followVotes(step, map, votes, isImported);
  else if (map.plain.size > 0 && !migration.hasVoted)
    notify(step, { type: "ringSought", map: name });
  const isFinished = isImported && votes === undefined;
  if (isFinished || migration.first?.size === 0) {
    migration.first = undefined;
    writeMark(step, map, "~imported", true);
  }
  if (!isFinished) return;
  if (map.disks !== "none") {
    // Other members may stop before their snapshots are imported. The mark then stays unset, so
    // that the next instance searches again.
    const others = step.parts.directory.membersWith("store", name);
    writeMark(step, map, "~searched", others.length === 0 && !migration.isInconclusive);
    if (others.length > 0 && !migration.isInconclusive) map.importers = [...others];
  }
  map.migration = undefined;
  if (map.isPartial) resetTable(step, map, "recent");
  notify(step, { type: "plainWanted", map: name, isOpen: false });
}

function compareChanged(step: Step, map: DurableMap, migration: Migration): void {
  const { parts, now } = step;
  const store = parts.plain?.store(map.name) as MapStore | undefined;
  if (store === undefined) return;
  const rows: CommittedRow[] = [];
  let left = MAX_STATEMENT_ROWS;
  for (const key of migration.changed) {
    if (migration.importing.size >= MAX_IMPORTS) break;
    if (left-- === 0) {
      workAt(step, now + 1);
      break;
    }
    migration.changed.delete(key);
    const plain = store.map.rowsAt(key)[0] as Row<Uint8Array> | undefined;
    const exported = compare(step, map, migration, key, plain);
    if (exported !== undefined) rows.push(exported);
    if (!migration.importing.has(key)) migration.first?.delete(key);
  }
  exportRows(step, map, rows);
}

function exportRows({ parts, now, effects }: Step, map: DurableMap, rows: CommittedRow[]): void {
  if (rows.length === 0 || parts.plain === undefined) return;
  const [mutation, wallMs] = [{ type: "committed", rows }, parts.plain.wallMs(now)];
  const command = { type: "mutate", id: UNAWAITED, store: map.name, mutation, wallMs };
  effects.command(parts.plain.name, command);
}

/**
 * Imports the plain row of a key if it is newer than the durable row. If the plain row is older,
 * returns the row to export instead.
 */
function compare(
  step: Step,
  map: DurableMap,
  migration: Migration,
  key: string,
  plain: Row<Uint8Array> | undefined,
): CommittedRow | undefined {
  const row = map.table.row(key);
  const nowMs = databaseMs(step);
  const known = row?.stamp ?? 0;
  let stamp = plain === undefined ? 0 : stampOfOrder(plain.order);
  const after = (plain?.order ?? 0) + 1;
  if (stamp <= known) {
    const expiresAt = row?.expiresAt ?? plain?.expires;
    const isExpiring = expiresAt !== undefined && !(row?.value && plain?.value);
    if (areEqual(row?.value, plain?.value) && (stamp === known || !plain?.value)) return undefined;
    // The database's clock and the node's clock expire the same write at different moments.
    if (stamp === known && isExpiring) return undefined;
    // Plain stamps have a finer resolution than microseconds, so a later write can be converted to
    // the same database stamp as an earlier write.
    if (stamp === known && stampCount(after - 1) >= MICROSECONDS) stamp++;
    else return exportOf(key, row, after);
  }
  if (row === undefined && stamp < (nowMs - step.parts.keepMs) * MICROSECONDS) {
    if (plain?.value === undefined) return undefined;
    // An earlier import already covered this row, so the key must have been deleted since, and its
    // tombstone has been cleaned up.
    if (stamp < migration.importedStamp) return exportOf(key, undefined, after);
  }
  const leftMs = plain?.expires === undefined ? undefined : Math.ceil(plain.expires - nowMs);
  const value = leftMs !== undefined && leftMs <= 0 ? undefined : plain?.value;
  const ttlMs = value === undefined ? undefined : leftMs;
  const writer = `${step.state.run}~${(++step.state.count).toString(36)}`;
  queueOf(step, map, key).imported = { map: map.name, key, writer, value, ttlMs, stamp };
  migration.importing.add(key);
  return undefined;
}

/** Converts a durable row to a plain row whose stamp is at least `after`. */
function exportOf(key: string, row: CachedRow | undefined, after: number): CommittedRow {
  const { stamp = 0, value, expiresAt } = row ?? {};
  const order = Math.max(after, stampOf(Math.floor(stamp / MICROSECONDS), stamp % MICROSECONDS));
  return { key, order, value, expires: value && expiresAt && Math.ceil(expiresAt) };
}

/** Converts the stamp of a plain row to a database stamp. */
function stampOfOrder(order: number): number {
  return stampMs(order) * MICROSECONDS + Math.min(stampCount(order), MICROSECONDS - 1);
}

function areEqual(a: Uint8Array | undefined, b: Uint8Array | undefined): boolean {
  if (a === undefined || b === undefined) return a === b;
  return a.length === b.length && a.every((byte, i) => byte === b[i]);
}
