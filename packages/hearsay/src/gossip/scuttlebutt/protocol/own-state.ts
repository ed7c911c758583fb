/**
 * Manages the keys that this node owns, and its generation.
 *
 *     set · delete         ──▶ write ──▶ table ──▶ event for the application
 *     a key's TTL expires  ──▶ write a tombstone
 *     a peer has versions that this process never wrote ──▶ a new generation, with the same keys
 * @module
 */
import { assertNever, later, NEVER } from "../../../core/kernel/index.ts";
import type { Instant, Rng, TenantEffects } from "../../../core/kernel/index.ts";
import type { StateConfig } from "./config.ts";
import type { StateCommand, StateDefended } from "./events.ts";
import { entryBytes } from "./owner-state.ts";
import type { StateTable } from "./state-table.ts";
import type { StateReporter } from "./state-reporter.ts";
import type { StateDigest, StateMessage } from "./wire.ts";

type Effects = TenantEffects<StateMessage>;
type Refusal = "tooManyKeys" | "stateTooLarge";
type Write = Exclude<StateCommand, { readonly type: "seeds" }>;

export interface OwnStateOptions {
  /** The name of this node. */
  readonly name: string;
  /** The start time of the process in seconds since 1970, which is the node's first generation. */
  readonly epoch: number;
  readonly table: StateTable;
  readonly reporter: StateReporter;
  readonly config: StateConfig;
}

/**
 * The largest generation of a member's state. Generations are seconds since 1970, so the limit
 * corresponds to the year 2098. It does not depend on this node's clock, so that members with a
 * wrong clock can have state, too. A larger generation is rejected (`incredibleState`).
 */
export const MAX_GENERATION = 4_060_000_000;
/**
 * The number of generations that stay available if the clock is past `MAX_GENERATION`. No node
 * restarts this often.
 */
const RESERVED_GENERATIONS = 1_000_000;
/**
 * No owner can reach a greater version by writing: 2⁴⁸ takes nine years at a million writes a
 * second.
 */
const LARGEST_VERSION = 0x1_0000_0000_0000;

export class OwnState {
  readonly #name: string;
  readonly #table: StateTable;
  readonly #reporter: StateReporter;
  readonly #config: StateConfig;
  private generation: number;
  private defendedAt: Instant = -Infinity as Instant;
  /** The versions of this process begin after this number. */
  private firstVersion = 0;

  constructor({ name, epoch, table, reporter, config }: OwnStateOptions) {
    this.#name = name;
    this.generation = Math.min(epoch, MAX_GENERATION - RESERVED_GENERATIONS);
    this.#table = table;
    this.#reporter = reporter;
    this.#config = config;
  }

  start(rng: Rng): void {
    const { versionsBelow } = this.#config;
    this.firstVersion = versionsBelow === 0 ? 0 : rng.below(versionsBelow);
  }

  /**
   * Returns the limit that this write would exceed, if any. Tombstones, and keys that have expired
   * by `now`, do not count.
   */
  refusal(key: string, value: Uint8Array, now: number = -Infinity): Refusal | undefined {
    const own = this.#table.get(this.#name);
    let { keys = 0, bytes = 0 } = own?.deleted ?? {};
    // Discount expired keys here, because the timer that deletes them can be late on a busy
    // machine.
    if (own !== undefined && now >= this.#reporter.expiryAt) {
      for (const entry of own.entries.values()) {
        if (now < entry.expiresAt || entry.key === key) continue;
        keys++;
        bytes += entryBytes(entry);
      }
    }
    return this.#overflow(key, value, keys, bytes);
  }

  /**
   * Returns the limit that this write would exceed if tombstones with the given number of keys and
   * bytes were removed first.
   */
  #overflow(
    key: string,
    value: Uint8Array,
    forgottenKeys: number,
    forgottenBytes: number,
  ): Refusal | undefined {
    const own = this.#table.get(this.#name);
    const { maxKeys, maxOwnerBytes } = this.#config;
    const known = own?.entries.get(key);
    // If the key is a tombstone, it is among the removed tombstones, so it counts as a new key.
    const before = known?.value === undefined && forgottenKeys > 0 ? undefined : known;
    const size = (own?.entries.size ?? 0) - forgottenKeys;
    if (before === undefined && size >= maxKeys) return "tooManyKeys";
    const bytes = (own?.bytes ?? 0) - forgottenBytes;
    const old = before === undefined ? 0 : entryBytes(before);
    return bytes - old + entryBytes({ key, value }) > maxOwnerBytes ? "stateTooLarge" : undefined;
  }

  /** Removes tombstones early until this write fits within the limits. */
  #freeCapacity(key: string, value: Uint8Array): void {
    while (this.#overflow(key, value, 0, 0) !== undefined) {
      const state = this.#table.get(this.#name);
      if (state === undefined || state.deleted.keys === 0) return;
      this.#table.change(this.#name, this.generation, (own) => own.forgetHalf());
    }
  }

  onCommand(command: Write, now: Instant, effects: Effects): void {
    switch (command.type) {
      case "set": {
        const { key, value, ttlMs } = command;
        if (now >= this.#reporter.expiryAt) this.expire(now, effects);
        const refusal = this.refusal(key, value);
        if (refusal !== undefined) return effects.drop(refusal);
        this.#freeCapacity(key, value);
        const expiresAt = ttlMs === 0 ? NEVER : later(now, ttlMs);
        return this.#write(key, value, expiresAt, "deleted", now, effects);
      }
      case "delete": {
        const entry = this.#table.get(this.#name)?.entries.get(command.key);
        if (entry?.value === undefined) return;
        return this.#write(command.key, undefined, NEVER, "deleted", now, effects);
      }
      default:
        assertNever(command);
    }
  }

  /**
   * Deletes this node's expired keys. Expired keys of other owners read as missing until their
   * owner deletes them.
   */
  expire(now: Instant, effects: Effects): void {
    const over = this.#reporter.expiryAt;
    for (const { key } of this.#reporter.expire(now, effects)) {
      // A tombstone with a time to live marks the key as expired, for peers whose own copy has not
      // expired yet.
      this.#write(key, undefined, over, "expired", over, effects);
    }
  }

  /** Garbage-collects old tombstones. */
  collect(now: Instant): void {
    if (this.#table.get(this.#name) === undefined) return;
    const { graceMs } = this.#config;
    this.#table.change(this.#name, this.generation, (state) => state.collect(graceMs, now));
  }

  /**
   * Starts a new generation, because a peer has a newer version of this node's state than this
   * process has written.
   */
  defend({ generation: theirs }: StateDigest, now: Instant, effects: Effects): void {
    if (now < later(this.defendedAt, this.#config.intervalMs)) return;
    this.defendedAt = now;
    // With the same generation, peers would mix the keys of both processes.
    if (theirs >= this.generation) this.generation = theirs + 1;
    const generation = this.generation;
    this.#table.change(this.#name, generation, (state) => state.moveTo(generation, now));
    effects.notify<StateDefended>({ type: "stateDefended", generation });
  }

  isCredible({ generation, version }: StateDigest): boolean {
    return generation <= MAX_GENERATION && version <= LARGEST_VERSION;
  }

  #write(
    key: string,
    value: Uint8Array | undefined,
    expiresAt: Instant,
    why: "deleted" | "expired",
    now: Instant,
    effects: Effects,
  ): void {
    const change = this.#table.change(this.#name, this.generation, (state) => {
      if (state.version === 0) state.beginAfter(this.firstVersion);
      return state.write(key, value, expiresAt, now);
    });
    this.#reporter.report(this.#name, [change], why, now, effects);
  }
}
