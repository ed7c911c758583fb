/**
 * Jobs and ticks beside members of 9fb040c, which take no part in agreement. They ask all members by requests of one name:
 *
 *     claim    I would run it       ──▶ the member that runs it, if it is this one
 *     watch    tell me when it ends ──▶ an answer when it no longer runs here
 *     runs     I run it
 *
 * A job does not start here while such a member has it open, and they do not start it while it runs here.
 * @module
 */
import type { AbortSignalLike } from "../../kernel/index.ts";
import type { NodeRequests } from "../requests/node-requests.ts";
import { RequestError } from "../requests/request-error.ts";

/** The name of these requests. */
export const SINGLE_REQUESTS = "hearsay.single";

export interface OldQuestion {
  readonly type: "claim" | "watch" | "runs";
  readonly job: string;
}

export interface OldAnswer {
  readonly holder: string | undefined;
  /** The greatest token that the member knows; 0 if it does not have the job. */
  readonly token: number;
}

const TYPES: ReadonlySet<unknown> = new Set(["claim", "watch", "runs"]);
const ANSWER_MS = 2000;

export function readOldQuestion(value: unknown): OldQuestion | undefined {
  const { type, job } = (value ?? {}) as Partial<OldQuestion>;
  return TYPES.has(type) && typeof job === "string" ? (value as OldQuestion) : undefined;
}

/** The first of these members that has a job open, or does not answer. One that has it repeats the token of the question. */
export function oldRunnerOf(
  job: string,
  elders: readonly string[],
  requests: NodeRequests,
  signal: AbortSignalLike,
): Promise<string | undefined> {
  return firstOf(elders, async (elder) => {
    const question = { type: "claim", job, token: 1 };
    const answer = await requests.requestTo(elder, SINGLE_REQUESTS, question, {
      timeoutMs: ANSWER_MS,
      signal,
    });
    return (answer as Partial<OldAnswer> | undefined)?.token !== 0;
  });
}

/** The same for node-cron's coordinator, which answered requests with the name of its ring. */
export function oldSchedulerOf(
  ring: string,
  elders: readonly string[],
  requests: NodeRequests,
): Promise<string | undefined> {
  return firstOf(ring.startsWith("node-cron/") ? elders : [], async (elder) => {
    await requests.requestTo(elder, ring, null, { timeoutMs: ANSWER_MS });
    return true;
  });
}

async function firstOf(
  elders: readonly string[],
  takesPart: (elder: string) => Promise<boolean>,
): Promise<string | undefined> {
  const answers = await Promise.all(elders.map((elder) => takesPart(elder).catch(mayTakePart)));
  return elders[answers.indexOf(true)];
}

function mayTakePart(error: unknown): boolean {
  const absent = ["ERR_NO_HANDLER", "ERR_PEER_INCAPABLE", "ERR_UNKNOWN_MEMBER", "ERR_SEND"];
  return !(error instanceof RequestError && absent.includes(error.code));
}
