/**
 * The emitter of a node. It counts `trouble` events, including those that adapters dispatch.
 * @module
 */
import { HearsayError } from "../../core/kernel/index.ts";
import type { NodeEvent } from "../../core/kernel/index.ts";
import { Emitter } from "./emitter.ts";

export class NodeEmitter<E extends NodeEvent> extends Emitter<E> {
  /**
   * The number of `trouble` events for each error code. Errors that are not a `HearsayError` share
   * one entry, because they can have any number of codes.
   */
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
