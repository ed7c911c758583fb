/**
 * Tracks the nodes, and the faults applied to them, while a plan is being built.
 * @module
 */
import type { Rng } from "../../../hearsay/src/core/kernel/index.ts";

/**
 * An `outsider` is a node that lacks the key or has a different label. It runs, but never becomes a
 * member.
 */
type Condition = "live" | "paused" | "dead" | "left" | "outsider";

/** The initial encryption key of all nodes. `LABEL` is their label. */
export const FIRST_KEY = "k1";
export const LABEL = "dc1";
/**
 * The delay between the two halves of the cluster in each step of a key rotation. It lasts a few
 * gossip rounds.
 */
const HALF_STEP = "run 300ms";

/** The first nodes, up to this number, are the seed nodes of the cluster. Two of them can fail. */
const SEEDS = 3;

export class PlannedNodes {
  /** The initial nodes, in the notation of scenario files. */
  readonly range: string;
  /** The seed nodes, which never leave. */
  readonly seeds: readonly string[];
  readonly #conditions = new Map<string, Condition>();
  /** The nodes whose address the scenario has set. */
  readonly #moved = new Set<string>();
  /** The dead nodes whose address another node has taken. */
  readonly #evicted = new Set<string>();
  readonly #rng: Rng;
  /** Whether the nodes use encryption keys and labels. */
  readonly isSealed: boolean;
  /** The nodes that have a wrong key or label because of an operator's mistake. */
  readonly #mistaken = new Set<string>();
  /** The keyring of all correctly configured nodes. The first key is used for encryption. */
  #ring: readonly string[] = [FIRST_KEY];
  #keys = 1;
  #added = 0;
  #outsiders = 0;
  #addresses = 0;

  constructor(nodes: number, rng: Rng, isSealed = false) {
    this.range = `n1..n${nodes}`;
    this.#rng = rng;
    this.isSealed = isSealed;
    for (let i = 1; i <= nodes; i++) this.#conditions.set(`n${i}`, "live");
    this.seeds = [...this.#conditions.keys()].slice(0, SEEDS);
  }

  get live(): readonly string[] {
    return this.#in("live");
  }

  get paused(): readonly string[] {
    return this.#in("paused");
  }

  get dead(): readonly string[] {
    return this.#in("dead");
  }

  get left(): readonly string[] {
    return this.#in("left");
  }

  /** The nodes that are running and have not left. */
  get running(): readonly string[] {
    return [...this.live, ...this.paused];
  }

  /** All nodes that ever existed. */
  get all(): readonly string[] {
    return [...this.#conditions.keys()];
  }

  set(name: string, condition: Condition): void {
    this.#conditions.set(name, condition);
  }

  /** Returns a name that no node has used. */
  newcomer(): string {
    return `x${++this.#added}`;
  }

  get outsiders(): readonly string[] {
    return this.#in("outsider");
  }

  /** Returns a new name for a node that will not become a member. */
  outsider(): string {
    return `s${++this.#outsiders}`;
  }

  /**
   * Returns the next step of a key rotation, forwards or backwards. Each step applies first to half
   * of the nodes, and then to the other half.
   */
  rotate(): string[] {
    const names = this.all.filter((name) => !this.#mistaken.has(name) && !this.#isOutsider(name));
    if (names.length === 0) return [];
    const [current = "", next] = this.#ring;
    let step: string;
    if (next === undefined) {
      const fresh = `k${++this.#keys}`;
      step = `install ${fresh}`;
      this.#ring = [current, fresh];
    } else if (next > current) {
      step = `use ${next}`;
      this.#ring = [next, current];
    } else {
      step = `remove ${next}`;
      this.#ring = [current];
    }
    const first = this.some(names, names.length);
    const second = names.filter((name) => !first.includes(name));
    const firstStep = `keys ${first.join(" ")} ${step}`;
    return second.length === 0
      ? [firstStep]
      : [firstStep, HALF_STEP, `keys ${second.join(" ")} ${step}`];
  }

  /** Records that the key or label of a node is wrong. */
  mistake(name: string): void {
    this.#mistaken.add(name);
  }

  /** Returns the command that gives new nodes the current keyring, if they need it. */
  keysOf(names: readonly string[]): string[] {
    const isFirst = this.#ring.length === 1 && this.#ring[0] === FIRST_KEY;
    if (!this.isSealed || isFirst) return [];
    return [`keys ${names.join(" ")} only ${this.#ring.join(" ")}`];
  }

  /** Returns the commands that stop the outsiders and correct wrong keys and labels. */
  putRight(): string[] {
    const { outsiders } = this;
    for (const name of outsiders) this.#conditions.delete(name);
    const mistaken = [...this.#mistaken].join(" ");
    return [
      ...(outsiders.length === 0 ? [] : [`kill ${outsiders.join(" ")}`]),
      ...(mistaken === "" ? [] : [`keys ${mistaken} only ${this.#ring.join(" ")}`]),
      ...(mistaken === "" ? [] : [`label ${mistaken} ${LABEL}`]),
    ];
  }

  #isOutsider(name: string): boolean {
    return this.#conditions.get(name) === "outsider";
  }

  /** Moves a node to an address that the scenario sets, which frees the node's original address. */
  move(name: string): string {
    this.#moved.add(name);
    this.#evicted.delete(name);
    return this.#address();
  }

  /** Records that another node has taken this node's address. */
  evict(name: string): void {
    this.#moved.add(name);
    this.#evicted.add(name);
  }

  isEvicted(name: string): boolean {
    return this.#evicted.has(name);
  }

  /** The original address of a node, unless the scenario has set a different address. */
  home(name: string): string | undefined {
    if (this.#moved.has(name)) return undefined;
    const n = this.all.indexOf(name) + 1;
    return `10.0.${n >> 8}.${n & 255}:7946`;
  }

  one(names: readonly string[]): string {
    return names[this.#rng.below(names.length)] as string;
  }

  /** Picks between one and `max` of these nodes, and keeps their order. */
  some(names: readonly string[], max: number): string[] {
    let left = names.length;
    let open = 1 + this.#rng.below(Math.min(max, names.length));
    return names.filter(() => {
      const isChosen = this.#rng.below(left--) < open;
      if (isChosen) open--;
      return isChosen;
    });
  }

  /** Returns a random directed link, such as `n1 -> n3`. */
  way(): string {
    const { all } = this;
    const from = this.one(all);
    return `${from} -> ${this.one(all.filter((name) => name !== from))}`;
  }

  /** Returns the command with which a newly started node joins through a live node. */
  joinOf(name: string): string[] {
    const others = this.live.filter((other) => other !== name);
    return others.length === 0 ? [] : [`join ${name} ${this.one(others)}`];
  }

  /** Returns an address that no node has used. */
  #address(): string {
    this.#addresses++;
    return `10.99.${this.#addresses >> 8}.${this.#addresses & 255}:7946`;
  }

  #in(condition: Condition): string[] {
    return [...this.#conditions].filter(([, one]) => one === condition).map(([name]) => name);
  }
}
