/**
 * The session messages of durable maps, each encoded as `08 6d kind [fields]`. They are sent only
 * to members that have declared a durable map in the directory.
 *
 *     rows ────▶ the replicas       rows that the sender has committed
 *     polled ──▶ the followers      the keys and stamps that the poller has found
 *     claim ───▶ the replicas       the sender keeps losing the compare-and-swap of a key
 *
 * @module
 */
import { bool, bytes, channelMessage, float64, int, list } from "../../../core/codec/index.ts";
import { optional, record, text } from "../../../core/codec/index.ts";
import { registeredChannel, RESPONSE_MS } from "../../../core/kernel/index.ts";
import type { DatabaseRow, MessageType, RowKey } from "../../../core/kernel/index.ts";
import { MAX_STORE_NAME } from "../../../gossip/anti-entropy/index.ts";

/**
 * The maximum number of rows of one write, read or poll of a durable map. Further rows follow in
 * the next statement.
 */
export const MAX_STATEMENT_ROWS = 1000;

export type SentRow = Pick<DatabaseRow, "key" | "stamp" | "value" | "expiresAt">;
export type RowHead = RowKey & Pick<DatabaseRow, "stamp">;

export interface Rows {
  readonly type: "rows";
  readonly map: string;
  /** The time on the database's clock at which these rows were current. */
  readonly nowMs: number;
  readonly rows: readonly SentRow[];
}

export interface Polled {
  readonly type: "polled";
  /** Identifies the poller's process. */
  readonly run: string;
  /**
   * A sequence number, which increases by exactly one if this poll continues from the cursor of the
   * previous message.
   */
  readonly number: number;
  readonly cursor: string;
  readonly nowMs: number;
  /** The time of the poller's last complete poll, on the database's clock. */
  readonly syncedMs: number;
  readonly heads: readonly RowHead[];
  readonly isRestored: boolean;
}

export interface KeyTurnClaim extends RowKey {
  readonly type: "claim";
  readonly losses: number;
  readonly holdMs: number;
}

export type DurableMessage = Rows | Polled | KeyTurnClaim;

const CHANNEL = registeredChannel("messaging");
const map = text(MAX_STORE_NAME);
// Keys and values have the largest sizes that `maps.limits` allows.
const key = text(65_535);
const value = bytes(1 << 30);
const count = int(0);

export const DURABLE_MESSAGES: readonly MessageType<DurableMessage>[] = [
  channelMessage<Rows>(CHANNEL, 80, "rows", {
    map,
    nowMs: float64(),
    rows: list(
      record<SentRow>({ key, stamp: count, value, expiresAt: optional(float64()) }),
      MAX_STATEMENT_ROWS,
    ),
  }),
  channelMessage<Polled>(CHANNEL, 81, "polled", {
    run: text(32),
    number: count,
    cursor: text(1 << 20),
    nowMs: float64(),
    syncedMs: float64(),
    heads: list(record<RowHead>({ map, key, stamp: count }), MAX_STATEMENT_ROWS),
    isRestored: bool(),
  }),
  channelMessage<KeyTurnClaim>(CHANNEL, 82, "claim", {
    map,
    key,
    losses: count,
    holdMs: int(0, RESPONSE_MS),
  }),
];
