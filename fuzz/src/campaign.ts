/**
 * Tries inputs on one target until the budget is spent.
 *
 *     seeds ─▶ unchanged first ─▶ mutator ─▶ a batch ─▶ run ─▶ threw? slow? large?  finding
 *                                    ▲                   └──── new blocks?          kept as a seed
 *                                    └──────────────────────────────────────────────┘
 *
 * The same random seed and budget produce the same inputs, unless coverage is used. With coverage,
 * inputs that reach new code are saved in a folder, and the next campaign begins with them.
 * @module
 */
import { getHeapStatistics } from "node:v8";
import type { Coverage } from "./coverage.ts";
import type { Finding } from "./finding.ts";
import { Mutator } from "./mutator.ts";
import type { Target } from "./target.ts";

export interface CampaignOptions {
  readonly seed: number;
  /** The number of inputs between two checks of the budget. @default 256 */
  readonly batchSize?: number;
  /** Inputs to try in addition to the target's own seeds. */
  readonly learnt?: readonly Uint8Array[];
  /**
   * The code coverage that decides which inputs become new seeds. Without it, only the initial
   * seeds are mutated.
   */
  readonly coverage?: Coverage;
  /** Called for each input that has reached new code. */
  readonly onLearnt?: (input: Uint8Array) => void;
}

export interface CampaignReport {
  readonly executions: number;
  readonly ms: number;
  /** The number of inputs that were in use as seeds at the end. */
  readonly corpus: number;
  /** One finding for each place in the code that failed. */
  readonly findings: readonly Finding[];
}

const BATCH = 256;
const MAX_MS = 250;
const MAX_BYTES = 16 << 20;
/** The campaign ends after this many findings. */
const MAX_FINDINGS = 16;
/**
 * An input counts as too slow or too large only if it exceeds a limit this many times, because a
 * single excess may be caused by the machine.
 */
const CONFIRMATIONS = 3;

export class Campaign {
  readonly #target: Target;
  readonly #options: CampaignOptions;
  readonly #first: Uint8Array[];
  readonly #mutator: Mutator;
  readonly #findings = new Map<string, Finding>();
  #executions = 0;
  #ms = 0;

  static async of(target: Target, options: CampaignOptions): Promise<Campaign> {
    return new Campaign(target, options, await target.seeds());
  }

  private constructor(target: Target, options: CampaignOptions, seeds: readonly Uint8Array[]) {
    this.#target = target;
    this.#options = options;
    this.#first = [...seeds, ...(options.learnt ?? [])];
    this.#mutator = new Mutator(options.seed, target.shape, this.#first);
  }

  /** Runs until `isFinished` returns true. `isFinished` is called after every batch. */
  async run(isFinished: (report: CampaignReport) => boolean): Promise<CampaignReport> {
    const start = performance.now();
    const spent = this.#ms;
    const { batchSize = BATCH } = this.#options;
    do {
      const batch = this.#first.splice(0, batchSize);
      while (batch.length < batchSize) batch.push(this.#mutator.next());
      await this.#runAll(batch);
      if (this.#options.coverage !== undefined) await this.#learn(batch, this.#options.coverage);
      this.#ms = spent + performance.now() - start;
    } while (!isFinished(this.report()) && this.#findings.size < MAX_FINDINGS);
    return this.report();
  }

  report(): CampaignReport {
    return {
      executions: this.#executions,
      ms: this.#ms,
      corpus: this.#mutator.size,
      findings: [...this.#findings.values()],
    };
  }

  async #runAll(inputs: readonly Uint8Array[]): Promise<void> {
    for (const input of inputs) {
      this.#executions++;
      const what = await attempt(this.#target, input);
      if (what === undefined) continue;
      const place = placeOf(what);
      if (!this.#findings.has(place)) {
        this.#findings.set(place, { target: this.#target.name, input, what });
      }
    }
  }

  /**
   * Bisects the last batch to find the inputs that have reached new blocks of code, and keeps them
   * as seeds.
   */
  async #learn(batch: readonly Uint8Array[], coverage: Coverage): Promise<void> {
    if (coverage.take().length === 0) return;
    for (const half of halves(batch)) {
      for (const input of half) await attempt(this.#target, input);
      const [only] = half;
      if (half.length > 1 || only === undefined) await this.#learn(half, coverage);
      else {
        const blocks = coverage.take();
        if (blocks.length === 0) continue;
        coverage.learn(blocks);
        this.#mutator.learn(only);
        this.#options.onLearnt?.(only);
      }
    }
  }
}

/**
 * Runs the target on one input. Returns a description of the failure, or `undefined` if there was
 * none.
 */
export async function attempt(target: Target, input: Uint8Array): Promise<string | undefined> {
  const { maxMs = MAX_MS, maxBytes = MAX_BYTES } = target;
  let cost = { ms: Infinity, bytes: Infinity };
  for (let tries = 0; tries < CONFIRMATIONS; tries++) {
    const before = memory();
    const start = performance.now();
    const used = process.cpuUsage();
    try {
      // Pass a copy, because a target may modify its input.
      const running = target.run(input.slice());
      if (running !== undefined) await running;
    } catch (error) {
      return error instanceof Error ? (error.stack ?? error.message) : `threw ${String(error)}`;
    }
    // Use the lower of the two times: a busy machine inflates the elapsed time, and other threads
    // inflate the CPU time.
    const { user, system } = process.cpuUsage(used);
    const ms = Math.min(cost.ms, performance.now() - start, (user + system) / 1000);
    cost = { ms, bytes: Math.min(cost.bytes, memory() - before) };
    if (cost.ms <= maxMs && cost.bytes <= maxBytes) return undefined;
  }
  const took = `${Math.round(cost.ms)} ms and ${cost.bytes >> 20} MiB`;
  return `took ${took}, where ${maxMs} ms and ${maxBytes >> 20} MiB are the most`;
}

function memory(): number {
  const { used_heap_size: heap, external_memory: external } = getHeapStatistics();
  return heap + external;
}

function halves<T>(all: readonly T[]): (readonly T[])[] {
  const middle = all.length >> 1;
  return [all.slice(0, middle), all.slice(middle)].filter(({ length }) => length > 0);
}

/**
 * Two errors at the same place are one finding, even if their messages contain different numbers.
 */
function placeOf(what: string): string {
  const frame = what.split("\n").find((line) => line.trimStart().startsWith("at "));
  return frame ?? what.replaceAll(/\d+/gu, "#");
}
