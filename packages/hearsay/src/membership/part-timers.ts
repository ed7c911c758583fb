/**
 * The timers of membership's parts. A part with a deadline must be in both functions.
 * @module
 */
import { earlier } from "../kernel/index.ts";
import type { Instant, Rng } from "../kernel/index.ts";
import type { MadeParts } from "./membership-parts.ts";

/** The earliest deadline, without the prober's, which the fast path reads separately. */
export function earliestOf(parts: MadeParts): Instant {
  const { gossiper, relay, suspicions, pushPull, takeovers, healer, joins, pings } = parts;
  const { pathTrials, commands } = parts;
  let deadline = earlier(gossiper.deadline, relay.deadline);
  deadline = earlier(deadline, suspicions.deadline);
  deadline = earlier(deadline, pushPull.deadline);
  deadline = earlier(deadline, takeovers.deadline);
  deadline = earlier(deadline, healer.deadline);
  deadline = earlier(deadline, joins.deadline);
  deadline = earlier(deadline, pings.deadline);
  deadline = earlier(deadline, pathTrials.deadline);
  return commands.isWaiting ? earlier(deadline, commands.deadline) : deadline;
}

/** Runs the timers that are due. Commands are settled after every input instead. */
export function handleTimeouts(parts: MadeParts, now: Instant, rng: Rng): void {
  const { relay, prober, suspicions, takeovers, gossiper, pushPull, healer, joins, pings } = parts;
  const { pathTrials, responder, pingSender, news, exchanges } = parts;
  relay.handleTimeout(now, responder);
  prober.handleTimeout(now, rng, pingSender);
  suspicions.handleTimeout(now, news);
  takeovers.handleTimeout(now, news);
  gossiper.handleTimeout(now, rng, news);
  pushPull.handleTimeout(now, rng, exchanges);
  healer.handleTimeout(now, rng, exchanges);
  joins.handleTimeout(now, exchanges);
  pings.handleTimeout(now, pingSender);
  pathTrials.handleTimeout(now, pingSender);
}
