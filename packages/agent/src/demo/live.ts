/**
 * The interactive demo: a live view on the terminal's alternate screen, and keys that inject
 * faults.
 * @module
 */
import type { WriteStream, ReadStream } from "node:tty";
import { createLogUpdate } from "log-update";
import { EXIT, hasColour, hasUnicode } from "@hearsay/terminal";
import type { Environment } from "@hearsay/terminal";
import { Cluster } from "./cluster.ts";
import { greetingText } from "./greetings.ts";
import { keyActions } from "./keys.ts";
import type { KeyAction } from "./keys.ts";
import { DemoPage } from "./demo-page.ts";
import { openBrowser } from "./browser.ts";
import { DemoModel } from "./model.ts";
import type { DemoNode } from "./model.ts";
import { renderView } from "./view.ts";
import { NEXT_STEPS } from "./sentences.ts";

export interface LiveTerminal {
  readonly env: Environment;
  readonly stdin: ReadStream;
  readonly stdout: WriteStream;
}

const ENTER_SCREEN = "\u001B[?1049h\u001B[2J\u001B[H";
const LEAVE_SCREEN = "\u001B[?1049l\u001B[?25h";
const CLEAR_SCREEN = "\u001B[2J\u001B[H";

/**
 * The redraw interval, which keeps the clock on the screen moving while nothing happens. This
 * duration and the next two were chosen by eye.
 */
const TICK_MS = 250;
/** The minimum time between two redraws, because changes come in bursts. */
const FRAME_MS = 40;
/** Two digits typed within this time form a two-digit node number. */
const DIGITS_MS = 800;

export async function runLive(nodes: number, terminal: LiveTerminal): Promise<number> {
  const demo = new LiveDemo(terminal);
  return demo.run(nodes);
}

class LiveDemo {
  readonly #terminal: LiveTerminal;
  readonly #startedAt = performance.now();
  readonly #model: DemoModel;
  readonly #cluster: Cluster;
  #draw: ReturnType<typeof createLogUpdate>;
  #page: DemoPage | undefined;
  #frame: NodeJS.Timeout | undefined;
  #selected = 0;
  #lastDigit = { digit: 0, at: 0 };
  #message: string | (() => string) = "Starting …";
  #help = false;
  #closed = false;
  #quit: () => void = () => {};

  constructor(terminal: LiveTerminal) {
    this.#terminal = terminal;
    this.#draw = createLogUpdate(terminal.stdout);
    this.#model = new DemoModel(Date.now());
    this.#cluster = new Cluster({
      model: this.#model,
      env: terminal.env,
      onUpdate: () => this.#soon(),
    });
  }

  async run(nodes: number): Promise<number> {
    const { stdin, stdout, env } = this.#terminal;
    this.#page = await DemoPage.open({ model: this.#model, cluster: this.#cluster });
    openBrowser(this.#page.url, env);
    const quit = new Promise<void>((resolve) => {
      this.#quit = resolve;
    });
    const onInput = (chunk: Buffer): void => {
      for (const action of keyActions(chunk.toString())) this.#act(action);
    };
    const onResize = (): void => {
      // Terminals reflow the old picture in different ways, so the screen is cleared.
      stdout.write(CLEAR_SCREEN);
      this.#draw = createLogUpdate(stdout);
      this.#paint();
    };
    const onExit = (): void => {
      this.#cluster.endNow();
      stdout.write(LEAVE_SCREEN);
    };
    const signals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
    process.once("exit", onExit);
    for (const signal of signals) process.on(signal, this.#quit);
    stdin.setRawMode(true);
    stdin.on("data", onInput);
    stdout.on("resize", onResize);
    stdout.write(ENTER_SCREEN);
    const tick = setInterval(() => this.#paint(), TICK_MS);
    try {
      void this.#form(nodes);
      await quit;
      this.#say("Stopping the agents …");
      this.#paint();
    } finally {
      clearInterval(tick);
      await Promise.all([this.#cluster.end(), this.#page.close()]);
      // Nothing is drawn after the alternate screen is left.
      this.#closed = true;
      clearTimeout(this.#frame);
      stdin.off("data", onInput);
      stdin.setRawMode(false);
      stdin.pause();
      stdout.off("resize", onResize);
      this.#draw.done();
      stdout.write(LEAVE_SCREEN);
      process.off("exit", onExit);
      for (const signal of signals) process.off(signal, this.#quit);
    }
    stdout.write(`The demo's agents have stopped.\n\n${NEXT_STEPS}`);
    return EXIT.ok;
  }

  async #form(nodes: number): Promise<void> {
    try {
      await this.#cluster.form(nodes);
      this.#say("Select a node, press k, and see how the others find out.");
    } catch (error) {
      this.#say(`Could not start all nodes: ${(error as Error).message}`);
    }
  }

  #act(action: KeyAction): void {
    switch (action.type) {
      case "quit":
        return this.#quit();
      case "help":
        this.#help = !this.#help;
        return this.#soon();
      case "move":
        return this.#select(this.#selected + action.by);
      case "digit":
        return this.#selectDigit(action.digit);
      case "start":
        return this.#say(this.#start());
      case "greet":
        return this.#greet();
      case "write":
        return this.#write();
      default:
        return this.#say(this.#break(action.type));
    }
  }

  #select(index: number): void {
    this.#selected = Math.max(0, Math.min(index, this.#model.nodes.length - 1));
    this.#soon();
  }

  /** Typing `1` and `2` in quick succession selects node 12, if the cluster has that many nodes. */
  #selectDigit(digit: number): void {
    const now = performance.now();
    const isSecond = now - this.#lastDigit.at < DIGITS_MS;
    const both = this.#lastDigit.digit * 10 + digit;
    const number = isSecond && both <= this.#model.nodes.length ? both : digit;
    this.#lastDigit = { digit, at: now };
    if (number >= 1 && number <= this.#model.nodes.length) this.#select(number - 1);
  }

  #start(): string {
    const node = this.#model.nodes[this.#selected];
    if (node !== undefined && this.#cluster.restart(node)) {
      return `${node.name} restarts with its old name and address.`;
    }
    const another = this.#cluster.startAnother();
    if (another === undefined)
      return "The demo cannot add more nodes: kill one and restart it instead.";
    this.#select(this.#model.nodes.length - 1);
    return `${another.name} starts and joins the others.`;
  }

  #greet(): void {
    const node = this.#model.nodes[this.#selected];
    if (node === undefined) return this.#say("No node is selected.");
    if (!this.#cluster.greet(node)) return this.#say(`${node.name} is ${node.process}.`);
    this.#say(() => {
      const { latest } = this.#cluster.greetings;
      return latest === undefined ? "" : greetingText(latest);
    });
  }

  #write(): void {
    const node = this.#model.nodes[this.#selected];
    if (node === undefined) return this.#say("No node is selected.");
    const value = this.#cluster.write(node);
    if (value === undefined) return this.#say(`${node.name} is ${node.process}.`);
    this.#say(() => {
      return this.#cluster.map.isAcknowledged(node.name, value)
        ? `${node.name} has set ${node.name}=${value}, and another node has it: you can kill any node.`
        : `${node.name} sets ${node.name}=${value} in the shared map …`;
    });
  }

  #break(what: "kill" | "pause" | "resume" | "leave"): string {
    const node = this.#model.nodes[this.#selected];
    if (node === undefined) return "No node is selected.";
    if (what === "pause" && !this.#cluster.canPause) {
      return "The demo cannot pause a node on Windows: press k to kill it instead.";
    }
    const pid = node.pid;
    const done = this.#cluster[what](node);
    if (!done) return `${node.name} ${refusal(what, node)}`;
    const messages = {
      kill: `kill -9 ${pid}: ${node.name} crashes without warning.`,
      pause: `kill -STOP ${pid}: ${node.name} is paused.`,
      resume: `kill -CONT ${pid}: ${node.name} resumes.`,
      leave: `hearsay leave: ${node.name} leaves gracefully.`,
    };
    return messages[what];
  }

  /** Shows a message. A function is evaluated again at every redraw. */
  #say(message: string | (() => string)): void {
    this.#message = message;
    this.#soon();
  }

  #soon(): void {
    this.#frame ??= setTimeout(() => this.#paint(), FRAME_MS);
  }

  #paint(): void {
    clearTimeout(this.#frame);
    this.#frame = undefined;
    if (this.#closed) return;
    const { env, stdout } = this.#terminal;
    const failed = this.#model.nodes.find(({ stderrTail }) => stderrTail !== "");
    const message = typeof this.#message === "string" ? this.#message : this.#message();
    const text = renderView(
      {
        model: this.#model,
        selected: this.#selected,
        message: failed === undefined ? message : `${failed.name}: ${failed.stderrTail}`,
        elapsedMs: performance.now() - this.#startedAt,
        help: this.#help,
        shared: [`dashboard: ${this.#page?.url}`, ...this.#cluster.shared],
      },
      {
        columns: stdout.columns,
        // The last line stays empty: log-update ends what it writes with a line feed.
        rows: stdout.rows - 1,
        colour: hasColour(env, stdout),
        unicode: hasUnicode(env),
      },
    );
    this.#draw(text);
  }
}

function refusal(what: "kill" | "pause" | "resume" | "leave", { process }: DemoNode): string {
  if (process === "paused" && what === "leave") return "is paused: resume it first.";
  if (process === "running" && what === "resume") return "is not paused.";
  if (process === "paused") return "is already paused.";
  return `is ${process}: press s to start it again.`;
}
