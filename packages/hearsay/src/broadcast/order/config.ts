/**
 * Options of the order for each sender, with their defaults and limits.
 * @module
 */
import { checkInteger, withDefaults } from "../../kernel/index.ts";

/** Options of `Ordered`. */
export interface OrderOptions {
  /**
   * Ms to wait for a missing publication: longer than a repair takes. Range 1..86,400,000. @default
   * 10,000
   */
  readonly waitMs?: number;
  /** Publications that wait for an earlier one. Range 1..1,048,576. @default 4096 */
  readonly maxHeld?: number;
  /**
   * Bytes of the publications that wait for an earlier one. Range 1024..1,073,741,824. @default 16
   * MiB
   */
  readonly maxHeldBytes?: number;
  /** Senders whose order is kept. Range 1..1,048,576. @default 4096 */
  readonly maxOrigins?: number;
  /** Whether all topics are ordered, or only those named by commands. @default "all" */
  readonly topics?: "all" | "named";
}

const DEFAULTS: Required<OrderOptions> = {
  // Five rounds of repair, and the limits of the repair's log.
  waitMs: 10_000,
  maxHeld: 4096,
  maxHeldBytes: 16 << 20,
  maxOrigins: 4096,
  topics: "all",
};

/**
 * @throws HearsayError `ERR_OPTION`
 * @internal
 */
export function resolveOrderOptions(partial: OrderOptions): Required<OrderOptions> {
  const options = withDefaults(DEFAULTS, partial);
  checkInteger("waitMs", options.waitMs, 1, 86_400_000);
  checkInteger("maxHeld", options.maxHeld, 1, 1 << 20);
  checkInteger("maxHeldBytes", options.maxHeldBytes, 1024, 1 << 30);
  checkInteger("maxOrigins", options.maxOrigins, 1, 1 << 20);
  return options;
}
