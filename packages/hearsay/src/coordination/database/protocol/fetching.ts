/**
 * Fetches the rows that a poll has listed without their values and that this node lacks. The maps
 * are served round-robin, so a large import delays another map by at most two reads.
 * @module
 */
import { NEVER } from "../../../core/kernel/index.ts";
import type { ChangedKey, DatabaseRow, RowAnswer } from "../../../core/kernel/index.ts";
import { callDatabase } from "./calls.ts";
import { mergeAnswer, notePolled } from "./gossip.ts";
import { tracksKey } from "./partial.ts";
import { idOf } from "./state.ts";
import type { OpenCall, Step } from "./state.ts";
import { MAX_STATEMENT_ROWS } from "./wire.ts";

/**
 * The maximum size, in bytes, of one read of the rows that a poll has listed. Further rows are
 * fetched by the next read.
 */
const MAX_FETCH_BYTES = 1 << 20;

export function noteChangedKey({ state }: Step, head: ChangedKey): void {
  const map = state.maps.get(head.map);
  if (map === undefined || !tracksKey(map, head.key)) return;
  // During a reload, the cached stamp is not trusted, because the row may come from history that
  // the database has lost.
  if (map.load === undefined && map.table.stamp(head.key) >= head.stamp) return;
  const heads = state.missing.get(head.map) ?? new Map<string, ChangedKey>();
  state.missing.set(head.map, heads.set(head.key, head));
}

export function fetchMissing(step: Step): void {
  const { state } = step;
  if (state.missing.size === 0 || state.isFetching || state.retryAt !== NEVER) return;
  const heads = nextBatch(state.missing);
  const keys = heads.map(({ map, key }) => ({ map, key }));
  state.isFetching = true;
  callDatabase(step, { method: "read", keys }, { type: "fetch", heads });
}

/** `answer` is `undefined` if the call has failed. */
export function onFetched(
  step: Step,
  call: OpenCall,
  heads: readonly ChangedKey[],
  answer: RowAnswer<DatabaseRow> | undefined,
): void {
  const { state } = step;
  state.isFetching = false;
  if (answer !== undefined && call.generation === state.generation) {
    const found = new Map(answer.items.map((row) => [idOf(row), row]));
    // A row that the database no longer has was deleted or has expired, and was then cleaned up.
    const deletion = { writer: "", value: undefined, expiresAt: undefined };
    const rows = heads.map((head) => found.get(idOf(head)) ?? { ...head, ...deletion });
    mergeAnswer(step, call, rows, answer.nowMs);
    notePolled(step, heads);
    for (const head of heads) noteFetched(state.missing, head);
  }
  fetchMissing(step);
}

type Missing = Step["state"]["missing"];

/**
 * Selects the keys for the next read, and moves each map that it visits to the end of the queue.
 */
function nextBatch(missing: Missing): ChangedKey[] {
  const batch: ChangedKey[] = [];
  let bytes = 0;
  for (const [map, heads] of Array.from(missing)) {
    missing.delete(map);
    missing.set(map, heads);
    for (const head of heads.values()) {
      bytes += head.bytes;
      if (batch.push(head) === MAX_STATEMENT_ROWS || bytes >= MAX_FETCH_BYTES) return batch;
    }
  }
  return batch;
}

/**
 * Removes a fetched key from the queue. If a poll has listed the key again during the read, the key
 * moves to the end of the queue instead.
 */
function noteFetched(missing: Missing, { map, key, stamp }: ChangedKey): void {
  const heads = missing.get(map);
  const latest = heads?.get(key);
  if (heads === undefined || latest === undefined) return;
  heads.delete(key);
  if (latest.stamp !== stamp) heads.set(key, latest);
  if (heads.size === 0) missing.delete(map);
}
