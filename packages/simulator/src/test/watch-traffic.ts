/** Observes every simulated network in the process, so only tests of the project `metered` may use it. */
import { onTestFinished } from "vitest";
import { Network } from "../network/network.ts";

/**
 * Calls `count` for each datagram or each segment until the test ends, with the indexes of the two
 * machines. A spy would keep the arguments and the result of every call.
 */
export function watchTraffic(
  kind: "datagram" | "segment",
  count: (from: number, to: number, bytes: number) => void,
): void {
  const send: Network["segment"] = Network.prototype[kind];
  function counted(this: Network, from: number, to: number, bytes: number, isHandshake = false) {
    count(from, to, bytes);
    return send.call(this, from, to, bytes, isHandshake);
  }
  Network.prototype[kind] = counted;
  onTestFinished(() => void Object.assign(Network.prototype, { [kind]: send }));
}
