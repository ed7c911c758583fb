/**
 * Reports changed keys to the application, and tracks when the next key expires.
 * @module
 */
import { earlier, NEVER } from "../../../core/kernel/index.ts";
import type { Instant, TenantEffects } from "../../../core/kernel/index.ts";
import type { StateChanged, StateLoss } from "./events.ts";
import type { KeyChange, OwnerState, StateEntry } from "./owner-state.ts";
import type { StateTable } from "./state-table.ts";
import { toBytes } from "./stored-value.ts";
import type { StateMessage } from "./wire.ts";

type Effects = TenantEffects<StateMessage>;

export class StateReporter {
  readonly #self: string;
  readonly #table: StateTable;
  /** The time at which the next key expires. It can be too early if that key was overwritten. */
  expiryAt: Instant = NEVER;

  constructor(self: string, table: StateTable) {
    this.#self = self;
    this.#table = table;
  }

  /** Reports keys of an owner that changed at `at`. `why` is the reason for the removed keys. */
  report(
    owner: string,
    changes: readonly KeyChange[],
    why: StateLoss,
    at: Instant,
    effects: Effects,
  ): void {
    const { generation = 0, version: latest = 0 } = this.#table.owners.get(owner) ?? {};
    for (const { before, after } of changes) {
      const { key, version = latest } = after ?? { key: (before as StateEntry).key };
      const value = after === undefined || after.expiresAt <= at ? undefined : after.value;
      if (after !== undefined && value !== undefined) {
        this.expiryAt = earlier(this.expiryAt, after.expiresAt);
      }
      // A key that had already expired was reported as removed when it expired.
      const had = before?.value !== undefined && (before.expiresAt > at || why === "expired");
      if (value === undefined && !had) continue;
      const hasExpired = why === "deleted" && after !== undefined && after.expiresAt !== NEVER;
      const reason = value === undefined ? (hasExpired ? "expired" : why) : "set";
      effects.notify<StateChanged>({
        type: "stateChanged",
        owner,
        key,
        value: toBytes(value),
        generation,
        version,
        reason,
      });
    }
  }

  /**
   * Reports the expired keys of other owners. Returns this node's expired keys, which it must
   * delete.
   */
  expire(now: Instant, effects: Effects): StateEntry[] {
    const over = this.expiryAt;
    this.expiryAt = NEVER;
    const own: StateEntry[] = [];
    for (const { owner, entries } of this.#table.owners.values()) {
      const ended: KeyChange[] = [];
      for (const entry of entries.values()) {
        const { expiresAt, value } = entry;
        if (value === undefined || expiresAt === NEVER) continue;
        if (now < expiresAt) this.expiryAt = earlier(this.expiryAt, expiresAt);
        else if (owner === this.#self) own.push(entry);
        else if (expiresAt >= over) ended.push({ before: entry, after: undefined });
      }
      if (this.#table.isLive(owner)) this.report(owner, ended, "expired", over, effects);
    }
    return own;
  }
}

/** Returns changes that report all keys of a returning member as if they had just been set. */
export function reread({ entries }: OwnerState): KeyChange[] {
  return [...entries.values()].map((after) => ({ before: undefined, after }));
}

/** Returns changes that report all keys of a departed member as removed. */
export function lostKeys({ entries }: OwnerState): KeyChange[] {
  return [...entries.values()].map((before) => ({ before, after: undefined }));
}
