/**
 * Makes a node that has just joined known to all members of a small cluster, because until then two members own its keys.
 *
 *     joined ──▶ exchanges its list of members with each ──▶ and for a while with each that it learns of
 *
 * Gossip sends each piece of news a few times, to members chosen at random. In a small cluster, it
 * misses a member once in a few hundred joins. That member learns of the node at the next
 * push/pull, up to 30 s later. In larger clusters news is sent more often.
 * @module
 */
import { later } from "../../kernel/index.ts";
import type { Instant } from "../../kernel/index.ts";
import type { MemberView } from "../../membership/index.ts";

export interface JoinExchangePorts {
  now(): Instant;
  /** Other members that are alive or suspect; none if the node does not run. */
  others(): readonly MemberView[];
  /** Exchanges the lists of members with these. */
  exchangeState(members: readonly MemberView[]): void;
}

/**
 * A node that joins more members than this relies on gossip alone. From ten members on,
 * memberlist's formula doubles the retransmissions.
 */
const MAX_JOIN_EXCHANGES = 9;
/**
 * How long after its join a node also contacts members that it learns of. Many rounds of gossip.
 */
const NEW_MS = 5000;

export class JoinExchanges {
  readonly #ports: JoinExchangePorts;
  readonly #contacted = new Set<string>();
  #isNewUntil = -Infinity as Instant;
  #isWaiting = false;

  constructor(ports: JoinExchangePorts) {
    this.#ports = ports;
  }

  /** The node has joined others. */
  joined(): void {
    this.#contacted.clear();
    this.#isNewUntil = later(this.#ports.now(), NEW_MS);
    this.memberAdded();
  }

  /** The node has learned of another member. */
  memberAdded(): void {
    if (this.#isWaiting || this.#ports.now() > this.#isNewUntil) return;
    this.#isWaiting = true;
    // One push/pull adds many members in the same turn of the event loop.
    void Promise.resolve().then(() => {
      this.#isWaiting = false;
      this.#exchange();
    });
  }

  #exchange(): void {
    const others = this.#ports.others();
    if (others.length > MAX_JOIN_EXCHANGES) return;
    const uncontacted = others.filter(({ name }) => !this.#contacted.has(name));
    for (const { name } of uncontacted) this.#contacted.add(name);
    if (uncontacted.length > 0) this.#ports.exchangeState(uncontacted);
  }
}
