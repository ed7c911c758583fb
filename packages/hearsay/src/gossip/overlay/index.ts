/**
 * The code that overlays share. An overlay decides which peers a node knows or is linked to. The
 * protocols are in the sibling folders:
 *
 *     ../hyparview/       symmetric links, without a member list
 *     ../peer-sampling/   a changing random view without links, such as Cyclon and Newscast
 *     ../random-links/    links to random members of a member list
 *
 * This folder has their views, pending link requests and events, and the probes that join an
 * overlay and heal partitions.
 * @module
 */
export type { Contact } from "./contacts.ts";
export type { ContactAnswered, ContactReplaced, NeighbourEvent } from "./events.ts";
export { OnDemandOverlay } from "./on-demand.ts";
export type { WakeCommand } from "./on-demand.ts";
export { entryOf } from "./peer-entry.ts";
export type { PeerEntry } from "./peer-entry.ts";
export type { ContactMessage } from "./probes.ts";
export { Speakers } from "./speakers.ts";
