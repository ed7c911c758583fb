/**
 * The singleton jobs that this node takes part in. Each runs on one member of the cluster.
 * @module
 */
import { HearsayError, optionError } from "../../kernel/index.ts";
import type { Subsystem } from "../subsystems/subsystem.ts";
import type { Clock } from "../host/clock.ts";
import type { Work } from "../lifecycle/work.ts";
import type { OwnHalt } from "../ownership/halts.ts";
import { checkRingName } from "../ownership/ring-options.ts";
import type { Rings } from "../ownership/rings.ts";
import type { NodeRequests } from "../requests/node-requests.ts";
import { oldRivalOf, readOldRequest, SINGLE_REQUESTS } from "./peers-of-9fb040c.ts";
import type { OldAnswer } from "./peers-of-9fb040c.ts";
import { SingleJob } from "./single-job.ts";
import type { JobView } from "./single-job.ts";
import { resolveSingleOptions } from "./single-options.ts";
import type { SingleFunction, SingleOptions } from "./single-options.ts";

/** Counts of the jobs of a node. */
export interface JobStats {
  /** Jobs that it takes part in. */
  readonly open: number;
  /** Those that run here, or are done here. */
  readonly running: number;
  /** Those that have had no runner for 30 s, as far as it sees. */
  readonly halted: number;
}

export interface SinglesPorts {
  readonly self: string;
  readonly clock: Clock;
  readonly rings: Rings;
  /** @throws HearsayError `ERR_STATE` if the node has no requests */
  requests(): NodeRequests;
  threw(what: string, error: unknown): void;
  trouble(error: Error): void;
  /** A job without a runner is about to be reported. */
  halted(): void;
}

/**
 * Jobs of a node that run on one member. More are refused with `ERR_QUEUE_FULL`. A node sends all
 * its claims to each new coordinator.
 */
const MAX_SINGLES = 1024;

export class Singles implements Subsystem {
  readonly #ports: SinglesPorts;
  readonly #jobs = new Map<string, SingleJob>();
  #isListening = false;
  /** Whether this node takes part in no job any more: it leaves, or was stopped. */
  #isOver = false;

  constructor(ports: SinglesPorts) {
    this.#ports = ports;
  }

  /** @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL`, `ERR_STATE` */
  add(name: string, fn: SingleFunction, options: SingleOptions): SingleJob {
    if (typeof fn !== "function") throw optionError("fn", "a function", fn);
    if (this.#jobs.has(name)) throw optionError("name", "one that has no function yet", name);
    if (this.#jobs.size >= MAX_SINGLES) {
      const message = `${MAX_SINGLES} jobs are here already: stop those that you no longer need`;
      throw new HearsayError("ERR_QUEUE_FULL", message);
    }
    const resolved = resolveSingleOptions(options);
    const { self, rings, clock, threw, trouble, halted } = this.#ports;
    const requests = this.#listen();
    checkRingName(name);
    const ring = rings.lend(options.ring ?? name, resolved.ring);
    const { group } = ring;
    const job = new SingleJob(name, fn, resolved, {
      self,
      group,
      clock,
      oldRival: (signal) => oldRivalOf(name, group.elders, requests, signal),
      threw: (error) => threw(`the job ${name}`, error),
      trouble,
      halted,
      ended: () => {
        this.#jobs.delete(name);
        rings.takeBack(ring);
      },
    });
    this.#jobs.set(name, job);
    if (this.#isOver) job.endAsWork();
    return job;
  }

  views(): JobView[] {
    return Array.from(this.#jobs.values(), ({ view }) => view);
  }

  get stats(): JobStats {
    const jobs = [...this.#jobs.values()];
    const running = jobs.filter(({ isHere }) => isHere).length;
    return { open: jobs.length, running, halted: jobs.filter(({ isHalted }) => isHalted).length };
  }

  halts(): OwnHalt[] {
    return [...this.#jobs.values()].flatMap(({ ownHalt }) => ownHalt ?? []);
  }

  start(): void {}

  deliver(): boolean {
    return false;
  }

  /** Aborts the jobs of this node. Others start each when its function has ended here. */
  endAll(): Work[] {
    this.#isOver = true;
    return [...this.#jobs.values()].map((job) => job.endAsWork());
  }

  close(): void {
    for (const job of this.endAll()) job.giveUp();
  }

  /** Answers the requests of members of 9fb040c about jobs. */
  #listen(): NodeRequests {
    const requests = this.#ports.requests();
    if (this.#isListening) return requests;
    this.#isListening = true;
    requests.handle(SINGLE_REQUESTS, (value, { signal }): Promise<OldAnswer> | OldAnswer => {
      const request = readOldRequest(value);
      const job = request && this.#jobs.get(request.job);
      if (request === undefined || job === undefined) return { holder: undefined, token: 0 };
      return job.answer(request, signal);
    });
    return requests;
  }
}
