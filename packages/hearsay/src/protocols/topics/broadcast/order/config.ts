/**
 * Options of the order for each sender, with their defaults and limits.
 * @module
 */
import type { OptionTable } from "../../../../core/kernel/index.ts";
import { DAY_MS, option, optionTable } from "../../../../core/kernel/index.ts";

/** Options of `Ordered`. */
export interface OrderOptions {
  /**
   * Ms to wait for a missing publication: longer than a repair takes. @default
   * 10,000
   */
  readonly waitMs?: number;
  /** Publications that wait for an earlier one. @default 4096 */
  readonly maxHeld?: number;
  /**
   * Bytes of the publications that wait for an earlier one. @default 16
   * MiB
   */
  readonly maxHeldBytes?: number;
  /** Senders whose order is kept. @default 4096 */
  readonly maxOrigins?: number;
  /** Whether all topics are ordered, or only those named by commands. @default "all" */
  readonly topics?: "all" | "named";
}

export const ORDER_OPTIONS: OptionTable<Required<OrderOptions>> = optionTable<
  Required<OrderOptions>
>({
  // Five rounds of repair, and the limits of the repair's log.
  waitMs: option.integer(1, DAY_MS, 10_000),
  maxHeld: option.integer(1, 1 << 20, 4096),
  maxHeldBytes: option.integer(1024, 1 << 30, 16 << 20),
  maxOrigins: option.integer(1, 1 << 20, 4096),
  topics: option.unchecked<"all" | "named">("all or named", "all"),
});

/**
 * @throws HearsayError `ERR_OPTION`
 * @internal
 */
export function resolveOrderOptions(partial: OrderOptions): Required<OrderOptions> {
  return ORDER_OPTIONS.resolve(partial);
}
