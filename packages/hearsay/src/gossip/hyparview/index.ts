/**
 * HyParView: an overlay of symmetric links that needs no member list. Start with `hyparview.ts`.
 * @module
 */
export {
  GOSSIP_HYPARVIEW,
  HYPARVIEW,
  HYPARVIEW_DEFAULTS,
  resolveHyParViewConfig,
  resolveNodeHyParView,
} from "./config.ts";
export type { HyParViewConfig } from "./config.ts";
export { HyParView } from "./hyparview.ts";
export type { HyParViewCommand, HyParViewOptions } from "./hyparview.ts";
export { normalizeZone, ZoneBias } from "./zone-bias.ts";
