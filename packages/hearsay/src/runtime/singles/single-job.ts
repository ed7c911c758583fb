/**
 * A job that runs on one member, as this node sees it.
 *
 *     waiting ──may act──▶ claiming ──no one runs it──▶ running ──abort, and the function has ended──▶ waiting
 *                ▲            │ another does, or has the better claim                          └──▶ over
 *                └─it ends─ watching
 *
 * A node that claims a job asks all living members, so no two on one side of the network start it. A member that does not
 * answer keeps the others waiting until it is declared dead.
 * @see docs/single.md
 * @module
 */
import { abortable, HearsayError } from "../../kernel/index.ts";
import type { AbortOptions, Instant } from "../../kernel/index.ts";
import { Rendezvous } from "../../ownership/index.ts";
import { Work } from "../lifecycle/work.ts";
import type { Ring } from "../ownership/ring.ts";
import { RequestError } from "../requests/request-error.ts";
import type { ReceivedRequest } from "../requests/request-options.ts";
import { JobCall } from "./job-call.ts";
import type { ResolvedSingleOptions, SingleFunction } from "./single-options.ts";
import { readAnswer } from "./single-words.ts";
import type { SingleAnswer, SingleQuestion } from "./single-words.ts";

export interface SingleJobPorts {
  readonly self: string;
  readonly ring: Ring;
  /** Asks a member. */
  ask(member: string, question: SingleQuestion, timeoutMs: number): Promise<unknown>;
  isLiving(member: string): boolean;
  after(ms: number, callback: () => void): () => void;
  now(): Instant;
  /** A number that grows with the clock, and that no other node draws at the same time. */
  drawToken(): number;
  /** The function has thrown. */
  threw(error: unknown): void;
  trouble(error: Error): void;
  /** The job is over on this node. */
  ended(): void;
}

type Phase = "waiting" | "claiming" | "watching" | "running";

/** How long a member may take to answer a claim before it is asked again. */
const ANSWER_MS = 2000;
const ASK_AGAIN_MS = 200;
/** How long a member is asked to tell when its job ends; then it is asked again. */
const WATCH_MS = 60_000;
/** The first in line claims at once, and each after it so much later: most need not claim at all. */
const TURN_MS = 50;
const MOST_TURNS = 40;
/** A function that throws runs again after this time, which doubles each time. */
const FIRST_RETRY_MS = 1000;
const LAST_RETRY_MS = 60_000;

export class SingleJob {
  /** The name that the job was given. */
  readonly name: string;
  readonly #function: SingleFunction;
  readonly #options: ResolvedSingleOptions;
  readonly #ports: SingleJobPorts;
  #phase: Phase = "waiting";
  #holder: string | undefined;
  #token = 0;
  #run: AbortController | undefined;
  /** Members that may run the job although the ring lacks them here, and until when: they have claimed it, or lost their tags. */
  readonly #outsiders = new Map<string, number>();
  /** Callbacks for the end of the run. */
  readonly #watchers = new Set<() => void>();
  readonly #pauses = new Set<() => void>();
  #isOver = false;
  /** Ends the present wait. */
  #wake: () => void = () => {};
  readonly #life: Promise<void>;
  #call: JobCall | undefined;
  #work: Work | undefined;

  constructor(
    name: string,
    fn: SingleFunction,
    options: ResolvedSingleOptions,
    ports: SingleJobPorts,
  ) {
    this.name = name;
    this.#function = fn;
    this.#options = options;
    this.#ports = ports;
    this.#life = this.#live();
  }

  /** Whether the job runs on this node, or is done here. */
  get isHere(): boolean {
    return this.#phase === "running";
  }

  /** The member that runs the job, as far as this node knows. */
  get runner(): string | undefined {
    return this.isHere ? this.#ports.self : this.#holder;
  }

  /**
   * Ends the job on this node, and resolves when its function has ended. Another member then starts
   * it. This one does not take it again.
   * @param options a `signal` ends the wait; the job ends here all the same
   */
  stop(options: AbortOptions = {}): Promise<void> {
    return abortable(() => this.#end(), options);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /** @internal Ends the job, for a node that ends. */
  endAsWork(): Work {
    const ended = this.#end();
    return (this.#work ??= new Work({
      name: `job ${JSON.stringify(this.name)}`,
      ended,
      call: () => this.#call?.promise,
      giveUp: () => this.#call?.giveUp(),
    }));
  }

  /** @internal Members or the ring have changed; `left` are no longer in the ring. */
  refresh(left: readonly string[] = []): void {
    this.#noteOutsiders(left);
    const refusal = this.#run && this.#refusal;
    if (refusal !== undefined) this.#run?.abort(new HearsayError("ERR_NO_OWNER", refusal));
    this.#wake();
  }

  /** @internal Sends the token of this run to a member, until it answers. If it runs the job as well, the greater token goes on. */
  async meet(member: string): Promise<void> {
    const { ask, isLiving } = this.#ports;
    const question = { type: "runs", job: this.name, token: this.#token } as const;
    const runs = (): boolean =>
      this.#run?.signal.aborted === false && this.#token === question.token;
    while (runs() && isLiving(member)) {
      try {
        const { holder, token } = readAnswer(await ask(member, question, ANSWER_MS));
        if (holder === member && runs()) this.#giveWay(member, token);
        return;
      } catch (error) {
        if (hasNoJobs(error) || !runs()) return;
        await this.#pause(ASK_AGAIN_MS);
      }
    }
  }

  /** @internal Answers another member. */
  async answer(request: ReceivedRequest, { type, token }: SingleQuestion): Promise<SingleAnswer> {
    const { from } = request;
    if (type === "watch") await this.#untilEnded(request.signal);
    else if (type === "claim") this.#hearClaim(from);
    else if (this.#run === undefined) this.#yieldTo(from);
    else this.#giveWay(from, token);
    if (this.#run === undefined) this.#token = Math.max(this.#token, token);
    const claims = this.#phase === "claiming" && this.#holder === undefined;
    // A run that gives way has lost against the other one, but a claim has to wait for its end.
    const runs = this.isHere && (type !== "runs" || this.#run?.signal.aborted === false);
    return { holder: runs || claims ? this.#ports.self : undefined, token: this.#token };
  }

  /** Another member runs the job, too. */
  #giveWay(member: string, token: number): void {
    const { self } = this.#ports;
    if (token < this.#token || (token === this.#token && self < member)) return;
    this.#token = token;
    this.#holder = member;
    this.#run?.abort(new HearsayError("ERR_STATE", `${member} runs the job ${this.name}, too`));
  }

  /** Why this node must not run the job now. */
  get #refusal(): string | undefined {
    const { ring, self } = this.#ports;
    if (ring.refusal !== undefined) return ring.refusal.words;
    return ring.members.includes(self) ? undefined : "this node does not have the tags of the job";
  }

  #noteOutsiders(names: readonly string[]): void {
    const now = this.#ports.now();
    for (const [name, until] of this.#outsiders) if (until < now) this.#outsiders.delete(name);
    for (const name of names)
      this.#outsiders.set(name, now + this.#options.stopWithinMs + WATCH_MS);
  }

  #hearClaim(from: string): void {
    this.#noteOutsiders([from]);
    if (this.#phase !== "claiming") return;
    const both = new Rendezvous([from, this.#ports.self].map((name) => ({ name, weight: 1 })));
    if (both.owner(this.name) === from) this.#yieldTo(from);
  }

  #yieldTo(member: string): void {
    this.#holder = member;
    this.#wake();
  }

  #end(): Promise<void> {
    if (!this.#isOver) {
      this.#isOver = true;
      this.#run?.abort(new HearsayError("ERR_STATE", `job ${this.name} was stopped on this node`));
      for (const end of this.#pauses) end();
      this.#wake();
    }
    return this.#life;
  }

  async #live(): Promise<void> {
    // The application gets the job before its function can run.
    await Promise.resolve();
    while (!this.#isOver) {
      if (this.#refusal !== undefined) await this.#wait(ANSWER_MS);
      else if (await this.#claim()) await this.#hold();
      this.#release();
      await this.#watch();
    }
    this.#release();
    this.#ports.ended();
  }

  /** Asks all whether they run the job; true if none does, and it is this node's. */
  async #claim(): Promise<boolean> {
    const { ring } = this.#ports;
    this.#phase = "claiming";
    this.#holder = undefined;
    const rank = ring.rankOf(this.name, MOST_TURNS);
    await this.#sleep(rank * TURN_MS, () => this.#mayClaim);
    const answered = new Set<string>();
    for (;;) {
      if (!this.#mayClaim) return false;
      const others = this.#others().filter((name) => !answered.has(name));
      if (others.length === 0) break;
      await Promise.all(others.map((name) => this.#askFor(name, answered)));
      if (this.#mayClaim && others.some((name) => !answered.has(name)))
        await this.#wait(ASK_AGAIN_MS);
    }
    // A side that is cut off has this time to end the job.
    await this.#sleep(ring.settleMs, () => this.#mayClaim);
    return this.#mayClaim && this.#others().every((name) => answered.has(name));
  }

  get #mayClaim(): boolean {
    return !this.#isOver && this.#holder === undefined && this.#refusal === undefined;
  }

  async #askFor(member: string, answered: Set<string>): Promise<void> {
    const question = { type: "claim", job: this.name, token: this.#token } as const;
    try {
      const { holder, token } = readAnswer(await this.#ports.ask(member, question, ANSWER_MS));
      this.#token = Math.max(this.#token, token);
      if (holder !== undefined) this.#holder = holder;
      answered.add(member);
    } catch (error) {
      if (hasNoJobs(error)) answered.add(member);
    }
  }

  /** Runs the function, and again if it throws; ends when the job must not run here any more. */
  async #hold(): Promise<void> {
    this.#phase = "running";
    this.#holder = undefined;
    const { ports, controller } = { ports: this.#ports, controller: new AbortController() };
    this.#run = controller;
    controller.signal.addEventListener("abort", () => this.#wake());
    for (let retryMs = FIRST_RETRY_MS; ; retryMs = Math.min(2 * retryMs, LAST_RETRY_MS)) {
      this.#token = Math.max(this.#token + 1, ports.drawToken());
      for (const member of this.#others()) void this.meet(member);
      const hasThrown = await this.#runOnce(controller.signal);
      await this.#sleep(hasThrown ? retryMs : Infinity, () => !controller.signal.aborted);
      if (controller.signal.aborted) break;
    }
    this.#run = undefined;
  }

  /** This node neither runs nor claims the job: others may. */
  #release(): void {
    this.#phase = "waiting";
    for (const tell of this.#watchers) tell();
    this.#watchers.clear();
  }

  /** Returns whether the function has thrown. */
  async #runOnce(signal: AbortSignal): Promise<boolean> {
    const { stopWithinMs } = this.#options;
    this.#call = new JobCall(this.name, stopWithinMs, this.#ports);
    return this.#call.run(this.#function, { signal, token: this.#token });
  }

  /** Waits until the holder no longer runs the job, or is gone. */
  async #watch(): Promise<void> {
    const holder = this.#holder;
    if (holder === undefined || this.#isOver) return;
    this.#phase = "watching";
    const { ask, isLiving } = this.#ports;
    const question = { type: "watch", job: this.name, token: this.#token } as const;
    const watch = { isOpen: true };
    const close = (): void => {
      watch.isOpen = false;
      this.#wake();
    };
    ask(holder, question, WATCH_MS).then(close, close);
    while (watch.isOpen && !this.#isOver && isLiving(holder)) await this.#wait(WATCH_MS);
    // The next claim asks it again, also if it is no longer in the ring.
    this.#noteOutsiders([holder]);
    // One that has only claimed the job begins in a moment, or leaves it to others.
    if (!this.#isOver) await this.#wait(TURN_MS);
  }

  #untilEnded(signal: AbortSignal): Promise<void> {
    if (this.#phase !== "running" && this.#phase !== "claiming") return Promise.resolve();
    return new Promise((resolve) => {
      this.#watchers.add(resolve);
      signal.addEventListener("abort", () => this.#watchers.delete(resolve));
    });
  }

  #others(): string[] {
    const { ring, self, isLiving } = this.#ports;
    const others = new Set([...ring.members, ...this.#outsiders.keys()]);
    return [...others].filter((name) => name !== self && isLiving(name));
  }

  /** Lets all of a time pass, while a condition holds. */
  async #sleep(ms: number, isOn: () => boolean): Promise<void> {
    const { now } = this.#ports;
    const end = now() + ms;
    while (isOn() && now() < end) await this.#wait(Math.min(end - now(), WATCH_MS));
  }

  /** Lets time pass, until the job is over here: no timer may outlive the node. */
  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        cancel();
        this.#pauses.delete(end);
        resolve();
      };
      const cancel = this.#ports.after(ms, end);
      this.#pauses.add(end);
    });
  }

  /** Lets time pass, until something happens. */
  #wait(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.#ports.after(ms, () => this.#wake());
      this.#wake = () => {
        cancel();
        resolve();
      };
    });
  }
}

/** Whether the member cannot run the job: it has no jobs, or no requests. */
function hasNoJobs(error: unknown): boolean {
  if (!(error instanceof RequestError)) return false;
  return error.code === "ERR_NO_HANDLER" || error.code === "ERR_PEER_INCAPABLE";
}
