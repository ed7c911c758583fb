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
  readonly processIds: Set<string>;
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
    const processId = this.#processIdOf(node);
    const text = payload.join();
    const got = this.#publications.get(what);
    if (got === undefined) {
      if (origin !== node) return `received ${what}, which ${origin} did not publish`;
      const witnesses = [...this.#starts.keys()].map((name) => this.#processIdOf(name));
      this.#publications.set(what, { payload: text, processIds: new Set([processId]), witnesses });
      return undefined;
    }
    if (got.payload !== text)
      return `received ${what} with different bytes than ${origin} published`;
    if (got.processIds.has(processId)) return `got ${what} twice`;
    got.processIds.add(processId);
    return undefined;
  }

  /**
   * Lists the messages that one live node received, but that another node missed although it was
   * running the whole time.
   */
  missing(isThere: (node: string) => boolean): string[] {
    const there = [...this.#starts.keys()].filter(isThere);
    const processIds = new Set(there.map((name) => this.#processIdOf(name)));
    return [...this.#publications].flatMap(([what, { processIds: having, witnesses }]) => {
      if (![...having].some((processId) => processIds.has(processId))) return [];
      const owed = witnesses.filter(
        (processId) => processIds.has(processId) && !having.has(processId),
      );
      return owed.map((processId) => `${processId} has not received ${what}`);
    });
  }

  #processIdOf(node: string): string {
    return `${node} run ${this.#starts.get(node) ?? 1}`;
  }
}

export function publicationText({ origin, epoch, number }: PublicationId): string {
  return `publication ${number} of ${origin} (epoch ${epoch})`;
}
