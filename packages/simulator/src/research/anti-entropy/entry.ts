/**
 * Entries: what a keyed store knows of one key, a value or the certificate of its death.
 *
 *     value         key  stamp  origin  value                                newer stamp wins, then the greater origin
 *     certificate   key  stamp  origin  ―   activation  by  sites            cancels what is older than its stamp
 *
 * A certificate lives by its activation, not by its stamp: one that was awakened spreads once more, and cancels no more than
 * it did before.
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
  /** The node that reactivated the certificate, or else its origin. */
  readonly by: string;
  /**
   * The names of the retention sites, which keep the certificate after other nodes have discarded
   * it.
   */
  readonly sites: readonly string[];
}

/** Ticks of a stamp in a millisecond. Safe integers until the year 2109. */
export const TICKS_PER_MS = 2048;
/**
 * Bytes of a key in a `KeyedStore`. Longer ones are refused with `ERR_OPTION`, or invalid in a
 * message (`tooLarge`). The limit is the same as in maps.
 */
export const MAX_KEY_BYTES = 1024;
/**
 * Bytes of the name of an origin or a retention site. Longer ones are refused with `ERR_OPTION`, or
 * invalid in a message (`tooLarge`). Any name of a node fits.
 */
export const MAX_ORIGIN_BYTES = 255;
/**
 * Retention sites of a death certificate. More are refused with `ERR_OPTION`, or invalid in a
 * message (`tooMany`). The limit is four times the default.
 */
export const MAX_SITES = 16;
/**
 * Entries of one message. A message with more is invalid (`tooMany`). At 16 bytes each, they fill
 * `MAX_BYTES`.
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

/** Whether `a` takes the place of `b`. */
export function isNewer(a: Entry<unknown>, b: Entry<unknown>): boolean {
  if (a.stamp !== b.stamp) return a.stamp > b.stamp;
  if (a.origin !== b.origin) return a.origin > b.origin;
  if (updateTimeOf(a) !== updateTimeOf(b)) return updateTimeOf(a) > updateTimeOf(b);
  return updateOriginOf(a) > updateOriginOf(b);
}

/** Where a key lies among all others. */
export function positionOf(key: string): number {
  return HASHER.begin(1).text(key).high;
}

/** Of the version that an entry is: value and sites go with it. */
export function versionOf(entry: Entry<unknown>): Fingerprint {
  const { key, stamp, origin, certificate } = entry;
  const hasher = HASHER.begin(2).text(key).number(stamp).text(origin);
  if (certificate !== undefined) hasher.number(certificate.activation).text(certificate.by);
  return hasher.end();
}

/** Entries with such values, on the wire. */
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
