/**
 * The name of the Lease for a record. Running clusters depend on this format: if it changed, old
 * and new nodes would use different Leases, and both would act.
 * @module
 */
import crypto from "node:crypto";

/**
 * With the prefix and the hash, a name has at most 63 characters, which is the limit for a DNS
 * label.
 */
const READABLE_LENGTH = 22;

/**
 * A 128-bit hash makes the name unique. The words before the hash are for people who list the
 * Leases.
 */
export function leaseName(cluster: string, name: string): string {
  // JSON escapes lone surrogates, which UTF-8 would all encode as the same character.
  const hash = crypto
    .createHash("sha256")
    .update(JSON.stringify([cluster, name]))
    .digest("hex");
  const words = `${cluster} ${name}`.match(/[A-Za-z\d]+/gu) ?? [];
  const readable = words.join("-").toLowerCase().slice(0, READABLE_LENGTH);
  return `hearsay-${readable}-${hash.slice(0, 32)}`.replaceAll(/-+/gu, "-");
}
