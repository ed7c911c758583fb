/**
 * The singleton jobs that this node takes part in. Each runs on one member of the cluster.
 * @module
 */
import { HearsayError, LazyMap, optionError } from "../../../core/kernel/index.ts";
import type { Subsystem } from "../../../runtime/subsystem/subsystem.ts";
import type { Work } from "../../../runtime/calls/work.ts";
import type { OwnHalt } from "../../rings/api/ring-context.ts";
import { checkRingName } from "../../agreement/api/ring-options.ts";
import type { Rings } from "../../rings/api/rings.ts";
import type { MemberJob } from "./member-work.ts";
import { SingleJob } from "./single-job.ts";
import type { JobView } from "./single-job.ts";
import { SINGLE_OPTIONS } from "./single-options.ts";
import type { SingleFunction, SingleOptions } from "./single-options.ts";
import type { Capacity } from "../../../runtime/subsystem/capacity.ts";

/** Counts of the jobs of a node. */
export interface JobStats {
  /** The number of jobs that this node takes part in. */
  readonly open: number;
  /** The number of jobs that are running or have finished on this node. */
  readonly running: number;
  /** The number of jobs that have had no runner for 30 s, as far as this node knows. */
  readonly halted: number;
  /** The number of jobs that keep failing on this node. `node.jobs()` has their errors. */
  readonly failing: number;
}

/**
 * The maximum number of jobs (`node.single`) of one node. Further jobs are rejected with
 * `ERR_QUEUE_FULL`. The limit exists because a node sends all its claims to each new leader.
 */
const MAX_SINGLES = 1024;

/** @internal */
export class Singles implements Subsystem {
  readonly #rings: Rings;
  readonly #jobs = new LazyMap<string, SingleJob>();
  /** Whether this node has stopped taking part in jobs, because it is leaving or was stopped. */
  #isClosed = false;

  constructor(rings: Rings) {
    this.#rings = rings;
  }

  /** @internal */
  capacities(): Capacity[] {
    return [{ kind: "jobs", used: this.#jobs.size, limit: MAX_SINGLES }];
  }

  /** @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL`, `ERR_STATE` */
  add(name: string, fn: SingleFunction, options: SingleOptions): SingleJob {
    if (typeof fn !== "function") throw optionError("fn", "a function", fn);
    if (this.#jobs.has(name))
      throw optionError("name", "a job name that is not in use on this node", name);
    if (this.#jobs.size >= MAX_SINGLES) {
      const message = `${MAX_SINGLES} jobs already exist on this node: stop those that you no longer need`;
      throw this.#rings.host.calls.refused(new HearsayError("ERR_QUEUE_FULL", message));
    }
    const resolved = SINGLE_OPTIONS.resolve(options);
    const rings = this.#rings;
    // Other members use requests to ask which jobs are unavailable on this node.
    if (rings.requests() === undefined) {
      const message = "single() needs requests: remove the option `requests: false`";
      throw new HearsayError("ERR_STATE", message);
    }
    checkRingName(name);
    const { tags, policy } = resolved;
    const ring = rings.acquire(resolved.ring ?? name, {
      ...(tags && { tags }),
      ...(policy && { policy }),
    });
    const job = new SingleJob(name, fn, resolved, {
      rings,
      group: ring.group,
      ended: () => {
        this.#jobs.delete(name);
        rings.release(ring);
      },
    });
    this.#jobs.set(name, job);
    if (this.#isClosed) job.endAsWork();
    return job;
  }

  views(): JobView[] {
    return Array.from(this.#jobs.values(), ({ view }) => view);
  }

  work(): MemberJob[] {
    return Array.from(this.#jobs.values(), ({ report }) => report);
  }

  get stats(): JobStats {
    const jobs = [...this.#jobs.values()];
    const running = jobs.filter(({ isHere }) => isHere).length;
    const halted = jobs.filter(({ isHalted }) => isHalted).length;
    const failing = jobs.filter(({ isFailing }) => isFailing).length;
    return { open: jobs.length, running, halted, failing };
  }

  halts(): OwnHalt[] {
    return [...this.#jobs.values()].flatMap(({ ownHalt }) => ownHalt ?? []);
  }

  start(): void {}

  deliver(): boolean {
    return false;
  }

  /**
   * Aborts the jobs of this node. Another member starts each job once the job's function has
   * returned on this node.
   */
  endAll(): Work[] {
    this.#isClosed = true;
    return [...this.#jobs.values()].map((job) => job.endAsWork());
  }

  close(): void {
    for (const job of this.endAll()) job.giveUp();
  }
}
