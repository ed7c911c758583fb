/**
 * Determines which member owns a key. Each node computes the owner from the members that it sees.
 *
 *     rendezvous         the owner of a key among a given set of members
 *     owner-view         the owner of a key among the members that a node sees at one moment
 *     preference-lists   the members for a key, including failed members, spread over zones
 *
 * @module
 */
export * from "./owner-view.ts";
export * from "./preference-lists.ts";
export * from "./rendezvous.ts";
