/**
 * Compares the membership views of live nodes with each other, and with the real state.
 *
 *     live node ── members() ──▶ view: name → "alive at …, incarnation …"
 *     views ──▶ agreed? · disagreements
 *
 * A view is cached until its node handles another input. The simulator compares the views every 10
 * ms of virtual time, and most nodes handle no input in that time, so most cached views are still
 * valid.
 * @module
 */
import type { Membership } from "../../../hearsay/src/gossip/swim/index.ts";
import type { World } from "../world/world.ts";

/** A member on which the views of live nodes differ. */
export interface Disagreement {
  readonly about: string;
  readonly opinions: readonly {
    readonly sees: string;
    readonly nodes: readonly string[];
  }[];
}

/** A node's description of each member that is not gone, keyed by member name. */
type View = ReadonlyMap<string, string>;

interface KeptView {
  readonly membership: Membership;
  readonly inputs: number;
  readonly view: View;
}

/** The description of a member that is gone or that the node does not know. */
const GONE = "gone";

export class MemberViews {
  readonly #world: World;
  readonly #membershipOf: (node: string) => Membership;
  readonly #views = new Map<string, KeptView>();
  /**
   * The node that disagreed last time. It is compared first, because it will probably disagree
   * again.
   */
  #lastDiffering: string | undefined;

  /** @param membershipOf returns the membership state machine of a node's latest process */
  constructor(world: World, membershipOf: (node: string) => Membership) {
    this.#world = world;
    this.#membershipOf = membershipOf;
  }

  /**
   * Lists the members on which the views of these nodes differ. Members that died, left or were
   * forgotten count as gone.
   */
  disagreements(nodes: readonly string[], members: Iterable<string>): Disagreement[] {
    const views = nodes.map((node) => ({ node, view: this.#view(node) }));
    return [...new Set(members)].flatMap((about) => {
      const opinions = new Map<string, string[]>();
      for (const { node, view } of views) {
        const sees = view.get(about) ?? GONE;
        opinions.set(sees, [...(opinions.get(sees) ?? []), node]);
      }
      if (opinions.size < 2) return [];
      return [{ about, opinions: [...opinions].map(([sees, who]) => ({ sees, nodes: who })) }];
    });
  }

  /**
   * Whether these nodes have identical views, in which all of `members` are alive and any further
   * member is one of the `unclear` members.
   */
  isWhole(
    nodes: readonly string[],
    members: readonly string[],
    unclear: readonly string[],
  ): boolean {
    const known = new Set([...members, ...unclear]);
    return this.#isShared(nodes, (first) => {
      return seesAlive(first, members) && [...first.keys()].every((name) => known.has(name));
    });
  }

  /**
   * Whether these nodes all see each other as alive with the same details. Other members are
   * ignored.
   */
  isAmong(nodes: readonly string[]): boolean {
    return this.#isShared(nodes, (first) => seesAlive(first, nodes), nodes);
  }

  /**
   * Whether the first node's view satisfies `isRight`, and the other nodes have the same view. If
   * `about` is given, only those members are compared.
   */
  #isShared(
    nodes: readonly string[],
    isRight: (first: View) => boolean,
    about?: readonly string[],
  ): boolean {
    const [first, ...others] = nodes;
    if (first === undefined) return true;
    const view = this.#view(first);
    if (!isRight(view)) return false;
    const differs = (node: string): boolean => !isAlike(this.#view(node), view, about);
    const lastDiffering = this.#lastDiffering;
    if (lastDiffering !== undefined && others.includes(lastDiffering) && differs(lastDiffering))
      return false;
    this.#lastDiffering = others.find(differs);
    return this.#lastDiffering === undefined;
  }

  #view(node: string): View {
    const membership = this.#membershipOf(node);
    const inputs = this.#world.inputsOf(node);
    const kept = this.#views.get(node);
    if (kept?.membership === membership && kept.inputs === inputs) return kept.view;
    const view = viewOf(membership);
    this.#views.set(node, { membership, inputs, view });
    return view;
  }
}

function viewOf(membership: Membership): View {
  const view = new Map<string, string>();
  for (const { name, state, incarnation, address, tags } of membership.members()) {
    if (state === "dead" || state === "left") continue;
    const pairs = [...tags].map(([key, value]) => ` ${key}=${value}`).toSorted();
    view.set(name, `${state} at ${address}, incarnation ${incarnation}${pairs.join("")}`);
  }
  return view;
}

function seesAlive(view: View, names: readonly string[]): boolean {
  return names.every((name) => view.get(name)?.startsWith("alive") === true);
}

function isAlike(a: View, b: View, about: readonly string[] | undefined): boolean {
  if (about !== undefined) return about.every((name) => a.get(name) === b.get(name));
  if (a.size !== b.size) return false;
  for (const [name, seen] of a) {
    if (b.get(name) !== seen) return false;
  }
  return true;
}
