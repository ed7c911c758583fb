/**
 * The calls of a session store that have not settled yet. Closing the store ends them.
 * @module
 */
import { HearsayError } from "hearsay";
import { RESPONSE_MS } from "hearsay/internal";
import type { Platform } from "../node/platform.ts";
import { readyWithin } from "../node/ready-wait.ts";

export class PendingCalls {
  readonly #name: string;
  /** Maps each pending call to the function that rejects it. */
  readonly #calls = new Map<Promise<unknown>, (error: Error) => void>();
  #isClosed = false;

  constructor(name: string) {
    this.#name = name;
  }

  /** @throws HearsayError `ERR_STATE` if the store is closed, or closes before the call settles */
  run<T>(call: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.#isClosed) throw this.#error("is closed: create a new one");
      const result = call();
      this.#calls.set(result, reject);
      void result.then(resolve, reject).then(() => this.#calls.delete(result));
    });
  }

  /**
   * Rejects new calls. Pending calls get the normal response time to finish, and are then rejected.
   */
  async close(platform: Platform): Promise<void> {
    this.#isClosed = true;
    const settled = async (): Promise<void> => void (await Promise.allSettled(this.#calls.keys()));
    await readyWithin(settled, RESPONSE_MS, platform);
    for (const reject of this.#calls.values())
      reject(this.#error("was closed before the call had finished. A write may still take effect"));
  }

  #error(text: string): HearsayError {
    return new HearsayError("ERR_STATE", `the session store ${JSON.stringify(this.#name)} ${text}`);
  }
}
