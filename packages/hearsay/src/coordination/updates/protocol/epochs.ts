/**
 * Ensures that `take` returns a value at most once: a value may be taken only in the epoch in which
 * it was written.
 *
 * No commit is lost within an epoch, so the epoch's leader knows whether the value was taken. A row
 * records its epoch in its writer name, `WRITER@EPOCH`, which all versions of hearsay store and
 * replicate unchanged.
 * @see docs/protocols/one-time-values.md
 * @module
 */
import type { StateEpoch } from "../../agreement/protocol/index.ts";
import type { Row } from "../../../gossip/crdt/index.ts";
import { hasCheckpoint } from "../../../gossip/maps/protocol/index.ts";
import type { MapStore } from "../../../gossip/maps/protocol/index.ts";
import type { UpdatesEvent } from "./events.ts";
import { mutate, UNAWAITED } from "./map-state.ts";
import type { MapStep } from "./map-state.ts";

export function mayTake(epoch: StateEpoch | undefined, { replica }: Row<unknown>): boolean {
  if (epoch === undefined) return false;
  if (epoch.adopts === "all") return true;
  return isMarked(replica) ? isOfEpoch(replica, epoch) : epoch.adopts === "unmarked";
}

/**
 * Reports the first refusal in each epoch. The report is needed because a caller cannot distinguish
 * a refused value from a taken value, and a new epoch does not always follow a reported loss.
 */
export function reportRefusedTake({ map, ring, effects }: MapStep): void {
  const id = ring.replicated?.epoch?.id;
  if (map.reportedEpoch === id) return;
  map.reportedEpoch = id;
  effects.notify<UpdatesEvent>({ type: "takeRefused", store: map.name });
}

/**
 * The epoch that a leader must commit before its first decision; `undefined` if the replicated
 * state's epoch stays as it is.
 */
export function epochToCommit(step: MapStep, store: MapStore): StateEpoch | undefined {
  const { replicated, term } = step.ring;
  const next = nextEpoch(step, store);
  return replicated?.epoch?.mergedIn === 0
    ? { ...(next ?? replicated.epoch), mergedIn: term }
    : next;
}

function nextEpoch({ map, ring }: MapStep, store: MapStore): StateEpoch | undefined {
  if (map.rule === "all" || ring.replicated === undefined) return undefined;
  const { epoch, position } = ring.replicated;
  // The current position's id may already be the id of the current epoch.
  const nextId = position.id + 1;
  // The votes that version 0.4 stored have no epoch. An upgrade loses no commit, so all values
  // are adopted.
  if (epoch === undefined) return { id: nextId, adopts: "all" };
  if (!hasCheckpoint(store, epoch.checkpoint ?? "")) return { id: nextId, adopts: "none" };
  if (epoch.adopts !== "undecided") return undefined;
  const mayHaveHadRing =
    store.isRestored ||
    store.map.context().some(([writer]) => isMarked(writer) && !isOfEpoch(writer, epoch));
  return { ...epoch, adopts: mayHaveHadRing ? "none" : "unmarked" };
}

/**
 * Adds the current epoch to this replica's writer name. Each replica must mark its own writes,
 * because `set` bypasses the leader.
 */
export function markOwnWrites(step: MapStep): void {
  const { map, ring, store } = step;
  const epoch = ring.replicated?.epoch;
  if (store === undefined || epoch === undefined || map.markedEpoch === epoch.id) return;
  map.markedEpoch = epoch.id;
  mutate(step, UNAWAITED, { type: "writeAs", writer: markedName(store.map.replica, epoch, store) });
}

/**
 * Returns the name of a writer in an epoch. `maxKeyBytes` also limits writer names, so a very low
 * limit shortens both random parts of the name.
 */
export function markedName(
  writer: string,
  epoch: StateEpoch | undefined,
  { map }: MapStore,
): string {
  if (epoch === undefined) return writer;
  const length = Math.floor((map.limits.maxKeyBytes - 1) / 2);
  return `${writer.slice(-length)}@${epoch.id.toString(36).slice(-length)}`;
}

function isMarked(writer: string): boolean {
  return writer.includes("@");
}

function isOfEpoch(writer: string, { id }: StateEpoch): boolean {
  return id.toString(36).endsWith(writer.slice(writer.indexOf("@") + 1));
}
