/**
 * A transport that falls back to a second transport if its address is in use.
 * @module
 */
import { HearsayError } from "../../core/kernel/index.ts";
import type { Transport } from "../host/transport.ts";

export function ifTaken(first: Transport, second: () => Transport): Transport {
  let sockets = first;
  let isClosed = false;
  return {
    async bind(listener) {
      try {
        return await sockets.bind(listener);
      } catch (error) {
        const isTaken = error instanceof HearsayError && error.code === "ERR_ADDRESS_IN_USE";
        if (!isTaken || isClosed) throw error;
        sockets = second();
        return sockets.bind(listener);
      }
    },
    send: (to, bytes) => sockets.send(to, bytes),
    open: (to, listener) => sockets.open(to, listener),
    close() {
      isClosed = true;
      return sockets.close();
    },
  };
}
