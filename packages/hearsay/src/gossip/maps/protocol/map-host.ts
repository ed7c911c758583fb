/**
 * The interface that maps require of their node. `NodeMapHost` implements it.
 *
 *     HostedMaps ── command ──▶ AntiEntropy ──▶ MapStore
 *         │  └───── after, wallMs ──▶ clocks
 *         └──────── read, write ────▶ snapshots
 *
 * The interface uses callbacks instead of promises, because simulation scenarios run synchronously.
 * @module
 */
import type { AntiEntropyCommand } from "../../anti-entropy/index.ts";
import type { Instant } from "../../../core/kernel/index.ts";
import type { MapMutation, SavedContents } from "./map-events.ts";
import type { MapStore } from "./map-store.ts";
import type { ReplicaAction, ReplicaFacts, ReplicaInput, ReplicaState } from "./replica.ts";

export interface MapHost {
  /** The current time on a monotonic clock. */
  now(): Instant;
  /** The wall-clock time in milliseconds since 1970. It can jump when the clock is set. */
  wallMs(): number;
  /** How far the cluster time is ahead of `wallMs`. @default 0 @internal */
  readonly correctionMs?: number;
  /** Calls back once, after `ms`. The returned function cancels the timer. */
  after(ms: number, callback: () => void): () => void;
  /**
   * Calls back after pending I/O has been processed.
   * @default the node never counts as overloaded
   */
  nextTurn?(callback: () => void): void;
  /**
   * Sends a command to the node's anti-entropy. `done` receives the error if the command is
   * refused.
   */
  command(command: MapCommand, done?: (error?: Error) => void): void;
  /** Returns the store with this name, or `undefined` while the node is not running. */
  store(name: string): MapStore | undefined;
  /** Whether there is no other node to wait for. */
  readonly isAlone: boolean;
  /** The number of other members that have maps. @default unknown */
  readonly others?: number | undefined;
  /** Whether the first attempt to join is in progress. @default false */
  readonly isJoining?: boolean;
  /** The storage for snapshots. @default maps do not outlive the process */
  readonly snapshots?: MapSnapshots | undefined;
  /**
   * Runs a new replica's state machine inside the node's state machine.
   * @default the replica's state machine runs separately, and is not recorded
   * @internal
   */
  record?(
    store: string,
    state: ReplicaState,
    act: (action: ReplicaAction) => void,
  ): RecordedReplica | undefined;
}

export interface RecordedReplica {
  readonly state: ReplicaState;
  /** Returns false if the node has stopped. */
  send(input: ReplicaInput, facts: ReplicaFacts): boolean;
}

/** An anti-entropy command without its id. The host adds an id to commands that have an outcome. */
export type MapCommand = Unnumbered<AntiEntropyCommand>;
type Unnumbered<C> = C extends { readonly id: number } ? Omit<C, "id"> : C;

export type NumberedCommand = Extract<AntiEntropyCommand, { readonly id: number }>;

/** Adds the id by which the host matches a command to its outcome. */
export function numbered(command: Unnumbered<NumberedCommand>, id: number): NumberedCommand {
  if (command.type === "mutate") {
    const { type, store, mutation, wallMs } = command;
    return { type, id, store, mutation, wallMs };
  }
  const { type, ...rest } = command;
  return { type, id, ...rest } as NumberedCommand;
}

/**
 * The result of reading a map's snapshot: its rows, `none` if there is no snapshot, or `unreadable`
 * if the snapshot exists and may become readable later.
 */
export type SnapshotRead = SavedContents | "none" | "unreadable";

/** The snapshots of a node's maps. */
export interface MapSnapshots {
  /**
   * Whether no other node uses these snapshots. If so, this node offers their contents to other
   * nodes.
   * @default false
   */
  readonly isExclusive?: boolean;
  /** Calls back with the contents of the map's snapshot. */
  read(store: MapStore, done: (read: SnapshotRead) => void): void;
  /**
   * Writes a snapshot, and calls back with whether that succeeded.
   * @default the host writes snapshots on its own schedule
   */
  write?(store: MapStore, done: (isWritten: boolean) => void): void;
  /** Deletes the snapshot of a map that is closed. @default the snapshot is kept */
  delete?(store: MapStore, done: () => void): void;
}

/** Creates the command that applies a mutation to a map. */
export function mutationOf(host: MapHost, store: string, mutation: MapMutation): MapCommand {
  return { type: "mutate", store, mutation, wallMs: host.wallMs() };
}
