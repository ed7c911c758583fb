/**
 * The commands and events of `MapRelay`, and the context that its components receive with each
 * input.
 * @module
 */
import type { Instant, PathQueries, Rng, TenantEffects } from "../../core/kernel/index.ts";
import type { AntiEntropyCommand, AntiEntropyEvent } from "../anti-entropy/index.ts";
import type { MapEvent } from "../maps/protocol/index.ts";
import type { RelayMessage } from "./wire.ts";

export type MapRelayCommand =
  /** The application has opened or closed a map. */
  | { readonly type: "use" | "release"; readonly store: string }
  /** The node has become ready, so maps may start empty. */
  | { readonly type: "ready" }
  /** A seed has advertised these maps. */
  | { readonly type: "expect"; readonly stores: readonly string[] }
  /**
   * The node is shutting down and makes no further writes. The `mapsHandedOver` event reports when
   * it can exit. After `timeoutMs`, it exits anyway, unless it `mayExtend` that time while data
   * is moving.
   */
  | { readonly type: "shutDown"; readonly timeoutMs: number; readonly mayExtend?: boolean }
  | AntiEntropyCommand;

/** Events are wrapped, because the application's own protocols can emit the same types. */
export interface MapRelayEvent {
  readonly type: "mapRelay";
  readonly event:
    | MapEvent
    | AntiEntropyEvent
    /** The node has no capacity to replicate a map that a neighbour has. */
    | { readonly type: "mapSkipped"; readonly map: string }
    | { readonly type: "mapsHandedOver" };
}

export interface RelayContext {
  readonly now: Instant;
  readonly rng: Rng;
  readonly effects: TenantEffects<RelayMessage> & PathQueries;
}

export function notifyMaps({ effects }: RelayContext, event: MapRelayEvent["event"]): void {
  effects.notify<MapRelayEvent>({ type: "mapRelay", event });
}
