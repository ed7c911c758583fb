/**
 * History: the latest changes of each member, with their reasons, so that what happened an hour ago
 * can be explained although the member is forgotten.
 *
 *     a ring buffer per member:  historyEntries       all rings together:  maxHistoryBytes
 *
 * At the memory limit, the least recently changed history is evicted first.
 *
 * Most members have changed only once, when they joined. Their rows stand for that entry until the
 * next change, so they take no memory here.
 * @module
 */
import { LazyMap } from "../../../core/kernel/index.ts";
import type { Address, Incarnation, Instant } from "../../../core/kernel/index.ts";
import type { MembershipConfig } from "../config.ts";
import type { MembershipEvent } from "../events.ts";
import type { Reason } from "../reasons.ts";
import type { Member, MemberState } from "./member.ts";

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

/** Memory of an entry without the names in its reason. Our estimate, on the high side. */
const ENTRY_BYTES = 256;

export class History {
  readonly #config: HistoryConfig;
  /** Least recently changed first. */
  private readonly rings = new LazyMap<string, HistoryEntry[]>();
  bytes = 0;

  constructor(config: HistoryConfig) {
    this.#config = config;
  }

  /** Members that have a ring. */
  get size(): number {
    return this.rings.size;
  }

  /** The remembered changes of a member, oldest first. */
  of(name: string, member?: Member): readonly HistoryEntry[] {
    return member?.isOwnHistory === true ? [joinOf(member)] : [...(this.rings.get(name) ?? [])];
  }

  /** Like `record`, for another member that has just joined. */
  recordJoin(member: Member): number {
    if (this.rings.has(member.name)) return this.record(member.name, joinOf(member));
    const { historyEntries, maxHistoryBytes } = this.#config;
    member.isOwnHistory = historyEntries > 0 && maxHistoryBytes >= ENTRY_BYTES;
    return 0;
  }

  /** Must be called before a member changes, or gets another entry. Returns what `record` returns. */
  beforeChange(member: Member): number {
    if (!member.isOwnHistory) return 0;
    member.isOwnHistory = false;
    return this.record(member.name, joinOf(member));
  }

  /** Returns the number of members whose history was evicted for the entry. */
  record(name: string, entry: HistoryEntry): number {
    const { historyEntries, maxHistoryBytes } = this.#config;
    if (historyEntries === 0) return 0;
    const entries = (this.rings.get(name) ?? []).concat(entry);
    if (entries.length > historyEntries) this.bytes -= bytesOf(entries.shift() as HistoryEntry);
    this.rings.delete(name);
    this.rings.set(name, entries);
    this.bytes += bytesOf(entry);
    let leftOut = 0;
    for (const [oldest, ring] of this.rings) {
      if (this.bytes <= maxHistoryBytes) break;
      this.rings.delete(oldest);
      for (const gone of ring) this.bytes -= bytesOf(gone);
      leftOut++;
    }
    return leftOut;
  }
}

function joinOf({ stateChangedAt: at, state, incarnation, address, reason }: Member): HistoryEntry {
  return { type: "join", at, state, incarnation, address, reason };
}

function bytesOf({ reason }: HistoryEntry): number {
  let letters = 0;
  if ("relays" in reason) for (const name of reason.relays) letters += name.length;
  if ("confirmedBy" in reason) for (const name of reason.confirmedBy) letters += name.length;
  return ENTRY_BYTES + 2 * letters;
}
