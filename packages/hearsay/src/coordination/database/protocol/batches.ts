/**
 * Sends committed rows to the other replicas. Back-to-back writes share a message, because a packet
 * to each replica costs more than a commit.
 *
 *     commit ──▶ batch of its map ──▶ all replicas   immediately after an idle period;
 *                       │                            during a burst, within `LONGEST_DELAY_MS`
 *                       └───────────▶ one replica    before any other message to that replica,
 *                                                    such as a request that reads the key
 *
 * @module
 */
import { CONTROL_FLOW, later, MAIN_FLOW, NEVER } from "../../../core/kernel/index.ts";
import type { DatabaseRow, PeerId } from "../../../core/kernel/index.ts";
import { hasOtherRows } from "./cluster-names.ts";
import type { Step } from "./state.ts";
import { MAX_STATEMENT_ROWS } from "./wire.ts";
import type { DurableMessage } from "./wire.ts";

/** Commits that are less than this time apart form a burst. */
const PAUSE_MS = 5;
const LONGEST_DELAY_MS = 20;
/** Limits how long a batch can delay the message that it precedes. */
const BATCH_BYTES = 16 << 10;

/** The delay grows with the length of a burst, so a few writes in a row wait only `PAUSE_MS`. */
export function spreadRows(step: Step, committed: readonly DatabaseRow[], nowMs: number): void {
  const { state, now } = step;
  const { burst } = state;
  for (const row of committed) addToBatch(step, row, nowMs);
  if (now - burst.lastAt >= PAUSE_MS) burst.firstAt = now;
  burst.lastAt = now;
  if (burst.firstAt === now) sendBatches(step);
  else if (state.batchesAt === NEVER && state.batches.size > 0) {
    state.batchesAt = later(
      now,
      Math.min(Math.max(now - burst.firstAt, PAUSE_MS), LONGEST_DELAY_MS),
    );
  }
}

function addToBatch(step: Step, row: DatabaseRow, nowMs: number): void {
  const { batches } = step.state;
  let batch = batches.get(row.map);
  if (batch === undefined) {
    if (step.parts.directory.membersWith("durable", row.map).length === 0) return;
    batch = { rows: [], bytes: 0, nowMs, sent: undefined };
    batches.set(row.map, batch);
  }
  batch.rows.push(row);
  batch.bytes += row.key.length + (row.value?.length ?? 0);
  batch.nowMs = Math.min(batch.nowMs, nowMs);
  if (batch.rows.length === MAX_STATEMENT_ROWS || batch.bytes >= BATCH_BYTES) sendBatches(step);
}

export function sendBatches(step: Step): void {
  const { state, parts } = step;
  if (state.batches.size === 0) return;
  for (const [map, { rows, nowMs, sent }] of state.batches) {
    const message = { type: "rows", map, nowMs, rows } as const;
    for (const peer of parts.directory.membersWith("durable", map)) {
      const count = sent?.get(peer) ?? 0;
      if (count === 0) post(step, peer, message, MAIN_FLOW);
      else if (count < rows.length)
        post(step, peer, { ...message, rows: rows.slice(count) }, MAIN_FLOW);
    }
  }
  state.batches.clear();
  state.batchesAt = NEVER;
}

/**
 * Sends the pending rows to a peer to which another protocol has just posted a message. The rows
 * use the control flow, so that they overtake that message.
 */
export function sendBatchesTo(step: Step, peer: PeerId): void {
  for (const [map, batch] of step.state.batches) {
    const { rows, nowMs } = batch;
    const count = batch.sent?.get(peer) ?? 0;
    if (count === rows.length) continue;
    if (!step.parts.directory.membersWith("durable", map).includes(peer)) continue;
    (batch.sent ??= new Map()).set(peer, rows.length);
    post(step, peer, { type: "rows", map, nowMs, rows: rows.slice(count) }, CONTROL_FLOW);
  }
}

/**
 * Posts a message to the members that have declared this name, after first sending the rows that
 * this node has committed.
 */
export function postToAll(step: Step, name: string, message: DurableMessage): void {
  sendBatches(step);
  // Claims use the control flow, because messages in the main flow may be delayed by other
  // messages.
  const flow = message.type === "claim" ? CONTROL_FLOW : MAIN_FLOW;
  for (const peer of step.parts.directory.membersWith("durable", name))
    post(step, peer, message, flow);
}

function post(step: Step, peer: PeerId, message: DurableMessage, flow: number): void {
  const { state, effects } = step;
  // A member with another cluster name or schema has other rows in the database.
  if (hasOtherRows(step, peer)) return;
  if (state.full.has(peer)) effects.drop("peerFull");
  else effects.post(peer, message, flow);
}
