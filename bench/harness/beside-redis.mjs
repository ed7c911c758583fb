/**
 * Runs Debian's redis-server on a free port, for the benchmarks that compare hearsay with Redis.
 * @module
 */
import { startBroker } from "./broker.mjs";

/** Starts a server on 127.0.0.1 without persistence. */
export function startRedis(...more) {
  const options = "--bind 127.0.0.1 --appendonly no --save".split(" ");
  return startBroker("redis-server", [...options, "", ...more]);
}
