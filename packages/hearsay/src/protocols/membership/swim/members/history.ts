/**
 * History: the latest changes of each member, with their reasons, so that what happened an hour ago
 * can be explained although the member is forgotten.
 *
 *     a ring for each member:  historyEntries       all rings together:  maxHistoryBytes
 *
 * If the memory is full, the history of the member without changes for longest is removed first.
 * @module
 */
import type { Address, Incarnation, Instant } from "../../../../core/kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import type { MembershipEvent } from "../events.ts";
import type { Reason } from "../reasons.ts";
import { Member } from "./member.ts";
import type { MemberState } from "./member.ts";

export type HistoryConfig = Pick<MembershipConfig, "historyEntries" | "maxHistoryBytes">;

/** One change of a member, as seen by this node. */
export interface HistoryEntry {
  readonly type: MembershipEvent["type"];
  readonly at: Instant;
  /** The member's state after the change. */
  readonly state: MemberState;
  readonly incarnation: Incarnation;
  readonly address: Address;
  readonly reason: Reason;
}

/**
 * Most members have changed once, when they joined. One entry needs no list around it, and the
 * member's row stands for the entry of its join until `beforeChange`.
 */
type Ring = Member | HistoryEntry | HistoryEntry[];

/** Memory of an entry without the names in its reason. Our estimate, on the high side. */
const ENTRY_BYTES = 256;

export class History {
  readonly #config: HistoryConfig;
  /** Least recently changed first. */
  private readonly rings = new Map<string, Ring>();
  bytes = 0;

  constructor(config: HistoryConfig) {
    this.#config = config;
  }

  /** Members that have a history. */
  get size(): number {
    return this.rings.size;
  }

  /** The remembered changes of a member, oldest first. */
  of(name: string): readonly HistoryEntry[] {
    return entriesOf(this.rings.get(name)).slice();
  }

  /** Must be called before the state, incarnation or address of another member changes. */
  beforeChange(member: Member): void {
    if (this.rings.get(member.name) === member) this.rings.set(member.name, entryOf(member));
  }

  /**
   * Returns the number of members whose history was evicted for the entry.
   * @param entry a change, or another member that has just joined
   */
  record(name: string, entry: HistoryEntry | Member): number {
    const { historyEntries, maxHistoryBytes } = this.#config;
    if (historyEntries === 0) return 0;
    this.#append(name, entry);
    this.bytes += bytesOf(entry);
    let leftOut = 0;
    for (const [oldest, ring] of this.rings) {
      if (this.bytes <= maxHistoryBytes) break;
      this.rings.delete(oldest);
      for (const gone of entriesOf(ring)) this.bytes -= bytesOf(gone);
      leftOut++;
    }
    return leftOut;
  }

  #append(name: string, entry: HistoryEntry | Member): void {
    const ring = this.rings.get(name);
    this.rings.delete(name);
    if (ring === undefined) {
      this.rings.set(name, entry);
      return;
    }
    const entries = [...entriesOf(ring), entryOf(entry)];
    if (entries.length > this.#config.historyEntries) {
      this.bytes -= bytesOf(entries.shift() as HistoryEntry);
    }
    this.rings.set(name, entries);
  }
}

function entriesOf(ring: Ring | undefined): readonly HistoryEntry[] {
  if (ring === undefined) return [];
  return Array.isArray(ring) ? ring : [entryOf(ring)];
}

function entryOf(entry: HistoryEntry | Member): HistoryEntry {
  if (!(entry instanceof Member)) return entry;
  const { stateChangedAt: at, state, incarnation, address, reason } = entry;
  return { type: "join", at, state, incarnation, address, reason };
}

function bytesOf({ reason }: HistoryEntry | Member): number {
  let letters = 0;
  if ("relays" in reason) for (const name of reason.relays) letters += name.length;
  if ("confirmedBy" in reason) for (const name of reason.confirmedBy) letters += name.length;
  return ENTRY_BYTES + 2 * letters;
}
