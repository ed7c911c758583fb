/**
 * The settings of a cluster's network that the playground's controls show, as the commands of a
 * scenario change them.
 * @module
 */
import { parseCommand } from "hearsay/internal";
import type { ScenarioLine } from "hearsay/internal";

export interface NetworkState {
  /** The nodes that have a line with a limited rate. */
  readonly limited: readonly string[];
  /** The packet loss of the whole network. */
  readonly lossPercent: number;
  /** The delay of the whole network, or `undefined` if the delay is random. */
  readonly delayMs: number | undefined;
  /** The delay that the command `calm` restores. */
  readonly firstDelayMs: number | undefined;
}

export const NO_NETWORK: NetworkState = {
  limited: [],
  lossPercent: 0,
  delayMs: undefined,
  firstDelayMs: undefined,
};

export function networkAfter(line: ScenarioLine, before: NetworkState): NetworkState {
  const command = parseCommand(line);
  if ("place" in command && command.place.kind !== "everywhere") return before;
  switch (command.type) {
    case "cluster": {
      const delayMs = fixedDelayOf(command.latencyMs);
      return { limited: [], lossPercent: percentOf(command.loss), delayMs, firstDelayMs: delayMs };
    }
    case "calm":
      return { ...before, limited: [], lossPercent: 0, delayMs: before.firstDelayMs };
    case "loss":
      return { ...before, lossPercent: percentOf(command.loss) };
    case "latency":
      return { ...before, delayMs: fixedDelayOf(command.latencyMs) };
    case "line": {
      const others = before.limited.filter((name) => !command.names.includes(name));
      const isOff = command.bitsPerSecond === undefined;
      return { ...before, limited: isOff ? others : [...others, ...command.names] };
    }
    default:
      return before;
  }
}

/** Rounds the result, because 100 × 0.07 is not exactly 7. */
function percentOf(share: number): number {
  return Number((100 * share).toPrecision(12));
}

function fixedDelayOf(latency: unknown): number | undefined {
  return Array.isArray(latency) && latency[0] === latency[1] ? (latency[0] as number) : undefined;
}
