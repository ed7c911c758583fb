/**
 * Runs scripts in response to cluster events, as Serf's agent does.
 *
 *     notify.sh                                  runs for every event
 *     user:deploy=deploy.sh                      runs for user events with this name
 *     member-join,member-leave=members.sh        runs for several kinds of events
 *     query:load=uptime                          the script's output is the query response
 *
 * Scripts run one at a time, in the order of the events. Text from users reaches a script only
 * through its environment and standard input, never as part of the command.
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import type { Environment } from "@hearsay/terminal";
import type { HearsayNode, Logger, MemberView, SerfQuestion } from "hearsay";
import { addressHost } from "hearsay/internal";
import type { ClusterEvent, ClusterEvents } from "./cluster-events.ts";
import { EventFilter } from "./event-filter.ts";
import type { EventKind } from "./event-filter.ts";
import { runScript } from "./run-script.ts";

/** A script, and the filter that selects the events that it handles. */
export interface EventHandler {
  readonly filter: EventFilter;
  readonly script: string;
}

/** The outcome of one run of a script. */
export interface HandlerResult {
  readonly script: string;
  /** The event, in the syntax of handlers: `member-join`, `user:deploy` or `query:load`. */
  readonly event: string;
  /** The script's exit code, or `null` if the script failed to start or was killed. */
  readonly exitCode: number | null;
  /** The reason why the script failed, if it did, such as `status 3` or `killed after 60 s`. */
  readonly failure?: string;
  /** How long the script ran. */
  readonly ms: number;
  /** The time at which the script finished, in milliseconds since 1970. */
  readonly time: number;
}

/** The event that triggers a script, with the script's environment variables and standard input. */
interface Trigger {
  readonly kind: EventKind;
  readonly name?: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly input: string | Uint8Array;
  readonly question?: SerfQuestion;
}

interface Run {
  readonly handler: EventHandler;
  readonly trigger: Trigger;
}

/**
 * The maximum number of queued scripts of event handlers. Further scripts are skipped, and the log
 * says so.
 */
const MAX_WAITING = 1024;

/**
 * The maximum number of results of event handlers that the agent keeps. Beyond the limit, the
 * oldest is removed. The dashboard shows this many.
 */
const MAX_RESULTS = 100;

/**
 * A script that runs longer than this is logged as slow, because it delays the other scripts. Most
 * scripts are faster.
 */
const SLOW_MS = 10_000;

/**
 * The number of bytes from the end of a script's output that are logged. This is enough for an
 * error message.
 */
const LOGGED_BYTES = 1024;

/** @throws UsageError */
export function parseEventHandler(text: string): EventHandler {
  const [, kinds = "", script = ""] = /^(?:([^=]*)=)?(.*)$/su.exec(text) ?? [];
  const filter = EventFilter.parse(kinds);
  // A "script" that consists of event kinds is the first half of a handler that was split at a
  // comma, as the values of environment variables are.
  const isCut = EventFilter.parse(script) !== undefined;
  if (filter !== undefined && !isCut && !text.includes("\0")) return { filter, script };
  // The text is a command for all events that has "=" in its arguments.
  const all = EventFilter.parse("*");
  if (all !== undefined && /[\s/]/u.test(kinds)) return { filter: all, script: text };
  const expected =
    "a script, optionally preceded by event types, such as member-join,user:deploy=notify.sh";
  throw new UsageError(`--event-handler: expected ${expected}, got ${JSON.stringify(text)}`);
}

/** Runs the matching scripts for every cluster event, until `close` is called. */
export class EventHandlers {
  readonly #node: Pick<HearsayNode, "local">;
  readonly #logger: Pick<Logger, "debug" | "warn">;
  readonly #limitMs: number;
  readonly #env: Environment;
  readonly #waiting: Run[] = [];
  readonly #results: HandlerResult[] = [];
  #handlers: readonly EventHandler[] = [];
  #isRunning = false;
  /** The number of script runs that were dropped since the queue was last empty. */
  #dropped = 0;

  /**
   * @param limitMs the time after which a script is killed
   * @param env the environment variables that scripts inherit
   */
  constructor(
    node: Pick<HearsayNode, "local">,
    events: Pick<ClusterEvents, "on">,
    logger: Pick<Logger, "debug" | "warn">,
    limitMs: number,
    env: Environment = process.env,
  ) {
    this.#node = node;
    this.#logger = logger;
    this.#limitMs = limitMs;
    this.#env = env;
    events.on((event) => this.#enqueue(triggerOf(event)));
  }

  /** The scripts, keyed by the events that they handle, such as `user:deploy`. */
  get scripts(): ReadonlyMap<string, string> {
    const rows = this.#handlers.flatMap(({ filter, script }) => {
      return filter.parts.map(({ kind, name }) => [`${kind}:${name}`, script] as const);
    });
    return new Map(rows);
  }

  /** Returns the results of the most recent script runs, from oldest to newest. */
  recent(): readonly HandlerResult[] {
    return [...this.#results];
  }

  /** Replaces the handlers. Scripts that are already queued still run. */
  use(handlers: readonly EventHandler[]): void {
    this.#handlers = handlers;
  }

  /**
   * Drops the queued scripts. A script that is already running continues, as it does in Serf's
   * agent.
   */
  close(): void {
    this.#handlers = [];
    this.#dropped += this.#waiting.splice(0).length;
    this.#reportDropped("the agent is shutting down");
  }

  #enqueue(trigger: Trigger): void {
    for (const handler of this.#handlers) {
      if (!handler.filter.wants(trigger.kind, trigger.name)) continue;
      if (this.#waiting.length < MAX_WAITING) this.#waiting.push({ handler, trigger });
      else if (this.#dropped++ === 0) {
        const { kind, name } = trigger;
        this.#logger.warn({ kind, name }, "an event handler was not run: too many are waiting");
      }
    }
    void this.#work();
  }

  async #work(): Promise<void> {
    if (this.#isRunning) return;
    this.#isRunning = true;
    for (;;) {
      const next = this.#waiting.shift();
      if (next === undefined) break;
      await this.#run(next);
    }
    this.#isRunning = false;
    this.#reportDropped("too many were waiting");
  }

  #reportDropped(reason: string): void {
    if (this.#dropped > 0) {
      this.#logger.warn({ count: this.#dropped }, `event handlers were not run: ${reason}`);
    }
    this.#dropped = 0;
  }

  async #run({ handler: { script }, trigger }: Run): Promise<void> {
    const { kind, name, question, input } = trigger;
    const about = { script, kind, name };
    const slow = setTimeout(() => {
      const facts = { ...about, waiting: this.#waiting.length };
      this.#logger.warn(facts, `an event handler takes longer than ${SLOW_MS / 1000} s`);
    }, SLOW_MS);
    const environment = this.#environment(trigger);
    const call = { environment, input, limitMs: this.#limitMs };
    const start = performance.now();
    const { output, lastOutput, ...end } = await runScript(script, call);
    clearTimeout(slow);
    const event = name === undefined ? kind : `${kind}:${name}`;
    const ms = Math.round(performance.now() - start);
    this.#results.push({ script, event, ...end, ms, time: Date.now() });
    if (this.#results.length > MAX_RESULTS) this.#results.shift();
    const { failure } = end;
    const facts = { ...about, output: output.subarray(-LOGGED_BYTES).toString() };
    if (failure !== undefined) {
      this.#logger.warn({ ...facts, failure }, "an event handler has failed");
      return;
    }
    this.#logger.debug(facts, "an event handler has run");
    if (question === undefined) return;
    // The next script does not need to wait until the response is sent.
    lastOutput
      .then((answer) => (answer.length === 0 ? undefined : question.respond(answer)))
      .catch((error: unknown) => {
        this.#logger.warn({ ...about, err: error }, "the answer of an event handler was not sent");
      });
  }

  #environment({ kind, environment }: Trigger): Record<string, string | undefined> {
    const { name, tags } = this.#node.local;
    const ofTags = [...tags].map(([tag, value]) => {
      return [`SERF_TAG_${tag.toUpperCase().replaceAll(/[^A-Z0-9_]/gu, "_")}`, value];
    });
    const all: Record<string, string | undefined> = {
      ...this.#env,
      SERF_EVENT: kind,
      SERF_SELF_NAME: name,
      SERF_SELF_ROLE: tags.get("role") ?? "",
      ...Object.fromEntries(ofTags),
      ...environment,
    };
    // An environment variable cannot contain a NUL byte: the operating system would refuse to start
    // the script.
    const entries = Object.entries(all).map(([key, value]) => [key, value?.replaceAll("\0", "")]);
    return Object.fromEntries(entries) as Record<string, string | undefined>;
  }
}

function triggerOf(clusterEvent: ClusterEvent): Trigger {
  if (clusterEvent.kind === "user") {
    const { name, payload, ltime } = clusterEvent.event;
    const environment = { SERF_USER_EVENT: name, SERF_USER_LTIME: `${ltime}` };
    return { kind: "user", name, environment, input: lineOf(payload) };
  }
  if (clusterEvent.kind === "query") {
    const { question } = clusterEvent;
    const { name, payload, ltime } = question;
    const environment = { SERF_QUERY_NAME: name, SERF_QUERY_LTIME: `${ltime}` };
    return { kind: "query", name, environment, input: lineOf(payload), question };
  }
  const { kind, members } = clusterEvent;
  return { kind, environment: {}, input: members.map(memberLine).join("") };
}

/** Formats a member as Serf does: `name TAB address TAB role TAB tag=value,tag=value`. */
function memberLine({ name, address, tags }: MemberView): string {
  const pairs = [...tags].map(([tag, value]) => `${tag}=${value}`).join(",");
  const cells = [name, addressHost(address), tags.get("role") ?? "", pairs];
  return `${cells.map((cell) => cell.replaceAll("\t", "\\t").replaceAll("\n", "\\n")).join("\t")}\n`;
}

function lineOf(payload: Uint8Array): Uint8Array {
  if (payload.length === 0 || payload.at(-1) === 0x0a) return payload;
  return Buffer.concat([payload, Buffer.from("\n")]);
}
