/**
 * The interface that maps require of their node. `NodeMapHost` implements it.
 *
 *     HostedMaps ── command ──▶ AntiEntropy ──▶ MapStore
 *         │  └───── after, wallMs ──▶ clocks
 *         └──────── read, write ────▶ snapshots
 *
 * It uses callbacks instead of promises, because scenarios run synchronously.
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
  /** Ms since 1970, by the wall clock, which may be set. */
  wallMs(): number;
  /** Calls back once, after `ms`; the returned function cancels that. */
  after(ms: number, callback: () => void): () => void;
  /**
   * Calls back after pending I/O has been processed.
   * @default the node never counts as overloaded
   */
  nextTurn?(callback: () => void): void;
  /** Hands a command to the node's anti-entropy. `done` gets the error of a command that is refused. */
  command(command: MapCommand, done?: (error?: Error) => void): void;
  /** The store of this name; none while the node does not run. */
  store(name: string): MapStore | undefined;
  /** Whether there is no other node to wait for. */
  readonly isAlone: boolean;
  /** How many other members have maps. @default unknown */
  readonly others?: number | undefined;
  /** Whether the first attempt to join is in progress. @default false */
  readonly isJoining?: boolean;
  /** @default maps do not outlive the process */
  readonly snapshots?: MapSnapshots | undefined;
  /** Runs a new replica's state machine inside the node's machine. @default it runs outside, unrecorded @internal */
  record?(
    store: string,
    state: ReplicaState,
    act: (action: ReplicaAction) => void,
  ): RecordedReplica | undefined;
}

/** @internal */
export interface RecordedReplica {
  readonly state: ReplicaState;
  /** Returns false if the node has stopped. */
  send(input: ReplicaInput, facts: ReplicaFacts): boolean;
}

/** A command of anti-entropy. The host numbers those that have an outcome. */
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

/** The rows of a map's snapshot; `none`; or `unreadable`, when it is there and may be read later. */
export type SnapshotRead = SavedContents | "none" | "unreadable";

/** The snapshots of a node's maps. */
export interface MapSnapshots {
  /** Whether no other node uses these snapshots, so that this node offers them to the others. @default false */
  readonly isExclusive?: boolean;
  /** Calls back with the contents of the map's snapshot. */
  read(store: MapStore, done: (read: SnapshotRead) => void): void;
  /** Calls back with whether the snapshot was written. @default the host writes snapshots by itself */
  write?(store: MapStore, done: (isWritten: boolean) => void): void;
  /** Deletes the snapshot of a map that is closed. @default it stays */
  delete?(store: MapStore, done: () => void): void;
}

/** The command that changes a map. */
export function mutationOf(host: MapHost, store: string, mutation: MapMutation): MapCommand {
  return { type: "mutate", store, mutation, wallMs: host.wallMs() };
}
