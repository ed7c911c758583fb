/**
 * What the comparisons with Redis share: a redis-server of Debian on a free port.
 * @module
 */
import { startBroker } from "./broker.mjs";

/** Starts a server on 127.0.0.1 without persistence. */
export function startRedis(...more) {
  const options = "--bind 127.0.0.1 --appendonly no --save".split(" ");
  return startBroker("redis-server", [...options, "", ...more]);
}
