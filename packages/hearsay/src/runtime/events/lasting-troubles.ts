/**
 * Combines the failures that one outage causes in many rings, jobs or maps into one `trouble`
 * event, and at most one reminder a minute. Callers add every failure, and do not need to throttle.
 *
 *     add ─▶ gather for 1 s ─▶ report ─▶ gather for 1 min ─▶ report what is new or persists
 *
 * An episode lasts from the first failure of a ring, job or map until its recovery. Every episode
 * is reported, however short it was, at the latest by `end`. Each cause has its own schedule, so a
 * report for one cause never delays the report for another.
 * @module
 */
import {
  describeThrown,
  HearsayError,
  later,
  LazyMap,
  REPORT_INTERVAL_MS,
  RESPONSE_MS,
  SECOND_MS,
} from "../../core/kernel/index.ts";
import type { Instant } from "../../core/kernel/index.ts";
import type { Clock } from "../host/clock.ts";

/**
 * Marks an error as a symptom of an ongoing condition. Never use it for a loss, which must be
 * reported as a separate event.
 */
export interface Lasting {
  /** Errors with the same code, kind and cause are reported together. */
  readonly cause: string;
  readonly kind: "rings" | "jobs" | "maps" | "vote files";
  readonly name: string;
  /**
   * Whether the episode of this failure continues. Further failures must not change the result,
   * which must stay `false` after a recovery.
   */
  persists(): boolean;
}

export type ReportTrouble = (error: HearsayError, lasting?: Lasting) => void;

interface Symptom extends Lasting {
  readonly error: HearsayError;
  readonly at: Instant;
  /** `new` if no report covers the episode, and `repeated` if it has failed since its report. */
  state: "new" | "reported" | "repeated";
}

interface Condition {
  /** The latest symptom of each name, from the oldest to the most recent. */
  readonly symptoms: Map<string, Symptom>;
  cancel?: () => void;
}

/**
 * The number of rings, jobs or maps that the `trouble` event of an outage names. The others are
 * only counted.
 */
const MAX_NAMED = 5;
/**
 * The number of outage causes that a node tracks at a time. Further causes share one report for
 * each error code.
 */
const MAX_CAUSES = 64;

/**
 * Matches the parts of a message that vary: quoted or bare paths, and words that contain digits,
 * except the status of a failed HTTP request.
 */
const VARIABLE_PARTS = /'[^']*[/\\][^']*'|\S*[/\\]\S*|\b(?![45]\d\d\b)[\w-]*\d[\w-]*/gu;

export class LastingTroubles {
  readonly #clock: Pick<Clock, "now" | "wake">;
  readonly #report: (error: HearsayError) => void;
  readonly #conditions = new LazyMap<string, Condition>();
  #isEnded = false;

  constructor(clock: Pick<Clock, "now" | "wake">, report: (error: HearsayError) => void) {
    this.#clock = clock;
    this.#report = report;
  }

  add(error: HearsayError, lasting: Lasting): void {
    const { kind, cause, name } = lasting;
    const shared = `${error.code} ${kind}`;
    let key = `${shared} ${cause}`;
    if (!this.#conditions.has(key) && this.#conditions.size >= MAX_CAUSES) key = shared;
    const known = this.#conditions.get(key);
    const condition: Condition = known ?? { symptoms: new Map() };
    const last = condition.symptoms.get(name);
    const isRepeated = last?.cause === cause && last.state !== "new" && last.persists();
    condition.symptoms.delete(name);
    const state = isRepeated ? "repeated" : "new";
    condition.symptoms.set(name, { error, ...lasting, at: this.#clock.now(), state });
    this.#conditions.set(key, condition);
    if (this.#isEnded && !isRepeated) this.#flush(condition);
    else if (known === undefined) this.#flushIn(RESPONSE_MS, key, condition);
  }

  /** Reports what is pending, and starts no more timers. */
  end(): void {
    this.#isEnded = true;
    for (const condition of this.#conditions.values()) {
      condition.cancel?.();
      this.#flush(condition);
    }
  }

  #flushIn(ms: number, key: string, condition: Condition): void {
    condition.cancel = this.#clock.wake(later(this.#clock.now(), ms), () => {
      if (![...condition.symptoms.values()].some(isDue)) return void this.#conditions.delete(key);
      this.#flushIn(REPORT_INTERVAL_MS, key, condition);
      this.#flush(condition);
    });
  }

  #flush({ symptoms }: Condition): void {
    const due = [...symptoms.values()].filter(isDue);
    for (const symptom of symptoms.values()) {
      if (symptom.persists()) symptom.state = "reported";
      else symptoms.delete(symptom.name);
    }
    if (due.length > 0) this.#report(summaryOf(due, this.#clock.now()));
  }
}

function isDue({ state, persists }: Symptom): boolean {
  return state === "new" || (state === "repeated" && persists());
}

/**
 * Describes a thrown error without the parts that differ between attempts, or between the users of
 * one disk or server.
 */
export function causeOf(thrown: unknown, name: string): string {
  const { code = "", message } = describeThrown(thrown);
  const escaped = name.replaceAll(/[$()*+.?[\\\]^{|}]/gu, String.raw`\$&`);
  const ownName = new RegExp(`(?<!\\w)${escaped}(?!\\w)`, "gu");
  return `${code} ${message.replaceAll(ownName, "0").replaceAll(VARIABLE_PARTS, "")}`;
}

/**
 * Returns the latest error, extended with the names of the affected rings, jobs or maps. A delayed
 * report of episodes that have ended gives their age, because the errors speak of the present.
 */
function summaryOf(symptoms: readonly Symptom[], now: Instant): HearsayError {
  const { error, kind, at } = symptoms.at(-1) as Symptom;
  const { length } = symptoms;
  const isPast = now - at > 2 * RESPONSE_MS && !symptoms.some(({ persists }) => persists());
  if (length === 1 && !isPast) return error;
  const names = symptoms.slice(0, MAX_NAMED).map(({ name }) => name);
  const more = length > MAX_NAMED ? ` and ${length - MAX_NAMED} more` : "";
  const affected = length > 1 ? `. This affects ${length} ${kind}: ${names.join(", ")}${more}` : "";
  const age = isPast ? `. This was ${Math.round((now - at) / SECOND_MS)} s ago` : "";
  const message = `${error.message}${affected}${age}`;
  const { code, cause, received } = error;
  return new HearsayError(code, message, { cause, received });
}
