/**
 * Enforces the size limits of maps on writes to durable maps. Rows from the database are always
 * accepted, because they are already committed.
 * @module
 */
import { HearsayError } from "../../../core/kernel/index.ts";
import { resolveCrdtLimits } from "../../../gossip/crdt/index.ts";
import type { CrdtLimits } from "../../../gossip/crdt/index.ts";
import type { DurableProtocol, Operation } from "../protocol/index.ts";
import type { MapsConfig } from "../../../gossip/maps/protocol/index.ts";

const LARGEST_SUM = new Uint8Array(String(Number.MIN_SAFE_INTEGER).length);

export class DurableLimits {
  readonly #config: MapsConfig;
  readonly #limits: CrdtLimits;

  constructor(config: MapsConfig) {
    this.#config = config;
    this.#limits = resolveCrdtLimits(config.limits);
  }

  /** @throws HearsayError `ERR_QUEUE_FULL` */
  check(machine: DurableProtocol, map: string, key: string, operation: Operation): void {
    const { maxEntries } = this.#limits;
    if (operation.type === "read" || machine.isPartial(map)) return;
    const value = operation.type === "add" ? LARGEST_SUM : operation.value;
    const table = machine.table(map);
    if (value === undefined || table === undefined) return;
    if (table.size >= maxEntries && !table.hasValue(key)) {
      throw fullError(map, "limits.maxEntries", maxEntries);
    }
    const growth = table.growth(key, value, operation.ttlMs !== undefined);
    if (growth <= 0) return;
    const { maxBytes = Infinity, maxMapBytes = Infinity } = this.#config;
    if (table.bytes - table.deletedBytes + growth > maxMapBytes)
      throw fullError(map, "maxMapBytes", maxMapBytes);
    if (machine.bytes + growth > maxBytes) throw fullError(map, "maxBytes", maxBytes);
  }
}

function fullError(map: string, limit: string, value: number): HearsayError {
  const option = `maps.${limit}`;
  const message = `map ${JSON.stringify(map)} has no room for this write, because ${option} is ${value}: delete keys, or raise the limit`;
  return new HearsayError("ERR_QUEUE_FULL", message, { option });
}
