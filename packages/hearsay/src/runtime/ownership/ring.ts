/**
 * A ring: which living member owns which key. Made by `node.ring`.
 *
 *     members that the node sees ──▶ OwnerView ──▶ Succession ──▶ owner, owners, isMine
 *                                                     └── differs from the last one ──▶ watchers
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
import { NO_VIEW, Succession } from "../../ownership/index.ts";
import type { Succeeded, NoOwnerReason, OwnerView, Refused } from "../../ownership/index.ts";
import { Emitter } from "../events/emitter.ts";
import type { EventBuffer, MissedEvents, Unsubscribe } from "../events/emitter.ts";
import { Gate } from "./gate.ts";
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

/** What a ring needs of its node. */
export interface RingPorts {
  readonly self: string;
  /** How long a new owner waits for the earlier one to learn of it. */
  readonly settleMs: number;
  /** @throws HearsayError `ERR_STATE` while the node does not run */
  view(): OwnerView;
  isRunning(): boolean;
  /** Whether the node was paused and has not read what has happened. */
  isAway(): boolean;
  /** When the node came to the cluster, or came back to it. */
  cameAt(): Instant;
  now(): Instant;
  at(when: Instant, callback: () => void): () => void;
  close(): void;
  onError(error: unknown): void;
  readonly buffer: EventBuffer;
}

const PAUSED: Refused<NoOwnerReason> = {
  why: "paused",
  words: "this node was paused, and has not read yet what has happened since",
};

/** Owners that one call returns. */
const MOST_OWNERS = 65_536;

export class Ring {
  /** The name that the ring was opened with. */
  readonly name: string;
  /** @internal */
  readonly options: ResolvedRingOptions;
  readonly #ports: RingPorts;
  readonly #succession: Succession;
  readonly #emitter: Emitter<RingChange>;
  readonly #gate = new Gate();
  /** What watchers know. */
  #told: Succeeded | undefined;
  #cancel: () => void = () => {};

  constructor(name: string, options: ResolvedRingOptions, ports: RingPorts) {
    this.name = name;
    this.options = options;
    this.#ports = ports;
    this.#succession = new Succession(ports.self, ports.settleMs);
    this.#emitter = new Emitter(ports.onError);
  }

  /**
   * Resolves when this node names owners for the first time: it has joined its cluster or is the first node of it, and its policy lets
   * it act.
   * @throws HearsayError `ERR_STATE` if the node stops before; the signal's reason if it is aborted
   */
  ready(options: AbortOptions = {}): Promise<void> {
    return untilAborted(this.#gate.opened(), options);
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
    checkInteger("count", count, 1, MOST_OWNERS);
    this.owner(key);
    return this.#ports.view().owners.owners(key, count);
  }

  /** Whether this node owns a key, and may act for it. False while it names no owner, and while it does not run. */
  isMine(key: string): boolean {
    if (!this.#ports.isRunning()) {
      checkKey(key);
      return false;
    }
    return this.#ownerOf(key) === this.#ports.self;
  }

  /** Names of the members that can own keys, in order. */
  get members(): string[] {
    if (!this.#ports.isRunning()) return [];
    return this.#ports.view().owners.candidates.map(({ name }) => name);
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
    this.end(new HearsayError("ERR_STATE", `ring ${this.name} was closed`));
    this.#ports.close();
  }

  /** @internal Why this node must not act for any key now. */
  get refusal(): Refused<NoOwnerReason> | undefined {
    if (!this.#ports.isRunning()) return NO_VIEW.refusal;
    return this.#ports.isAway() ? PAUSED : this.#ports.view().refusal;
  }

  /** @internal How long a new owner waits for the earlier one to learn of it. */
  get settleMs(): number {
    return this.#ports.settleMs;
  }

  /** @internal The place of this node in the line for a key, 0 for the owner; `most` if it is not among so many. */
  rankOf(key: string, most: number): number {
    const rank = this.#ports.view().owners.owners(key, most).indexOf(this.#ports.self);
    return rank === -1 ? most : rank;
  }

  /** @internal Members may have changed: informs the watchers. */
  refresh(): void {
    this.#cancel();
    const before = this.#told;
    const now = this.#hold();
    const settlesAt = this.#succession.deadline;
    if (settlesAt !== NEVER) this.#cancel = this.#ports.at(settlesAt, () => this.refresh());
    if (now === before) return;
    this.#told = now;
    if (now.view.refusal === undefined) this.#gate.open();
    const change = before && this.#changeOf(before, now);
    if (change !== undefined) this.#emitter.emit(change);
  }

  /** @internal */
  end(error: Error): void {
    this.#cancel();
    this.#gate.close(error);
    this.#emitter.close();
  }

  #ownerOf(key: string): string | Refused<NoOwnerReason> {
    checkKey(key);
    const holding = this.#hold();
    return this.#ports.isAway() ? PAUSED : this.#succession.ownerIn(holding, key);
  }

  #hold(): Succeeded {
    const { view, now, cameAt } = this.#ports;
    return this.#succession.take(view(), now(), cameAt());
  }

  /** `undefined` if no key has moved. */
  #changeOf(before: Succeeded, now: Succeeded): RingChange | undefined {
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
    const ownerIn = (holding: Succeeded, key: string): string | undefined => {
      const owner = this.#succession.ownerIn(holding, key);
      return typeof owner === "string" ? owner : undefined;
    };
    const moveOf = (key: string): KeyMove | undefined => {
      const [from, to] = [ownerIn(before, key), ownerIn(now, key)];
      return from === to ? undefined : { from, to };
    };
    const hasOwners = now.view.refusal === undefined;
    return { type: "moved", ring: this.name, joined, left, hasOwners, moveOf };
  }
}

function checkKey(key: unknown): void {
  if (typeof key !== "string") throw optionError("key", "text", key);
}
