/**
 * Numbers a node's own publications, and detects duplicates among received publications.
 * @module
 */
import { SeenOrigins } from "../../core/kernel/index.ts";
import type { Instant, NodeSignal, Sighting } from "../../core/kernel/index.ts";
import type { Publication, PublicationId, PublishCommand, Stamped } from "./publication.ts";

export interface PublisherOptions {
  /** The name of this node. */
  readonly name: string;
  /**
   * The node's start time in seconds since 1970, which distinguishes its publications from those
   * before a restart.
   */
  readonly epoch: number;
  /** The maximum number of tracked publishers. */
  readonly maxOrigins: number;
}

/** Numbers publications and detects duplicates in place of the protocol. */
export interface Sequencer {
  /** Returns the id and the stamp of the next publication that will be passed to the protocol. */
  next(): PublicationId & Stamped;
  /**
   * Classifies a received publication. The sequencer records a new publication only when the
   * protocol delivers it.
   */
  see(publication: PublicationId & Stamped, now: Instant): Sighting;
  has(origin: string, epoch: number, number: number): boolean;
}

export class Publisher {
  #sequencer: Sequencer | undefined;
  readonly #name: string;
  private epoch: number;
  readonly #maxOrigins: number;
  /**
   * The sequence numbers seen from each origin. It is allocated on first use, because most nodes of
   * a large experiment never see a publication.
   */
  private seen: SeenOrigins | undefined;
  private published = 0;
  /**
   * A predicate that overrides the sliding windows of seen numbers, which treat every number below
   * the window as seen.
   */
  isUndelivered: ((id: PublicationId) => boolean) | undefined;

  constructor({ name, epoch, maxOrigins }: PublisherOptions) {
    this.#name = name;
    this.epoch = epoch;
    this.#maxOrigins = maxOrigins;
  }

  delegate(sequencer: Sequencer): void {
    this.#sequencer = sequencer;
  }

  /** The id of the next publication. */
  get next(): PublicationId & Stamped {
    const { epoch, published } = this;
    return this.#sequencer?.next() ?? { origin: this.#name, epoch, number: published + 1 };
  }

  /** Assigns the next sequence number to a publication, and marks the publication as seen. */
  publish({ topic, payload }: PublishCommand, now: Instant): Publication & Stamped {
    if (this.#sequencer !== undefined) {
      const { origin, epoch, number, stamp } = this.#sequencer.next();
      return { origin, epoch, number, topic, payload, stamp };
    }
    const number = ++this.published;
    const publication = { origin: this.#name, epoch: this.epoch, number, topic, payload };
    this.see(publication, now);
    return publication;
  }

  /**
   * Continues the numbering after a publication that this node made before a restart within the
   * same epoch. Reused numbers would look like duplicates.
   */
  resume({ origin, epoch, number }: PublicationId): void {
    const isOurs = origin === this.#name && epoch === this.epoch;
    if (isOurs && this.published === 0) this.published = number;
  }

  /**
   * Restarts the numbering in a new epoch, if this node had the same or a later epoch before a
   * restart.
   */
  onSignal(signal: NodeSignal): void {
    if (signal.type !== "outdated" || signal.epoch <= this.epoch) return;
    this.epoch = signal.epoch;
    this.published = 0;
  }

  see(id: PublicationId & Stamped, now: Instant): Sighting {
    if (this.#sequencer !== undefined) return this.#sequencer.see(id, now);
    this.seen ??= new SeenOrigins(this.#maxOrigins);
    const sighting = this.seen.see(id.origin, id.epoch, id.number, now);
    return sighting === "repeated" && this.isUndelivered?.(id) === true ? "new" : sighting;
  }

  hasSeen({ origin, epoch, number }: PublicationId): boolean {
    return this.has(origin, epoch, number);
  }

  /** Like `hasSeen`, but does not need an object for the id. */
  has(origin: string, epoch: number, number: number): boolean {
    if (this.#sequencer !== undefined) return this.#sequencer.has(origin, epoch, number);
    if (this.seen?.has(origin, epoch, number) !== true) return false;
    return this.isUndelivered?.({ origin, epoch, number }) !== true;
  }
}
