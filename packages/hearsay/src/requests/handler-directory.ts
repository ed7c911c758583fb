/**
 * A cache of which members have which handlers. A member is asked when a key needs it, and then
 * reports changes by itself.
 *
 *     unknown ──question──▶ present ◀──presence──▶ absent
 *        ▲          └─────▶ ownKeysOnly            a node of 9fb040c, which reports no changes
 *        └── the member is gone, or has restarted
 *
 * An answer holds until the next one comes, so a member that hangs or has crashed holds up no key
 * that it did not serve.
 * @module
 */
import { NEVER } from "../kernel/index.ts";
import type { Instant, PeerId, SessionEnd } from "../kernel/index.ts";
import type { Effects, Partners } from "./partners.ts";
import { presenceByRefusal, questionOf } from "./peers-of-9fb040c.ts";
import type { PresenceMessage, RefusalMessage } from "./wire.ts";

/** Whether a member has a handler. With `ownKeysOnly` it has, but takes no request that has passed another member. */
export type HandlerPresence = "unknown" | "present" | "absent" | "ownKeysOnly";

export interface DirectoryEntry {
  presence: HandlerPresence;
  /** When the latest question was sent, and when an answer came; `NEVER` before the first. */
  askedAt: Instant;
  answeredAt: Instant;
  /** The id of the open question; 0 if there is none. */
  question: number;
  /** Whether the member has promised to report changes. */
  isWatched: boolean;
}

export type SavedHandlerDirectory = readonly (readonly [
  PeerId,
  readonly (readonly [handler: string, Readonly<DirectoryEntry>])[],
])[];

/**
 * Names of handlers of which a node remembers whether one member has them. Beyond it, the oldest is
 * forgotten (`tooManyRemembered`). A bound on memory, above the handlers of most programs.
 */
const MAX_REMEMBERED_HANDLERS = 1024;

export class HandlerDirectory {
  readonly #partners: Partners;
  readonly #nextId: () => number;
  readonly #byPeer = new Map<PeerId, Map<string, DirectoryEntry>>();
  /** The handler of each open question. */
  readonly #questions = new Map<number, string>();

  /** @param nextId Gives ids that no request has: a node of 9fb040c takes a question for one. */
  constructor(partners: Partners, nextId: () => number) {
    this.#partners = partners;
    this.#nextId = nextId;
  }

  get(peer: PeerId, handler: string): Readonly<DirectoryEntry> | undefined {
    return this.#byPeer.get(peer)?.get(handler);
  }

  /** Asks a member, unless a question is open or was sent at `since` or later. */
  ask(peer: PeerId, handler: string, since: number, now: Instant, effects: Effects): void {
    const entry = this.#entryOf(peer, handler, effects);
    if (entry.question !== 0 || (entry.askedAt !== NEVER && entry.askedAt >= since)) return;
    entry.askedAt = now;
    entry.question = this.#nextId();
    this.#questions.set(entry.question, handler);
    this.#partners.count(peer, "asked", 1, effects);
    effects.post(peer, questionOf(entry.question, handler));
  }

  /**
   * A member has refused a request because it lacks the handler. The question subscribes to
   * changes.
   */
  onMissing(peer: PeerId, handler: string, now: Instant, effects: Effects): void {
    const entry = this.#entryOf(peer, handler, effects);
    entry.presence = "absent";
    entry.answeredAt = now;
    if (entry.askedAt === NEVER) this.ask(peer, handler, now, now, effects);
  }

  onPresence(peer: PeerId, message: PresenceMessage, now: Instant, effects: Effects): void {
    const entry = this.#byPeer.get(peer)?.get(message.handler);
    if (entry === undefined) return;
    entry.presence = message.isPresent ? "present" : "absent";
    entry.answeredAt = now;
    entry.isWatched = true;
    this.#close(peer, entry, effects);
  }

  /** Takes the answer of a node of 9fb040c to a question. False for the refusal of a request. */
  onRefusal(peer: PeerId, { id, code }: RefusalMessage, now: Instant, effects: Effects): boolean {
    const handler = this.#questions.get(id);
    const entry = handler === undefined ? undefined : this.#byPeer.get(peer)?.get(handler);
    if (entry?.question !== id) return false;
    const presence = presenceByRefusal(code);
    if (presence !== undefined) {
      entry.presence = presence;
      entry.answeredAt = now;
    }
    this.#close(peer, entry, effects);
    return true;
  }

  /** Call it after `Partners.forget`, which has ended the count of the open questions. */
  onSessionDown(peer: PeerId, reason: SessionEnd): void {
    for (const entry of this.#byPeer.get(peer)?.values() ?? []) {
      this.#questions.delete(entry.question);
      entry.question = 0;
      entry.isWatched = false;
    }
    if (reason === "replaced") this.#byPeer.delete(peer);
  }

  onPeerDown(peer: PeerId, effects: Effects): void {
    for (const entry of this.#byPeer.get(peer)?.values() ?? []) this.#close(peer, entry, effects);
    this.#byPeer.delete(peer);
  }

  save(): SavedHandlerDirectory {
    return Array.from(this.#byPeer, ([peer, entries]) => [
      peer,
      Array.from(entries, ([handler, entry]) => [handler, { ...entry }] as const),
    ]);
  }

  restore(saved: SavedHandlerDirectory): void {
    for (const [peer, entries] of saved) {
      this.#byPeer.set(peer, new Map(entries.map(([handler, entry]) => [handler, { ...entry }])));
      for (const [handler, { question }] of entries) {
        if (question !== 0) this.#questions.set(question, handler);
      }
    }
  }

  #entryOf(peer: PeerId, handler: string, effects: Effects): DirectoryEntry {
    const entries = this.#byPeer.get(peer) ?? new Map<string, DirectoryEntry>();
    const known = entries.get(handler);
    if (known !== undefined) return known;
    for (const [name, oldest] of entries) {
      if (entries.size < MAX_REMEMBERED_HANDLERS) break;
      entries.delete(name);
      this.#close(peer, oldest, effects);
      effects.drop("tooManyRemembered");
    }
    const entry: DirectoryEntry = {
      presence: "unknown",
      askedAt: NEVER,
      answeredAt: NEVER,
      question: 0,
      isWatched: false,
    };
    this.#byPeer.set(peer, entries.set(handler, entry));
    return entry;
  }

  #close(peer: PeerId, entry: DirectoryEntry, effects: Effects): void {
    if (!this.#questions.delete(entry.question)) return;
    entry.question = 0;
    this.#partners.count(peer, "asked", -1, effects);
  }
}
