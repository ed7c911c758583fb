/**
 * Combines the failures that one outage causes in many rings, jobs or maps into one `trouble`
 * event, and at most one reminder a minute. Callers add every failure, and do not need to throttle.
 *
 *     add ─▶ gather for 1 s ─▶ report ─▶ gather for 1 min ─▶ report what persists, or forget
 *
 * Each cause has its own schedule, so a report for one cause never delays the report for another.
 * @module
 */
import {
  describeThrown,
  HearsayError,
  later,
  LazyMap,
  REPORT_INTERVAL_MS,
  RESPONSE_MS,
} from "../../core/kernel/index.ts";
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
  /** Whether the condition still exists. A reminder leaves out whatever has recovered. */
  persists(): boolean;
}

export type ReportTrouble = (error: HearsayError, lasting?: Lasting) => void;

interface Symptom extends Lasting {
  readonly error: HearsayError;
}

interface Condition {
  /** The symptoms since the last report, keyed by name, from the oldest to the most recent. */
  readonly symptoms: Map<string, Symptom>;
  isReported: boolean;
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
    const condition: Condition = known ?? { symptoms: new Map(), isReported: false };
    condition.symptoms.delete(name);
    condition.symptoms.set(name, { error, ...lasting });
    if (known !== undefined) return;
    this.#conditions.set(key, condition);
    if (this.#isEnded) this.#flush(condition);
    else this.#flushIn(RESPONSE_MS, key, condition);
  }

  /** Reports the causes that are still being gathered, and starts no more timers. */
  end(): void {
    this.#isEnded = true;
    for (const condition of this.#conditions.values()) {
      condition.cancel?.();
      if (!condition.isReported) this.#flush(condition);
    }
  }

  #flushIn(ms: number, key: string, condition: Condition): void {
    condition.cancel = this.#clock.wake(later(this.#clock.now(), ms), () => {
      const { symptoms, isReported } = condition;
      for (const { name, persists } of symptoms.values()) {
        if (isReported && !persists()) symptoms.delete(name);
      }
      if (symptoms.size === 0) return void this.#conditions.delete(key);
      this.#flushIn(REPORT_INTERVAL_MS, key, condition);
      this.#flush(condition);
    });
  }

  #flush(condition: Condition): void {
    const symptoms = [...condition.symptoms.values()];
    condition.symptoms.clear();
    condition.isReported = true;
    this.#report(summaryOf(symptoms));
  }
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

/** Returns the latest error, extended with the names of the affected rings, jobs or maps. */
function summaryOf(symptoms: readonly Symptom[]): HearsayError {
  const { error, kind } = symptoms.at(-1) as Symptom;
  const { length } = symptoms;
  if (length === 1) return error;
  const names = symptoms.slice(0, MAX_NAMED).map(({ name }) => name);
  const more = length > MAX_NAMED ? ` and ${length - MAX_NAMED} more` : "";
  const message = `${error.message}. This affects ${length} ${kind}: ${names.join(", ")}${more}`;
  const { code, cause, received } = error;
  return new HearsayError(code, message, { cause, received });
}
