/**
 * What the machine gets with an input, as one value for its parts.
 * @module
 */
import { DecodeError } from "../../core/kernel/index.ts";
import type { Instant, Rng, RouteEffects, SessionEffects } from "../../core/kernel/index.ts";
import type { TenantEffects } from "../../core/kernel/index.ts";
import type { AntiEntropyEvent } from "./store.ts";
import type { AntiEntropyMessage } from "./messages.ts";

/** Valid while the machine handles one input. */
export interface InputContext {
  readonly now: Instant;
  readonly rng: Rng;
  /** The links between neighbours (neighbours.ts) have no `flush`. */
  readonly effects: TenantEffects<AntiEntropyMessage> &
    Pick<SessionEffects<AntiEntropyMessage>, "post"> &
    Partial<Pick<SessionEffects, "flush">> &
    RouteEffects;
}

/** Runs `act`, which decodes bytes from the network. A `DecodeError` is counted as a drop. */
export function guarded<T>({ effects }: InputContext, act: () => T): T | undefined {
  try {
    return act();
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    effects.drop(error.reason);
    return undefined;
  }
}

export function notifyApplication({ effects }: InputContext, event: AntiEntropyEvent): void {
  effects.notify(event);
}

/** A peer mentions a store that is not open here. */
export function reportUnknown(store: string, context: InputContext): void {
  context.effects.drop("unknownStore");
  notifyApplication(context, { type: "storeUnknown", store });
}
