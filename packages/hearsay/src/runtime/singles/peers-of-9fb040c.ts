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
import { HearsayError } from "../../kernel/index.ts";
import type { AbortSignalLike } from "../../kernel/index.ts";
import type { Group } from "../agreement/group.ts";
import type { RingHalt } from "../ownership/ring-view.ts";
import type { NodeRequests } from "../requests/node-requests.ts";
import { RequestError } from "../requests/request-error.ts";

/** The name of these requests. */
export const SINGLE_REQUESTS = "hearsay.single";

export interface OldRequest {
  readonly type: "claim" | "watch" | "runs";
  readonly job: string;
}

export interface OldAnswer {
  readonly holder: string | undefined;
  /** The greatest token that the member knows; 0 if it does not have the job. */
  readonly token: number;
}

/** A member of 9fb040c that keeps a job from starting here. */
export interface OldRival {
  readonly name: string;
  readonly isRunner: boolean;
}

const WITHOUT_HANDLER = ["ERR_NO_HANDLER", "ERR_PEER_INCAPABLE"];
const TYPES: ReadonlySet<unknown> = new Set(["claim", "watch", "runs"]);
/** Far above a round trip, and short, because the job waits meanwhile. */
const ANSWER_MS = 2000;
// The job starts at most a second late.
export const OLD_PEER_POLL_MS = 1000;

interface OldPeersPorts {
  readonly self: string;
  readonly group: Group;
  oldRival(signal: AbortSignalLike): Promise<OldRival | undefined>;
  trouble(error: Error): void;
}

/** Keeps one job from running both here and at a member of 9fb040c. @internal */
export class OldPeersOfJob {
  /** While it is set, this node answers that it runs the job, so no such member starts it. */
  token: number | undefined;
  readonly #job: string;
  readonly #ports: OldPeersPorts;
  readonly #onBlocked: (isIdle: boolean) => void;
  /** Open `watch` requests. */
  readonly #watchers = new Set<() => void>();
  #rival: OldRival | undefined;

  constructor(job: string, ports: OldPeersPorts, onBlocked: (isIdle: boolean) => void) {
    this.#job = job;
    this.#ports = ports;
    this.#onBlocked = onBlocked;
  }

  get runner(): string | undefined {
    return this.#rival?.isRunner === true ? this.#rival.name : undefined;
  }

  get halt(): Omit<RingHalt, "forMs"> | undefined {
    if (this.#rival === undefined) return undefined;
    const words = `${this.#rival.name} has it open or does not answer, and runs an older version of hearsay`;
    return { why: "olderMember", words, cure: "Upgrade it", missing: [] };
  }

  /** `abort` ends the run at this node. */
  async answer(
    { type }: OldRequest,
    signal: AbortSignalLike,
    abort: () => void,
  ): Promise<OldAnswer> {
    if (this.token !== undefined && type === "runs") {
      abort();
      return { holder: undefined, token: 0 };
    }
    if (this.token !== undefined && type === "watch") {
      await new Promise<void>((resolve) => {
        this.#watchers.add(resolve);
        signal.addEventListener("abort", () => this.#watchers.delete(resolve));
      });
    }
    const { token } = this;
    return { holder: token === undefined ? undefined : this.#ports.self, token: token ?? 0 };
  }

  /** Asks the members of 9fb040c whether one of them has the job open. */
  async hasRival(token: number | undefined, signal: AbortSignalLike): Promise<boolean> {
    const ports = this.#ports;
    this.token = token;
    const rival = ports.group.elders.length === 0 ? undefined : await ports.oldRival(signal);
    if (rival !== undefined && this.#rival === undefined && !signal.aborted) {
      const message = `job ${this.#job} does not start here while ${rival.name} has it open, which runs an older version of hearsay. Upgrade it`;
      ports.trouble(new HearsayError("ERR_HALTED", message, { received: "olderMember" }));
    }
    this.#rival = rival;
    if (rival === undefined) return false;
    this.token = undefined;
    this.#onBlocked(!rival.isRunner);
    this.notifyWatchers();
    return true;
  }

  reset(): void {
    this.token = undefined;
    this.#rival = undefined;
  }

  notifyWatchers(): void {
    for (const notify of this.#watchers) notify();
    this.#watchers.clear();
  }
}

export function readOldRequest(value: unknown): OldRequest | undefined {
  const { type, job } = (value ?? {}) as Partial<OldRequest>;
  return TYPES.has(type) && typeof job === "string" ? (value as OldRequest) : undefined;
}

/**
 * The member among these that runs a job, or else one that has it open or does not answer. One that
 * has it repeats the token of the request.
 */
export async function oldRivalOf(
  job: string,
  peers: readonly string[],
  requests: NodeRequests,
  signal: AbortSignalLike,
): Promise<OldRival | undefined> {
  const request = { type: "claim", job, token: 1 };
  const ask = async (name: string): Promise<OldRival | undefined> => {
    try {
      const options = { timeoutMs: ANSWER_MS, signal };
      const answer = await requests.requestTo(name, SINGLE_REQUESTS, request, options);
      const { holder, token } = (answer ?? {}) as Partial<OldAnswer>;
      return token === 0 ? undefined : { name, isRunner: holder === name };
    } catch (error) {
      // A member that this node does not know yet may run it, too. The coordinator removes those
      // that have died.
      return hasCode(error, WITHOUT_HANDLER) ? undefined : { name, isRunner: false };
    }
  };
  const rivals = (await Promise.all(peers.map(ask))).filter((rival) => rival !== undefined);
  return rivals.find(({ isRunner }) => isRunner) ?? rivals[0];
}

/** One of these members that has node-cron's coordinator, which answered requests with the name of its ring, or does not answer. */
export async function oldSchedulerOf(
  ring: string,
  peers: readonly string[],
  requests: NodeRequests | undefined,
): Promise<string | undefined> {
  if (requests === undefined || !ring.startsWith("node-cron/")) return undefined;
  const takesPart = (peer: string): Promise<boolean> => {
    return requests.requestTo(peer, ring, null, { timeoutMs: ANSWER_MS }).then(
      () => true,
      // A tick cannot wait until the death of a process is declared.
      (error) => !hasCode(error, [...WITHOUT_HANDLER, "ERR_UNKNOWN_MEMBER", "ERR_SEND"]),
    );
  };
  return peers[(await Promise.all(peers.map(takesPart))).indexOf(true)];
}

const warned = new WeakSet<Group>();

/** Reports once for each group that it leaves its ticks to this member. */
export function reportOldScheduler(
  group: Group,
  member: string,
  ports: Pick<OldPeersPorts, "trouble">,
): void {
  if (warned.has(group)) return;
  warned.add(group);
  const message = `this node runs no task of ${group.name} while ${member} does, which has an older version of hearsay. Upgrade it`;
  ports.trouble(new HearsayError("ERR_HALTED", message, { received: "olderMember" }));
}

function hasCode(error: unknown, codes: readonly string[]): boolean {
  return error instanceof RequestError && codes.includes(error.code);
}
