/**
 * The sockets and timers with which one node keeps its process alive, until `node.unref()`.
 * @module
 */
import { HOUR_MS, LazySet } from "../../core/kernel/index.ts";
import { noop } from "../noop.ts";
import type { UnreferencedHandles } from "../host/managed-node.ts";
import { realTime } from "./real-time.ts";

interface Handle {
  unref(): unknown;
}

export class ProcessHandles {
  readonly #referenced = new LazySet<Handle>();
  #isReferenced = true;

  add(handle: Handle): void {
    if (this.#isReferenced) this.#referenced.add(handle);
    else handle.unref();
  }

  addSocket(socket: Handle & { once(event: "close", listener: () => void): unknown }): void {
    this.add(socket);
    socket.once("close", () => this.delete(socket));
  }

  delete(handle: Handle): void {
    this.#referenced.delete(handle);
  }

  /** @param onIdle called when nothing else keeps the process alive */
  unref(onIdle: () => void): UnreferencedHandles {
    this.#isReferenced = false;
    for (const handle of this.#referenced) handle.unref();
    this.#referenced.clear();
    // A single timer keeps the process alive when needed, because calling `ref` and `unref` on it
    // for each call is cheaper than doing so on all sockets.
    const anchor = realTime.setInterval(noop, HOUR_MS);
    process.once("beforeExit", onIdle);
    return {
      hold: (isHeld) => void (isHeld ? anchor.ref() : anchor.unref()),
      end() {
        realTime.clearInterval(anchor);
        process.off("beforeExit", onIdle);
      },
    };
  }
}
