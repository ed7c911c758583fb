/**
 * User messages between members.
 * @module
 */
export * from "./config.ts";
export * from "./events.ts";
export * from "./messaging.ts";
