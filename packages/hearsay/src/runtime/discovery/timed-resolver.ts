/**
 * Adds a timeout to name resolution, for callers that resolve the same names repeatedly. A lookup
 * cannot be cancelled, so a slow lookup continues, and later calls get its result without waiting.
 * @module
 */
import { HearsayError, later, LazyMap, parseIp, RESPONSE_MS } from "../../core/kernel/index.ts";
import { splitHostPort, within } from "../../core/kernel/index.ts";
import type { AbortSignalLike, Address } from "../../core/kernel/index.ts";
import type { Ports, Resolver } from "../host/clock.ts";

type Lookup = Promise<readonly Address[]>;

interface SlowName {
  isRunning: boolean;
  /** The latest lookup that has settled. */
  settled?: Lookup;
}

/**
 * The number of host names whose slow lookups a node remembers. Beyond the limit, the node forgets
 * them all.
 */
const MAX_SLOW_NAMES = 16_384;

/**
 * All calls of the returned resolver must pass the same default port. `signal` aborts when the node
 * stops.
 */
export function timedResolver(
  { clock, resolver }: Pick<Ports, "clock" | "resolver">,
  signal: AbortSignalLike,
  limitMs: number = 2 * RESPONSE_MS,
): Resolver {
  const slow = new LazyMap<string, SlowName>();
  const timedOut = (seed: string): never => {
    const message = `seed ${JSON.stringify(seed)}: the name did not resolve within ${limitMs} ms; check its name server, or give an IP address`;
    throw new HearsayError("ERR_RESOLVE", message, { option: "seeds", received: seed });
  };
  const resolveName = async (seed: string, port: number): Lookup => {
    const known = slow.get(seed);
    if (known?.isRunning === true) return known.settled ?? timedOut(seed);
    const at = later(clock.now(), limitMs);
    const lookup = resolver.resolve(seed, port, signal);
    const name: SlowName = known ?? { isRunning: true };
    name.isRunning = true;
    const onSettled = (): void => {
      name.isRunning = false;
      name.settled = lookup;
      if (clock.now() < at) slow.delete(seed);
    };
    lookup.then(onSettled, onSettled);
    const onTimeout = (): never => {
      if (slow.size >= MAX_SLOW_NAMES) slow.clear();
      slow.set(seed, name);
      return timedOut(seed);
    };
    return name.settled ?? within(lookup, { deadline: { clock, at, onTimeout } });
  };
  return {
    resolve(seed, port) {
      const isName = parseIp(splitHostPort(seed)?.host ?? "") === undefined;
      return isName ? resolveName(seed, port) : resolver.resolve(seed, port);
    },
  };
}
