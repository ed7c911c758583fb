/**
 * Decides which instance runs a task at its time.
 *
 *     03:00  ann   first in line for "report:03:00" ──▶ runs it
 *            bob   second: asks ann ──"I run it"──▶ skips it
 *            cem   third: asks ann and bob ───────▶ skips it
 *
 * If ann has crashed, bob gets no answer and runs the task. A process that is late, because it stood still, asks all others first. Of
 * two that ask each other, the first in line goes on, and the other waits for its answer.
 * @see docs/adapters/node-cron.md
 * @module
 */
import type { HearsayNode, Ring, RingOptions } from "hearsay";
import { endWithNode } from "../node/program-node.ts";
import type { ProgramNode } from "../node/program-node.ts";

/** Options of `createCoordinator`. The same on every instance. */
export interface CoordinatorOptions extends Pick<RingOptions, "tags" | "policy"> {
  /**
   * Instances with the same key share their tasks. Give each application its own if several share a cluster.
   * @default "node-cron"
   */
  readonly key?: string;
}

/** Whether an instance runs a task at a time; `undefined` while it does not know. */
interface Decision {
  isSettled: boolean;
  readonly settled: Promise<boolean>;
  readonly settle: (runs: boolean) => void;
  isAsked: boolean;
  /** Members before this one in line that were told that it does not run the task: it must wait for their answers. */
  readonly yieldedTo: Set<string>;
  readonly forgetAt: number;
}

/** Clocks of instances may differ by this much: the first in line may come to a time later than the others. */
const SKEW_MS = 1000;
/** An instance that does not answer in this time stands still, or is cut off. */
const ANSWER_MS = 2000;
/** A process that comes to a time later than this asks whether another has run the task. */
const LATE_MS = 500;
const LEAST_MEMORY_MS = 60_000;
/** Decisions that are remembered. Beyond it, the oldest is removed. */
const MAX_DECISIONS = 10_000;

/** The `RunCoordinator` of node-cron. */
export class Coordinator {
  readonly #program: ProgramNode;
  readonly #name: string;
  readonly #ring: Ring;
  readonly #close: () => Promise<void>;
  readonly #decisions = new Map<string, Decision>();
  #isClosed = false;

  constructor(program: ProgramNode, { key = "node-cron", ...ring }: CoordinatorOptions) {
    this.#program = program;
    this.#name = `node-cron/${key}`;
    this.#ring = this.#node.ring(this.#name, ring);
    const unhandle = this.#node.handle(this.#name, (slot: string, { from }) => {
      return this.#answer(slot, from);
    });
    this.#close = endWithNode(program, this.#name, () => {
      unhandle();
      this.#isClosed = true;
      // Others that wait for a decision of this instance run the task.
      for (const decision of this.#decisions.values()) decision.settle(false);
      this.#ring.close();
    });
  }

  /** Whether this instance runs the task. `slot` is its name and time: `report:2026-12-24T03:00:00.000Z`. */
  async shouldRun(slot: string, ttlMs = 0): Promise<boolean> {
    if (this.#isClosed) return false;
    const decision = this.#decisionOn(slot, ttlMs);
    if (!decision.isAsked) {
      decision.isAsked = true;
      decision.settle(await this.#decide(slot, decision));
    }
    return decision.settled;
  }

  /** Leaves all further runs to the other instances, and closes the node if the coordinator has made it. */
  close(): Promise<void> {
    return this.#close();
  }

  get #node(): HearsayNode {
    return this.#program.node;
  }

  async #decide(slot: string, decision: Decision): Promise<boolean> {
    await this.#ring.ready();
    const { name } = this.#node;
    const line = this.#lineFor(slot);
    const place = line.indexOf(name);
    if (place === -1) return false;
    // The others may have given up this instance, and run the task.
    const isLate = this.#program.platform.wallMs() - timeOf(slot) > LATE_MS;
    const asked = isLate ? line.filter((member) => member !== name) : line.slice(0, place);
    const answers = await Promise.all(asked.map((member) => this.#runsAt(member, slot, decision)));
    return !answers.includes(true);
  }

  /** The instances in their order; none if this side of a cut network must not act. */
  #lineFor(slot: string): string[] {
    try {
      return this.#ring.owners(slot, Math.max(1, this.#ring.members.length));
    } catch {
      return [];
    }
  }

  /** Whether another instance runs the task. One that does not answer does not. */
  async #runsAt(member: string, slot: string, { yieldedTo }: Decision): Promise<boolean> {
    for (;;) {
      try {
        const options = { timeoutMs: ANSWER_MS };
        return (await this.#node.requestTo<unknown>(member, this.#name, slot, options)) === true;
      } catch (error) {
        const isSlow = (error as { readonly code?: unknown }).code === "ERR_TIMEOUT";
        if (!isSlow || !yieldedTo.has(member)) return false;
      }
    }
  }

  /** Another instance would run the task. If this one does not come to it soon, it leaves it to the other. */
  async #answer(slot: unknown, from: string): Promise<boolean> {
    if (typeof slot !== "string") return false;
    const decision = this.#decisionOn(slot, 0);
    const line = this.#lineFor(slot);
    if (!decision.isSettled && line.indexOf(from) < line.indexOf(this.#node.name)) {
      decision.yieldedTo.add(from);
      return false;
    }
    const cancel = this.#program.platform.setTimeout(() => {
      if (decision.isAsked) return;
      decision.isAsked = true;
      decision.settle(false);
    }, SKEW_MS);
    const runs = await decision.settled;
    cancel();
    return runs;
  }

  #decisionOn(slot: string, ttlMs: number): Decision {
    const known = this.#decisions.get(slot);
    if (known !== undefined) return known;
    const now = this.#program.platform.now();
    for (const [old, { forgetAt }] of this.#decisions) {
      if (forgetAt > now && this.#decisions.size < MAX_DECISIONS) break;
      this.#decisions.delete(old);
    }
    let resolve = (_runs: boolean): void => {};
    const decision: Decision = {
      settled: new Promise<boolean>((settle) => (resolve = settle)),
      settle: (runs) => {
        decision.isSettled = true;
        resolve(runs);
      },
      isSettled: false,
      isAsked: false,
      yieldedTo: new Set(),
      forgetAt: now + Math.max(LEAST_MEMORY_MS, ttlMs),
    };
    this.#decisions.set(slot, decision);
    return decision;
  }
}

/** The time in `name:ISO time`; one that cannot be read is never late. */
function timeOf(slot: string): number {
  const [text] = /\d{4}-\d\d-\d\dT[\d:.]+(?:Z|[+-]\d\d:\d\d)?$/u.exec(slot) ?? [];
  const time = text === undefined ? Number.NaN : Date.parse(text);
  return Number.isNaN(time) ? Infinity : time;
}
