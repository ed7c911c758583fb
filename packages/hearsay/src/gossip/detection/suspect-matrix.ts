/**
 * The suspect matrix of GEMS in sparse form, with one row for each member's suspicions.
 *
 *               suspects    c   d
 *     by a  (stamp 17)      ×   ×
 *     by b  (stamp 12)          ×
 *     own   (stamp 14)      ×   ×
 *
 * In this example, there is a consensus on d: a and b agree with this node, and c has no vote
 * because this node suspects it.
 *
 * Only the owner of a row changes it. The version with the later stamp wins, where the stamp is the
 * owner's heartbeat at the row's last change. Parts of a row that have the same stamp are merged.
 * @see Subramaniyan et al. 2006, GEMS; Ranganathan et al. 2001, section 3
 * @module
 */
import { later } from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import { MAX_SUSPECTS, MESSAGE_BYTES, partSize, rotate } from "./wire.ts";
import type { SuspectRow, SuspicionReport } from "./wire.ts";

interface MatrixRow {
  stamp: number;
  suspects: ReadonlySet<string>;
  /** The time until which the row is still sent if it has no suspicions, on the `AwakeClock`. */
  sendUntil: Instant;
}

export class SuspectMatrix {
  private readonly rows = new Map<string, MatrixRow>();
  readonly #keepMs: number;

  /** @param keepMs How long a row without suspicions is still sent. */
  constructor(keepMs: number) {
    this.#keepMs = keepMs;
  }

  set(by: string, stamp: number, suspects: ReadonlySet<string>, now: Instant): void {
    const known = this.rows.get(by);
    if (known !== undefined && isSame(known.suspects, suspects)) return;
    if (known === undefined && suspects.size === 0) return;
    this.rows.set(by, { stamp, suspects, sendUntil: later(now, this.#keepMs) });
  }

  /**
   * Merges a received row with the known suspicions of `by`.
   * @param among The suspect that each bit stands for, or `undefined` if that member is unknown.
   */
  merge(
    { by, stamp, bits }: SuspectRow,
    among: readonly (string | undefined)[],
    now: Instant,
  ): void {
    const known = this.rows.get(by);
    if (known !== undefined && stamp < known.stamp) return;
    const suspects = new Set<string>();
    for (const [index, name] of among.entries()) {
      if (name !== undefined && isSet(bits, index)) suspects.add(name);
    }
    if (known === undefined) {
      if (suspects.size > 0) this.set(by, stamp, suspects, now);
    } else if (stamp > known.stamp) {
      this.rows.set(by, { stamp, suspects, sendUntil: later(now, this.#keepMs) });
    } else if (!isPart(suspects, known.suspects)) {
      known.suspects = new Set([...known.suspects, ...suspects]);
    }
  }

  /** Whether all of these members suspect `name`. */
  agree(name: string, voters: Iterable<string>): boolean {
    for (const voter of voters) {
      if (this.rows.get(voter)?.suspects.has(name) !== true) return false;
    }
    return true;
  }

  removeVoter(by: string): void {
    this.rows.delete(by);
  }

  /** Removes a member's suspicions, and the suspicions against it. */
  forget(name: string): void {
    this.removeVoter(name);
    for (const row of this.rows.values()) {
      if (!row.suspects.has(name)) continue;
      row.suspects = new Set([...row.suspects].filter((suspect) => suspect !== name));
    }
  }

  /**
   * Splits the matrix into at most `max` messages. The parts of a larger matrix take turns over
   * several rounds.
   */
  messages(
    decided: readonly string[],
    packetBytes: number,
    max: number,
    round: number,
    now: Instant,
  ): SuspicionReport[] {
    const toSend = [...this.rows].filter(([by, row]) => {
      if (row.suspects.size > 0 || now < row.sendUntil) return true;
      this.rows.delete(by);
      return false;
    });
    const all = [...new Set(toSend.flatMap(([, { suspects }]) => [...suspects]))];
    const capacity = packetBytes - MESSAGE_BYTES;
    const messages = [];
    // The names take at most half of a packet, and the rows take the rest.
    const windows = cut(all, capacity / 2, partSize.name, MAX_SUSPECTS);
    if (windows.length === 0 && toSend.length > 0) windows.push([]);
    for (const suspects of windows) {
      const left = capacity - suspects.reduce((sum, name) => sum + partSize.name(name), 0);
      const rows = toSend.map(([by, row]) => {
        return { by, stamp: row.stamp, bits: bitsOf(suspects, row.suspects) };
      });
      for (const part of cut(rows, left, partSize.row, rows.length)) {
        messages.push({ type: "suspicions", suspects, rows: part, decided: [] } as const);
      }
    }
    for (const part of cut(decided, capacity, partSize.name, MAX_SUSPECTS)) {
      messages.push({ type: "suspicions", suspects: [], rows: [], decided: part } as const);
    }
    return [...rotate(messages, max, round)];
  }
}

/**
 * Splits items into parts of at most `bytes` bytes and `max` items. An item that is larger than
 * `bytes` is omitted.
 */
function cut<T>(
  items: readonly T[],
  bytes: number,
  sizeOfItem: (item: T) => number,
  max: number,
): T[][] {
  const parts: T[][] = [];
  let used = Infinity;
  for (const item of items) {
    const size = sizeOfItem(item);
    if (size > bytes) continue;
    const part = parts.at(-1);
    if (part === undefined || used + size > bytes || part.length >= max) {
      parts.push([item]);
      used = size;
    } else {
      part.push(item);
      used += size;
    }
  }
  return parts;
}

function bitsOf(names: readonly string[], set: ReadonlySet<string>): Uint8Array {
  const bits = new Uint8Array((names.length + 7) >> 3);
  for (const [index, name] of names.entries()) {
    if (set.has(name)) bits[index >> 3] = (bits[index >> 3] as number) | (1 << (index & 7));
  }
  return bits;
}

function isSet(bits: Uint8Array | undefined, index: number): boolean {
  return (((bits?.[index >> 3] ?? 0) >> (index & 7)) & 1) === 1;
}

function isSame(a: ReadonlySet<string>, b: ReadonlySet<string>): boolean {
  return a.size === b.size && isPart(a, b);
}

function isPart(part: ReadonlySet<string>, whole: ReadonlySet<string>): boolean {
  for (const one of part) if (!whole.has(one)) return false;
  return true;
}
