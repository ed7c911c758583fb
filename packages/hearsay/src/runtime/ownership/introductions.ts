/**
 * Makes a node that has just joined known to all members of a small cluster, because until then two members own its keys.
 *
 *     joined ──▶ exchanges its list of members with each ──▶ and for a while with each that it hears of
 *
 * Gossip sends each piece of news a few times, to members chosen at random. In a small cluster, it passes over one of them in one of some
 * hundred joins. That member hears of the node by the next exchange of states, up to 30 s later. In larger clusters news is sent more often.
 * @module
 */
import { later } from "../../kernel/index.ts";
import type { Instant } from "../../kernel/index.ts";
import type { MemberView } from "../../membership/index.ts";

export interface IntroductionPorts {
  now(): Instant;
  /** Other members that are alive or suspect; none if the node does not run. */
  others(): readonly MemberView[];
  /** Exchanges the lists of members with these. */
  meet(members: readonly MemberView[]): void;
}

/** A node that joins more members than this leaves it to gossip. */
const MAX_MET = 9;
/** How long a node is new. */
const NEW_MS = 5000;

export class Introductions {
  readonly #ports: IntroductionPorts;
  readonly #met = new Set<string>();
  #isNewUntil = -Infinity as Instant;
  #isWaiting = false;

  constructor(ports: IntroductionPorts) {
    this.#ports = ports;
  }

  /** The node has joined others. */
  joined(): void {
    this.#met.clear();
    this.#isNewUntil = later(this.#ports.now(), NEW_MS);
    this.heard();
  }

  /** The node has heard of another member. */
  heard(): void {
    if (this.#isWaiting || this.#ports.now() > this.#isNewUntil) return;
    this.#isWaiting = true;
    // One state names many members: they come in one turn.
    void Promise.resolve().then(() => {
      this.#isWaiting = false;
      this.#meet();
    });
  }

  #meet(): void {
    const others = this.#ports.others();
    if (others.length > MAX_MET) return;
    const strangers = others.filter(({ name }) => !this.#met.has(name));
    for (const { name } of strangers) this.#met.add(name);
    if (strangers.length > 0) this.#ports.meet(strangers);
  }
}
