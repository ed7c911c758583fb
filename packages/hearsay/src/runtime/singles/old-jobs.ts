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

/** An older member that keeps a job from starting here. */
export interface OldRival {
  readonly name: string;
  readonly isRunner: boolean;
}

const WITHOUT_HANDLER = ["ERR_NO_HANDLER", "ERR_PEER_INCAPABLE"];
const TYPES: ReadonlySet<unknown> = new Set(["claim", "watch", "runs"]);
const ANSWER_MS = 2000;

export function readOldQuestion(value: unknown): OldQuestion | undefined {
  const { type, job } = (value ?? {}) as Partial<OldQuestion>;
  return TYPES.has(type) && typeof job === "string" ? (value as OldQuestion) : undefined;
}

/**
 * The member among these that runs a job, or else one that has it open or does not answer. One that has it repeats the token of the
 * question.
 */
export async function oldRivalOf(
  job: string,
  elders: readonly string[],
  requests: NodeRequests,
  signal: AbortSignalLike,
): Promise<OldRival | undefined> {
  const question = { type: "claim", job, token: 1 };
  const ask = async (name: string): Promise<OldRival | undefined> => {
    try {
      const options = { timeoutMs: ANSWER_MS, signal };
      const answer = await requests.requestTo(name, SINGLE_REQUESTS, question, options);
      const { holder, token } = (answer ?? {}) as Partial<OldAnswer>;
      return token === 0 ? undefined : { name, isRunner: holder === name };
    } catch (error) {
      // Also one that gossip has not named here yet may run it. The coordinator removes those that have died.
      return hasCode(error, WITHOUT_HANDLER) ? undefined : { name, isRunner: false };
    }
  };
  const rivals = (await Promise.all(elders.map(ask))).filter((rival) => rival !== undefined);
  return rivals.find(({ isRunner }) => isRunner) ?? rivals[0];
}

/** One of these members that has node-cron's coordinator, which answered requests with the name of its ring, or does not answer. */
export async function oldSchedulerOf(
  ring: string,
  elders: readonly string[],
  requests: NodeRequests | undefined,
): Promise<string | undefined> {
  if (requests === undefined || !ring.startsWith("node-cron/")) return undefined;
  const takesPart = (elder: string): Promise<boolean> => {
    return requests.requestTo(elder, ring, null, { timeoutMs: ANSWER_MS }).then(
      () => true,
      // A tick cannot wait until the death of a process is declared.
      (error) => !hasCode(error, [...WITHOUT_HANDLER, "ERR_UNKNOWN_MEMBER", "ERR_SEND"]),
    );
  };
  return elders[(await Promise.all(elders.map(takesPart))).indexOf(true)];
}

function hasCode(error: unknown, codes: readonly string[]): boolean {
  return error instanceof RequestError && codes.includes(error.code);
}
