/**
 * The queue of publications between the application and the links. It keeps their order, and
 * applies back-pressure.
 *
 *     publish ──▶ is the node joining? ──▶ is there a link? ──▶ have the links room? ──▶ machine
 *                 waits for its first      waits for one,       waits for room
 *                 attempt                  `LINK_WAIT_MS` at most
 *
 * Where no other live member carries topics, there is nothing to wait for. A topic that waits for a slow subscriber holds up no other.
 * @module
 */
import type { PublishCommand } from "../../broadcast/index.ts";
import { HearsayError, Slab } from "../../kernel/index.ts";

/** What carries publications, when the node runs. */
export interface TopicCarrier {
  /** Whether the links have taken so much that publishers on this topic should wait. */
  isCongested(topic: string): boolean;
  /** Largest payload. */
  readonly maxPayloadBytes: number;
  /** Whether it has a link to another node, or needs none. */
  isReady(): boolean;
  /** The payload is valid only during the call. */
  publish(command: PublishCommand): void;
}

export interface PublishQueuePorts {
  /** @throws HearsayError `ERR_STATE` while the node does not run */
  carrier(): TopicCarrier;
  /** Resolves when the node's first attempt to join has ended; `undefined` if it is not under way. */
  firstJoin(): Promise<void> | undefined;
  /** Calls back once after so many ms; returns what cancels it. */
  after(ms: number, callback: () => void): () => void;
}

interface Waiting {
  readonly command: PublishCommand;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

/**
 * How long the first publications wait for a link. Then they go without: neighbours get them as
 * links come up. Enough to open a link, and a short delay if none opens.
 */
const LINK_WAIT_MS = 2000;
/**
 * How often congested links are checked. Only a fallback, because most links report when they
 * drain.
 */
const POLL_MS = 200;
/**
 * Publications that wait for links. More are refused with `ERR_QUEUE_FULL`. Only a program that
 * does not await `publish` gets there.
 */
const MAX_WAITING_PUBLICATIONS = 65_536;
/** Bytes of the publications that wait for links. More are refused with `ERR_QUEUE_FULL`. */
const MAX_WAITING_BYTES: number = 64 << 20;

/** Copies of publications: nodes keep the latest for each other. */
const PAYLOADS = /* @__PURE__ */ new Slab();

/** A copy of the command whose payload the application cannot change. */
export function ownedCopyOf(command: PublishCommand): PublishCommand {
  return { ...command, payload: PAYLOADS.copyOf(command.payload) };
}

export class PublishQueue {
  readonly #ports: PublishQueuePorts;
  #waiting: Waiting[] = [];
  /** How many wait, by topic. */
  readonly #counts = new Map<string, number>();
  #bytes = 0;
  /** The wait for a link has taken too long. */
  #hasTimedOut = false;
  #cancel: (() => void) | undefined;
  /** Cancels the next check of congested links, some of which clear without an event. */
  #cancelPoll: (() => void) | undefined;
  /** Callbacks for the moment when nothing waits, of one topic or of all. */
  #onEmpty: { readonly topic: string | undefined; readonly resolve: () => void }[] = [];
  #awaitsJoin = false;
  /** A subscriber that gets a publication may publish, or cause a link to open. */
  #isReleasing = false;

  constructor(ports: PublishQueuePorts) {
    this.#ports = ports;
  }

  /** Resolves when no publication waits, of one topic or of all. */
  emptied(topic: string | undefined): Promise<void> {
    if (this.#isEmpty(topic)) return Promise.resolve();
    return new Promise((resolve) => this.#onEmpty.push({ topic, resolve }));
  }

  /**
   * Publishes at once, or resolves when the links have taken it.
   * @throws HearsayError `ERR_QUEUE_FULL`, `ERR_STATE`
   */
  publish(command: PublishCommand): Promise<void> | undefined {
    const carrier = this.#ports.carrier();
    const { topic } = command;
    if (this.#isEmpty(topic) && this.#isOpen(carrier, topic)) {
      carrier.publish(command);
      return undefined;
    }
    const bytes = this.#bytes + command.payload.length;
    if (this.#waiting.length >= MAX_WAITING_PUBLICATIONS || bytes > MAX_WAITING_BYTES) {
      const message = `${this.#waiting.length} publications wait for links already: await publish()`;
      return Promise.reject(new HearsayError("ERR_QUEUE_FULL", message));
    }
    this.#bytes = bytes;
    this.#counts.set(topic, (this.#counts.get(topic) ?? 0) + 1);
    return new Promise((resolve, reject) => {
      this.#waiting.push({ command: ownedCopyOf(command), resolve, reject });
    });
  }

  /** Publishes what waits, as far as it can: a link has come up, or the links have room again. */
  release(): void {
    if (this.#waiting.length === 0 || this.#isReleasing) return;
    this.#isReleasing = true;
    const carrier = this.#ports.carrier();
    const blocked = new Set<string>();
    const left: Waiting[] = [];
    let seen = 0;
    for (const waiting of this.#waiting) {
      if (blocked.size === this.#counts.size) break;
      const { topic } = waiting.command;
      seen++;
      if (blocked.has(topic) || !this.#isOpen(carrier, topic)) {
        blocked.add(topic);
        left.push(waiting);
      } else this.#send(carrier, waiting);
    }
    this.#waiting = left.concat(this.#waiting.slice(seen));
    this.#isReleasing = false;
    this.#notifyEmpty();
  }

  close(error: Error): void {
    this.#cancel?.();
    this.#cancelPoll?.();
    for (const { reject } of this.#waiting.splice(0)) reject(error);
    this.#bytes = 0;
    this.#counts.clear();
    this.#notifyEmpty();
  }

  #send(carrier: TopicCarrier, { command, resolve }: Waiting): void {
    const { topic, payload } = command;
    carrier.publish(command);
    const count = (this.#counts.get(topic) ?? 0) - 1;
    if (count > 0) this.#counts.set(topic, count);
    else this.#counts.delete(topic);
    this.#bytes -= payload.length;
    resolve();
  }

  #isEmpty(topic: string | undefined): boolean {
    return this.#counts.size === 0 || (topic !== undefined && !this.#counts.has(topic));
  }

  #notifyEmpty(): void {
    const due = this.#onEmpty.filter(({ topic }) => this.#isEmpty(topic));
    this.#onEmpty = this.#onEmpty.filter(({ topic }) => !this.#isEmpty(topic));
    for (const { resolve } of due) resolve();
  }

  #isJoining(): boolean {
    const joined = this.#ports.firstJoin();
    if (joined === undefined) return false;
    if (!this.#awaitsJoin) void joined.then(() => this.release());
    this.#awaitsJoin = true;
    return true;
  }

  #isOpen(carrier: TopicCarrier, topic: string): boolean {
    if (this.#isJoining()) return false;
    if (carrier.isCongested(topic)) {
      this.#cancelPoll ??= this.#ports.after(POLL_MS, () => {
        this.#cancelPoll = undefined;
        this.release();
      });
      return false;
    }
    if (carrier.isReady()) {
      this.#hasTimedOut = false;
      this.#cancel?.();
      this.#cancel = undefined;
      return true;
    }
    this.#cancel ??= this.#ports.after(LINK_WAIT_MS, () => {
      this.#hasTimedOut = true;
      this.release();
    });
    return this.#hasTimedOut;
  }
}
