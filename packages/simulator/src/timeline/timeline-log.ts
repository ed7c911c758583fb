/**
 * Keeps the entries of a cluster's timeline. Each group of entries has its own limit, so that a
 * flood of messages never pushes out the faults that explain them.
 * @module
 */
import { describeThrown, Fifo } from "../../../hearsay/src/core/kernel/index.ts";
import type { Address, Instant, NodeEvent } from "../../../hearsay/src/core/kernel/index.ts";
import type { HearsayNode } from "../../../hearsay/src/node/node.ts";
import { sentence } from "../cluster/transcript.ts";
import type { Logged } from "./entry.ts";
import type { FaultType } from "../world/fault-types.ts";
import { FieldCopier, truncated } from "./field-copier.ts";

/** The events that a timeline has even without a trace. */
export const MEMBERSHIP_EVENTS = [
  "join",
  "suspect",
  "alive",
  "update",
  "leave",
  "fail",
  "conflict",
] as const;
export const MEMBERSHIP = "membership";

/** The number of faults, of membership events, and without a trace of notes, that a log keeps. */
const MAX_ENTRIES = 10_000;
/** The approximate memory of a traced entry without its fields, including its bookkeeping. */
const ENTRY_BYTES = 400;
const NO_FIELDS = {};

export interface LogSurroundings {
  readonly clock: { readonly now: number };
  names(): readonly string[];
  nameAt(address: Address): string;
}

export type NewEntry = Omit<Logged, "number" | "at">;

/** The latest entries whose total size is within a limit. */
class Group {
  readonly #limit: number;
  readonly #kept = new Fifo<{ readonly entry: Logged; readonly size: number }>();
  #size = 0;
  dropped = 0;
  onDropped: ((entry: Logged) => void) | undefined;

  constructor(limit: number) {
    this.#limit = limit;
  }

  get entries(): Logged[] {
    return Array.from(this.#kept, ({ entry }) => entry);
  }

  add(entry: Logged, size = 1): void {
    this.#kept.push({ entry, size });
    this.#size += size;
    while (this.#size > this.#limit && this.#kept.size > 1) {
      const oldest = this.#kept.shift() as { entry: Logged; size: number };
      this.#size -= oldest.size;
      this.dropped++;
      this.onDropped?.(oldest.entry);
    }
  }
}

export class TimelineLog {
  readonly around: LogSurroundings;
  readonly isTraced: boolean;
  /** The names of the protocols that have run. */
  readonly protocols: Set<string> = new Set([MEMBERSHIP]);
  readonly #faults = new Group(MAX_ENTRIES);
  readonly #membership = new Group(MAX_ENTRIES);
  /** The notes, and with a trace also the messages and the other events. */
  readonly #details: Group;
  #count = 0;
  #blamed: { readonly error: unknown; readonly node: string } | undefined;
  #failure: { readonly error: unknown; readonly node: string | undefined } | undefined;

  /** @param maxBytes the limit of the trace, or `undefined` without a trace */
  constructor(around: LogSurroundings, maxBytes: number | undefined) {
    this.around = around;
    this.isTraced = maxBytes !== undefined;
    this.#details = new Group(maxBytes ?? MAX_ENTRIES);
  }

  get entries(): Logged[] {
    const all = [this.#faults, this.#membership, this.#details].flatMap(({ entries }) => entries);
    return all.toSorted((one, other) => one.number - other.number);
  }

  get dropped(): number {
    return this.#faults.dropped + this.#membership.dropped + this.#details.dropped;
  }

  /** Calls `listener` for each traced entry that the limit removes. */
  whenDropped(listener: (entry: Logged) => void): void {
    this.#details.onDropped = listener;
  }

  fault(type: FaultType, words: string, affects?: readonly string[]): void {
    const node = affects?.length === 1 ? affects[0] : undefined;
    this.#faults.add(this.#now({ kind: "fault", type, node, fields: NO_FIELDS, words, affects }));
  }

  note(node: string | undefined, text: string): void {
    const words = `note: ${truncated(text)}`;
    const entry = this.#now({ kind: "note", type: "note", node, fields: NO_FIELDS, words });
    this.#details.add(entry, this.isTraced ? ENTRY_BYTES + 2 * words.length : 1);
  }

  /** Remembers the node of an error that the test may catch, in case the error fails the run. */
  blame(error: unknown, node: string): void {
    this.#blamed = { error, node };
  }

  /**
   * Logs an error that fails the run. An error passes several callers on its way to the test, and
   * only the first knows where it was thrown.
   * @returns the node whose code has thrown the error
   */
  failure(error: unknown, thrower?: string, reason?: string): string | undefined {
    if (this.#failure && Object.is(this.#failure.error, error)) return this.#failure.node;
    const node = thrower ?? (this.#blamed?.error === error ? this.#blamed?.node : undefined);
    this.#failure = { error, node };
    const words = `FAILED: ${truncated(reason ?? describeThrown(error).message)}`;
    this.#faults.add(
      this.#now({ kind: "failure", type: "failure", node, fields: NO_FIELDS, words }),
    );
    return node;
  }

  /** Adds a message or an event of a trace, whose fields take about `bytes` of memory. */
  trace(entry: NewEntry, bytes: number): Logged {
    const logged = this.#now(entry);
    this.#details.add(logged, ENTRY_BYTES + bytes);
    return logged;
  }

  /** Logs the membership events of a node. */
  follow(node: HearsayNode, machine: string): void {
    for (const type of MEMBERSHIP_EVENTS) {
      node.on(type, (event) => {
        const { name } = node;
        if (type === "join" && event.member.name === name) return;
        this.#membership.add(new MembershipEntry(this.#count++, this.around, machine, name, event));
      });
    }
  }

  #now(entry: NewEntry): Logged {
    return { number: this.#count++, at: this.around.clock.now, ...entry };
  }
}

/** Most membership events of a large cluster are never read, so they are copied only on demand. */
class MembershipEntry implements Logged {
  readonly number: number;
  readonly at: number;
  readonly kind = "event";
  readonly type: string;
  readonly node: string;
  readonly protocol = MEMBERSHIP;
  readonly #around: LogSurroundings;
  readonly #self: string;
  readonly #event: NodeEvent;

  constructor(
    number: number,
    around: LogSurroundings,
    node: string,
    self: string,
    event: NodeEvent,
  ) {
    this.number = number;
    this.at = around.clock.now;
    this.type = event.type;
    this.node = node;
    this.#around = around;
    this.#self = self;
    this.#event = event;
  }

  get fields(): Record<string, unknown> {
    const { type: _type, ...fields } = new FieldCopier().fields(this.#event);
    return fields;
  }

  get words(): string {
    const event = { at: this.at as Instant, node: this.#self, event: this.#event };
    return sentence(event, (address) => this.#around.nameAt(address)) ?? this.type;
  }
}
