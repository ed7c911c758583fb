/**
 * `hearsay/requests`: requests from one member to another, and their answers.
 * @module
 */
export * from "../requests/index.ts";
