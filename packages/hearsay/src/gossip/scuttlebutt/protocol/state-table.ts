/**
 * The known state of all owners, and its digests.
 *
 *     ring      the live owners, sorted by the hash of their names
 *
 *               0 ├──a─f──┼─c─────┼──────e┼─b──d──┤ 2³²
 *     sums          part 0   part 1  part 2  part 3
 *
 * The sum of a part is a 32-bit checksum over the owner, generation and version of all its owners.
 * Two nodes with equal sums have the same state; where the sums differ, the nodes compare the
 * digests of that part.
 *
 * The state of a failed member is neither sent nor accepted, so that a node that learns of the
 * failure late cannot reintroduce it. The state is still kept, in case the member proves to be
 * alive.
 * @module
 */
import { LazyMap } from "../../../core/kernel/index.ts";
import { hashOf, mixed, OwnerState } from "./owner-state.ts";
import { digestSize, MAX_PARTS } from "./wire.ts";
import type { StateDigest } from "./wire.ts";

/** Digests, and the ranges of hashes that they cover completely. */
export interface DigestPart {
  readonly ranges: readonly number[];
  readonly digests: readonly StateDigest[];
}

/**
 * The target number of owners in one part, so that their digests take a small share of a packet.
 */
const OWNERS_A_PART = 8;
const LARGEST_HASH = 0xffff_ffff;
const TWO_32 = 0x1_0000_0000;

export class StateTable {
  readonly owners: Map<string, OwnerState> = new LazyMap();
  /** The members whose state is sent and accepted. */
  private readonly live = new Set<string>();
  /** The live owners, sorted by hash. */
  private readonly ring: OwnerState[] = [];
  private readonly partSums = new Uint32Array(MAX_PARTS);
  /**
   * The recently changed ("hot") owners, with the latest change last. Each maps to the number of
   * exchanges that must still include its digest.
   */
  private readonly hot = new LazyMap<OwnerState, number>();
  /** The hash at which the next `rotatingPart` begins. */
  private cursor = 0;
  bytes = 0;

  /** The number of owners whose state is sent. */
  get size(): number {
    return this.ring.length;
  }

  get isHot(): boolean {
    return this.hot.size > 0;
  }

  isLive(member: string): boolean {
    return this.live.has(member);
  }

  /** Returns the state of a live member, or `undefined` if this node knows no state for it. */
  get(owner: string): OwnerState | undefined {
    return this.live.has(owner) ? this.owners.get(owner) : undefined;
  }

  /** Starts to send and accept the state of a live member. Returns any state that was kept. */
  admit(member: string): OwnerState | undefined {
    if (this.live.has(member)) return undefined;
    this.live.add(member);
    const kept = this.owners.get(member);
    if (kept !== undefined) this.#enter(kept);
    return kept;
  }

  /**
   * Stops sending and accepting a member's state. Returns the state, which is kept or discarded.
   */
  dismiss(member: string, keep: boolean): OwnerState | undefined {
    const state = this.owners.get(member);
    const wasLive = this.live.has(member);
    // Do this while the member is still live. Otherwise, its hash would stay in the sums.
    if (wasLive && state !== undefined) this.#leave(state);
    this.live.delete(member);
    if (state === undefined) return undefined;
    if (!keep) {
      this.owners.delete(member);
      this.bytes -= state.bytes;
    }
    return wasLive ? state : undefined;
  }

  /** Applies `change` to an owner's state, and creates the state if the owner is unknown. */
  change<T>(owner: string, generation: number, change: (state: OwnerState) => T): T {
    const known = this.owners.get(owner);
    const state = known ?? new OwnerState(owner, generation);
    const { bytes, version, generation: before } = state;
    this.#mix(state);
    const result = change(state);
    if (known === undefined && state.version > 0) {
      this.owners.set(owner, state);
      this.#enter(state);
    } else this.#mix(state);
    this.bytes += state.bytes - bytes;
    if (state.version !== version || state.generation !== before) this.#heat(state);
    return result;
  }

  /** The checksums of the parts. The number of parts is chosen so that each has a few owners. */
  sums(): Uint8Array {
    let parts = 1;
    while (parts < MAX_PARTS && parts * OWNERS_A_PART < this.ring.length) parts *= 2;
    const sums = this.#folded(parts);
    const bytes = new Uint8Array(4 * parts);
    for (const [i, sum] of sums.entries()) {
      for (let j = 0; j < 4; j++) bytes[4 * i + j] = sum >>> (8 * j);
    }
    return bytes;
  }

  /**
   * Returns the digests of recently changed ("hot") owners that fit into `capacity` bytes, starting
   * with the latest change. Each digest is sent a limited number of times.
   */
  hotDigests(capacity: number): StateDigest[] {
    const digests: StateDigest[] = [];
    let left = capacity;
    for (const state of [...this.hot.keys()].toReversed()) {
      const digest = digestOf(state);
      left -= digestSize(digest);
      if (left < 0) break;
      digests.push(digest);
      this.#coolOne(state);
    }
    return digests;
  }

  /**
   * Decrements the remaining sends of all hot owners. This is used when all of them were sent, or
   * when there is no peer to send them to.
   */
  cool(): void {
    for (const state of this.hot.keys()) this.#coolOne(state);
  }

  /**
   * Returns the digests of the next owners in the ring: at most `count`, and at most `capacity` bytes.
   * Successive calls cover all owners.
   */
  rotatingPart(capacity: number, count: number): DigestPart {
    return this.#part([[this.cursor, LARGEST_HASH]], capacity, count);
  }

  /** Returns the digests of all owners, split into parts of at most `capacity` bytes. */
  allParts(capacity: number): DigestPart[] {
    const parts: DigestPart[] = [];
    this.cursor = 0;
    do parts.push(this.#part([[this.cursor, LARGEST_HASH]], capacity, Infinity));
    while (this.cursor > 0);
    return parts;
  }

  allDigests(): StateDigest[] {
    return this.ring.map(digestOf);
  }

  /**
   * Returns the digests of the parts whose checksums differ from a peer's `sums`, up to `capacity`
   * bytes. Differences that the `named` digests already explain are omitted.
   */
  unexplained(sums: Uint8Array, named: readonly StateDigest[], capacity: number): DigestPart {
    const parts = sums.length / 4;
    if (!Number.isInteger(parts) || parts > MAX_PARTS || (MAX_PARTS / parts) % 1 !== 0) {
      return { ranges: [], digests: [] };
    }
    const ours = this.#folded(parts);
    const width = TWO_32 / parts;
    for (const digest of named) {
      const state = this.owners.get(digest.owner);
      const hash = state?.hash ?? hashOf(digest.owner);
      const part = Math.floor(hash / width);
      // Compute the checksum as if this node had the version in the peer's digest.
      if (state !== undefined && this.live.has(digest.owner)) {
        ours[part] = (ours[part] as number) ^ mark(hash, state);
      }
      ours[part] = (ours[part] as number) ^ mark(hash, digest);
    }
    const differing: [number, number][] = [];
    for (let i = 0; i < parts; i++) {
      if (ours[i] !== readSum(sums, i)) differing.push([i * width, (i + 1) * width - 1]);
    }
    if (differing.length === 0) return { ranges: [], digests: [] };
    // Start with the parts after the cursor, so that every part is eventually sent even if they do
    // not all fit.
    const next = differing.findIndex(([low]) => low >= this.cursor);
    const turned = [
      ...differing.slice(Math.max(0, next)),
      ...differing.slice(0, Math.max(0, next)),
    ];
    return this.#part(turned, capacity, Infinity);
  }

  /** Returns the owners in `ranges`, which are pairs of hashes, that are not in `named`. */
  unnamed(ranges: readonly number[], named: ReadonlySet<string>): Set<OwnerState> {
    const unnamed = new Set<OwnerState>();
    for (let i = 0; i + 1 < ranges.length; i += 2) {
      const high = ranges[i + 1] as number;
      for (let at = this.#indexOf(ranges[i] as number); at < this.ring.length; at++) {
        const state = this.ring[at] as OwnerState;
        if (state.hash > high) break;
        if (!named.has(state.owner)) unnamed.add(state);
      }
    }
    return unnamed;
  }

  /** Returns as many digests from the ranges as fit, and moves the cursor past them. */
  #part(
    ranges: readonly (readonly [number, number])[],
    capacity: number,
    count: number,
  ): DigestPart {
    const covered: number[] = [];
    const digests: StateDigest[] = [];
    let left = capacity;
    for (const [low, high] of ranges) {
      left -= RANGE_BYTES;
      let end = high;
      for (let at = this.#indexOf(low); at < this.ring.length; at++) {
        const state = this.ring[at] as OwnerState;
        if (state.hash > high) break;
        const digest = digestOf(state);
        left -= digestSize(digest);
        if (left < 0 || digests.length >= count) {
          // The end must not be below `low`. Otherwise, an attacker who chooses names with the same
          // hash could keep the caller's loop running.
          end = Math.max(low, state.hash - 1);
          break;
        }
        digests.push(digest);
      }
      covered.push(low, end);
      this.cursor = end >= LARGEST_HASH ? 0 : end + 1;
      if (end < high) break;
    }
    return { ranges: covered, digests };
  }

  #enter(state: OwnerState): void {
    this.ring.splice(this.#indexOf(state.hash), 0, state);
    this.#mix(state);
    this.#heat(state);
  }

  #leave(state: OwnerState): void {
    this.#mix(state);
    this.ring.splice(this.ring.indexOf(state, this.#indexOf(state.hash)), 1);
    this.hot.delete(state);
  }

  /**
   * Marks an owner as hot for 3 + log₂ n exchanges. Push gossip needs about log₂ n rounds, and the
   * 3 is a safety margin.
   */
  #heat(state: OwnerState): void {
    if (!this.live.has(state.owner)) return;
    this.hot.delete(state);
    this.hot.set(state, 3 + bitsOf(this.live.size));
  }

  #coolOne(state: OwnerState): void {
    const times = this.hot.get(state) ?? 0;
    if (times > 1) this.hot.set(state, times - 1);
    else this.hot.delete(state);
  }

  /** Adds the state to the sum of its part, or removes it again, because XOR is its own inverse. */
  #mix(state: OwnerState): void {
    if (!this.live.has(state.owner) || !this.owners.has(state.owner)) return;
    const part = state.hash >>> 26;
    this.partSums[part] = (this.partSums[part] as number) ^ mark(state.hash, state);
  }

  #folded(parts: number): Uint32Array {
    const sums = new Uint32Array(parts);
    const each = MAX_PARTS / parts;
    for (let i = 0; i < MAX_PARTS; i++) {
      const part = Math.floor(i / each);
      sums[part] = (sums[part] as number) ^ (this.partSums[i] as number);
    }
    return sums;
  }

  /** Returns the index of the first owner in the ring whose hash is at least `hash`. */
  #indexOf(hash: number): number {
    let low = 0;
    let high = this.ring.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.ring[middle] as OwnerState).hash < hash) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** On the wire, a range is two hashes of five bytes each. */
const RANGE_BYTES = 10;

export function digestOf({ owner, generation, version }: OwnerState): StateDigest {
  return { owner, generation, version };
}

/** Returns a positive number if `a` is a newer version of an owner's state than `b`. */
export function compareDigests(
  a: Pick<StateDigest, "generation" | "version">,
  b: Pick<StateDigest, "generation" | "version">,
): number {
  return a.generation === b.generation ? a.version - b.version : a.generation - b.generation;
}

function mark(
  hash: number,
  { generation, version }: Pick<StateDigest, "generation" | "version">,
): number {
  const low = mixed(
    hash ^ Math.imul(generation, 0x9e37_79b1) ^ Math.imul(version | 0, 0x85eb_ca77),
  );
  return mixed(low ^ Math.floor(version / TWO_32));
}

function readSum(sums: Uint8Array, i: number): number {
  let sum = 0;
  for (let j = 0; j < 4; j++) sum |= (sums[4 * i + j] as number) << (8 * j);
  return sum >>> 0;
}

/** Returns the number of binary digits of a count, which approximates its base-2 logarithm. */
function bitsOf(count: number): number {
  return 32 - Math.clz32(count);
}
