/**
 * The name of the Lease for a record. Running clusters depend on this form: with another, old and new nodes would both act.
 * @module
 */
import crypto from "node:crypto";

/** With prefix and hash, a name has at most 63 characters. That is the limit of a DNS label. */
const READABLE_LENGTH = 22;

/** 128 bits of a hash keep names apart. The words before them are for people who list the Leases. */
export function leaseName(cluster: string, name: string): string {
  // JSON escapes lone surrogates, which UTF-8 would make the same.
  const hash = crypto
    .createHash("sha256")
    .update(JSON.stringify([cluster, name]))
    .digest("hex");
  const words = `${cluster} ${name}`.match(/[A-Za-z\d]+/gu) ?? [];
  const readable = words.join("-").toLowerCase().slice(0, READABLE_LENGTH);
  return `hearsay-${readable}-${hash.slice(0, 32)}`.replaceAll(/-+/gu, "-");
}
