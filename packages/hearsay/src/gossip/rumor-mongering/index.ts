/**
 * Rumor mongering: best-effort broadcast to random peers. Start with `rumor-mongering.ts`.
 * @module
 */
export { GOSSIP_RUMOR, resolveRumorConfig, RUMOR_DEFAULTS } from "./config.ts";
export type { RumorConfig, RumorExpiry } from "./config.ts";
export { RumorMongering } from "./rumor-mongering.ts";
export type { RumorOptions } from "./rumor-mongering.ts";
export { RUMOR_CHANNEL } from "./wire.ts";
export { LargeRumors } from "./large-rumors.ts";
export type { LargeRumorsOptions } from "./large-rumors.ts";
