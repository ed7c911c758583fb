/**
 * Which member owns a key: computed by each node from the members that it sees.
 *
 *     rendezvous    the owner of a key among some members
 *     owner-view    the same for the members that a node sees at one moment
 *
 * @module
 */
export * from "./owner-view.ts";
export * from "./rendezvous.ts";
