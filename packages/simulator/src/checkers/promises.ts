/**
 * Checks broadcasts. No node may receive a publication twice, or receive a publication that no node
 * has published. After the faults, all nodes that were running the whole time must have the same
 * publications.
 * @module
 */
import type { Delivered, PublicationId } from "../../../hearsay/src/gossip/broadcast/index.ts";
import type { WorldEvent } from "../world/world-options.ts";
import type { Checker } from "./checker.ts";

interface Publication {
  readonly payload: string;
  /**
   * The ids of the processes that have received the publication. A process is one lifetime of a
   * node.
   */
  readonly runs: Set<string>;
  /** The ids of the latest processes of all nodes at the time of the first delivery. */
  readonly witnesses: readonly string[];
}

export class Promises implements Checker {
  readonly name = "promises";
  looks = 0;
  /** The number of times that each node has started. */
  readonly #starts = new Map<string, number>();
  readonly #publications = new Map<string, Publication>();

  started(node: string): void {
    this.#starts.set(node, (this.#starts.get(node) ?? 0) + 1);
  }

  event({ node, event }: WorldEvent): string | undefined {
    if (event.type !== "delivered") return undefined;
    this.looks++;
    const { origin, payload } = event as Delivered;
    const what = publicationText(event as Delivered);
    const run = this.#runOf(node);
    const text = payload.join();
    const got = this.#publications.get(what);
    if (got === undefined) {
      if (origin !== node) return `received ${what}, which ${origin} did not publish`;
      const witnesses = [...this.#starts.keys()].map((name) => this.#runOf(name));
      this.#publications.set(what, { payload: text, runs: new Set([run]), witnesses });
      return undefined;
    }
    if (got.payload !== text)
      return `received ${what} with different bytes than ${origin} published`;
    if (got.runs.has(run)) return `got ${what} twice`;
    got.runs.add(run);
    return undefined;
  }

  /**
   * Lists the messages that one live node received, but that another node missed although it was
   * running the whole time.
   */
  missing(isThere: (node: string) => boolean): string[] {
    const there = [...this.#starts.keys()].filter(isThere);
    const runs = new Set(there.map((name) => this.#runOf(name)));
    return [...this.#publications].flatMap(([what, { runs: having, witnesses }]) => {
      if (![...having].some((run) => runs.has(run))) return [];
      const owed = witnesses.filter((run) => runs.has(run) && !having.has(run));
      return owed.map((run) => `${run} has not received ${what}`);
    });
  }

  #runOf(node: string): string {
    return `${node} run ${this.#starts.get(node) ?? 1}`;
  }
}

export function publicationText({ origin, epoch, number }: PublicationId): string {
  return `publication ${number} of ${origin} (epoch ${epoch})`;
}
