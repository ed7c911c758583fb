/**
 * The replicated database of Demers et al.: a last-writer-wins keyed store in which death
 * certificates keep deleted keys deleted.
 *
 *     set, delete ──▶ ┌──────────────────────┐ ◀── entries from other replicas
 *                     │ values, certificates │ ── only these entries are compared
 *                     └─────────┬────────────┘
 *                               │ a certificate is older than activeMs
 *                       ┌───────┴───────┐
 *                       ▼               ▼ on a retention site of the certificate
 *                    removed       ┌─────────┐ reactivated when an older value arrives
 *                                  │ dormant │ removed after dormantMs
 *                                  └─────────┘
 *
 * Guarantee: for each key, the entry with the greatest stamp wins. A deletion cancels older values
 * wherever they appear: for `activeMs` on every node, and for a further `dormantMs` as long as one
 * retention site is alive. After that, the certificate is removed, and an old copy that was
 * isolated for so long restores the key.
 * @see Demers et al. 1987, sections 1.1 and 2
 * @module
 */
import type { Field } from "../../../../hearsay/src/core/codec/index.ts";
import {
  Deadlines,
  HearsayError,
  optionError,
  restoreState,
  saveState,
  Sfc32,
  wiring,
} from "../../../../hearsay/src/core/kernel/index.ts";
import type { Instant, NodeEvent, Rng, Saved } from "../../../../hearsay/src/core/kernel/index.ts";
import { EntryTable } from "./entry-table.ts";
import { entriesField, isNewer, updateOriginOf, updateTimeOf, TICKS_PER_MS } from "./entry.ts";
import {
  clusterMsOf,
  readField,
  turnOf,
  writeField,
} from "../../../../hearsay/src/gossip/anti-entropy/index.ts";
import type { Store, StoreTurn } from "../../../../hearsay/src/gossip/anti-entropy/index.ts";
import {
  checkEntry,
  checkKey,
  checkMutation,
  hasForgedBytes,
  valueError,
  valueField,
} from "./keyed-arguments.ts";
import type { KeyedMutation } from "./keyed-arguments.ts";
import type { Entry } from "./entry.ts";
import { resolveKeyedStoreOptions } from "./keyed-store-options.ts";
import type { KeyedStoreConfig, KeyedStoreOptions } from "./keyed-store-options.ts";

/** Emitted when a key is changed or deleted. */
export interface EntryChanged<V> extends NodeEvent {
  readonly type: "entryChanged";
  /** The name of the store in `AntiEntropy`. */
  readonly store: string | undefined;
  readonly key: string;
  readonly value: V | undefined;
}

/** The number of certificates that one round examines at most, which keeps the round short. */
const EXPIRED_PER_ROUND = 4096;

export class KeyedStore<V = Uint8Array | undefined> implements Store {
  readonly origin: string;
  /** The entries, which comparisons read. Do not modify them. */
  readonly table: EntryTable<V>;
  /** The wire encoding of entries. */
  readonly field: Field<readonly Entry<V>[]>;
  readonly #config: KeyedStoreConfig;
  readonly #value: Field<V>;
  private readonly dormant = new Map<string, Entry<V>>();
  /** The wall-clock time at which each active or dormant certificate is next examined. */
  private readonly expiries = new Deadlines<string>();
  /**
   * For each origin, the time up to which this node has all of that origin's updates. It determines
   * which of the origin's newer entries are missing.
   */
  private readonly knownUntil = new Map<string, number>();
  private last = 0;
  #name: string | undefined;
  /** Runs a mutation. Without a machine there is no wall clock, so stamps are logical. */
  #run = (mutation: KeyedMutation<V>): Uint8Array | undefined => {
    const time = Math.max(this.last, mutation.type === "apply" ? updateTimeOf(mutation.entry) : 0);
    return this.mutate(
      mutation,
      turnOf({ rng: new Sfc32(time >>> 0), wallMs: time / TICKS_PER_MS }),
    );
  };

  /** @throws HearsayError `ERR_OPTION` */
  constructor(given: KeyedStoreOptions<V> | ReplicaOptions<V>) {
    const options = withOrigin(given);
    this.#config = resolveKeyedStoreOptions(options);
    const { limits } = this.#config;
    this.origin = options.origin;
    this.#value = valueField(options.value, limits.maxValueBytes);
    this.field = wiring(entriesField(this.#value));
    this.table = new EntryTable<V>(limits.maxDepth);
  }

  /** The number of keys that have a value. */
  get size(): number {
    return this.table.size - this.table.certificateCount;
  }

  /**
   * The number of remembered deletions: the active certificates, and the dormant certificates that
   * this node keeps as a retention site.
   */
  get certificates(): { readonly active: number; readonly dormant: number } {
    return { active: this.table.certificateCount, dormant: this.dormant.size };
  }

  /** The value of a key; `undefined` if there is none. */
  get(key: string): V | undefined {
    return this.table.valueOf(key);
  }

  /** All keys with their values. */
  *entries(): IterableIterator<[key: string, value: V]> {
    for (const { key, value } of this.table.entries()) if (value !== undefined) yield [key, value];
  }

  /** The value or the deletion of a key, with its version; `undefined` if there is neither. */
  entry(key: string): Entry<V> | undefined {
    return this.table.get(key) ?? this.dormant.get(key);
  }

  /** All values and active deletions, with their versions. */
  versions(): Entry<V>[] {
    return [...this.table.entries()];
  }

  /** Returns the entry that wins among the entries of one key, such as the answers of a quorum. */
  static newest<V>(entries: Iterable<Entry<V> | null | undefined>): Entry<V> | undefined {
    if (typeof entries?.[Symbol.iterator] !== "function")
      throw optionError("entries", "an array of the entries of one key", entries);
    let newest: Entry<V> | undefined;
    for (const entry of entries) {
      if (entry === undefined || entry === null) continue;
      checkEntry(entry);
      if (newest === undefined || isNewer(entry, newest)) newest = entry;
    }
    return newest;
  }

  /**
   * Writes a value, and returns its entry. A store in `AntiEntropy` also spreads the change.
   * @param wallMs the time of the write in an experiment; such a write bypasses `AntiEntropy`
   * @throws HearsayError `ERR_OPTION`, `ERR_MESSAGE_TOO_LARGE`, `ERR_QUEUE_FULL`, `ERR_STATE`
   */
  set(key: string, value: V, wallMs?: number): Entry<V> {
    checkKey("key", key);
    if (value === undefined)
      throw optionError("value", "a value (to remove a key, use delete)", value);
    if (wallMs === undefined) return this.#written({ type: "set", key, value: this.#copy(value) });
    this.#checkSize(decodable("value", value, () => this.#value.sizeOf(value)));
    return this.#write({ key, value, certificate: undefined }, wallMs);
  }

  /**
   * Deletes a key. Writes a death certificate even if the key is unknown here, so that earlier
   * writes on other nodes are deleted too.
   * @param wallMs the time of the write in an experiment, as in `set`
   * @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL`, `ERR_STATE`
   */
  delete(key: string, wallMs?: number, rng?: Rng): Entry<V> {
    checkKey("key", key);
    if (wallMs === undefined) return this.#written({ type: "delete", key });
    const sites =
      this.#config.retentionSites === 0
        ? []
        : this.#config.drawSites(this.#config.retentionSites, rng ?? new Sfc32(0));
    const certificate = { activation: 0, by: this.origin, sites };
    return this.#write({ key, value: undefined, certificate }, wallMs);
  }

  /**
   * Stores an entry of another replica with its version. Returns false if this store already has
   * that version or a newer version.
   * @throws HearsayError `ERR_OPTION`, `ERR_MESSAGE_TOO_LARGE`, `ERR_QUEUE_FULL`, `ERR_STATE`
   */
  apply(entry: Entry<V>): boolean {
    return this.#run({ type: "apply", entry: this.#copyEntry(entry) }) !== undefined;
  }

  /**
   * Removes an entry from this replica without a death certificate, unless its key has a newer
   * version. Use it for a hint that has been delivered. Other replicas would restore the entry.
   * @throws HearsayError `ERR_OPTION`, `ERR_STATE`
   */
  discard(entry: Entry<V>): void {
    const copy = this.#copyEntry(entry);
    if (this.table.get(copy.key) !== undefined) this.#run({ type: "discard", entry: copy });
  }

  /** @internal */
  attach(name: string, mutate: (mutation: Saved) => Uint8Array | undefined): void {
    this.#name = name;
    this.#run = mutate;
  }

  mutate(mutation: Saved, turn: StoreTurn): Uint8Array | undefined {
    const asked = checkMutation<V>(mutation);
    if (asked.type !== "set" && asked.type !== "delete") {
      const entry = this.#copyEntry(asked.entry);
      return asked.type === "apply" ? this.#apply(entry, turn) : void this.#discard(entry, turn);
    }
    const entry =
      asked.type === "set"
        ? this.set(asked.key, this.#copy(asked.value), clusterMsOf(turn))
        : this.delete(asked.key, clusterMsOf(turn), turn.rng);
    this.#notify(entry, turn);
    return writeField(this.field, [entry]);
  }

  merge(delta: Uint8Array, turn: StoreTurn): boolean {
    return this.takeAll(readField(this.field, delta), turn);
  }

  /** Merges the entries that are newer than the local ones, and returns whether there were any. */
  takeAll(entries: readonly Entry<V>[], turn: StoreTurn): boolean {
    let gained = false;
    for (const entry of entries) if (this.take(entry, turn)) gained = true;
    return gained;
  }

  /** Merges an entry of another replica. Returns whether it was new. */
  take(entry: Entry<V>, turn: StoreTurn): boolean {
    const refusal = this.#refusal(entry, clusterMsOf(turn));
    if (refusal !== undefined) {
      turn.drop(refusal);
      if (refusal === "clockAhead") turn.fromFuture?.(updateOriginOf(entry));
      return false;
    }
    const { key, certificate } = entry;
    const known = this.table.get(key);
    if (known !== undefined && !isNewer(entry, known)) return false;
    const dormant = this.dormant.get(key);
    if (dormant !== undefined && !isNewer(entry, dormant)) {
      if (certificate === undefined) this.#awaken(dormant, turn);
      return false;
    }
    this.last = Math.max(this.last, updateTimeOf(entry));
    this.dormant.delete(key);
    if (certificate !== undefined && clusterMsOf(turn) >= this.#expiryOf(entry)) {
      // The certificate has already expired on all nodes. It still removes an older local entry,
      // but it does not spread any further.
      if (known === undefined) return false;
      this.#put(entry);
      this.#expire(key, clusterMsOf(turn));
    } else this.#put(entry);
    this.#notify(entry, turn);
    return true;
  }

  /** Makes old death certificates dormant, and removes dormant certificates that have expired. */
  maintain(turn: StoreTurn): void {
    const wall = clusterMsOf(turn) as Instant;
    for (let i = 0; i < EXPIRED_PER_ROUND; i++) {
      const key = this.expiries.takeDue(wall);
      if (key === undefined) return;
      this.#expire(key, clusterMsOf(turn));
    }
  }

  /** For each origin, the time up to which this node has all of that origin's updates. */
  get vector(): ReadonlyMap<string, number> {
    return this.knownUntil;
  }

  /** Records that this node now has all of an origin's updates up to the given time. */
  raise(origin: string, time: number): void {
    if (time <= (this.knownUntil.get(origin) ?? 0)) return;
    if (this.knownUntil.has(origin) || this.knownUntil.size < this.#config.limits.maxOrigins) {
      this.knownUntil.set(origin, time);
    }
  }

  save(): Saved {
    return saveState(this);
  }

  restore(saved: Saved): void {
    restoreState(this, saved);
  }

  #apply(entry: Entry<V>, turn: StoreTurn): Uint8Array | undefined {
    const refusal = this.#refusal(entry, clusterMsOf(turn));
    if (refusal !== undefined) throw refusalError(refusal, entry);
    return this.take(entry, turn) ? writeField(this.field, [entry]) : undefined;
  }

  #discard(entry: Entry<V>, turn: StoreTurn): void {
    const known = this.table.get(entry.key);
    if (known === undefined || isNewer(known, entry)) return;
    this.table.delete(this.table.slotOf(entry.key) as number);
    this.expiries.delete(entry.key);
    this.#notify({ ...known, value: undefined }, turn);
  }

  #checkSize(size: number): void {
    const { maxValueBytes } = this.#config.limits;
    if (size <= maxValueBytes) return;
    throw new HearsayError(
      "ERR_MESSAGE_TOO_LARGE",
      `the value has ${size} bytes, but the limit is ${maxValueBytes}`,
    );
  }

  /** Returns the value as other replicas decode it, so that no replica will refuse the write. */
  #copy(value: V, name = "value"): V {
    const encoded = decodable(name, value, () => writeField(this.#value, value));
    this.#checkSize(encoded.length);
    const copy = decodable(name, value, () => readField(this.#value, encoded));
    if (hasForgedBytes(value, copy)) throw valueError(name, value);
    return copy;
  }

  #copyEntry(entry: Entry<V>): Entry<V> {
    checkEntry(entry);
    const { key, stamp, origin, value, certificate: given } = entry;
    const certificate = given && {
      activation: given.activation,
      by: given.by,
      sites: [...given.sites],
    };
    const copy = value === undefined ? undefined : this.#copy(value, "entry.value");
    return { key, stamp, origin, value: copy, certificate };
  }

  #written(mutation: KeyedMutation<V>): Entry<V> {
    // A listener may already have overwritten the key, so the delta is the only source.
    return readField(this.field, this.#run(mutation) as Uint8Array)[0] as Entry<V>;
  }

  #write(written: Pick<Entry<V>, "key" | "value" | "certificate">, wallMs: number): Entry<V> {
    const { maxEntries } = this.#config.limits;
    const { key, value } = written;
    if (this.table.size >= maxEntries && this.table.slotOf(key) === undefined) {
      throw new HearsayError(
        "ERR_QUEUE_FULL",
        `limits.maxEntries: the store already has ${maxEntries} entries`,
      );
    }
    const stamp = this.#tick(wallMs, this.entry(key));
    const certificate = written.certificate && { ...written.certificate, activation: stamp };
    const entry: Entry<V> = { key, stamp, origin: this.origin, value, certificate };
    this.dormant.delete(key);
    this.#put(entry);
    return entry;
  }

  /**
   * Returns a new stamp that is later than every stamp that this store has seen, and not earlier
   * than the wall clock. A stamp that other replicas refuse as too late delays only the writes
   * that replace its entry, so that a clock that was ahead does not block the whole store.
   */
  #tick(wallMs: number, replaced: Entry<V> | undefined): number {
    const next = this.#isAhead(this.last, wallMs) ? 0 : this.last + 1;
    this.last = Math.max(next, Math.floor(wallMs) * TICKS_PER_MS);
    this.knownUntil.set(this.origin, this.last);
    return Math.max(this.last, replaced === undefined ? 0 : updateTimeOf(replaced) + 1);
  }

  #isAhead(time: number, wallMs: number): boolean {
    return Math.floor(time / TICKS_PER_MS) > wallMs + this.#config.maxAheadMs;
  }

  #put(entry: Entry<V>): void {
    this.table.put(entry);
    const { key, certificate } = entry;
    if (certificate === undefined) this.expiries.delete(key);
    else this.expiries.set(key, this.#expiryOf(entry));
  }

  #expiryOf(entry: Entry<V>): Instant {
    return (updateTimeOf(entry) / TICKS_PER_MS + this.#config.activeMs) as Instant;
  }

  /**
   * Handles a certificate whose lifetime has ended: makes it dormant on a retention site, and
   * otherwise removes it.
   */
  #expire(key: string, wallMs: number): void {
    if (this.dormant.delete(key)) return;
    const entry = this.table.get(key);
    if (entry?.certificate === undefined) return;
    this.table.delete(this.table.slotOf(key) as number);
    this.expiries.delete(key);
    const isSite = entry.certificate.sites.includes(this.origin);
    if (isSite && wallMs < this.#expiryOf(entry) + this.#config.dormantMs) this.#sleep(entry);
  }

  #sleep(entry: Entry<V>): void {
    if (this.dormant.size >= this.#config.limits.maxDormant) {
      // Evict the certificate that has been dormant longest, because it would expire first.
      const [longest] = this.dormant.keys();
      this.dormant.delete(longest as string);
      this.expiries.delete(longest as string);
    }
    this.dormant.set(entry.key, entry);
    this.expiries.set(entry.key, (this.#expiryOf(entry) + this.#config.dormantMs) as Instant);
  }

  /**
   * Reactivates a dormant certificate after an old copy of its key has arrived, so that the
   * certificate spreads again. The stamp is unchanged, because a newer stamp would delete later
   * writes.
   */
  #awaken(dormant: Entry<V>, turn: StoreTurn): void {
    const { sites } = dormant.certificate as { readonly sites: readonly string[] };
    const certificate = {
      activation: this.#tick(clusterMsOf(turn), dormant),
      by: this.origin,
      sites,
    };
    const awakened = { ...dormant, certificate };
    this.dormant.delete(dormant.key);
    this.#put(awakened);
    turn.spread(writeField(this.field, [awakened]));
  }

  #refusal(
    { key, stamp, origin, value, certificate }: Entry<V>,
    wallMs: number,
  ): Refusal | undefined {
    if ((value === undefined) !== (certificate !== undefined) || origin === "") return "illFormed";
    const time = certificate?.activation ?? stamp;
    if (time < stamp || stamp === 0) return "illFormed";
    if (this.#isAhead(time, wallMs)) return "clockAhead";
    const { maxEntries, maxOrigins } = this.#config.limits;
    if (this.table.size >= maxEntries && this.table.slotOf(key) === undefined) {
      return "tooManyEntries";
    }
    if (this.table.originCount >= maxOrigins && !this.table.hasOrigin(origin)) {
      return "tooManyOrigins";
    }
    return undefined;
  }

  #notify({ key, value }: Entry<V>, turn: StoreTurn): void {
    turn.notify<EntryChanged<V>>({ type: "entryChanged", store: this.#name, key, value });
  }
}

type Refusal = "illFormed" | "clockAhead" | "tooManyEntries" | "tooManyOrigins";

function refusalError(refusal: Refusal, entry: Entry<unknown>): HearsayError {
  if (refusal === "illFormed") return optionError("entry", "an entry of a KeyedStore", entry);
  if (refusal === "clockAhead") {
    const message = `an entry of ${entry.origin} is more than maxAheadMs in the future`;
    return new HearsayError("ERR_STATE", `${message}. Synchronize the clocks of the nodes`);
  }
  const limit = refusal === "tooManyEntries" ? "maxEntries" : "maxOrigins";
  return new HearsayError("ERR_QUEUE_FULL", `the store is full. Raise limits.${limit}`);
}

/** Runs a codec on a program's argument, and reports any failure as a wrong argument. */
function decodable<T>(name: string, given: unknown, code: () => T): T {
  try {
    return code();
  } catch {
    throw valueError(name, given);
  }
}

type ReplicaOptions<V> = Omit<KeyedStoreOptions<V>, "origin"> & { readonly replica: string };

function withOrigin<V>(given: KeyedStoreOptions<V> | ReplicaOptions<V>): KeyedStoreOptions<V> {
  if (typeof given !== "object" || given === null)
    throw optionError("options", 'an object such as { origin: "ann" }', given);
  if (!("replica" in given)) return given;
  const { replica, ...others } = given;
  return { origin: replica, ...others };
}
