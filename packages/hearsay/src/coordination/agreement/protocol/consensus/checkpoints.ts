/**
 * Compaction of the records in a replicated state. The protocol that owns the records copies them
 * into its own store, and they are then removed from the state.
 *
 *     too many records ──▶ the leader announces the next checkpoint
 *       ──▶ all members have stored it ──▶ it becomes the base checkpoint
 *
 * A node has stored (`kept`) a checkpoint if its store contains all records that were committed
 * before the checkpoint. Only a node that has stored the base checkpoint is admitted to the view.
 * So each member has everything that was ever committed, in its store or in its replicated state,
 * as with snapshots in Raft.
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

/** The key of the record that contains the checkpoints. */
export const CHECKPOINTS_KEY = "";

/**
 * Below these limits, records stay in the replicated state and need no store. The limits keep a
 * snapshot of the state small.
 */
const FEW_RECORDS = 256;
const FEW_BYTES: number = 32 << 10;
const NONE: Checkpoints = { base: "", next: "" };

/**
 * A cache of decoded checkpoints. Every commit reads the checkpoints, but few commits change them.
 */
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

/** Whether a node's store has all records that were compacted out of the replicated state. */
export function hasKeptBase(replicated: ReplicatedState, { kept }: MemberSettings): boolean {
  const { base, next } = checkpointsOf(replicated);
  return base === "" || kept === base || kept === next;
}

/**
 * Whether records were compacted out of the replicated state, and this node has reported no
 * checkpoint.
 */
export function lacksStore(replicated: ReplicatedState, { kept }: MemberSettings): boolean {
  return kept === undefined && checkpointsOf(replicated).base !== "";
}

/**
 * Returns the records for the next publication: any changes that announce or complete a checkpoint,
 * followed by `writes`.
 */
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
    // A placeholder does not block a checkpoint, but a majority of the view must have stored the
    // records.
    const placeholders = view.length - replicas.length;
    if (replicas.length > placeholders && replicas.every(isKept)) {
      records.push(recordOf({ base: next, next: "" }));
      for (const key of checkpoint.covered) records.push({ key, value: undefined });
      checkpoint.covered = undefined;
      // Pause before the next checkpoint, so that a distant node that waits for admission can catch
      // up.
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
