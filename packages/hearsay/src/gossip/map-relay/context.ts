/**
 * The commands and events of `MapRelay`, and what its parts get with each input.
 * @module
 */
import type { Instant, Rng, RouteEffects, TenantEffects } from "../../core/kernel/index.ts";
import type { AntiEntropyCommand, AntiEntropyEvent } from "../anti-entropy/index.ts";
import type { MapEvent } from "../maps/protocol/index.ts";
import type { RelayMessage } from "./wire.ts";

export type MapRelayCommand =
  /** The application has opened or closed a map. */
  | { readonly type: "use" | "release"; readonly store: string }
  /** The node has become ready, so maps can begin empty. */
  | { readonly type: "ready" }
  /** A seed has advertised these maps. */
  | { readonly type: "expect"; readonly stores: readonly string[] }
  /** No write follows. The event `mapsHandedOver` says that the node can exit. */
  | { readonly type: "shutDown" }
  | AntiEntropyCommand;

/** Events are wrapped, because the application's own protocols can emit the same types. */
export interface MapRelayEvent {
  readonly type: "mapRelay";
  readonly event:
    | MapEvent
    | AntiEntropyEvent
    /** The node has no room for a map of a neighbour. */
    | { readonly type: "mapSkipped"; readonly map: string }
    | { readonly type: "mapsHandedOver" };
}

export interface RelayContext {
  readonly now: Instant;
  readonly rng: Rng;
  readonly effects: TenantEffects<RelayMessage> & RouteEffects;
}

export function notifyMaps({ effects }: RelayContext, event: MapRelayEvent["event"]): void {
  effects.notify<MapRelayEvent>({ type: "mapRelay", event });
}
