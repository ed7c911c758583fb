/**
 * Logs the joins, restarts, leaves and failures of members.
 *
 *     a change ─┬─ first of its kind within a minute ─▶ logged immediately
 *               └─ repeated ─▶ counted ─▶ one line with the latest state after the minute
 *
 * @module
 */
import type { HearsayEvent, HearsayNode, Logger } from "hearsay";
import { reasonText, REPORT_INTERVAL_MS } from "hearsay/internal";

/** After its first changes, a flapping member gets one log line per this interval. */
const REPEAT_MS = REPORT_INTERVAL_MS;

const CHANGES = ["join", "update", "leave", "fail"] as const;

/** The only `update` that is logged is a restart. */
const VERBS = { join: "joined", update: "restarted", leave: "left", fail: "died" } as const;

type Change = Extract<HearsayEvent, { type: (typeof CHANGES)[number] }>;

/** The changes of a member in the last minute. */
interface Recent {
  /**
   * The transitions that have been logged, each as the previous and the new change type. The first
   * rejoin is therefore logged, and a second rejoin is only counted.
   */
  readonly logged: Set<string>;
  last: Change;
  /** The number of changes since the last log line. */
  held: number;
  timer: NodeJS.Timeout;
}

export class MemberLog {
  readonly #logger: Pick<Logger, "info" | "warn">;
  readonly #recent = new Map<string, Recent>();

  constructor(logger: Pick<Logger, "info" | "warn">) {
    this.#logger = logger;
  }

  /** Logs what happens to the other members from now on, until `close`. */
  follow(node: Pick<HearsayNode, "on">): void {
    for (const type of CHANGES) {
      node.on(type, (change) => {
        if (type === "update" && change.reason.type !== "restarted") return;
        if (change.isSelf !== true) this.#take(change);
      });
    }
  }

  close(): void {
    for (const { timer } of this.#recent.values()) clearTimeout(timer);
    this.#recent.clear();
  }

  #take(change: Change): void {
    const { name } = change.member;
    const recent = this.#recent.get(name);
    const step = `${recent?.last.type} ${change.type}`;
    if (recent === undefined) {
      const timer = this.#summarizeLater(name);
      this.#recent.set(name, { logged: new Set([step]), last: change, held: 0, timer });
      return this.#write(change);
    }
    recent.last = change;
    if (recent.logged.has(step)) {
      recent.held++;
      return;
    }
    recent.logged.add(step);
    recent.held = 0;
    this.#write(change);
  }

  #summarizeLater(name: string): NodeJS.Timeout {
    return setTimeout(() => this.#summarize(name), REPEAT_MS).unref();
  }

  #summarize(name: string): void {
    const recent = this.#recent.get(name);
    if (recent === undefined) return;
    const { held, last } = recent;
    if (held === 0) {
      this.#recent.delete(name);
      return;
    }
    this.#write(last, `, after ${held} change${held === 1 ? "" : "s"} in the last minute`);
    recent.held = 0;
    recent.timer = this.#summarizeLater(name);
  }

  #write({ type, member, reason }: Change, more = ""): void {
    const { name, address } = member;
    const witnesses = reason.type === "crashed" && { witnesses: reason.witnesses };
    const about = { member: name, address, reason: reason.type, ...witnesses };
    const why = reason.type === "left" ? "" : `: ${reasonText(reason)}`;
    const line = `${name} ${VERBS[type]}${more}${why}`;
    if (type === "fail") this.#logger.warn(about, `${line}. ${REMEDY}`);
    else this.#logger.info(about, line);
  }
}

const REMEDY =
  "If it should be running, restart it. If it will not return, remove it with hearsay force-leave.";
