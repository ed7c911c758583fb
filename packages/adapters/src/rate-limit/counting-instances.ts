/**
 * Chooses the instances that count a key: the top two by rendezvous hashing. Instances with the
 * same member list choose the same two, and an instance that joins or leaves moves only its own
 * share of the keys.
 * @module
 */

/**
 * Returns the primary instance, whose count is authoritative, and the backup that takes over from
 * it. If there is only one instance, there is no backup.
 */
export function countingInstances(key: string, instances: readonly string[]): string[] {
  const hashOfKey = hashOf(key);
  let [first, second] = ["", ""];
  let [max, next] = [-1, -1];
  for (const instance of instances) {
    const number = mixed(hashOf(instance) ^ hashOfKey);
    if (number > max || (number === max && instance < first)) {
      [second, next] = [first, max];
      [first, max] = [instance, number];
    } else if (number > next || (number === next && instance < second)) {
      [second, next] = [instance, number];
    }
  }
  return second === "" ? [first] : [first, second];
}

/** Computes the FNV-1a hash of the string's UTF-16 code units. */
function hashOf(text: string): number {
  let hash = 0x811c_9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x0100_0193);
  return hash;
}

/**
 * Applies the finalizer of MurmurHash3, in which each input bit flips about half of the output
 * bits.
 */
function mixed(hash: number): number {
  let bits = Math.imul(hash ^ (hash >>> 16), 0x85eb_ca6b);
  bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2_ae35);
  return (bits ^ (bits >>> 16)) >>> 0;
}
