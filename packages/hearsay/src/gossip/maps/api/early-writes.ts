/**
 * The writes of a map before `ready()`, when no other replica has checked this node's clock yet. If
 * that check corrects the clock, the writes have a wrong stamp and a wrong expiry, and are repeated.
 * @see docs/protocols/maps.md#clocks
 * @module
 */
import type { Instant } from "../../../core/kernel/index.ts";
import { stampMs } from "../../crdt/index.ts";
import type { MapStore } from "../protocol/index.ts";
import type { AskedWrite, WritingHost } from "./map-writes.ts";

/** A smaller correction of the clock repeats no write. */
const TOLERATED_MS = 1000;

type KeyWrite = Extract<AskedWrite, { key: string }>;

interface EarlyWrite {
  readonly asked: KeyWrite;
  readonly at: Instant;
  readonly writer: string;
  readonly correctionMs: number;
}

export class EarlyWrites {
  readonly #host: WritingHost;
  /** The latest write of each key. */
  readonly #writes = new Map<string, EarlyWrite>();

  constructor(host: WritingHost) {
    this.#host = host;
  }

  record(asked: AskedWrite, { kind, map }: MapStore): void {
    if (!("key" in asked)) return;
    // In the other kinds of map, the clock decides only the expiry.
    if (kind.label !== "last-writer-wins" && ttlOf(asked) === undefined)
      return void this.#writes.delete(asked.key);
    this.#writes.set(asked.key, {
      // The application may reuse its buffer.
      asked: asked.type === "set" ? { ...asked, value: new Uint8Array(asked.value) } : asked,
      at: this.#host.now(),
      writer: map.writer,
      correctionMs: this.#host.correctionMs ?? 0,
    });
  }

  /** Returns the writes to repeat. A key that another node has written since is left alone. */
  corrections({ kind, map }: MapStore): KeyWrite[] {
    const { correctionMs = 0 } = this.#host;
    const [now, nowMs] = [this.#host.now(), this.#host.wallMs() + correctionMs];
    const writes: KeyWrite[] = [];
    for (const [key, early] of this.#writes) {
      if (Math.abs(correctionMs - early.correctionMs) <= TOLERATED_MS) continue;
      const { asked, writer } = early;
      const ageMs = now - early.at;
      // In an observed-remove map, a repeated write would also replace concurrent values.
      const sinceMs = kind.label === "observed-remove" ? 0 : nowMs - ageMs;
      const rows = map.rowsAt(key);
      if (rows.some(({ replica, order }) => replica !== writer && stampMs(order) >= sinceMs))
        continue;
      const leftMs = Math.ceil((ttlOf(asked) ?? Infinity) - ageMs);
      if (asked.type === "delete" || leftMs <= 0) writes.push({ type: "delete", key, ageMs });
      else writes.push({ ...asked, ageMs, ttlMs: leftMs === Infinity ? undefined : leftMs });
    }
    return writes;
  }
}

function ttlOf(asked: KeyWrite): number | undefined {
  return asked.type === "set" ? asked.ttlMs : undefined;
}
