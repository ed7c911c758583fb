/**
 * socket.io's own single-server adapter, which tracks the rooms and writes to the clients.
 * @module
 */
import { HearsayError } from "hearsay";
import * as adapters from "socket.io-adapter";

/** Importing this module throws `ERR_OPTION` if the installed socket.io-adapter is too old. */
export const BaseAdapter: typeof adapters.Adapter = usableAdapter(adapters);

/**
 * Detects the version by a feature, because the package does not export its version.
 * `restoreSession` was added in 2.5.
 */
export function usableAdapter({ Adapter }: Partial<typeof adapters>): typeof adapters.Adapter {
  if (Adapter !== undefined && "restoreSession" in Adapter.prototype) return Adapter;
  const message =
    "@hearsay/adapters needs socket.io-adapter 2.5.2 or later, but the program has a version before 2.5: " +
    "update socket.io to 4.7 or later, and socket.io-adapter with it";
  throw new HearsayError("ERR_OPTION", message, {
    expected: "socket.io-adapter 2.5.2 or later",
    received: "a version before 2.5",
  });
}
