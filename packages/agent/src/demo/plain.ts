/**
 * The non-interactive demo: it runs the same real cluster and prints a transcript.
 *
 *     form ──▶ all agree ──▶ all receive a greeting ──▶ all share a map
 *          ──▶ kill -9 ──▶ nothing is lost ──▶ suspect, dead ──▶ all agree
 *          ──▶ leave ──▶ left ──▶ all agree
 *
 * Each step has a timeout. A step that times out ends the demo with an error.
 * @module
 */
import { CommandError, EXIT } from "@hearsay/terminal";
import type { Environment, Output } from "@hearsay/terminal";
import { waitFor, within } from "hearsay/internal";
import { deadlineIn } from "../timeouts.ts";
import { Cluster } from "./cluster.ts";
import { DEMO_TOPIC, greetingText } from "./greetings.ts";
import type { Greeting } from "./greetings.ts";
import { DEMO_MAP, mapText } from "./shared-map.ts";
import { DEMO_KEY, stateText } from "./shared-state.ts";
import { DemoPage } from "./demo-page.ts";
import { DemoModel } from "./model.ts";
import type { Belief, DemoNode, Observation } from "./model.ts";
import { NEXT_STEPS, verdictText } from "./sentences.ts";

export interface PlainTerminal {
  readonly env: Environment;
  readonly stdout: Output;
}

/**
 * The timeouts of the steps, which only serve to end a demo that hangs. They are long because
 * failure detection takes several seconds by design, and busy machines are slow.
 */
const FORM_TIMEOUT_MS = 45_000;
const STEP_TIMEOUT_MS = 45_000;
/** A page reconnects within this time after a reload, or after its agent has exited. */
const RELOAD_MS = 8000;

/** @throws CommandError that says what did not happen */
export async function runPlain(nodes: number, terminal: PlainTerminal): Promise<number> {
  const transcript = new Transcript(terminal);
  return transcript.play(nodes);
}

class Transcript {
  readonly #stdout: Output;
  readonly #model: DemoModel;
  readonly #cluster: Cluster;
  readonly #startedAt = performance.now();
  /** The node whose changes are currently being printed. */
  #about: DemoNode | undefined;
  /** The states of the node `#about` that each observer has seen. */
  #seen = new Map<string, Set<Belief>>();
  #check: () => void = () => {};
  #onSignal: (signal: NodeJS.Signals) => void = () => {};

  constructor({ stdout, env }: PlainTerminal) {
    this.#stdout = stdout;
    this.#model = new DemoModel(this.#startedAt, (observation) => this.#onObservation(observation));
    this.#cluster = new Cluster({ model: this.#model, env, onUpdate: () => this.#check() });
  }

  async play(nodes: number): Promise<number> {
    const interrupted = new Promise<never>((_resolve, reject) => {
      this.#onSignal = (signal) => {
        reject(new CommandError(`${signal} before the demo finished`));
      };
    });
    const onSignal = (signal: NodeJS.Signals): void => this.#onSignal(signal);
    const onExit = (): void => this.#cluster.endNow();
    const signals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
    for (const signal of signals) process.on(signal, onSignal);
    process.once("exit", onExit);
    const page = await DemoPage.open({ model: this.#model, cluster: this.#cluster });
    try {
      await Promise.race([this.#play(nodes, page), interrupted]);
    } finally {
      await Promise.all([this.#cluster.end(), page.close()]);
      process.off("exit", onExit);
      for (const signal of signals) process.off(signal, onSignal);
    }
    this.#stdout.write(
      `\nDone in ${this.#seconds()} s; the demo's agents have stopped.\n\n${NEXT_STEPS}`,
    );
    return EXIT.ok;
  }

  async #play(nodes: number, page: DemoPage): Promise<void> {
    this.#write(`hearsay demo: ${nodes} agents on this machine, each in its own process`);
    this.#write(`See them in a browser: ${page.url}`);
    await this.#form(nodes);
    await this.#greet(this.#model.nodes.at(-1) as DemoNode);
    await this.#share(this.#model.nodes[0] as DemoNode);
    this.#write(`\nEach agent has published the ${DEMO_KEY} of its process in its state.`);
    await this.#readByAll();
    await this.#kill(this.#model.nodes.at(-1) as DemoNode);
    if (this.#model.running.length < 2) await this.#replace();
    await this.#leave(this.#model.running[1] as DemoNode);
    if (page.watchers === 0) return;
    this.#write(
      "\nThe demo has finished. The dashboard is still open: close it, or press Ctrl-C, to exit.",
    );
    await new Promise<void>((resolve) => {
      this.#onSignal = () => resolve();
      page.onUnwatched = () => setTimeout(() => page.watchers === 0 && resolve(), RELOAD_MS);
    });
  }

  async #form(nodes: number): Promise<void> {
    this.#write("\nThe cluster forms: one agent starts, and the others join it.");
    const reported = new Set<DemoNode>();
    this.#check = () => {
      for (const node of this.#model.running) {
        if (reported.has(node)) continue;
        reported.add(node);
        this.#line(`${node.name} is up at ${node.address} (pid ${node.pid})`);
      }
    };
    await withTimeout(this.#cluster.form(nodes), FORM_TIMEOUT_MS, "the agents did not all start");
    this.#check();
    await this.#agreement(FORM_TIMEOUT_MS);
  }

  async #greet(node: DemoNode): Promise<void> {
    this.#write(
      `\n${node.name} publishes on the topic ${DEMO_TOPIC}, to which all agents subscribe.`,
    );
    if (!this.#cluster.greet(node)) throw new CommandError(`${node.name} had already exited`);
    const greeting = this.#cluster.greetings.latest as Greeting;
    const { listeners, received, text } = greeting;
    const missing = (): string[] => listeners.filter((name) => !received.has(name));
    const what = (): string => `${missing().join(", ")} did not hear "${text}"`;
    await this.#until(() => missing().length === 0, STEP_TIMEOUT_MS, what);
    this.#line(greetingText(greeting));
  }

  async #share(node: DemoNode): Promise<void> {
    this.#write(`\n${node.name} sets a key of the shared map ${DEMO_MAP}.`);
    await this.#acknowledged(node);
    await this.#sharedByAll();
  }

  /**
   * Writes a key and waits for the acknowledgement, which means that a second node has the value.
   */
  async #acknowledged(node: DemoNode): Promise<void> {
    const value = this.#cluster.write(node);
    if (value === undefined) throw new CommandError(`${node.name} had already exited`);
    const what = `no other node received ${node.name}=${value}`;
    const isThere = (): boolean => this.#cluster.map.isAcknowledged(node.name, value);
    await this.#until(isThere, STEP_TIMEOUT_MS, what);
  }

  async #sharedByAll(): Promise<void> {
    const observers = (): string[] => this.#model.running.map(({ name }) => name);
    const summary = (): string => mapText(this.#cluster.map, observers());
    const isSame = (): boolean => this.#cluster.map.behind(observers()).length === 0;
    await this.#until(
      isSame,
      STEP_TIMEOUT_MS,
      () => `the map is not the same everywhere (${summary()})`,
    );
    this.#line(summary());
  }

  /** Waits until every agent has the state of all running nodes, and no state of dead nodes. */
  async #readByAll(): Promise<void> {
    const summary = (): string => stateText(this.#cluster.state, this.#cluster.processes);
    const isSame = (): boolean => this.#cluster.state.behind(this.#cluster.processes).length === 0;
    await this.#until(
      isSame,
      STEP_TIMEOUT_MS,
      () => `not all agents read the same state (${summary()})`,
    );
    this.#line(summary());
  }

  async #kill(node: DemoNode): Promise<void> {
    this.#write(`\n${node.name} sets a key, and dies as soon as that is acknowledged.`);
    await this.#acknowledged(node);
    this.#write(
      `kill -9 ${node.pid}: ${node.name} crashes without warning. The others detect the failure.`,
    );
    const { pid } = node;
    this.#focusOn(node);
    if (!this.#cluster.kill(node))
      throw new CommandError(`${node.name} (pid ${pid}) had already exited`);
    await this.#sharedByAll();
    await this.#allSee(node, "dead");
    await this.#agreement(STEP_TIMEOUT_MS);
    await this.#readByAll();
  }

  async #replace(): Promise<void> {
    const node = this.#cluster.startAnother();
    this.#write(`\n${node?.name} starts, so that another member can see the graceful leave.`);
    await this.#agreement(FORM_TIMEOUT_MS);
  }

  async #leave(node: DemoNode): Promise<void> {
    this.#write(`\nhearsay leave: ${node.name} leaves gracefully before it exits.`);
    this.#focusOn(node);
    if (!this.#cluster.leave(node)) throw new CommandError(`${node.name} had already exited`);
    await this.#allSee(node, "left");
    await this.#until(() => node.process === "left", STEP_TIMEOUT_MS, `${node.name} did not exit`);
    await this.#agreement(STEP_TIMEOUT_MS);
  }

  #focusOn(node: DemoNode): void {
    this.#about = node;
    this.#seen = new Map();
  }

  #onObservation({ observer, subject, state, reason }: Observation): void {
    if (subject !== this.#about?.name || observer === subject) return;
    const states = this.#seen.get(observer) ?? new Set();
    this.#seen.set(observer, states.add(state));
    const phrases = { alive: "is alive", suspect: "is suspect", dead: "is dead", left: "has left" };
    this.#line(`${observer}: ${subject} ${phrases[state]} (${reason})`);
  }

  #allSee(node: DemoNode, state: Belief): Promise<void> {
    const missing = (): string[] => {
      const observers = this.#model.running.filter(({ name }) => name !== node.name);
      return observers.map(({ name }) => name).filter((name) => !this.#seen.get(name)?.has(state));
    };
    const what = (): string => `${missing().join(", ")} did not see ${node.name} ${state}`;
    return this.#until(() => missing().length === 0, STEP_TIMEOUT_MS, what);
  }

  async #agreement(timeoutMs: number): Promise<void> {
    const summary = (): string => verdictText(this.#model.verdict(), this.#model.running.length);
    const agree = (): boolean => this.#model.verdict().type === "agree";
    await this.#until(agree, timeoutMs, () => `no agreement among the agents (${summary()})`);
    this.#line(summary());
  }

  /** @throws CommandError that says what did not happen in time */
  #until(
    condition: () => boolean,
    timeoutMs: number,
    what: string | (() => string),
  ): Promise<void> {
    const deadline = deadlineIn(timeoutMs, () => {
      const text = typeof what === "string" ? what : what();
      throw new CommandError(`${text} within ${timeoutMs / 1000} s`);
    });
    return waitFor<void>(
      ({ resolve, reject }) => {
        const before = this.#check;
        this.#check = () => {
          before();
          const failed = this.#model.nodes.find((node) => node.process === "failed");
          if (failed !== undefined) {
            reject(new CommandError(`${failed.name} exited unexpectedly: ${failed.stderrTail}`));
          } else if (condition()) resolve();
        };
        this.#check();
        return () => (this.#check = before);
      },
      { deadline },
    );
  }

  #line(text: string): void {
    this.#write(`${this.#seconds().padStart(6)} s  ${text}`);
  }

  #write(text: string): void {
    this.#stdout.write(`${text}\n`);
  }

  #seconds(): string {
    return ((performance.now() - this.#startedAt) / 1000).toFixed(2);
  }
}

/** @throws CommandError if the work times out or fails */
async function withTimeout(work: Promise<void>, timeoutMs: number, what: string): Promise<void> {
  const deadline = deadlineIn(timeoutMs, () => {
    throw new CommandError(`${what} within ${timeoutMs / 1000} s`);
  });
  try {
    await within(work, { deadline });
  } catch (error) {
    if (error instanceof CommandError) throw error;
    throw new CommandError(`${what}: ${(error as Error).message}`);
  }
}
