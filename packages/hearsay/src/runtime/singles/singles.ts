/**
 * The jobs that run on one member of the cluster, each: those that this node takes part in.
 * @module
 */
import { HearsayError, later, optionError } from "../../kernel/index.ts";
import type { NodeEvent, Rng } from "../../kernel/index.ts";
import type { MemberEvent } from "../../membership/index.ts";
import type { Facet } from "../facets/facet.ts";
import type { Clock } from "../host/clock.ts";
import type { Work } from "../lifecycle/work.ts";
import type { Rings } from "../ownership/rings.ts";
import type { NodeRequests } from "../requests/node-requests.ts";
import { SingleJob } from "./single-job.ts";
import { resolveSingleOptions } from "./single-options.ts";
import type { SingleFunction, SingleOptions } from "./single-options.ts";
import { readQuestion, SINGLE_REQUESTS } from "./single-words.ts";
import type { SingleAnswer } from "./single-words.ts";

export interface SinglesPorts {
  readonly self: string;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly rings: Rings;
  /** @throws HearsayError `ERR_STATE` if the node has no requests */
  requests(): NodeRequests;
  isLiving(member: string): boolean;
  threw(what: string, error: unknown): void;
  trouble(error: Error): void;
}

/** Jobs of a node that run on one member. More are refused with `ERR_QUEUE_FULL`. */
const MAX_SINGLES = 1024;

/** Two sides of a cut network can start a job in the same ms. */
const TOKENS_PER_MS = 1024;

const MEMBER_CHANGES: ReadonlySet<string> = new Set(["join", "fail", "leave", "alive", "update"]);

export class Singles implements Facet {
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
    const { self, rings, clock, rng, isLiving, threw, trouble } = this.#ports;
    const requests = this.#listen();
    const ring = rings.lend(name, resolved.ring);
    const job: SingleJob = new SingleJob(name, fn, resolved, {
      self,
      ring,
      ask: (member, question, timeoutMs) => {
        return requests.requestTo(member, SINGLE_REQUESTS, question, { timeoutMs });
      },
      isLiving,
      after: (ms, callback) => clock.wake(later(clock.now(), ms), callback),
      now: () => clock.now(),
      drawToken: () => {
        const ms = Math.floor(clock.wallMs?.() ?? 1000 * clock.epochSeconds());
        return ms * TOKENS_PER_MS + rng.below(TOKENS_PER_MS);
      },
      threw: (error) => threw(`the job ${name}`, error),
      trouble,
      ended: () => {
        this.#jobs.delete(name);
        unwatch();
        rings.takeBack(ring);
      },
    });
    const unwatch = ring.watch(({ left }) => job.refresh(left));
    this.#jobs.set(name, job);
    if (this.#isOver) void job.stop();
    return job;
  }

  start(): void {
    this.#refresh();
  }

  deliver(event: NodeEvent): boolean {
    if (this.#jobs.size === 0 || !MEMBER_CHANGES.has(event.type)) return false;
    this.#refresh();
    const { type, isSelf, member } = event as MemberEvent;
    if (type === "join" && isSelf !== true) {
      for (const job of this.#jobs.values()) void job.meet(member.name);
    }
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

  #refresh(): void {
    for (const job of this.#jobs.values()) job.refresh();
  }

  /** Answers what other members ask about jobs. */
  #listen(): NodeRequests {
    const requests = this.#ports.requests();
    if (this.#isListening) return requests;
    this.#isListening = true;
    requests.handle(SINGLE_REQUESTS, (value, request): Promise<SingleAnswer> | SingleAnswer => {
      const question = readQuestion(value);
      const job = question && this.#jobs.get(question.job);
      if (question === undefined || job === undefined) return { holder: undefined, token: 0 };
      return job.answer(request, question);
    });
    return requests;
  }
}
