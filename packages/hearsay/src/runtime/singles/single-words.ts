/**
 * What members say to each other about a job: requests of one name, and their answers.
 *
 *     claim     I would run it      ──▶ the member that runs it or has the better claim, if this one knows any
 *     watch     tell me when it ends ─▶ an answer when it no longer runs there
 *     runs      I run it, with this token
 *
 * @module
 */

/** The name of these requests. */
export const SINGLE_REQUESTS = "hearsay.single";

export interface SingleQuestion {
  readonly type: "claim" | "watch" | "runs";
  readonly job: string;
  /** The greatest token that the asking member knows of; of `runs`, that of the run. */
  readonly token: number;
}

export interface SingleAnswer {
  /** The member that runs the job, or will. */
  readonly holder: string | undefined;
  /** The greatest token that the answering member knows of. */
  readonly token: number;
}

const TYPES: ReadonlySet<unknown> = new Set(["claim", "watch", "runs"]);

/** A question as it should be; `undefined` for anything else. */
export function readQuestion(value: unknown): SingleQuestion | undefined {
  const { type, job, token } = (value ?? {}) as Partial<SingleQuestion>;
  const isSound = TYPES.has(type) && typeof job === "string" && isToken(token);
  return isSound ? (value as SingleQuestion) : undefined;
}

/** An answer. An invalid one counts as: no member runs the job. */
export function readAnswer(value: unknown): SingleAnswer {
  const { holder, token } = (value ?? {}) as Partial<SingleAnswer>;
  return {
    holder: typeof holder === "string" ? holder : undefined,
    token: isToken(token) ? token : 0,
  };
}

function isToken(token: unknown): token is number {
  return Number.isSafeInteger(token) && (token as number) >= 0;
}
