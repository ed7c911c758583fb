/**
 * Records and replays the results of an application's hooks, such as `admit`, because these results
 * are also inputs of the machine.
 *
 *     recording   machine ── calls ──▶ application ── result ──▶ recorded ──▶ machine
 *     replay      machine ── calls ──▶ the next recorded result ──▶ machine
 *
 * @module
 */
import { invariant } from "../kernel/index.ts";

type Question<A extends readonly unknown[]> = (...args: A) => boolean;

export class Answers {
  #answers: boolean[] = [];

  /** Wraps a hook so that its answers are recorded. */
  recording<A extends readonly unknown[]>(ask: Question<A>): Question<A>;
  recording<A extends readonly unknown[]>(ask: Question<A> | undefined): Question<A> | undefined;
  recording<A extends readonly unknown[]>(ask: Question<A> | undefined): Question<A> | undefined {
    if (ask === undefined) return undefined;
    return (...args) => {
      const answer = ask(...args);
      this.#answers.push(answer);
      return answer;
    };
  }

  /** Returns the answers recorded since the last call. */
  take(): readonly boolean[] {
    const answers = this.#answers;
    this.#answers = [];
    return answers;
  }

  /** Sets the answers to replay from now on. */
  give(answers: readonly boolean[]): void {
    this.#answers = [...answers];
  }

  /** Stands in for a hook during a replay, and returns the next recorded answer. */
  readonly ask = (): boolean => {
    const answer = this.#answers.shift();
    invariant(answer !== undefined, "the machine makes a call that is not in the recording");
    return answer;
  };
}
