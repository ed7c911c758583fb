/**
 * Lets `io.close()` close the adapters also with socket.io before 4.7.5, which does not do that itself.
 * @module
 */
import type { Namespace } from "./adapter.ts";

interface Server {
  close?: (...args: unknown[]) => unknown;
  readonly _nsps: Map<string, { readonly adapter: { close(): unknown } }>;
}

const wrapped = /* @__PURE__ */ new WeakSet<Server>();

/** Without this, a node that the adapter has made would keep the process alive. */
export function closeAdaptersWithServer(namespace: Namespace): void {
  const { server } = namespace as Namespace & { readonly server: Server };
  const { close } = server;
  // From 4.8 on the method is async. 4.7.5 looks like those before it, and a second close does no harm.
  if (close === undefined || close.constructor.name === "AsyncFunction" || wrapped.has(server)) {
    return;
  }
  wrapped.add(server);
  server.close = (...args) => {
    try {
      return close.apply(server, args);
    } finally {
      for (const { adapter } of server["_nsps"].values()) void adapter.close();
    }
  };
}
