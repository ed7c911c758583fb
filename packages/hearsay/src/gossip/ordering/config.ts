/**
 * Options of per-sender FIFO ordering, with their defaults and limits.
 * @module
 */
import type { OptionTable } from "../../core/kernel/index.ts";
import { DAY_MS, option, optionTable } from "../../core/kernel/index.ts";

/** Options of `Ordered`. */
export interface OrderOptions {
  /**
   * Milliseconds to wait for a missing message. It should exceed the time that a retransmission
   * takes.
   * @default 10,000
   */
  readonly waitMs?: number;
  /**
   * The maximum number of messages that are held while an earlier message is missing.
   * @default 4096
   */
  readonly maxHeld?: number;
  /**
   * The maximum total bytes of messages that are held while an earlier message is missing.
   * @default 16 MiB
   */
  readonly maxHeldBytes?: number;
  /** The maximum number of publishers whose order is tracked. @default 4096 */
  readonly maxOrigins?: number;
  /** Whether all topics are ordered, or only those named by commands. @default "all" */
  readonly topics?: "all" | "named";
}

export const ORDER_OPTIONS: OptionTable<Required<OrderOptions>> = optionTable<
  Required<OrderOptions>
>({
  // The default wait covers five repair rounds. The other limits equal those of the repair log.
  waitMs: option.integer(1, DAY_MS, 10_000),
  maxHeld: option.integer(1, 1 << 20, 4096),
  maxHeldBytes: option.integer(1024, 1 << 30, 16 << 20),
  maxOrigins: option.integer(1, 1 << 20, 4096),
  topics: option.unchecked<"all" | "named">("all or named", "all"),
});

/** @throws HearsayError `ERR_OPTION` */
export function resolveOrderOptions(partial: OrderOptions): Required<OrderOptions> {
  return ORDER_OPTIONS.resolve(partial);
}
