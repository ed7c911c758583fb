/**
 * Compaction of a replicated state's records: their protocol copies them into its own store, and they then
 * leave the state.
 *
 *     many records ──▶ the leader names the next checkpoint ──▶ all members have kept it ──▶ it is the base
 *
 * A node has kept a checkpoint if its store has all records that were committed before. Only such a
 * node is admitted to the view. So each member has all that was ever committed, in its store or in
 * its state, as with the snapshots of Raft.
 * @module
 */
import { decodeUtf8, encodeUtf8 } from "../../../../core/codec/index.ts";
import { later } from "../../../../core/kernel/index.ts";
import { isPlaceholder } from "../replicated-state.ts";
import type {
  Checkpoints,
  ReplicatedState,
  ReplicatedRecord,
  ViewMember,
} from "../replicated-state.ts";
import { exceeds } from "../limits.ts";
import type { RingStep } from "../ring-state.ts";
import type { LeaderState, Owning, CheckpointState } from "../leader-state.ts";
import type { MemberSettings } from "../wire.ts";

/** The key of the record that has the checkpoints. */
export const CHECKPOINTS_KEY = "";

/** Below these limits, records stay in the replicated state and need no store. A snapshot stays small. */
const FEW_RECORDS = 256;
const FEW_BYTES: number = 32 << 10;
const NONE: Checkpoints = { base: "", next: "" };

/** Every commit reads the checkpoints, and few commits change them. */
const decoded = /* @__PURE__ */ new WeakMap<Uint8Array, Checkpoints>();

export function checkpointsOf({ records }: ReplicatedState): Checkpoints {
  const value = records.get(CHECKPOINTS_KEY);
  if (value === undefined) return NONE;
  let checkpoints = decoded.get(value);
  if (checkpoints === undefined) {
    const [base = "", next = ""] = decodeUtf8(value).split(" ");
    decoded.set(value, (checkpoints = { base, next }));
  }
  return checkpoints;
}

/** Whether a node's store has all records that have left the replicated state. */
export function hasKeptBase(replicated: ReplicatedState, { kept }: MemberSettings): boolean {
  const { base, next } = checkpointsOf(replicated);
  return base === "" || kept === base || kept === next;
}

/** Whether records have left the replicated state, and this node has reported no checkpoint. */
export function lacksStore(replicated: ReplicatedState, { kept }: MemberSettings): boolean {
  return kept === undefined && checkpointsOf(replicated).base !== "";
}

/** The records of the next publication: these writes, after a step towards the next checkpoint. */
export function nextRecords(
  { now, timing }: RingStep,
  lead: LeaderState,
  replicated: ReplicatedState,
  view: readonly ViewMember[],
  writes: readonly ReplicatedRecord[],
): readonly ReplicatedRecord[] {
  const { checkpoint } = lead as Owning<CheckpointState>;
  const { base, next } = checkpointsOf(replicated);
  const records: ReplicatedRecord[] = [];
  if (checkpoint.covered !== undefined) {
    const isKept = ({ name, run }: ViewMember): boolean => {
      const follower = lead.followers.get(name);
      return follower?.run === run && follower.settings.kept === next;
    };
    const replicas = view.filter((member) => !isPlaceholder(member));
    // A placeholder blocks no checkpoint, but the records must remain with a majority.
    const placeholders = view.length - replicas.length;
    if (replicas.length > placeholders && replicas.every(isKept)) {
      records.push(recordOf({ base: next, next: "" }));
      for (const key of checkpoint.covered) records.push({ key, value: undefined });
      checkpoint.covered = undefined;
      // A pause, so that a distant node that waits for admission can catch up.
      checkpoint.dueAt = later(now, timing.heartbeatMs);
    }
  } else if (now >= checkpoint.dueAt && exceeds(replicated, FEW_RECORDS, FEW_BYTES)) {
    checkpoint.series ||= replicated.position.id.toString(36);
    records.push(recordOf({ base, next: `${checkpoint.series}.${++checkpoint.number}` }));
    checkpoint.covered = new Set(replicated.records.keys());
    checkpoint.covered.delete(CHECKPOINTS_KEY);
  }
  for (const { key } of writes) checkpoint.covered?.delete(key);
  return records.concat(writes);
}

function recordOf({ base, next }: Checkpoints): ReplicatedRecord {
  return { key: CHECKPOINTS_KEY, value: encodeUtf8(`${base} ${next}`) };
}
