/**
 * Checks the guarantees of `node.topic()`. A process must receive each message unaltered, at most
 * once, and in the order of its publisher. After the faults, a process must have received, or
 * reported as lost, each message that was published after the process became ready and that a live
 * process has.
 * @see docs/guarantees.md#topics
 * @module
 */
import { unpackPayloads } from "../../../hearsay/src/cluster/topics/protocol/index.ts";
import type {
  MessagesLost,
  BatchReceived,
} from "../../../hearsay/src/cluster/topics/protocol/index.ts";
import type { NodeEvent } from "../../../hearsay/src/core/kernel/index.ts";
import type { PublicationId } from "../../../hearsay/src/gossip/broadcast/index.ts";
import type { PartChecker } from "./checker.ts";
import { publicationText } from "./promises.ts";

/** One process of a node. */
interface Subscriber {
  isReady: boolean;
  /** The sequence number of the latest message from each publisher. */
  readonly latest: Map<Subscriber, number>;
}

interface Publication extends PublicationId {
  readonly publisher: Subscriber;
  readonly recipients: Set<Subscriber>;
  /**
   * The subscribers that were ready at the time of publication and have not reported this message
   * as lost.
   */
  readonly expected: Set<Subscriber>;
}

export class Subscriptions implements PartChecker {
  /** Reports use the same checker name for all values of `topics=`. */
  readonly name = "promises";
  looks = 0;
  /** The number of messages that subscribers have reported as lost. */
  losses = 0;
  readonly #subscribers = new Map<string, Subscriber>();
  /**
   * The publications are keyed by payload, because two processes of a node can use the same epoch
   * and sequence numbers.
   */
  readonly #publications = new Map<string, Publication>();

  started(node: string): void {
    this.#subscribers.set(node, { isReady: false, latest: new Map() });
  }

  ready(node: string): void {
    this.#of(node).isReady = true;
  }

  /**
   * Records a publication, whose payload must be unique. The publisher counts as a recipient,
   * because it delivers its own message locally.
   */
  published(node: string, id: PublicationId, payload: Uint8Array): void {
    this.looks++;
    const publisher = this.#of(node);
    const expected = new Set([...this.#subscribers.values()].filter(({ isReady }) => isReady));
    const recipients = new Set([publisher]);
    this.#publications.set(payload.join(), { ...id, publisher, recipients, expected });
  }

  /** Checks an event of a node, and describes the violation, if any. */
  event(node: string, event: NodeEvent): string | undefined {
    if (event.type === "messagesLost") this.#onLost(this.#of(node), event as MessagesLost);
    if (event.type !== "runReceived") return undefined;
    const { origin, epoch, number, payloads } = event as BatchReceived;
    let violation: string | undefined;
    unpackPayloads(payloads, (start, end, index) => {
      const id = { origin, epoch, number: number + index };
      violation ??= this.#onReceived(this.#of(node), id, payloads.subarray(start, end));
    });
    return violation;
  }

  /** Lists the messages that a live node has neither received nor reported as lost. */
  missing(live: readonly string[]): string[] {
    return [...this.#publications.values()].flatMap((publication) => {
      const { recipients, expected } = publication;
      const lacking = live.filter((node) => !recipients.has(this.#of(node)));
      if (lacking.length === live.length) return [];
      return lacking
        .filter((node) => expected.has(this.#of(node)))
        .map((node) => `${node} has not received ${publicationText(publication)}`);
    });
  }

  #onReceived(subscriber: Subscriber, id: PublicationId, payload: Uint8Array): string | undefined {
    this.looks++;
    const what = publicationText(id);
    const publication = this.#publications.get(payload.join());
    if (publication === undefined || publicationText(publication) !== what) {
      return `received ${what} with bytes that ${id.origin} did not publish under that number`;
    }
    const { publisher, recipients } = publication;
    if (recipients.has(subscriber)) return `received ${what} twice`;
    recipients.add(subscriber);
    const latest = subscriber.latest.get(publisher) ?? 0;
    if (latest > id.number) return `received ${what} after publication ${latest}`;
    subscriber.latest.set(publisher, id.number);
    return undefined;
  }

  #onLost(subscriber: Subscriber, lost: MessagesLost): void {
    this.losses += lost.count;
    for (const { origin, epoch, number, expected } of this.#publications.values()) {
      const isSameStream = origin === lost.origin && epoch === lost.epoch;
      if (isSameStream && number >= lost.from && number <= lost.to) expected.delete(subscriber);
    }
  }

  #of(node: string): Subscriber {
    return this.#subscribers.get(node) as Subscriber;
  }
}
