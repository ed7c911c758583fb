/**
 * The maps of a gossip node: anti-entropy between the neighbours of a partial view.
 * @see docs/protocols/map-relay.md
 * @module
 */
export type { MapRelayCommand, MapRelayEvent } from "./context.ts";
export { MapRelay } from "./map-relay.ts";
export { MAPS_SHARE } from "./hand-over.ts";
