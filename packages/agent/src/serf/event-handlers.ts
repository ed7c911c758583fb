/**
 * Scripts that run when something happens in the cluster, as Serf's agent runs them.
 *
 *     notify.sh                                  for every event
 *     user:deploy=deploy.sh                      for events of one name
 *     member-join,member-leave=members.sh        for several kinds
 *     query:load=uptime                          its output is the answer
 *
 * Scripts run one at a time, in the order of the events. Users' text reaches them in the environment and on standard input only, never as
 * part of the command.
 * @module
 */
import { UsageError } from "@hearsay/terminal";
import type { Environment } from "@hearsay/terminal";
import type { HearsayNode, Logger, MemberView, SerfQuestion } from "hearsay";
import { addressHost } from "hearsay/kernel";
import type { ClusterEvent, ClusterEvents } from "./cluster-events.ts";
import { EventFilter } from "./event-filter.ts";
import type { EventKind } from "./event-filter.ts";
import { runScript } from "./run-script.ts";

/** A script, and its events. */
export interface EventHandler {
  readonly filter: EventFilter;
  readonly script: string;
}

/** How a run of a script has ended. */
export interface HandlerResult {
  readonly script: string;
  /** As handlers are spelled: `member-join`, `user:deploy`, `query:load`. */
  readonly event: string;
  /** `null` if the script has not started, or was killed. */
  readonly exitCode: number | null;
  /** Why it has failed, if it has: `status 3`, `ended after 60 s`. */
  readonly failure?: string;
  /** How long it has run. */
  readonly ms: number;
  /** When it has ended, in ms since 1970. */
  readonly time: number;
}

/** The event of a run, with its environment and input. */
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

/** Queued scripts of event handlers. Further scripts are skipped, and the log says so. */
const MAX_WAITING = 1024;

/**
 * Results of event handlers that the agent keeps. Beyond the limit, the oldest is removed. The
 * dashboard shows this many.
 */
const MAX_RESULTS = 100;

/** After this time the log says that a script holds up the others. Most scripts are quicker. */
const SLOW_MS = 10_000;

/** Bytes of a script's output in the log, from its end. Enough for an error message. */
const LOGGED_BYTES = 1024;

/** @throws UsageError */
export function parseEventHandler(text: string): EventHandler {
  const [, kinds = "", script = ""] = /^(?:([^=]*)=)?(.*)$/su.exec(text) ?? [];
  const filter = EventFilter.parse(kinds);
  // Kinds without a script: half of a text that was cut at a comma, as variables are.
  const isCut = EventFilter.parse(script) !== undefined;
  if (filter !== undefined && !isCut && !text.includes("\0")) return { filter, script };
  // A command for all events, with "=" among its arguments.
  const all = EventFilter.parse("*");
  if (all !== undefined && /[\s/]/u.test(kinds)) return { filter: all, script: text };
  const expected =
    "a script, optionally preceded by event types, such as member-join,user:deploy=notify.sh";
  throw new UsageError(`--event-handler: expected ${expected}, got ${JSON.stringify(text)}`);
}

/** Runs scripts for all that happens, until `close`. */
export class EventHandlers {
  readonly #node: Pick<HearsayNode, "local">;
  readonly #logger: Pick<Logger, "debug" | "warn">;
  readonly #limitMs: number;
  readonly #env: Environment;
  readonly #waiting: Run[] = [];
  readonly #results: HandlerResult[] = [];
  #handlers: readonly EventHandler[] = [];
  #isRunning = false;
  /** Runs that were given up since the queue was last empty. */
  #dropped = 0;

  /**
   * @param limitMs after which a script is ended
   * @param env the variables that scripts inherit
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

  /** Scripts by the events that they are for, such as `user:deploy`. */
  get scripts(): ReadonlyMap<string, string> {
    const rows = this.#handlers.flatMap(({ filter, script }) => {
      return filter.parts.map(({ kind, name }) => [`${kind}:${name}`, script] as const);
    });
    return new Map(rows);
  }

  /** The results of the last runs, the oldest first. */
  recent(): readonly HandlerResult[] {
    return [...this.#results];
  }

  /** Replaces the handlers. Queued runs still happen. */
  use(handlers: readonly EventHandler[]): void {
    this.#handlers = handlers;
  }

  /** Drops the queued runs. A script that runs goes on, as with Serf's agent. */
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
    // The next script need not wait for this.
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
    // No variable can hold a zero byte: the system would refuse the whole script.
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

/** `name TAB address TAB role TAB tag=value,tag=value`, as Serf writes it. */
function memberLine({ name, address, tags }: MemberView): string {
  const pairs = [...tags].map(([tag, value]) => `${tag}=${value}`).join(",");
  const cells = [name, addressHost(address), tags.get("role") ?? "", pairs];
  return `${cells.map((cell) => cell.replaceAll("\t", "\\t").replaceAll("\n", "\\n")).join("\t")}\n`;
}

function lineOf(payload: Uint8Array): Uint8Array {
  if (payload.length === 0 || payload.at(-1) === 0x0a) return payload;
  return Buffer.concat([payload, Buffer.from("\n")]);
}
