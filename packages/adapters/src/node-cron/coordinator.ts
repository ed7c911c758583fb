/**
 * Decides which instance runs a task at its time: the one for which `ring.once` is true.
 * @see docs/adapters/node-cron.md
 * @module
 */
import type { Ring, RingOptions } from "hearsay";
import { DAY_MS, MINUTE_MS, optionTable } from "hearsay/kernel";
import type { OptionTable } from "hearsay/kernel";
import { passedOption, stringOption } from "../node/option-rows.ts";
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

export const COORDINATOR_OPTIONS: OptionTable<Partial<Record<keyof CoordinatorOptions, unknown>>> =
  optionTable<Partial<Record<keyof CoordinatorOptions, unknown>>>(
    {
      key: stringOption("node-cron"),
      tags: passedOption("the tags of a ring", undefined),
      policy: passedOption("the policy of a ring", undefined),
    },
    { needsObject: true },
  );

/**
 * How long the instances remember a run: far longer than their clocks differ. The default of
 * `ring.once`.
 */
const MIN_TTL_MS = 5 * MINUTE_MS;

/** The `RunCoordinator` of node-cron. */
export class Coordinator {
  readonly #ring: Ring;
  readonly #close: () => Promise<void>;

  constructor(program: ProgramNode, { key = "node-cron", ...options }: CoordinatorOptions) {
    const ring = program.node.ring(`node-cron/${key}`, options);
    this.#ring = ring;
    this.#close = endWithNode(program, ring.name, () => ring.close());
  }

  /** Whether this instance runs the task. `slot` is its name and time: `report:2026-12-24T03:00:00.000Z`. */
  shouldRun(slot: string, ttlMs = 0): Promise<boolean> {
    const keepMs = ttlMs > MIN_TTL_MS ? Math.ceil(ttlMs) : MIN_TTL_MS;
    // `ring.once` accepts a day at most.
    return this.#ring.once(slot, { ttlMs: Math.min(keepMs, DAY_MS) });
  }

  /** Leaves all further runs to the other instances, and closes the node if the coordinator has made it. */
  close(): Promise<void> {
    return this.#close();
  }
}
