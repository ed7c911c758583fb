/**
 * Overlays decide which nodes are linked: peer sampling, HyParView and random links.
 * @module
 */
export type { Contact } from "./contacts.ts";
export type { ContactAnswered, ContactReplaced, NeighbourEvent } from "./events.ts";
export * from "./hyparview/index.ts";
export { PeerInquiries } from "./inquiries.ts";
export type { InquireCommand, Inquired } from "./inquiries.ts";
export { MemberNodes } from "./member-nodes.ts";
export { OnDemandOverlay } from "./on-demand.ts";
export { entryOf } from "./peer-entry.ts";
export type { PeerEntry } from "./peer-entry.ts";
export * from "./random-links/index.ts";
export * from "./sampling/index.ts";
export { Speakers } from "./speakers.ts";
