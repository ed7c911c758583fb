/**
 * Compares the results of a run on real sockets with the results of the simulator.
 * @module
 */
import { summary } from "../figures/statistics.ts";
import type { SocketRunCounts } from "./real.ts";
import type { Scenario, RunCounts } from "./scenario.ts";

export interface Comparison {
  readonly n: number;
  readonly seconds: number;
  /** The number of simulator runs, each with its own seed. */
  readonly runs: number;
  /** The 99th percentile of the event-loop delay during the run on sockets. */
  readonly lateMs: number;
  readonly rows: readonly ComparisonRow[];
}

export interface ComparisonRow {
  readonly what: string;
  /** Counters are compared by their ratio. The times of a single crash depend on chance. */
  readonly kind: "count" | "bytes" | "seconds";
  readonly real: number;
  /** The mean of the simulator's runs. `deviation` is their standard deviation. */
  readonly simulated: number;
  readonly deviation: number;
}

const TYPES = ["ping", "ack", "indirectPing", "nack", "suspect", "alive", "dead"];

export function compare(
  scenario: Scenario,
  real: SocketRunCounts,
  simulated: readonly RunCounts[],
): Comparison {
  const { n, seconds } = scenario;
  const row = (
    what: string,
    kind: ComparisonRow["kind"],
    of: (run: RunCounts) => number,
  ): ComparisonRow => {
    const { mean, deviation } = summary(simulated.map(of));
    return { what, kind, real: of(real), simulated: mean, deviation };
  };
  const perNode = (bytes: number): number => bytes / n / seconds;
  const mean = (times: readonly number[]): number => summary(times).mean / 1000;
  return {
    n,
    seconds,
    runs: simulated.length,
    lateMs: real.lateMs,
    rows: [
      row("packets", "count", ({ packets }) => packets),
      ...TYPES.map((type) => row(type, "count", ({ messages }) => messages[type] ?? 0)),
      row("bytes in datagrams", "bytes", ({ packetBytes }) => perNode(packetBytes)),
      row("bytes on streams", "bytes", ({ streamBytes }) => perNode(streamBytes)),
      row("crash to the first declaration", "seconds", ({ firstMs }) => mean(firstMs)),
      row("crash until all know", "seconds", ({ fullMs }) => mean(fullMs)),
      row("leave until all know", "seconds", ({ leftMs }) => mean(leftMs)),
    ],
  };
}
