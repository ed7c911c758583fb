/**
 * An entry is the state of one key in a keyed store: either a value or a death certificate.
 *
 *     value         key  stamp  origin  value
 *     certificate   key  stamp  origin  ―       activation  by  sites
 *
 * The newer stamp wins, and the greater origin breaks a tie. A certificate cancels the values that
 * are older than its stamp.
 *
 * The lifetime of a certificate counts from its activation, not from its stamp. A reactivated
 * certificate therefore spreads again, but cancels no more values than it did before.
 * @see Demers et al. 1987, section 2
 * @module
 */
import { int, list, optional, record, text } from "../../../../hearsay/src/core/codec/index.ts";
import type { Field } from "../../../../hearsay/src/core/codec/index.ts";
import { HASHER } from "../../../../hearsay/src/core/kernel/index.ts";
import type { Fingerprint } from "../../../../hearsay/src/core/kernel/index.ts";

export interface Entry<V> {
  readonly key: string;
  /** The write time on a hybrid logical clock. One origin never uses a stamp twice. */
  readonly stamp: number;
  /** The node that issued the stamp. */
  readonly origin: string;
  readonly value: V | undefined;
  /** The death certificate, if the key is deleted. */
  readonly certificate: Certificate | undefined;
}

/** A death certificate (tombstone), which prevents old copies from restoring a deleted key. */
export interface Certificate {
  /**
   * The time from which the certificate's age counts. It equals the stamp until the certificate is
   * reactivated.
   */
  readonly activation: number;
  /**
   * The node that reactivated the certificate, or the certificate's origin if it was never
   * reactivated.
   */
  readonly by: string;
  /**
   * The names of the retention sites, which keep the certificate after other nodes have discarded
   * it.
   */
  readonly sites: readonly string[];
}

/**
 * The number of stamp ticks per millisecond. At this resolution, stamps remain safe integers until
 * the year 2109.
 */
export const TICKS_PER_MS = 2048;
/**
 * The maximum size of a key in a `KeyedStore`, in bytes. A longer key is refused with `ERR_OPTION`,
 * or makes a message invalid (`tooLarge`). The limit is the same as in maps.
 */
export const MAX_KEY_BYTES = 1024;
/**
 * The maximum size of the name of an origin or a retention site, in bytes. A longer name is refused
 * with `ERR_OPTION`, or makes a message invalid (`tooLarge`). Every node name fits.
 */
export const MAX_ORIGIN_BYTES = 255;
/**
 * The maximum number of retention sites of a death certificate. More sites are refused with
 * `ERR_OPTION`, or make a message invalid (`tooMany`). The limit is four times the default.
 */
export const MAX_SITES = 16;
/**
 * The maximum number of entries in one message. A message with more entries is invalid (`tooMany`).
 * At 16 bytes each, this many entries fill `MAX_BYTES`.
 */
const MAX_SENT_ENTRIES = 1 << 20;

/** When an entry was last updated: its stamp, or the activation of a certificate. */
export function updateTimeOf({ stamp, certificate }: Entry<unknown>): number {
  return certificate?.activation ?? stamp;
}

/** The node that made the last update. */
export function updateOriginOf({ origin, certificate }: Entry<unknown>): string {
  return certificate?.by ?? origin;
}

/** Whether `a` supersedes `b`. */
export function isNewer(a: Entry<unknown>, b: Entry<unknown>): boolean {
  if (a.stamp !== b.stamp) return a.stamp > b.stamp;
  if (a.origin !== b.origin) return a.origin > b.origin;
  if (updateTimeOf(a) !== updateTimeOf(b)) return updateTimeOf(a) > updateTimeOf(b);
  return updateOriginOf(a) > updateOriginOf(b);
}

/** Returns the position of a key in the fingerprint tree, which is a hash of the key. */
export function positionOf(key: string): number {
  return HASHER.begin(1).text(key).high;
}

/**
 * Returns the fingerprint of an entry's version. The value and the retention sites are not hashed,
 * because the version determines them.
 */
export function versionOf(entry: Entry<unknown>): Fingerprint {
  const { key, stamp, origin, certificate } = entry;
  const hasher = HASHER.begin(2).text(key).number(stamp).text(origin);
  if (certificate !== undefined) hasher.number(certificate.activation).text(certificate.by);
  return hasher.end();
}

/** Returns the wire field for a list of entries whose values are encoded by `value`. */
export function entriesField<V>(value: Field<V>): Field<readonly Entry<V>[]> {
  const stamp = int(0, Number.MAX_SAFE_INTEGER);
  const name = text(MAX_ORIGIN_BYTES);
  const certificate = record<Certificate>({
    activation: stamp,
    by: name,
    sites: list(name, MAX_SITES),
  });
  const entry = record<Entry<V>>({
    key: text(MAX_KEY_BYTES),
    stamp,
    origin: name,
    value: optional(value),
    certificate: optional(certificate),
  });
  return list(entry, MAX_SENT_ENTRIES);
}
