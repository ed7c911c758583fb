/**
 * Where a ring gets its view of the owners. Under the policy `all`, it comes from the current list
 * of members.
 * @module
 */
import type { Instant } from "../../kernel/index.ts";
import type { MemberView } from "../../membership/index.ts";
import { makeView, NO_VIEW, sameView, Succession } from "../../ownership/index.ts";
import type { OwnerRules, OwnerView, CurrentOwners } from "../../ownership/index.ts";
import type { Readiness } from "./readiness.ts";

export interface ViewSource {
  /**
   * The owners now. The same object as long as no key moves.
   * @throws HearsayError `ERR_STATE` while the node does not run
   */
  current(): CurrentOwners;
  /** When keys move next without any news. */
  readonly deadline: Instant;
  /** Invalidates the cached view. */
  expire(): void;
}

/** What all rings need of their node. */
export interface ViewSourcePorts {
  readonly self: string;
  readonly readiness: Pick<Readiness, "by">;
  /** The members that the node sees, without itself once it leaves. */
  visibleMembers(): readonly MemberView[];
  /** When the node joined or rejoined the cluster. */
  cameAt(): Instant;
  now(): Instant;
}

export class GossipViewSource implements ViewSource {
  readonly #rules: OwnerRules;
  readonly #ports: ViewSourcePorts;
  readonly #succession: Succession;
  #view: OwnerView = NO_VIEW;
  #isStale = true;

  /** @param settleMs how long a new owner waits for the earlier one to learn of it */
  constructor(rules: OwnerRules, settleMs: number, ports: ViewSourcePorts) {
    this.#rules = rules;
    this.#ports = ports;
    this.#succession = new Succession(settleMs);
  }

  get deadline(): Instant {
    return this.#succession.deadline;
  }

  current(): CurrentOwners {
    const { readiness, visibleMembers, now, cameAt } = this.#ports;
    if (this.#isStale) {
      const view = readiness.by === undefined ? NO_VIEW : makeView(visibleMembers(), this.#rules);
      // Most news of members moves no key: the view stays the same object, and watchers are not
      // called.
      if (!sameView(view, this.#view)) this.#view = view;
      this.#isStale = false;
    }
    return this.#succession.take(this.#view, now(), cameAt());
  }

  expire(): void {
    this.#isStale = true;
  }
}
