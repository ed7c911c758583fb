/**
 * Numbers a node's own publications, and detects duplicates of those of others.
 * @module
 */
import { SeenOrigins } from "../../core/kernel/index.ts";
import type { Instant, NodeSignal, Sighting } from "../../core/kernel/index.ts";
import type { Publication, PublicationId, PublishCommand, Stamped } from "./publication.ts";

export interface PublisherOptions {
  /** The name of this node. */
  readonly name: string;
  /**
   * Seconds since 1970 at boot: distinguishes publications of this run from those of an earlier
   * one.
   */
  readonly epoch: number;
  /** Senders that are remembered. */
  readonly maxOrigins: number;
}

/** Numbers publications and detects duplicates in place of the protocol. @internal */
export interface Sequencer {
  /** The id and the stamp of the publication that the protocol is about to be given. */
  next(): PublicationId & Stamped;
  /** Classifies an arrival. The sequencer records a new publication when the protocol delivers it. */
  see(publication: PublicationId & Stamped, now: Instant): Sighting;
  has(origin: string, epoch: number, number: number): boolean;
}

export class Publisher {
  #sequencer: Sequencer | undefined;
  readonly #name: string;
  private epoch: number;
  readonly #maxOrigins: number;
  /** Made when the first publication comes: most nodes of a large experiment never see one. */
  private seen: SeenOrigins | undefined;
  private published = 0;
  /** Overrides the windows of seen numbers, which count all older numbers as seen. */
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

  /** Numbers a publication, and remembers it. */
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
   * Another node has this publication. If it is of an earlier run of this node with the same epoch,
   * numbering continues after it. Reused numbers would look like duplicates.
   */
  resume({ origin, epoch, number }: PublicationId): void {
    const isOurs = origin === this.#name && epoch === this.epoch;
    if (isOurs && this.published === 0) this.published = number;
  }

  /**
   * An earlier run of this node had the same epoch or a later one: numbering restarts in a new
   * epoch.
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

  /** Like `hasSeen`, without an object for the id. */
  has(origin: string, epoch: number, number: number): boolean {
    if (this.#sequencer !== undefined) return this.#sequencer.has(origin, epoch, number);
    if (this.seen?.has(origin, epoch, number) !== true) return false;
    return this.isUndelivered?.({ origin, epoch, number }) !== true;
  }
}
