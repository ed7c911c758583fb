/**
 * The emitter of a node. It counts `trouble` events, including those that adapters dispatch.
 * @module
 */
import { HearsayError } from "../../core/kernel/index.ts";
import { Emitter } from "../../runtime/events/emitter.ts";
import type { HearsayEvent } from "./node-events.ts";

export class NodeEmitter extends Emitter<HearsayEvent> {
  /** By error code. Foreign errors share one entry, because their codes have no bound. */
  readonly troubles: Record<string, number> = {};

  override emit(event: HearsayEvent): void {
    if (event.type === "trouble") {
      const code = event.error instanceof HearsayError ? event.error.code : "other";
      this.troubles[code] = (this.troubles[code] ?? 0) + 1;
    }
    super.emit(event);
  }
}
