/**
 * The discovery provider of a virtual cluster. It lists all running nodes and reports killed
 * processes, as Kubernetes and the registry of one machine do.
 * @module
 */
import type { Discovery } from "../../../hearsay/src/core/kernel/index.ts";
import type { Fleet } from "../world/fleet.ts";

export class VirtualRegistry {
  readonly #fleet: Fleet;
  /** The machine of each described process. */
  readonly #machines = new Map<string, string>();
  /** The description of each machine's latest process. A machine runs one node at a time. */
  readonly #latest = new Map<string, string>();

  constructor(fleet: Fleet) {
    this.#fleet = fleet;
  }

  /** Returns the provider for a node on this machine. */
  providerFor(machine: string): Discovery {
    const fleet = this.#fleet;
    return {
      name: "the virtual cluster",
      isRegistry: true,
      listsAll: true,
      isExact: true,
      find: () => fleet.hosts.filter(({ alive }) => alive).map(({ address }) => address),
      describeProcess: () => {
        const description = `process ${this.#machines.size + 1}`;
        this.#machines.set(description, machine);
        this.#latest.set(machine, description);
        return description;
      },
      hasExited: (description) => {
        const other = this.#machines.get(description);
        // A real platform cannot observe a machine on the other side of a partition either.
        if (other === undefined || !fleet.links.connects(machine, other)) return false;
        return this.#latest.get(other) !== description || fleet.get(other).loop.isEnded;
      },
    };
  }
}
