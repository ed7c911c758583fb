/**
 * What maps need while members of 9fb040c live.
 *
 * They know no groups. Each key has its owner in the ring "hearsay.maps", with a timed gap between two owners. Like members of c5a98ea,
 * they have no directory, and name their maps only in changes and comparisons.
 * @module
 */
import { cutText } from "../../kernel/index.ts";
import { UPDATE_REQUESTS } from "./update-ports.ts";
import type { UpdatingNode } from "./update-ports.ts";

/** Units of a long key that decide on its owner among members of 9fb040c, as in that commit. */
const MAX_UNITS = 80;

/**
 * How long a lookup waits for their maps: three rounds of comparison the first time, later a change
 * on its way.
 */
export const UNLISTED_MAPS_WAIT = { firstMs: 3000, laterMs: 500 } as const;

/** The key of a request. Among members of 9fb040c, it decides on the owner. */
export function ownedKey(key: string): string {
  return cutText(` ${key}`, MAX_UNITS);
}

/** The owners of one map's keys by the rules of 9fb040c. */
export class RingOwners {
  readonly #node: UpdatingNode;
  /** `undefined` until the group knows its members. */
  #areInForce: boolean | undefined;
  #changedAt = -Infinity;

  constructor(node: UpdatingNode) {
    this.#node = node;
  }

  get areInForce(): boolean {
    return this.#areInForce === true;
  }

  /** Why no node may decide on a request now. Requests by the rules of 9fb040c name no policy. */
  objection(rule: string | undefined): string | undefined {
    if (this.areInForce !== (rule === undefined)) {
      return "the holders do not agree yet on whether a member runs hearsay 9fb040c";
    }
    // The former owner may still act.
    const isInGap = this.#node.clock.now() < this.#changedAt + this.#node.rings.gapMs;
    return isInGap ? "a member that runs hearsay 9fb040c has just come or gone" : undefined;
  }

  setInForce(areInForce: boolean): void {
    if (this.#areInForce === !areInForce) this.#changedAt = this.#node.clock.now();
    this.#areInForce = areInForce;
  }

  ownerOf(key: string): string {
    return this.#node.rings.followed(UPDATE_REQUESTS).owner(ownedKey(key));
  }
}

export function isMineInRing({ rings }: UpdatingNode, key: string): boolean {
  return rings.followed(UPDATE_REQUESTS).isMine(ownedKey(key));
}
