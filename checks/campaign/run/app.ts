/**
 * The program of one process. It opens the service's workloads, serves requests, and records each
 * call in the history.
 * @module
 */
import type { HearsayNode, RingPolicy } from "hearsay";
import type { Program } from "hearsay/sim";
import type { Call, History, Instance, Terms } from "./history.ts";

/** After this time, an instance serves without the features whose rings are not ready. */
const RINGS_WITHIN_MS = 15_000;

export type Action = (...words: string[]) => unknown;

/** The use of a feature by one process. */
export interface Usage {
  /** The instance serves requests once this promise has resolved. */
  readonly ready?: Promise<unknown>;
  /** A request makes one of these calls. The step `call` can name them too. */
  readonly requests?: Readonly<Record<string, Action>>;
  /** Only the step `call` makes these calls. */
  readonly actions?: Readonly<Record<string, Action>>;
  /** Reads the feature several times a second, even while the process is paused. */
  readonly probe?: () => void;
  /** Uses the feature once more, after the service has recovered. */
  readonly finish?: () => unknown;
  /** Reads the feature a few seconds after `finish`. */
  readonly read?: () => unknown;
}

export interface Feature {
  /** Whether a service with `late=1` opens the feature only at the step `open`. */
  readonly usesRings?: boolean;
  open(app: App): Usage;
}

export class App {
  /** A gossip node has the methods that the workloads for both kinds call. */
  readonly node: HearsayNode;
  readonly instance: Instance;
  readonly platform: Parameters<Program>[1];
  /** The options that give a ring the service's policy. */
  readonly policy: { readonly policy?: RingPolicy };
  readonly usages = new Map<Feature, Usage>();
  readonly #history: History;

  constructor(parts: Pick<App, "node" | "instance" | "platform" | "policy">, history: History) {
    this.node = parts.node;
    this.instance = parts.instance;
    this.platform = parts.platform;
    this.policy = parts.policy;
    this.#history = history;
  }

  async start(workloads: readonly Feature[]): Promise<void> {
    const waits = workloads.map((workload) => {
      const { ready } = this.open(workload);
      return workload.usesRings ? Promise.race([ready, this.sleep(RINGS_WITHIN_MS)]) : ready;
    });
    await Promise.all([this.call("node.ready()", () => this.node.ready()), ...waits]);
    if (!this.instance.survives) return;
    this.instance.readyMs = this.#history.now();
    this.note("serves");
  }

  open(workload: Feature): Usage {
    return this.usages.getOrInsertComputed(workload, () => workload.open(this));
  }

  /** Serves one request, which uses each feature with a chance of one half. */
  serve(): void {
    if (!this.instance.serves(this.#history.now())) return;
    for (const { requests = {} } of this.usages.values()) {
      if (this.chance(0.5)) this.pick(Object.values(requests))?.();
    }
  }

  /** Performs the step `call`. */
  act(verb: string, words: readonly string[]): void {
    const found = [...this.usages.values()].flatMap(
      (it) => it.requests?.[verb] ?? it.actions?.[verb] ?? [],
    );
    if (found.length === 0) this.note(`has no workload with the action ${verb}`);
    for (const action of found) if (this.instance.survives) action(...words);
  }

  /** Runs a task in this process. A paused process runs it when it resumes. */
  soon(task: () => unknown): void {
    this.platform.setTimeout(() => void task(), 1);
  }

  /** Makes a call, and returns its record at once. `settled` never rejects. */
  begin<Result>(
    what: string,
    perform: () => Promise<Result>,
    terms: Terms = {},
  ): { readonly call: Call<Result>; readonly settled: Promise<Call<Result>> } {
    const history = this.#history;
    const times = { calledMs: history.now(), settledMs: Infinity };
    const call: Call<Result> = { by: this.instance, what, ...times, ...terms };
    history.calls.push(call);
    const settle = (outcome: Pick<Call<Result>, "error" | "result">): Call<Result> => {
      const { error, result } = Object.assign(call, outcome, { settledMs: history.now() });
      const text = error ? `${error.code}: ${error.message}` : (JSON.stringify(result) ?? "ok");
      this.note(`${what} of ${Math.round(call.calledMs)} -> ${text}`);
      return call;
    };
    const settled = Promise.try(perform).then(
      (result) => settle({ result }),
      (error: unknown) => settle({ error: history.errorOf(error) }),
    );
    return { call, settled };
  }

  call<Result>(what: string, perform: () => Promise<Result>, terms?: Terms): Promise<Call<Result>> {
    return this.begin(what, perform, terms).settled;
  }

  sleep(ms: number): Promise<void> {
    return this.platform.sleep(ms);
  }

  chance(share: number): boolean {
    return this.platform.random() < share;
  }

  pick<const Item>(items: readonly [Item, ...Item[]]): Item;
  pick<Item>(items: readonly Item[]): Item | undefined;
  pick<Item>(items: readonly Item[]): Item | undefined {
    return items[Math.floor(this.platform.random() * items.length)];
  }

  note(text: string): void {
    this.#history.note(this.instance, text);
  }
}
