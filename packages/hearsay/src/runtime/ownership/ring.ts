/**
 * A ring: which living member owns which key. Made by `node.ring`.
 *
 *     the members that the node sees, or with a policy the agreed view ──▶ ViewSource ──▶ owner, owners, isMine
 *                                                                             └── differs from the last one ──▶ watchers
 *
 * @see docs/ownership.md
 * @module
 */
import {
  checkInteger,
  HearsayError,
  NEVER,
  optionError,
  untilAborted,
} from "../../kernel/index.ts";
import type { AbortOptions, Instant } from "../../kernel/index.ts";
import { ownerIn } from "../../ownership/index.ts";
import type { CurrentOwners, NoOwnerReason, Refused } from "../../ownership/index.ts";
import { Emitter } from "../events/emitter.ts";
import type { EventBuffer, MissedEvents, Unsubscribe } from "../events/emitter.ts";
import type { Group } from "../agreement/group.ts";
import { noop } from "../noop.ts";
import { Latch } from "./latch.ts";
import type { ViewSource } from "./view-source.ts";
import type { ResolvedRingOptions } from "./ring-options.ts";

/** The owner of a key before and after a change. */
export interface KeyMove {
  /** `undefined` if this node named no owner. */
  readonly from: string | undefined;
  /** `undefined` if this node names no owner now. */
  readonly to: string | undefined;
}

/** Keys of a ring have moved. */
export interface RingChange {
  readonly type: "moved";
  readonly ring: string;
  /** Members that can own keys since this change. */
  readonly joined: readonly string[];
  /** Members that no longer can. */
  readonly left: readonly string[];
  /** Whether this node names owners now. If not, it must not act for any key, and `owner` says why. */
  readonly hasOwners: boolean;
  /** The owner of a key before and now; `undefined` if it has not changed. */
  readonly moveOf: (key: string) => KeyMove | undefined;
}

/** Options of `ring.once`. */
export interface OnceOptions extends AbortOptions {
  /** Ms for which the members remember the key, and for which a call waits at most. Range 1,000..86,400,000. @default 300000 */
  readonly ttlMs?: number;
}

/** What a ring needs of its node. */
export interface RingPorts {
  readonly self: string;
  readonly source: ViewSource;
  /** `undefined` for the ring that requests follow when none is open. */
  readonly group: Group | undefined;
  isRunning(): boolean;
  /** Whether the node was paused and has not read what has happened. */
  isAway(): boolean;
  once(key: string, options: OnceOptions): Promise<boolean>;
  at(when: Instant, callback: () => void): () => void;
  close(): void;
  onError(error: unknown): void;
  readonly buffer: EventBuffer;
}

const PAUSED: Refused<NoOwnerReason> = {
  why: "paused",
  words: "this node was paused, and has not read yet what has happened since",
};

/** Owners that one call returns. Above any cluster. */
const MAX_OWNERS = 65_536;

export class Ring {
  /** The name that the ring was opened with. */
  readonly name: string;
  /** @internal */
  readonly options: ResolvedRingOptions;
  readonly #ports: RingPorts;
  readonly #emitter: Emitter<RingChange>;
  readonly #latch = new Latch();
  /** The owners of which watchers were notified last. */
  #notified: CurrentOwners | undefined;
  #isClosed = false;
  #cancel: () => void = noop;

  constructor(name: string, options: ResolvedRingOptions, ports: RingPorts) {
    this.name = name;
    this.options = options;
    this.#ports = ports;
    this.#emitter = new Emitter(ports.onError);
  }

  /**
   * Resolves when this node names owners for the first time: it has joined its cluster or is the first node of it, and its policy lets
   * it act.
   * @throws HearsayError `ERR_STATE` if the node stops before; the signal's reason if it is aborted
   */
  ready(options: AbortOptions = {}): Promise<void> {
    return untilAborted(this.#latch.opened(), options);
  }

  /**
   * The name of the member that owns a key. Nodes that see the same members name the same owner.
   * @throws HearsayError `ERR_NO_OWNER` if this node names no owner now, with the reason; `ERR_OPTION`, `ERR_STATE`
   */
  owner(key: string): string {
    const owner = this.#ownerOf(key);
    if (typeof owner === "string") return owner;
    const message = `ring ${this.name} has no owner here for ${JSON.stringify(key)}: ${owner.words}`;
    throw new HearsayError("ERR_NO_OWNER", message, { received: owner.why });
  }

  /**
   * The owner of a key and those next in line, at most `count`: if the owner dies, the second one owns the key.
   * @throws HearsayError as `owner` does
   */
  owners(key: string, count: number): string[] {
    checkInteger("count", count, 1, MAX_OWNERS);
    this.owner(key);
    return this.#current().view.owners.owners(key, count);
  }

  /** Whether this node owns a key, and may act for it. False while it names no owner, and while it does not run. */
  isMine(key: string): boolean {
    if (this.#isClosed || !this.#ports.isRunning()) {
      checkKey(key);
      return false;
    }
    return this.#ownerOf(key) === this.#ports.self;
  }

  /**
   * Resolves with true for one of all calls with this key, on any member, and with false for the others. For work that has a name
   * of its own each time, such as `"report:2026-12-24"`. While this node may not act, it waits.
   * @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL`; the signal's reason if it is aborted
   */
  once(key: string, options: OnceOptions = {}): Promise<boolean> {
    return this.#ports.once(key, options);
  }

  /** Names of the members that can own keys, in order. */
  get members(): string[] {
    if (this.#isClosed || !this.#ports.isRunning()) return [];
    return this.#current().view.owners.candidates.map(({ name }) => name);
  }

  /** Calls `handler` whenever keys move, until you call the returned function. */
  watch(handler: (change: RingChange) => void): Unsubscribe {
    return this.#emitter.on("moved", handler);
  }

  /**
   * All changes from now on, for `for await`. A reader that lags by more than `buffer` holds misses the oldest changes, and gets an
   * item `missed` with their number.
   */
  changes(buffer: Partial<EventBuffer> = {}): AsyncIterableIterator<RingChange | MissedEvents> {
    return this.#emitter.events({ ...this.#ports.buffer, ...buffer });
  }

  [Symbol.asyncIterator](): AsyncIterableIterator<RingChange | MissedEvents> {
    return this.changes();
  }

  /** Ends watchers and iterators, and frees the ring on this node. `node.ring` opens it again. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.end(new HearsayError("ERR_STATE", `ring ${this.name} was closed`));
    this.#ports.close();
  }

  /** @internal @deprecated Always 0: with a policy, a key moves when its lease has ended. */
  get settleMs(): number {
    return 0;
  }

  /** @internal @deprecated Use `owners`. */
  rankOf(key: string, most: number): number {
    const rank = this.#current().view.owners.owners(key, most).indexOf(this.#ports.self);
    return rank === -1 ? most : rank;
  }

  /** @internal What its members agree on. */
  get group(): Group {
    return this.#ports.group as Group;
  }

  /** @internal For how many ms this node may act at least. The agent passes it on to its clients. */
  get leaseMs(): number {
    return this.group.leaseMs;
  }

  /** @internal Why this node names no owner for any key. */
  get refusal(): Refused<NoOwnerReason> | undefined {
    return this.#current().view.refusal;
  }

  /** @internal Members may have changed: informs the watchers. */
  refresh(): void {
    this.#cancel();
    const before = this.#notified;
    const now = this.#current();
    const settlesAt = this.#ports.source.deadline;
    if (settlesAt !== NEVER) this.#cancel = this.#ports.at(settlesAt, () => this.refresh());
    if (now === before) return;
    this.#notified = now;
    if (now.view.refusal === undefined) this.#latch.open();
    const change = before && this.#changeOf(before, now);
    if (change !== undefined) this.#emitter.emit(change);
  }

  /** @internal */
  end(error: Error): void {
    this.#cancel();
    this.#latch.close(error);
    this.#emitter.close();
  }

  #ownerOf(key: string): string | Refused<NoOwnerReason> {
    checkKey(key);
    const owned = this.#current();
    return this.#ports.isAway() ? PAUSED : ownerIn(owned, this.#ports.self, key);
  }

  #current(): CurrentOwners {
    if (!this.#isClosed) return this.#ports.source.current();
    throw new HearsayError("ERR_STATE", `ring ${this.name} is closed: open it again`);
  }

  /** `undefined` if no key has moved. */
  #changeOf(before: CurrentOwners, now: CurrentOwners): RingChange | undefined {
    const weights = new Map(
      before.view.owners.candidates.map(({ name, weight }) => [name, weight]),
    );
    const joined: string[] = [];
    const wasHeldBack = before.earlier.length > 0 && now.earlier.length < before.earlier.length;
    let isSame = before.view.refusal?.why === now.view.refusal?.why && !wasHeldBack;
    for (const { name, weight } of now.view.owners.candidates) {
      const known = weights.get(name);
      if (known === undefined) joined.push(name);
      if (known !== weight) isSame = false;
      weights.delete(name);
    }
    const left = [...weights.keys()];
    if (isSame && left.length === 0) return undefined;
    const nameIn = (owned: CurrentOwners, key: string): string | undefined => {
      const owner = ownerIn(owned, this.#ports.self, key);
      return typeof owner === "string" ? owner : undefined;
    };
    const moveOf = (key: string): KeyMove | undefined => {
      const [from, to] = [nameIn(before, key), nameIn(now, key)];
      return from === to ? undefined : { from, to };
    };
    const hasOwners = now.view.refusal === undefined;
    return { type: "moved", ring: this.name, joined, left, hasOwners, moveOf };
  }
}

function checkKey(key: unknown): void {
  if (typeof key !== "string") throw optionError("key", "text", key);
}
