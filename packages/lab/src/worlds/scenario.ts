/**
 * The scenario that runs both on sockets and in the simulator. It defines when nodes start, join,
 * crash and leave.
 *
 *     0 s      n0 starts; the other nodes join it, four per second
 *     20 %     a member crashes; a second member crashes at 45 %
 *     70 %     a member leaves
 *     100 %    the end
 *
 * @module
 */

export interface Scenario {
  readonly n: number;
  readonly seconds: number;
  readonly steps: readonly Step[];
}

export interface Step {
  readonly atMs: number;
  /** `join` starts a node and makes it join n0. */
  readonly act: "start" | "join" | "crash" | "leave";
  readonly node: string;
}

/** Counters of one run of the scenario. */
export interface RunCounts {
  /** The number of messages sent in packets, by message type. */
  readonly messages: Readonly<Record<string, number>>;
  readonly packets: number;
  readonly packetBytes: number;
  readonly streamBytes: number;
  /**
   * The times from each crash to the first `fail` event. `fullMs` has the times to the last `fail`
   * event, and `leftMs` the time from the leave to the last `leave` event.
   */
  readonly firstMs: readonly number[];
  readonly fullMs: readonly number[];
  readonly leftMs: readonly number[];
}

/** The interval is long enough that joins do not overlap. */
const JOIN_EVERY_MS = 250;

export function scenarioOf(n: number, seconds: number): Scenario {
  const end = seconds * 1000;
  const joins = Array.from({ length: n - 1 }, (_, i): Step => {
    return { atMs: (i + 1) * JOIN_EVERY_MS, act: "join", node: `n${i + 1}` };
  });
  const faults: Step[] = [
    { atMs: 0.2 * end, act: "crash", node: "n1" },
    { atMs: 0.45 * end, act: "crash", node: "n2" },
    { atMs: 0.7 * end, act: "leave", node: "n3" },
  ];
  const steps: Step[] = [{ atMs: 0, act: "start", node: "n0" }, ...joins, ...faults];
  return { n, seconds, steps: steps.toSorted((a, b) => a.atMs - b.atMs) };
}

/** Computes the detection times from the events of all nodes. */
export class DetectionTimes {
  readonly #crashes = new Map<string, { at: number; noticedAt: number[] }>();
  readonly #leaves = new Map<string, { at: number; noticedAt: number[] }>();

  begin(step: Step, at: number): void {
    if (step.act === "crash") this.#crashes.set(step.node, { at, noticedAt: [] });
    if (step.act === "leave") this.#leaves.set(step.node, { at, noticedAt: [] });
  }

  record(node: string, type: string, about: string, at: number): void {
    if (node === about) return;
    if (type === "fail") this.#crashes.get(about)?.noticedAt.push(at);
    if (type === "leave") this.#leaves.get(about)?.noticedAt.push(at);
  }

  get times(): Pick<RunCounts, "firstMs" | "fullMs" | "leftMs"> {
    const crashes = [...this.#crashes.values()];
    const leaves = [...this.#leaves.values()];
    return {
      firstMs: crashes.map(({ at, noticedAt }) => Math.min(...noticedAt) - at),
      fullMs: crashes.map(({ at, noticedAt }) => Math.max(...noticedAt) - at),
      leftMs: leaves.map(({ at, noticedAt }) => Math.max(...noticedAt) - at),
    };
  }
}
