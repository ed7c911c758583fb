/**
 * Keeps the latest changes of each member with their reasons, so that an event of an hour ago can
 * be explained even if the member has been forgotten.
 *
 * Each member has a ring buffer of `historyEntries` entries, and all buffers together are limited
 * to `maxHistoryBytes`. At that limit, the least recently changed history is evicted first.
 *
 * Most members have changed only once, when they joined. Until the next change, that entry is
 * derived from the member's row, so it takes no memory here.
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

/** A generous estimate of the memory that an entry takes, excluding the names in its reason. */
const ENTRY_BYTES = 256;

export class History {
  readonly #config: HistoryConfig;
  /** The ring buffer of each member, ordered from the least to the most recently changed. */
  private readonly rings = new LazyMap<string, HistoryEntry[]>();
  bytes = 0;

  constructor(config: HistoryConfig) {
    this.#config = config;
  }

  /** The number of members that have a ring buffer. */
  get size(): number {
    return this.rings.size;
  }

  /** The remembered changes of a member, oldest first. */
  of(name: string, member?: Member): readonly HistoryEntry[] {
    return member?.isOwnHistory === true ? [joinOf(member)] : [...(this.rings.get(name) ?? [])];
  }

  /** Like `record`, but for the join of a member other than this node. */
  recordJoin(member: Member): number {
    if (this.rings.has(member.name)) return this.record(member.name, joinOf(member));
    const { historyEntries, maxHistoryBytes } = this.#config;
    member.isOwnHistory = historyEntries > 0 && maxHistoryBytes >= ENTRY_BYTES;
    return 0;
  }

  /**
   * Must be called before a member changes or gets another entry. Returns the number of evicted
   * histories, as `record` does.
   */
  beforeChange(member: Member): number {
    if (!member.isOwnHistory) return 0;
    member.isOwnHistory = false;
    return this.record(member.name, joinOf(member));
  }

  /**
   * Adds an entry, and returns the number of members whose history was evicted to stay within the
   * memory limit.
   */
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
  if ("witnesses" in reason) for (const name of reason.witnesses) letters += name.length;
  return ENTRY_BYTES + 2 * letters;
}
