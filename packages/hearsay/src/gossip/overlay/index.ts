/**
 * Overlays decide which nodes are linked: peer sampling, HyParView and random links.
 * @module
 */
export type { Contact } from "./contacts.ts";
export type { ContactAnswered, ContactReplaced, NeighbourEvent } from "./events.ts";
export { PeerInquiries } from "./inquiries.ts";
export type { InquireCommand, Inquired } from "./inquiries.ts";
export { MemberNodes } from "./member-nodes.ts";
export { OnDemandOverlay } from "./on-demand.ts";
export { entryOf } from "./peer-entry.ts";
export type { PeerEntry } from "./peer-entry.ts";
export { Speakers } from "./speakers.ts";
