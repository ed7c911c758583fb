/**
 * Assigns the ports of one system of `gossip.mjs`. The ports can be fixed, because each system has
 * its own network namespace.
 * @module
 */
import { fork } from "node:child_process";
import { once } from "node:events";

const FIRST_PORT = 10_000;
const FIRST_PROXY_PORT = 20_000;
const PROXY = new URL("../harness/delay-proxy.mjs", import.meta.url);

/**
 * Sets up the ports. Listener `i` binds `ports(i).own`, and its peers connect to
 * `ports(i).advertised`. With a delay, the advertised port belongs to a proxy, which delays each
 * hop once `beginDelay()` has been called. The proxy's CPU time is not counted.
 */
export async function startNetwork(listeners, delayMs) {
  const proxy =
    delayMs > 0 ? fork(PROXY, [FIRST_PORT, FIRST_PROXY_PORT, listeners, delayMs]) : undefined;
  if (proxy) await once(proxy, "message");
  const firstAdvertised = proxy ? FIRST_PROXY_PORT : FIRST_PORT;
  return {
    ports: (i) => ({ own: FIRST_PORT + i, advertised: firstAdvertised + i }),
    beginDelay: () => proxy?.send("delay"),
  };
}
