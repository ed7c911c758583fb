/**
 * The arguments that the anti-entropy machine gets with each input, bundled into one value for its
 * components.
 * @module
 */
import { DecodeError } from "../../core/kernel/index.ts";
import type {
  Instant,
  PathQueries,
  Rng,
  RouteEffects,
  SessionEffects,
} from "../../core/kernel/index.ts";
import type { TenantEffects } from "../../core/kernel/index.ts";
import type { AntiEntropyEvent } from "./store.ts";
import type { AntiEntropyMessage } from "./messages.ts";

/** The context of one input. It is valid only while the machine handles that input. */
export interface InputContext {
  readonly now: Instant;
  readonly rng: Rng;
  /**
   * The effects of the input. `flush` is optional, because links between neighbours (neighbours.ts)
   * do not support it.
   */
  readonly effects: TenantEffects<AntiEntropyMessage> &
    Pick<SessionEffects<AntiEntropyMessage>, "post"> &
    Partial<Pick<SessionEffects, "flush">> &
    RouteEffects &
    PathQueries;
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

/** Reports that a peer has mentioned a store that is not open on this node. */
export function reportUnknown(store: string, context: InputContext): void {
  context.effects.drop("unknownStore");
  notifyApplication(context, { type: "storeUnknown", store });
}
