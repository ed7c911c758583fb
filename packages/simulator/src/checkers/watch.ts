/**
 * Passes every event and every step of a cluster to the checkers, and ends the run at the first
 * violation.
 * @module
 */
import type { NodeInput } from "../../../hearsay/src/core/composition/index.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { WorldEvent, WorldSend } from "../world/world-options.ts";
import type { Checker, PartChecker, Violation } from "./checker.ts";
import { Codec } from "./codec.ts";
import { Incarnations, Metadata, Selves } from "./identities.ts";
import { Keys } from "./keys.ts";
import { Limits } from "./limits.ts";
import { Nonces } from "./nonces.ts";
import { Replay, Stories } from "./stories.ts";
import { Traffic } from "./traffic.ts";

/** Returns a new checker of every kind. Checkers keep state, so each run needs its own checkers. */
export function allCheckers(): Checker[] {
  return [
    new Stories(),
    new Replay(),
    new Incarnations(),
    new Metadata(),
    new Selves(),
    new Limits(),
    new Traffic(),
    new Codec(),
    new Keys(),
    new Nonces(),
  ];
}

/** The checker name that is reported when a wait for agreement times out. */
const LIVENESS = "liveness";

/** Thrown to end a run in which a checker found an error. */
export class Violated extends Error {
  override readonly name = "Violated";
  readonly violation: Violation;

  constructor(violation: Violation) {
    super(`${violation.checker}: ${violation.node} ${violation.message}, at ${violation.at}ms`);
    this.violation = violation;
  }
}

export class Watch {
  readonly #checkers: readonly Checker[];
  #partCheckers: readonly PartChecker[] = [];
  #cluster: Cluster | undefined;
  /**
   * A violation that was found during a step. It is thrown at the end of the step, when no state
   * machine is executing.
   */
  #violation: Violation | undefined;
  #agreedAfterMs: number | undefined;

  constructor(checkers: readonly Checker[] = allCheckers()) {
    this.#checkers = checkers;
  }

  /** The watched cluster, once it has started. */
  get cluster(): Cluster | undefined {
    return this.#cluster;
  }

  /** The duration of the latest wait for agreement. */
  get agreedAfterMs(): number | undefined {
    return this.#agreedAfterMs;
  }

  /** The number of comparisons that each checker made. */
  get looks(): Readonly<Record<string, number>> {
    const all = [...this.#checkers, ...this.#partCheckers];
    return Object.fromEntries(all.map(({ name, looks }) => [name, looks]));
  }

  /** Starts the checks of a cluster. */
  began(cluster: Cluster): void {
    this.#cluster = cluster;
    for (const checker of this.#checkers) checker.began?.(cluster);
  }

  /** Adds checkers for the protocols that the nodes run in addition to membership. */
  carries(checkers: readonly PartChecker[]): void {
    this.#partCheckers = checkers;
  }

  /** Passes the start of a node to the checkers. */
  started(node: string): void {
    for (const checker of this.#checkers) checker.started?.(node);
  }

  /** Passes an event to the checkers. */
  event(event: WorldEvent): void {
    for (const checker of this.#checkers) this.#note(checker, event.node, checker.event?.(event));
  }

  /** Passes a packet to the checkers. */
  sent(sent: WorldSend): void {
    for (const checker of this.#checkers) this.#note(checker, sent.node, checker.sent?.(sent));
  }

  /** @throws Violated */
  step(node: string, input: NodeInput["type"]): void {
    for (const checker of this.#checkers) this.#note(checker, node, checker.step?.(node, input));
    if (this.#violation !== undefined) throw new Violated(this.#violation);
  }

  /** @throws Violated at the end of the current step, or immediately if called between steps */
  broken(node: string, message: string, checker: string): void {
    const at = (this.#cluster as Cluster).world.now;
    this.#violation ??= { checker, at, node, message };
    if (node === "somebody") throw new Violated(this.#violation);
  }

  /** @throws Violated when the cluster did not agree in time */
  waited(agreed: boolean, ms: number, among: readonly string[] | undefined): void {
    this.#agreedAfterMs = ms;
    if (agreed) return;
    const { world } = this.#cluster as Cluster;
    const disagreements = (this.#cluster as Cluster).disagreements();
    const first = disagreements.find(({ about }) => among?.includes(about) ?? true);
    const opinions = first?.opinions.map(({ sees, nodes }) => `${sees} to ${nodes.join(" ")}`);
    const about =
      first === undefined ? "is seen in the same wrong state by all nodes" : opinions?.join("; ");
    const message = `${about} (no agreement within ${ms}ms)`;
    throw new Violated({
      checker: LIVENESS,
      at: world.now,
      node: first?.about ?? "somebody",
      message,
    });
  }

  #note(checker: Checker, node: string, message: string | undefined): void {
    if (message === undefined) return;
    const at = (this.#cluster as Cluster).world.now;
    this.#violation ??= { checker: checker.name, at, node, message };
  }
}
