/**
 * Which instances count a key: the top two by rendezvous hashing. All that see the same instances
 * name the same two, and an instance that comes or goes moves only its own share of the keys.
 * @module
 */

/** The instance whose count decides, and the one that takes over from it. Of a lone instance, only itself. */
export function countingInstances(key: string, instances: readonly string[]): string[] {
  const hashOfKey = hashOf(key);
  let [first, second] = ["", ""];
  let [most, next] = [-1, -1];
  for (const instance of instances) {
    const number = mixed(hashOf(instance) ^ hashOfKey);
    if (number > most || (number === most && instance < first)) {
      [second, next] = [first, most];
      [first, most] = [instance, number];
    } else if (number > next || (number === next && instance < second)) {
      [second, next] = [instance, number];
    }
  }
  return second === "" ? [first] : [first, second];
}

/** FNV-1a, over the units of the text. */
function hashOf(text: string): number {
  let hash = 0x811c_9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x0100_0193);
  return hash;
}

/** The last step of MurmurHash3: each bit of the hash changes half of the others. */
function mixed(hash: number): number {
  let bits = Math.imul(hash ^ (hash >>> 16), 0x85eb_ca6b);
  bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2_ae35);
  return (bits ^ (bits >>> 16)) >>> 0;
}
