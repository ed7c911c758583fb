/**
 * Tracks the local writes that wait for replication, and the nodes that have acknowledged each
 * write.
 *
 *     ticket 7 needs 2 copies ──▶ bob confirms ──▶ cee confirms ──▶ done
 *
 * Writes that are sent together form a group, which has its own number and is acknowledged as a
 * whole.
 * @module
 */
import { HearsayError, LazyMap } from "../../../core/kernel/index.ts";
import type { AwaitedCopies as Awaited } from "./map-events.ts";

interface Waiting extends Awaited {
  readonly key: string | undefined;
  readonly confirmers: string[];
}

/**
 * The maximum number of writes that wait for copies at the same time. More are refused with
 * `ERR_QUEUE_FULL`. The limit equals the limit on a node's commands.
 */
const MAX_AWAITED = 65_536;
/** Group numbers start here, above every ticket. */
const FIRST_GROUP = 0x80_0000_0000;
/**
 * Stale groups are dropped only when the number of groups exceeds twice the number of waiting
 * writes by this margin. The margin makes the scan for stale groups rare.
 */
const EXTRA_GROUPS = 1024;

export class AwaitedWrites {
  private readonly waiting = new LazyMap<number, Waiting>();
  /** The tickets that were sent together, keyed by their group number. */
  private readonly groups = new Map<number, readonly number[]>();

  get tickets(): number[] {
    return [...this.waiting.keys()];
  }

  /** @throws HearsayError `ERR_QUEUE_FULL` */
  checkCapacity(): void {
    if (this.waiting.size < MAX_AWAITED) return;
    throw new HearsayError(
      "ERR_QUEUE_FULL",
      `${MAX_AWAITED} writes are already waiting for copies: await some of them`,
    );
  }

  add({ ticket, copies, isForAll = false }: Awaited, key?: string): void {
    this.waiting.set(ticket, { ticket, copies, isForAll, key, confirmers: [] });
  }

  /** Whether this write, or any write of this group, is waiting. */
  has(number: number): boolean {
    const group = this.groups.get(number);
    return group?.some((ticket) => this.waiting.has(ticket)) ?? this.waiting.has(number);
  }

  /** The keys of the waiting writes that a ticket or a group number refers to. */
  keysOf(number: number): ReadonlySet<string> {
    return new Set(this.ticketsOf(number).flatMap((ticket) => this.waiting.get(ticket)?.key ?? []));
  }

  ticketsOf(number: number): readonly number[] {
    return this.groups.get(number) ?? [number];
  }

  delete(ticket: number): void {
    this.waiting.delete(ticket);
    if (this.waiting.size === 0 && this.groups.size > 0) this.groups.clear();
  }

  /**
   * Groups writes that are sent together. Returns the confirmations that the group needs, or
   * `undefined` if none of the writes is still waiting.
   */
  group(tickets: readonly number[]): Awaited | undefined {
    const waiting = [...new Set(tickets)].flatMap((ticket) => this.waiting.get(ticket) ?? []);
    const [first] = waiting;
    if (first === undefined) return undefined;
    const number = FIRST_GROUP + first.ticket;
    const sent = waiting.map(({ ticket }) => ticket);
    this.groups.set(number, sent);
    if (this.groups.size > 2 * this.waiting.size + EXTRA_GROUPS) this.#dropOldGroups();
    const copies = waiting.reduce((max, one) => Math.max(max, one.copies), 0);
    return { ticket: number, copies, isForAll: waiting.some((one) => one.isForAll) };
  }

  /**
   * Records that a replica has confirmed a write or a group. Returns the tickets that have reached
   * enough copies.
   */
  confirmed(number: number, node: string): number[] {
    const done: number[] = [];
    for (const ticket of this.ticketsOf(number)) {
      const waiting = this.waiting.get(ticket);
      if (waiting === undefined) continue;
      const { copies, isForAll, confirmers } = waiting;
      if (!confirmers.includes(node)) confirmers.push(node);
      if (isForAll === true || confirmers.length < copies) continue;
      this.delete(ticket);
      done.push(ticket);
    }
    if (this.groups.size > 0 && !this.has(number)) this.groups.delete(number);
    return done;
  }

  /**
   * Records that `further` additional replicas have a write or a group. Returns the tickets that
   * have reached enough copies.
   */
  settle(number: number, further: number): number[] {
    const done = this.ticketsOf(number).filter((ticket) => {
      const waiting = this.waiting.get(ticket);
      return waiting?.isForAll === false && waiting.confirmers.length + further >= waiting.copies;
    });
    for (const ticket of done) this.delete(ticket);
    return done;
  }

  /**
   * Records that all replicas have a write or a group. Returns the tickets that were waiting for
   * all replicas.
   */
  everywhere(number: number): number[] {
    const done = this.ticketsOf(number).filter((ticket) => this.waiting.get(ticket)?.isForAll);
    for (const ticket of done) this.delete(ticket);
    if (!this.has(number)) this.groups.delete(number);
    return done;
  }

  #dropOldGroups(): void {
    for (const [number, tickets] of this.groups) {
      if (!tickets.some((ticket) => this.waiting.has(ticket))) this.groups.delete(number);
    }
  }
}
