/**
 * Preference lists, as in Dynamo: the members that should hold a key, and for each failed member
 * the live member that stands in for it.
 *
 * A list grows by one rule: add the best-ranked member of the zones that the list uses least. So a
 * list has as many zones as possible, and adding or removing a member changes at most one of its
 * members. Stand-ins follow the same rule, continuing from the live members of the list.
 * @see docs/protocols/rings.md#preference-lists
 * @module
 */
import { callOptionTable, option } from "../../core/kernel/index.ts";
import type { OptionTable } from "../../core/kernel/index.ts";
import { Rendezvous } from "./rendezvous.ts";
import type { WeightedMember } from "./rendezvous.ts";

/** Options of `ring.owners`. They need the ring option `preferenceLists`. */
export interface OwnersOptions {
  /**
   * Whether a failed member stays in the list, with a `standIn`, until it leaves gracefully or
   * `node.forceLeave` removes it.
   * @default false
   */
  readonly keepFailed?: boolean;
  /**
   * Whether the list uses as many zones as possible. Members without a zone count as one zone.
   * @default false
   */
  readonly spreadZones?: boolean;
}

export const OWNERS_OPTIONS: OptionTable<Required<OwnersOptions>> = callOptionTable<
  Required<OwnersOptions>
>({ keepFailed: option.boolean(false), spreadZones: option.boolean(false) }, { group: "owners" });

/** A member of a preference list. */
export interface ListedOwner {
  readonly name: string;
  /** The member's zone; see the node option `zoneTag`. */
  readonly zone: string | undefined;
  /** Whether the member is one of `ring.members` on this node. */
  readonly isLive: boolean;
  /**
   * The live member outside the list that takes the place of this failed member. It is `undefined`
   * if this member is live, or if no live member is left over.
   */
  readonly standIn: string | undefined;
}

export interface PlacedMember extends WeightedMember {
  readonly zone: string | undefined;
}

export class PreferenceLists {
  readonly #ranking: Rendezvous;
  readonly #members: readonly PlacedMember[];
  /** The number of each member's zone. */
  readonly #zones: readonly number[];
  readonly #zoneCount: number;
  readonly #isLive: readonly boolean[];

  constructor(members: readonly PlacedMember[], live: ReadonlySet<string>) {
    const zones = new Set(members.map(({ zone }) => zone));
    const numbers = new Map([...zones].map((zone, i) => [zone, i]));
    this.#ranking = new Rendezvous(members);
    this.#members = this.#ranking.candidates as readonly PlacedMember[];
    this.#zones = this.#members.map(({ zone }) => numbers.get(zone) as number);
    this.#zoneCount = numbers.size;
    this.#isLive = this.#members.map(({ name }) => live.has(name));
  }

  of(key: string, count: number, { keepFailed, spreadZones }: OwnersOptions): ListedOwner[] {
    const [members, zones, isLive] = [this.#members, this.#zones, this.#isLive];
    // A member that has been taken gets an infinite delay.
    const delays = this.#ranking.delays(key);
    const uses = Array<number>(this.#zoneCount).fill(0);
    const use = (i: number, change: number): void => {
      if (spreadZones === true) (uses[zones[i] as number] as number) += change;
    };
    const take = (mustBeLive: boolean): number | undefined => {
      let best: number | undefined;
      let minUses = Infinity;
      let minDelay = Infinity;
      for (let i = 0; i < delays.length; i++) {
        const delay = delays[i] as number;
        const used = uses[zones[i] as number] as number;
        if (used > minUses || (used === minUses && delay >= minDelay)) continue;
        if (delay === Infinity || (mustBeLive && !isLive[i])) continue;
        best = i;
        minUses = used;
        minDelay = delay;
      }
      if (best === undefined) return undefined;
      delays[best] = Infinity;
      use(best, 1);
      return best;
    };
    const listed: number[] = [];
    while (listed.length < count) {
      const next = take(keepFailed !== true);
      if (next === undefined) break;
      listed.push(next);
    }
    for (const i of listed) if (!isLive[i]) use(i, -1);
    return listed.map((i) => {
      const { name, zone } = members[i] as PlacedMember;
      const other = isLive[i] ? undefined : take(true);
      const standIn = other === undefined ? undefined : members[other]?.name;
      return { name, zone, isLive: isLive[i] === true, standIn };
    });
  }
}
