/**
 * The rings of a node: each sees the members that the node sees.
 *
 *     join fail leave update ──▶ Rings ── at the end of the turn ──▶ each ring ──▶ its watchers
 *                                  ▲                                   │
 *                                  └── MemberList: lists of members ◀───┘ for the policies that need one
 *
 * A state exchange can bring a thousand members at once. Reads see each at once, and watchers get one change for all.
 * @module
 */
import { HearsayError, later } from "../../kernel/index.ts";
import type { Instant, NodeEvent } from "../../kernel/index.ts";
import type { MemberView, MembershipConfig } from "../../membership/index.ts";
import type { EventBuffer } from "../events/emitter.ts";
import type { Facet } from "../facets/facet.ts";
import type { AgreedMembers } from "./member-list.ts";
import { Contact } from "./contact.ts";
import { Introductions } from "./introductions.ts";
import { Outlook } from "./outlook.ts";
import type { OutlookPorts } from "./outlook.ts";
import { Attendance } from "./attendance.ts";
import type { PresentNode } from "./attendance.ts";
import type { Readiness } from "./readiness.ts";
import { Ring } from "./ring.ts";
import { checkRingName, checkSameRing, resolveRingOptions } from "./ring-options.ts";
import type { ResolvedRingOptions, RingOptions } from "./ring-options.ts";

export interface RingsPorts {
  readonly self: string;
  isRunning(): boolean;
  /**
   * All members that the node knows.
   * @throws HearsayError `ERR_STATE` while it does not run
   */
  members(): readonly MemberView[];
  /** Members that have died or left, and that the node has nearly forgotten. */
  gone(): readonly MemberView[];
  /** Pings a member once; rejects if it does not answer. */
  ping(name: string): Promise<unknown>;
  /** Exchanges the lists of members with these. */
  meet(members: readonly MemberView[]): void;
  below(bound: number): number;
  /** While it runs: its earliest timer, and when its process stood still. */
  node(): PresentNode | undefined;
  readonly readiness: Pick<Readiness, "by">;
  readonly membership: MembershipConfig;
  /** @throws HearsayError `ERR_STATE` if the node has no maps */
  agreedMembers(): AgreedMembers;
  now(): Instant;
  at(when: Instant, callback: () => void): () => void;
  trouble(error: Error): void;
  onError(error: unknown): void;
  readonly buffer: EventBuffer;
  /** Whether a new owner of this ring waits until the earlier one knows of it, under every policy. */
  needsGap(name: string): boolean;
}

interface OpenRing {
  readonly ring: Ring;
  readonly outlook: Outlook;
}

/** Open rings. More are refused with `ERR_QUEUE_FULL`. */
const MAX_RINGS = 1024;

const MEMBER_CHANGES: ReadonlySet<string> = new Set<string>([
  "join",
  "suspect",
  "alive",
  "fail",
  "leave",
  "update",
]);

export class Rings implements Facet {
  readonly #ports: RingsPorts;
  readonly #attendance: Attendance;
  readonly #contact: Contact;
  readonly #introductions: Introductions;
  readonly #outlookPorts: OutlookPorts;
  readonly #open = new Map<string, OpenRing>();
  /** Rings of all members, for requests of names for which no ring is open: without a gap between two owners, and with one. */
  readonly #implied: [swift?: OpenRing, gapped?: OpenRing] = [];
  /** Open rings that the program has not asked for. */
  readonly #lent = new WeakSet<Ring>();
  #members: readonly MemberView[] | undefined;
  #everybody: readonly MemberView[] | undefined;
  #isTelling = false;
  #isLeaving = false;
  /** Why no further ring can name owners: the node was stopped. */
  #ended: Error | undefined;

  constructor(ports: RingsPorts) {
    const { membership } = ports;
    this.#ports = ports;
    this.#attendance = new Attendance(ports);
    this.#contact = new Contact({
      others: () => this.#others(),
      ping: (name) => ports.ping(name),
      below: (bound) => ports.below(bound),
      intervalMs: membership.probeIntervalMs,
      after: (ms, callback) => this.#after(ms, callback),
      changed: () => this.changed(),
    });
    this.#introductions = new Introductions({
      now: () => ports.now(),
      others: () => (ports.isRunning() ? this.#others() : []),
      meet: (members) => ports.meet(members),
    });
    this.#outlookPorts = {
      self: ports.self,
      readiness: ports.readiness,
      probeIntervalMs: membership.probeIntervalMs,
      present: () => this.#present(),
      everybody: () => (this.#everybody ??= [...ports.gone(), ...this.#present()]),
      lost: () => this.#contact.lost,
      agreedMembers: () => ports.agreedMembers(),
      after: (ms, callback) => this.#after(ms, callback),
      changed: () => this.changed(),
      trouble: (error) => ports.trouble(error),
    };
  }

  /** @throws HearsayError `ERR_OPTION`, `ERR_QUEUE_FULL`, `ERR_STATE` */
  open(name: string, options: RingOptions): Ring {
    checkRingName(name);
    const known = this.#open.get(name)?.ring;
    if (known !== undefined) {
      checkSameRing(name, known.options, options);
      this.#lent.delete(known);
      return known;
    }
    const resolved = resolveRingOptions(options);
    if (this.#open.size >= MAX_RINGS) {
      const message = `${MAX_RINGS} rings are open already: close those that you no longer need`;
      throw new HearsayError("ERR_QUEUE_FULL", message);
    }
    const open = this.#made(
      name,
      resolved,
      resolved.policy !== "all" || this.#ports.needsGap(name),
    );
    this.#open.set(name, open);
    if (this.#ended !== undefined) end(open, this.#ended);
    else if (this.#ports.isRunning()) this.#refresh(open);
    return open.ring;
  }

  /**
   * Opens a ring until `takeBack`.
   * @throws HearsayError as `open` does
   */
  lend(name: string, options: RingOptions): Ring {
    const isNew = !this.#open.has(name);
    const ring = this.open(name, options);
    if (isNew) this.#lent.add(ring);
    return ring;
  }

  /** Closes a ring, unless the program has opened it, too. */
  takeBack(ring: Ring): void {
    if (this.#lent.delete(ring)) ring.close();
  }

  /** The ring that requests of this name follow: the one that is open, else one of all members. */
  followed(name: string): Ring {
    const open = this.#open.get(name);
    if (open !== undefined) return open.ring;
    const hasGap = this.#ports.needsGap(name);
    const made = (this.#implied[hasGap ? 1 : 0] ??= this.#made(
      "of all members",
      resolveRingOptions({}),
      hasGap,
    ));
    return made.ring;
  }

  start(): void {
    this.changed();
  }

  deliver(event: NodeEvent): boolean {
    if (!MEMBER_CHANGES.has(event.type)) return false;
    this.#attendance.hear(event);
    if (event.type === "join") this.#introductions.heard();
    if (this.#isCautious) this.#contact.hear(event);
    this.changed();
    return false;
  }

  /** The node is ready, or has found others after all. */
  ready(): void {
    if (this.#ports.readiness.by === "joined") {
      this.#attendance.came();
      this.#introductions.joined();
    }
    this.changed();
  }

  /** This process has stood still, and may have been cut off meanwhile. */
  caughtUp(): void {
    if (this.#isCautious && this.#ports.isRunning()) this.#contact.ask();
  }

  /** Members or agreed lists have changed. */
  changed(): void {
    this.#forget();
    if (this.#isTelling || this.#open.size === 0) return;
    this.#isTelling = true;
    void Promise.resolve().then(() => {
      this.#isTelling = false;
      if (!this.#ports.isRunning()) return;
      for (const open of this.#open.values()) this.#refresh(open);
    });
  }

  /** From now on others own the keys of this node, which it learns before they do. */
  leave(): void {
    this.#isLeaving = true;
    this.changed();
  }

  close(error: Error): void {
    this.#ended = error;
    this.#forget();
    this.#contact.end();
    for (const open of this.#open.values()) end(open, error);
  }

  /** Whether a ring is open whose side may have to stop. */
  get #isCautious(): boolean {
    return [...this.#open.values()].some(({ ring }) => ring.options.policy !== "all");
  }

  #refresh({ ring, outlook }: OpenRing): void {
    outlook.consider();
    ring.refresh();
  }

  #forget(): void {
    this.#members = undefined;
    this.#everybody = undefined;
    for (const implied of this.#implied) implied?.outlook.expire();
    for (const { outlook } of this.#open.values()) outlook.expire();
  }

  #made(name: string, options: ResolvedRingOptions, hasGap: boolean): OpenRing {
    const outlook = new Outlook(name, options, this.#outlookPorts);
    const { self, isRunning, membership, now, at, onError, buffer } = this.#ports;
    const { retransmitMult, gossipIntervalMs } = membership;
    // Members send each piece of news for a third of this time.
    const settleMs = hasGap ? 3 * retransmitMult * gossipIntervalMs : 0;
    const ring = new Ring(name, options, {
      self,
      settleMs,
      view: () => outlook.view,
      isRunning: () => !outlook.isClosed && isRunning(),
      isAway: () => this.#attendance.isAway,
      cameAt: () => this.#attendance.cameAt,
      now,
      at,
      close: () => {
        outlook.close();
        // A ring that is closed twice must not remove a later one of its name.
        if (this.#open.get(name)?.outlook === outlook) this.#open.delete(name);
      },
      onError,
      buffer,
    });
    return { ring, outlook };
  }

  #present(): readonly MemberView[] {
    this.#members ??= this.#isLeaving ? this.#withoutSelf() : this.#ports.members();
    return this.#members;
  }

  #withoutSelf(): readonly MemberView[] {
    const { self, members } = this.#ports;
    return members().filter(({ name }) => name !== self);
  }

  #others(): MemberView[] {
    return this.#withoutSelf().filter(({ state }) => state === "alive" || state === "suspect");
  }

  #after(ms: number, callback: () => void): () => void {
    return this.#ports.at(later(this.#ports.now(), ms), callback);
  }
}

function end({ ring, outlook }: OpenRing, error: Error): void {
  outlook.stop();
  ring.end(error);
}
