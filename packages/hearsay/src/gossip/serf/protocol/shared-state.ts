/**
 * Serf's part of a state exchange: clocks, the latest intent of each member, and recent events.
 *
 *     02 · { LTime, StatusLTimes, LeftMembers, EventLTime, Events, QueryLTime }
 *
 * @see docs/wire/serf.md
 * @module
 */
import {
  bytes,
  list,
  mapOf,
  named,
  optional,
  Reader,
  struct,
  text,
} from "../../../core/codec/index.ts";
import type { Field } from "../../../core/codec/index.ts";
import { DecodeError, MAX_NAME_BYTES } from "../../../core/kernel/index.ts";
import { encodeTyped, lamportTime, MAX_SERF_PAYLOAD_BYTES, SERF_TYPE } from "./wire.ts";

/**
 * The number of Lamport times whose events are included in a state exchange: Serf's `EventBuffer`.
 */
export const SHARED_EVENT_TIMES = 512;

/**
 * The number of members in a received state, and of events with the same Lamport time. The limit is
 * memberlist's `maxPushStateNodes`.
 */
export const MAX_STATE_ITEMS = 1_048_576;

/** A user event as it is sent in a state exchange. */
export interface SharedEvent {
  readonly name: string;
  readonly payload: Uint8Array | undefined;
}

/** The events that have the same Lamport time. */
export interface EventSlot {
  readonly ltime: number;
  readonly events: readonly SharedEvent[];
}

export interface SharedState {
  readonly ltime: number;
  readonly statusTimes: ReadonlyMap<string, number>;
  readonly left: readonly string[];
  readonly eventTime: number;
  /** The recent events. Serf sends all 512 entries of its ring buffer, and most of them are nil. */
  readonly events: readonly (EventSlot | undefined)[];
  readonly queryTime: number;
}

const SHARED_EVENT = struct<SharedEvent>({
  name: named("Name", text(MAX_SERF_PAYLOAD_BYTES)),
  payload: named("Payload", bytes(MAX_SERF_PAYLOAD_BYTES)),
});

const EVENT_SLOT = struct<EventSlot>({
  ltime: named("LTime", lamportTime()),
  events: named("Events", list(SHARED_EVENT, MAX_STATE_ITEMS)),
});

const SHARED_STATE: Field<SharedState> = struct<SharedState>({
  ltime: named("LTime", lamportTime()),
  statusTimes: named("StatusLTimes", mapOf(lamportTime(), MAX_STATE_ITEMS, MAX_NAME_BYTES)),
  left: named("LeftMembers", list(text(MAX_NAME_BYTES), MAX_STATE_ITEMS)),
  eventTime: named("EventLTime", lamportTime()),
  events: named("Events", list(optional(EVENT_SLOT), MAX_STATE_ITEMS)),
  queryTime: named("QueryLTime", lamportTime()),
});

export function encodeState(state: SharedState): Uint8Array {
  return encodeTyped(SERF_TYPE.pushPull, SHARED_STATE, state);
}

/** @throws DecodeError if the bytes are not a Serf state */
export function decodeState(source: Uint8Array): SharedState {
  const reader = new Reader(source);
  if (reader.uint8() !== SERF_TYPE.pushPull) {
    throw new DecodeError("unclaimed", "the state of another application");
  }
  return SHARED_STATE.read(reader);
}
