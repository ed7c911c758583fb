/**
 * The questions about ranges that one side of a comparison has received and not yet answered.
 *
 * The questions of the newest message come first. The comparison thus descends depth first, which keeps the backlog small.
 * @module
 */
import { stateClass } from "../../core/kernel/index.ts";
import { RANGE_BYTES } from "./range-wire.ts";
import type { RangeVersions } from "./range-wire.ts";

/** @internal */
export interface RangeQuestion extends RangeVersions {
  /** `split`: the sums differ. `ask` and `have` are the lists of a message. `rest` is what remains of a `have` that filled an answer. */
  readonly type: "split" | "ask" | "have" | "rest";
  /** With `rest`: the versions of the first leaf that were already sent. */
  readonly sent?: number[];
}

/** @internal */
export class RangeBacklog {
  static {
    stateClass("RangeBacklog", this);
  }

  /** Whether this side sends entries, and whether it takes them. Neither becomes true again, because ranges were skipped meanwhile. */
  gives = true;
  wants = true;
  /** The approximate size of the questions. */
  bytes = 0;
  private readonly questions: RangeQuestion[] = [];

  get isEmpty(): boolean {
    return this.questions.length === 0;
  }

  /** Adds questions, in their order, before all others. */
  add(questions: readonly RangeQuestion[]): void {
    for (const question of questions.toReversed()) {
      this.questions.push(question);
      this.bytes += bytesOfQuestion(question);
    }
  }

  take(): RangeQuestion | undefined {
    const question = this.questions.pop();
    if (question !== undefined) this.bytes -= bytesOfQuestion(question);
    return question;
  }
}

function bytesOfQuestion({ versions }: RangeQuestion): number {
  return RANGE_BYTES + (versions?.length ?? 0);
}
