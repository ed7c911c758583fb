/**
 * Collects the halts (unavailable rings and jobs) that this node and other members have reported in
 * `trouble` events.
 *
 * An agent opens no rings itself, so it must ask the other members. A node registers its request
 * handler at its first halt, so a missing handler means that the node has no halt. Halted nodes
 * send nothing unless asked, because a partition can halt a thousand nodes at once.
 * @module
 */
import type { ReportedHalt } from "../../../cluster/diagnosis/api/index.ts";
import { LazySet, RESPONSE_MS } from "../../../core/kernel/index.ts";
import type { ReadableSet } from "../../../core/kernel/index.ts";
import type { Subsystem } from "../../../runtime/subsystem/subsystem.ts";
import type { AskingContext } from "./ring-context.ts";
import type { OwnHalt } from "./ring-context.ts";

type Pace = (names: readonly string[], ask: (name: string) => Promise<void>) => Promise<unknown>;

const HALT_REQUESTS = "hearsay.halts";
const ANSWER_MS = 2 * RESPONSE_MS;
/**
 * The maximum number of members that one call of `node.halts` asks. Successive calls rotate through
 * the members, so that the cost of a call does not grow with the cluster. The call also asks up to
 * this many members that reported a halt in the previous call.
 */
const MAX_ASKED_FOR_HALTS = 16;
/**
 * The maximum number of halts of one member, and missing members of one halt, that `node.halts`
 * lists. Further entries are omitted.
 */
const MAX_LISTED_HALTS = 64;
/**
 * The maximum length of a string in an answer. It is far above the length of any message that a
 * node writes.
 */
const TEXT_LIMIT = 8192;

export class Halts implements Subsystem {
  readonly #rings: AskingContext;
  readonly #own: () => OwnHalt[];
  #isAnswering = false;
  #halted: ReadableSet<string> = new LazySet();
  #lastAsked = "";

  constructor(rings: AskingContext, own: () => OwnHalt[]) {
    this.#rings = rings;
    this.#own = own;
  }

  /** Registers the request handler. This is called when the node has a halt. */
  answer(): void {
    if (this.#isAnswering) return;
    this.#isAnswering = true;
    const { self, requests } = this.#rings;
    requests()?.handle(HALT_REQUESTS, () => reportedBy(self, this.#own()));
  }

  /**
   * @param count how many members to ask in rotation, in addition to those that had a halt
   * @param each paces the requests
   * @default all at once
   */
  async gather(
    count: number = MAX_ASKED_FOR_HALTS,
    each: Pace = (all, ask) => Promise.all(all.map(ask)),
  ): Promise<ReportedHalt[]> {
    const { self, host } = this.#rings;
    const names = host
      .need()
      .membership.aliveNames()
      .filter((name) => name !== self);
    const next = Math.max(
      0,
      names.findIndex((name) => name > this.#lastAsked),
    );
    const roundRobin = [...names.slice(next), ...names.slice(0, next)].slice(0, count);
    const again = names.filter((name) => this.#halted.has(name)).slice(0, MAX_ASKED_FOR_HALTS);
    this.#lastAsked = roundRobin.at(-1) ?? "";
    const asked = [...new Set([...again, ...roundRobin])].toSorted();
    const answers = new Map<string, ReportedHalt[]>();
    await each(asked, async (name) => void answers.set(name, await this.#ask(name)));
    const others = asked.flatMap((name) => answers.get(name) ?? []);
    this.#halted = new Set(others.map(({ member }) => member));
    return [...reportedBy(self, this.#own()), ...others];
  }

  start(): void {}

  deliver(): boolean {
    return false;
  }

  close(): void {}

  async #ask(member: string): Promise<ReportedHalt[]> {
    const answer = await this.#rings
      .requests()
      ?.survey(member, HALT_REQUESTS, null, { timeoutMs: ANSWER_MS })
      .catch(() => undefined);
    return reportedBy(member, Array.isArray(answer) ? answer.filter(isHalt) : []);
  }
}

function reportedBy(member: string, halts: readonly OwnHalt[]): ReportedHalt[] {
  return halts
    .slice(0, MAX_LISTED_HALTS)
    .map(({ kind, name, why, words, cure, missing, forMs }) => {
      return {
        member,
        kind,
        name,
        why,
        words,
        cure,
        missing: missing.slice(0, MAX_LISTED_HALTS),
        forMs,
      };
    });
}

function isHalt(value: unknown): value is OwnHalt {
  const { kind, name, why, words, cure, missing, forMs } = (value ?? {}) as Partial<OwnHalt>;
  if (kind !== "ring" && kind !== "job") return false;
  if (!Array.isArray(missing) || missing.length > MAX_LISTED_HALTS) return false;
  const texts: unknown[] = [name, why, words, cure, ...missing];
  const isText = (text: unknown): boolean => typeof text === "string" && text.length <= TEXT_LIMIT;
  return Number.isSafeInteger(forMs) && texts.every(isText);
}
