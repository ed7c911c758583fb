/**
 * The listed addresses that belong to no member, and the outcome of the attempts to join them.
 * @module
 */
import type { Address, Rng } from "../../../core/kernel/index.ts";

/** Another live member. */
export interface KnownMember {
  readonly address: Address;
  /** Whether the member has not found its cluster yet. */
  readonly isForming: boolean;
  /** Whether the member was forming when it last sent its member list to this node. */
  readonly wasForming?: boolean;
}

/**
 * `silent` means that the address did not respond, so unlike with `failed`, a process may be
 * running there. `foreign` means that the address belongs to a node of another cluster.
 */
export type JoinFailureKind = "silent" | "failed" | "foreign";

/**
 * `own` marks a second address of this node, and `alias` marks a second address of a member, for
 * example when DNS lists both IPv4 and IPv6 addresses.
 */
type Outcome = JoinFailureKind | "untried" | "own" | "alias";

function isFailure(outcome: Outcome): boolean {
  return outcome === "failed" || outcome === "silent" || outcome === "foreign";
}

export class Candidates {
  #outcomes = new Map<Address, Outcome>();
  /** The addresses that have not been tried since the latest list arrived. */
  #due: Address[] = [];
  readonly #inFlight = new Set<Address>();
  /** The addresses that the members had when the latest list arrived. */
  #members: readonly Address[] = [];

  /** Whether nothing is listed that could be another node. */
  get areNone(): boolean {
    return [...this.#outcomes.values()].every((outcome) => outcome === "own");
  }

  /** Whether every address has answered or failed at least once. */
  get areTried(): boolean {
    return ![...this.#outcomes.values()].includes("untried");
  }

  /** Whether the first attempt to join some address has not started yet. */
  get hasWaiting(): boolean {
    return this.#due.some((address) => this.#outcomes.get(address) === "untried");
  }

  /** The addresses whose first join is in flight. */
  get joining(): Address[] {
    return [...this.#inFlight].filter((address) => this.#outcomes.get(address) === "untried");
  }

  /** Whether a join is in flight to an address that has refused before. */
  get isRetrying(): boolean {
    return [...this.#inFlight].some((address) => this.#outcomes.get(address) === "failed");
  }

  get hasSilent(): boolean {
    return [...this.#outcomes.values()].includes("silent");
  }

  get failed(): Address[] {
    return [...this.#outcomes].filter(([, outcome]) => isFailure(outcome)).map(([one]) => one);
  }

  /** Returns the outcome for an address, or `undefined` if the address belongs to a member. */
  outcomeOf(address: Address): Outcome | undefined {
    return this.#outcomes.get(address);
  }

  /** Updates the candidates from a new list. */
  renew(listed: readonly Address[], members: readonly KnownMember[]): void {
    const current = new Set(members.map(({ address }) => address));
    // An alias may belong to a member that is gone, so aliases are tried again in that case.
    const hasLostMember = current.size === 0 || this.#members.some((one) => !current.has(one));
    this.#members = [...current];
    const outcomeOf = (address: Address): Outcome => {
      const known = this.#outcomes.get(address) ?? "untried";
      return known === "alias" && hasLostMember ? "untried" : known;
    };
    this.#outcomes = new Map(listed.map((address) => [address, outcomeOf(address)]));
    this.#due = [...this.#outcomes]
      .filter(([, outcome]) => outcome === "untried" || isFailure(outcome))
      .map(([address]) => address);
  }

  removeMembers(members: readonly KnownMember[]): void {
    for (const { address } of members) this.#outcomes.delete(address);
    this.#due = this.#due.filter((one) => this.#outcomes.has(one) && !this.#inFlight.has(one));
  }

  /** Picks the addresses to join now, so that at most `max` joins are in flight. */
  draw(max: number, rng: Rng): Address[] {
    const drawn: Address[] = [];
    while (this.#inFlight.size < max && this.#due.length > 0) {
      const [address] = this.#due.splice(rng.below(this.#due.length), 1) as [Address];
      this.#inFlight.add(address);
      drawn.push(address);
    }
    return drawn;
  }

  /** Records the start of a join. Returns false if a join of this address is already in flight. */
  begin(address: Address): boolean {
    return !this.#inFlight.has(address) && this.#inFlight.add(address).size > 0;
  }

  end(address: Address, outcome: Exclude<Outcome, "untried">): void {
    this.#inFlight.delete(address);
    if (this.#outcomes.has(address)) this.#outcomes.set(address, outcome);
  }

  /** Stops trying the remaining addresses of the latest list. */
  stopTrying(): void {
    this.#due = [];
  }
}
