/**
 * Limits the number of event streams that are open at the same time.
 * @module
 */
import { ApiError } from "./errors.ts";

export class StreamSlots {
  readonly #limit: number;
  #taken = 0;

  constructor(limit: number) {
    this.#limit = limit;
  }

  get taken(): number {
    return this.#taken;
  }

  /**
   * Takes a slot. The returned function releases it.
   * @throws ApiError `ERR_TOO_MANY_STREAMS`
   */
  take(): () => void {
    if (this.#taken >= this.#limit) {
      const message = `${this.#limit} event streams are already open; close one first`;
      throw new ApiError("ERR_TOO_MANY_STREAMS", message);
    }
    this.#taken++;
    let held = true;
    return () => {
      if (held) this.#taken--;
      held = false;
    };
  }
}
