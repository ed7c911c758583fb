/**
 * Which member owns a key: computed by each node from the members that it sees.
 *
 *     rendezvous    the owner of a key among some members
 *     owner-view    the same for the members that a node sees at one moment
 *     succession    a gap between two owners of a key
 *
 * @module
 */
export * from "./succession.ts";
export * from "./owner-view.ts";
export * from "./rendezvous.ts";
