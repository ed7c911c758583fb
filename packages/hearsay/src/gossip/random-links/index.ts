/**
 * An overlay of links to random members.
 * @module
 */
export { RANDOM_LINKS, RANDOM_LINKS_DEFAULTS } from "./config.ts";
export type { RandomLinksConfig } from "./config.ts";
export { RandomLinks } from "./random-links.ts";
export type { RandomLinksOptions } from "./random-links.ts";
export { resolveRandomLinksConfig } from "./config.ts";
