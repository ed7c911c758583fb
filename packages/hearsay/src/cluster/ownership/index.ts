/**
 * Determines which member owns a key. Each node computes the owner from the members that it sees.
 *
 *     rendezvous    the owner of a key among a given set of members
 *     owner-view    the owner of a key among the members that a node sees at one moment
 *
 * @module
 */
export * from "./owner-view.ts";
export * from "./rendezvous.ts";
