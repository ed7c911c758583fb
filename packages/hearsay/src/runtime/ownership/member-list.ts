/**
 * The members on which a ring has agreed: a list in a shared map, which the policies for a cut network go by.
 *
 *     members change ──▶ proposal ──all probes of two rounds──▶ the first member writes the list; if it does not, the others do
 *                           └── a member is lost or back, or this side must not act ──▶ dropped
 *
 * Joins and leaves drop no proposal, or a long deployment would never get a list.
 *
 * Only a side that may act changes the list. So a side that is cut off keeps the old one, by which it may not act, and sends it to
 * members that join it.
 * @see docs/ownership.md
 * @module
 */
import { mayAgree, nextAgreed } from "../../ownership/index.ts";
import type { RingPolicy, Sides } from "../../ownership/index.ts";
import type { ReplicatedMap } from "../maps/index.ts";

export type AgreedMembers = ReplicatedMap<readonly string[]>;

/** The shared map with a list for each ring. */
export const AGREED_MAP = "hearsay.rings";

export interface MemberListPorts {
  readonly ring: string;
  readonly self: string;
  readonly policy: RingPolicy;
  readonly lists: AgreedMembers;
  readonly probeIntervalMs: number;
  sides(): Sides;
  /** Whether this node is the first of its cluster: no other node can have a list. */
  isFirst(): boolean;
  /** Whether this node has joined others, or is the first. */
  hasCluster(): boolean;
  /** The list has changed. */
  changed(): void;
  after(ms: number, callback: () => void): () => void;
  trouble(error: Error): void;
}

/** Beside two rounds of probes, in intervals: the time of a probe and its relays. */
const MORE_INTERVALS = 5;
/** A member that has left stays in the list for so many intervals, or twice as many. Later newcomers would not learn that it has left. */
const LEFT_INTERVALS = 7;

/** The members that were present at one moment, while they wait to become the list. */
interface Proposal {
  readonly present: ReadonlySet<string>;
  cancel: () => void;
}

export class MemberList {
  readonly #ports: MemberListPorts;
  #isReady = false;
  /** The oldest and the latest. */
  #proposals: Proposal[] = [];
  #cancelRemoval: (() => void) | undefined;
  #isOver = false;
  readonly #unwatch: () => void;

  constructor(ports: MemberListPorts) {
    this.#ports = ports;
    this.#unwatch = ports.lists.watch(({ key }) => {
      if (key === ports.ring) ports.changed();
    });
    const ready = (): void => {
      this.#isReady = true;
      this.consider();
    };
    // It rejects when the node stops.
    ports.lists.ready().then(ready, () => {});
  }

  /** The agreed members, the oldest first; `undefined` if none are known. */
  get members(): readonly string[] | undefined {
    return listIn(this.#ports.lists.get(this.#ports.ring));
  }

  /** Members or the list may have changed. */
  consider(): void {
    const sides = this.#sides();
    this.#keep((proposal) => sides !== undefined && listOf(proposal, sides) !== undefined);
    if (sides === undefined) return;
    this.#removeLeft(sides);
    const latest = this.#proposals.at(-1)?.present;
    const isProposed = [...sides.present].every((name) => latest?.has(name));
    if (!isProposed && nextAgreed(sides) !== undefined) this.#propose(sides);
  }

  end(): void {
    this.#isOver = true;
    this.#keep(() => false);
    this.#cancelRemoval?.();
    this.#unwatch();
  }

  #propose({ present, agreed }: Sides): void {
    const { after, probeIntervalMs, isFirst, self } = this.#ports;
    // Within 2n - 1 probes each member was asked: a member that is cut off is a suspect by then.
    const waitMs = (2 * present.size + MORE_INTERVALS) * probeIntervalMs;
    const isAlone = present.size === 1 && agreed === undefined && isFirst();
    const decide = (isOverdue: boolean): void => {
      const sides = this.#sides();
      const list = sides && listOf(proposal, sides);
      if (list === undefined) return this.consider();
      // The first member may not have this ring open.
      if (list[0] !== self && !isOverdue) proposal.cancel = after(waitMs, () => decide(true));
      else {
        this.#keep((other) => other !== proposal);
        this.#write(list);
      }
    };
    const proposal = { present, cancel: after(isAlone ? 0 : waitMs, () => decide(false)) };
    const [oldest] = this.#proposals;
    this.#keep((other) => other === oldest);
    this.#proposals.push(proposal);
  }

  /** Members that have left no longer count, so the list can lose them without two rounds of probes. */
  #removeLeft({ left, agreed = [] }: Sides): void {
    if (this.#cancelRemoval !== undefined || !agreed.some((name) => left.has(name))) return;
    const { after, probeIntervalMs, self } = this.#ports;
    this.#cancelRemoval = after(LEFT_INTERVALS * probeIntervalMs, () => {
      this.#cancelRemoval = undefined;
      const now = this.#sides();
      if (now?.agreed === undefined) return;
      const list = now.agreed.filter((name) => !left.has(name) || !now.left.has(name));
      const isFirst = list.find((name) => now.present.has(name)) === self;
      if (isFirst && list.length < now.agreed.length) this.#write(list);
      else this.consider();
    });
  }

  #keep(isKept: (proposal: Proposal) => boolean): void {
    const kept = this.#proposals.filter(isKept);
    for (const proposal of this.#proposals) if (!kept.includes(proposal)) proposal.cancel();
    this.#proposals = kept;
  }

  #write(list: readonly string[]): void {
    const { lists, ring, trouble } = this.#ports;
    lists.set(ring, list).catch((error: Error) => {
      trouble(error);
      this.consider();
    });
  }

  /** The members as this node sees them, if it may change the list. */
  #sides(): Sides | undefined {
    const { policy, self, hasCluster, sides: see } = this.#ports;
    if (this.#isOver || !this.#isReady || !hasCluster()) return undefined;
    const sides = see();
    return sides.present.has(self) && mayAgree(policy, sides) ? sides : undefined;
  }
}

/** The next list by a proposal; `undefined` if that is the present one, or if a member is lost or back since. */
function listOf({ present: proposed }: Proposal, sides: Sides): readonly string[] | undefined {
  const { present, left, agreed = [] } = sides;
  const stayed = [...proposed].filter((name) => !left.has(name));
  const isLost = stayed.some((name) => !present.has(name));
  const isBack = agreed.some((name) => present.has(name) && !proposed.has(name));
  return isLost || isBack ? undefined : nextAgreed({ ...sides, present: new Set(stayed) });
}

/** What others have written may be anything. */
function listIn(value: unknown): readonly string[] | undefined {
  if (!Array.isArray(value) || value.length === 0) return undefined;
  return value.every((name) => typeof name === "string") ? value : undefined;
}
