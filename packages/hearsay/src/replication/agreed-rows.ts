/**
 * Rows that the members of a map have agreed on, as the store takes them.
 *
 * A checkpoint is a write without a row. It spreads only with what a node has seen, which counts when the receiver has all rows
 * of the sender (see `Forgetting`), and is saved only with the rows. So a store that has seen it has all rows from before it.
 * @module
 */
import { writeField } from "../anti-entropy/index.ts";
import type { StoreTurn } from "../anti-entropy/index.ts";
import { Reader } from "../codec/index.ts";
import type { Dot, Row } from "../crdt/index.ts";
import { DecodeError } from "../kernel/index.ts";
import type { Forgetting } from "./forgetting.ts";
import type { SharedCrdt } from "./kinds/map-kind.ts";
import type { AgreedMutation } from "./map-events.ts";
import type { MapRoom } from "./map-room.ts";
import type { MapCodec } from "./wire.ts";

/** A map's store, as agreed rows see it. */
export interface AgreedStore {
  readonly map: SharedCrdt;
  readonly codec: MapCodec<unknown>;
  readonly forgetting: Forgetting;
  readonly room: MapRoom;
  changes: number;
  takeRows(rows: readonly Row<unknown>[], turn: StoreTurn): unknown;
}

/** @internal The rows of one key, as a record. */
export function writeAgreedRows({ codec }: AgreedStore, rows: readonly Row<unknown>[]): Uint8Array {
  return writeField(codec.rows, rows);
}

/** @internal */
export function hasCheckpoint({ map }: AgreedStore, checkpoint: string): boolean {
  const { replica, number } = dotOf(checkpoint);
  return checkpoint === "" || map.hasSeen(replica, number);
}

/** @throws HearsayError `ERR_QUEUE_FULL` */
export function takeAgreed(store: AgreedStore, asked: AgreedMutation, turn: StoreTurn): void {
  if (asked.type === "askSeen") return store.forgetting.askAgain();
  if (asked.type === "checkpoint") {
    const { replica, number } = dotOf(asked.checkpoint);
    store.map.noteSeen([[replica, [1, number]]]);
    store.changes++;
    return;
  }
  const rows = asked.records.flatMap((bytes) => {
    try {
      return store.codec.rows.read(new Reader(bytes));
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      turn.drop(error.reason);
      return [];
    }
  });
  // A row that was left out would be missing behind the next checkpoint. The records wait until there is room.
  store.room.checkAll(rows, store.map);
  store.takeRows(rows, turn);
}

function dotOf(checkpoint: string): Dot {
  const [series = "", text] = checkpoint.split(".");
  const number = Number(text);
  return { replica: `~${series}`, number: Number.isSafeInteger(number) && number > 0 ? number : 1 };
}
