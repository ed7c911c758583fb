/**
 * The emitter of a node. It counts `trouble` events, including those that adapters dispatch.
 * @module
 */
import { HearsayError } from "../../core/kernel/index.ts";
import type { NodeEvent } from "../../core/kernel/index.ts";
import { Emitter } from "./emitter.ts";

export class NodeEmitter<E extends NodeEvent> extends Emitter<E> {
  /** By error code. Foreign errors share one entry, because their codes have no bound. */
  readonly troubles: Record<string, number> = {};

  override emit(event: E): void {
    if (event.type === "trouble") {
      const code =
        "error" in event && event.error instanceof HearsayError ? event.error.code : "other";
      this.troubles[code] = (this.troubles[code] ?? 0) + 1;
    }
    super.emit(event);
  }
}
