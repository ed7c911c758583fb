/**
 * Keeps the members in one array, grouped by state, for fast random selection from the leading
 * groups.
 *
 *     alive ┊ suspect ┊ dead ┊ left
 *
 * A change of state costs one swap for each group boundary that the member crosses. Choosing `k`
 * members costs `k` swaps, which are undone afterwards.
 * @module
 */
import type { PeerId, Rng } from "../../../core/kernel/index.ts";
import type { Member, MemberState } from "./member.ts";

/** The groups, in the order in which they appear in the array. */
const GROUPS: readonly MemberState[] = ["alive", "suspect", "dead", "left"];

export class StateOrder {
  private readonly members: Member[] = [];
  /** The exclusive end index of each group. */
  private readonly ends = [0, 0, 0, 0];
  /** The swaps of the current random selection, recorded so that they can be undone. */
  readonly #swaps: number[] = [];

  get alive(): number {
    return this.ends[0] as number;
  }

  /** The number of members that are alive or suspect. */
  get liveCount(): number {
    return this.ends[1] as number;
  }

  /** Whether any alive or suspect member satisfies `passes`. */
  hasLive(passes: (member: Member) => boolean): boolean {
    const end = this.liveCount;
    for (let place = 0; place < end; place++) {
      if (passes(this.members[place] as Member)) return true;
    }
    return false;
  }

  /** The dead members, followed by the members that have left. */
  gone(): readonly Member[] {
    return this.members.slice(this.ends[1]);
  }

  add(member: Member): void {
    member.index = this.members.length;
    this.members.push(member);
    const last = GROUPS.length - 1;
    this.ends[last] = this.members.length;
    this.#regroup(member, last, 0);
  }

  /** Moves a member to the group for `state`. Must be called before `member.state` changes. */
  move(member: Member, state: MemberState): void {
    this.#regroup(member, GROUPS.indexOf(member.state), GROUPS.indexOf(state));
  }

  remove(member: Member): void {
    const last = GROUPS.length - 1;
    this.#regroup(member, GROUPS.indexOf(member.state), last);
    this.#swap(member.index, this.members.length - 1);
    this.members.pop();
    this.ends[last] = this.members.length;
    member.index = -1;
  }

  /**
   * The peers of up to `count` distinct alive members other than `except`, chosen uniformly at
   * random.
   */
  sample(count: number, except: PeerId, rng: Rng): PeerId[] {
    const end = this.alive;
    const chosen: PeerId[] = [];
    for (let drawn = 0; drawn < end && chosen.length < count; drawn++) {
      const { peer } = this.#draw(drawn, end, rng);
      if (peer !== except) chosen.push(peer);
    }
    this.#putBack();
    return chosen;
  }

  /**
   * Up to `count` distinct members, chosen uniformly from the members that pass the filter in the
   * groups up to `lastGroup`.
   */
  choose(
    lastGroup: MemberState,
    count: number,
    rng: Rng,
    passes: (member: Member) => boolean,
  ): Member[] {
    const end = this.ends[GROUPS.indexOf(lastGroup)] as number;
    const chosen: Member[] = [];
    for (let drawn = 0; drawn < end && chosen.length < count; drawn++) {
      const member = this.#draw(drawn, end, rng);
      if (passes(member)) chosen.push(member);
    }
    this.#putBack();
    return chosen;
  }

  /** Moves the member from one group to another, with one swap for each boundary between them. */
  #regroup(member: Member, from: number, to: number): void {
    for (let group = from; group < to; group++) {
      const last = (this.ends[group] as number) - 1;
      this.ends[group] = last;
      this.#swap(member.index, last);
    }
    for (let group = from; group > to; group--) {
      const first = this.ends[group - 1] as number;
      this.ends[group - 1] = first + 1;
      this.#swap(member.index, first);
    }
  }

  #swap(i: number, j: number): void {
    const a = this.members[i] as Member;
    const b = this.members[j] as Member;
    this.members[i] = b;
    this.members[j] = a;
    b.index = i;
    a.index = j;
  }

  /**
   * One step of a Fisher-Yates shuffle: swaps a random member of `[drawn, end)` to index `drawn`.
   */
  #draw(drawn: number, end: number, rng: Rng): Member {
    const place = drawn + rng.below(end - drawn);
    this.#swaps.push(place);
    this.#swap(drawn, place);
    return this.members[drawn] as Member;
  }

  #putBack(): void {
    const swaps = this.#swaps;
    while (swaps.length > 0) this.#swap(swaps.length - 1, swaps.pop() as number);
  }
}
