/**
 * One `PubSub`, for whose directory, sessions and peers the test speaks. Peers are numbers, ten
 * places apart on the ring. The message at position 1 of a stream has the number 101.
 */
import { NEVER, Sfc32 } from "../../../../core/kernel/index.ts";
import type { Instant, PeerId, SessionEnd } from "../../../../core/kernel/index.ts";
import { packedSize, packPayload, PubSub } from "../index.ts";
import type { PublishBatch, PubSubCommand, PubSubConfig, PubSubEvent } from "../index.ts";
import type { HaveMessage, PubSubMessage, BatchMessage } from "../wire.ts";

export const PUBLISHER = 20;
export const STREAM = { id: 7, topic: "t", origin: `n${PUBLISHER}`, epoch: 1 };
/** The smallest group with relays. The parts of its tree are 1, 2 to 3, 4 to 6, 7 to 12, and 13. */
export const MANY = Array.from({ length: 13 }, (_, i) => i + 1);

export function packed(count: number, bytes = 1): Uint8Array {
  const size = packedSize(bytes);
  const all = new Uint8Array(count * size);
  for (let i = 0; i < count; i++) packPayload(new Uint8Array(bytes), all, i * size);
  return all;
}

export function publisher(subscribers: number[], config?: Partial<PubSubConfig>): ScriptedPubSub {
  return new ScriptedPubSub(subscribers, config);
}

/** A node whose subscription has just settled. */
export function subscriber(others: number[] = [], config?: Partial<PubSubConfig>): ScriptedPubSub {
  return new ScriptedPubSub(others, config).subscribe().settle().run(0).clear();
}

export class ScriptedPubSub {
  readonly machine: PubSub;
  readonly members = new Set([...MANY, PUBLISHER]);
  readonly forgotten = new Set<number>();
  readonly degraded = new Set<number>();
  readonly zones = new Map<number, string>();
  /** Since when each session has waited for an acknowledgement. */
  readonly unacknowledged = new Map<number, number>();
  readonly posted: (PubSubMessage & { to: number })[] = [];
  readonly events: PubSubEvent[] = [];
  readonly directory;
  subscribers: number[];
  transferMs = 0;
  /** Whether bytes keep arriving on every link. */
  isBusy = false;
  now = 100_000 as Instant;
  #lines: string[] = [];
  #number = 101;
  readonly #rng = new Sfc32(1);
  readonly #effects = {
    post: (to: number, message: PubSubMessage) => {
      this.posted.push({ ...message, to });
      this.#lines.push(`${to}: ${describeMessage(message)}`);
    },
    notify: (event: PubSubEvent) => {
      this.events.push(event);
      this.#lines.push(describeEvent(event));
    },
    drop: (reason: string) => this.#lines.push(`drop ${reason}`),
    flush: (peer: number) => this.#lines.push(`${peer}: flush`),
    expect: (peer: number, isEnabled: boolean) => this.#lines.push(`${peer}: expect ${isEnabled}`),
    signalDirectory: (input: object) => this.#lines.push(Object.values(input).join(" ")),
    silentSince: (peer: number) => this.unacknowledged.get(peer) ?? NEVER,
    transferMs: () => this.transferMs,
    receivedAt: () => (this.isBusy ? this.now : -Infinity),
  } as never;

  constructor(subscribers: number[], config: Partial<PubSubConfig> = {}) {
    this.subscribers = subscribers;
    this.directory = {
      zone: "",
      hasOthers: true,
      isComplete: true,
      unheard: [] as number[],
      isSettled: (): boolean => true,
      zoneOf: (peer: number) => this.zones.get(peer) ?? "",
      distanceTo: (peer: number) => 10 * peer,
      isDegraded: (peer: number) => this.degraded.has(peer),
      membersWith: (_: string, topic: string) => (topic === "t" ? this.subscribers : []),
      member: (name: string) => [...this.members].find((peer) => name === `n${peer}`),
    };
    const peers = {
      has: (peer: number) => peer > 0 && !this.forgotten.has(peer),
      nameOf: (peer: number) => `n${peer}`,
    };
    this.machine = new PubSub({
      name: "self",
      peers: peers as never,
      directory: this.directory as never,
      config: {
        maxCount: 100,
        maxBytes: 1 << 20,
        announceEveryMs: 50,
        graftAfterMs: 300,
        ...config,
      },
    });
  }

  get mustWait(): boolean {
    return this.machine.mustWait("t", "slowest");
  }

  /** The id of the stream of the latest batch that was sent. */
  get id(): number {
    return this.posted.findLast((message) => message.type === "run")!.stream.id;
  }

  /** Describes the effects since the last call. */
  take(pattern = /./): string[] {
    return this.#lines.splice(0).filter((line) => pattern.test(line));
  }

  clear(): this {
    this.#lines = [];
    return this;
  }

  /** Describes the effects of the next `ms`, each after its time. */
  timeline(ms: number, pattern = /./): string[] {
    const [start, lines] = [this.clear().now, [] as string[]];
    this.run(ms, () => {
      lines.push(...this.take(pattern).map((line) => `@${this.now - start} ${line}`));
    });
    return lines;
  }

  run(ms: number, afterTimeout?: () => void): this {
    const end = this.now + ms;
    for (let steps = 0; this.machine.deadline <= end; steps++) {
      if (steps > 1000) throw new Error("a timer is still due");
      this.now = Math.max(this.now, this.machine.deadline) as Instant;
      this.handle({ type: "timeout" });
      afterTimeout?.();
    }
    return this.pause(end - this.now);
  }

  /** Time passes, but no timer fires. */
  pause(ms: number): this {
    this.now = (this.now + ms) as Instant;
    return this;
  }

  handle(input: object): this {
    this.machine.handle(input as never, this.now, this.#rng, this.#effects);
    return this;
  }

  command(command: PubSubCommand): this {
    return this.handle({ type: "command", command });
  }

  subscribe(isSubscribed = true): this {
    return this.command({ type: "subscribe", topic: "t", isSubscribed });
  }

  /** Publishes `batches` batches. */
  publish(batches = 1, more: Partial<PublishBatch> = {}): this {
    const { count = 1 } = more;
    const usual = { topic: "t", epoch: 1, count, payloads: packed(count), askAfterMs: undefined };
    for (let i = 0; i < batches; i++, this.#number += count) {
      this.command({ type: "publish", number: this.#number, ...usual, ...more });
    }
    return this;
  }

  from(peer: number, message: PubSubMessage): this {
    return this.handle({ type: "message", peer, message, isPosted: true });
  }

  batch(peer: number, position: number, more: Partial<BatchMessage> = {}): this {
    const { count = 1 } = more;
    const edge = { isTree: true, reach: 0, hops: 2, askAfterMs: 0, ageMs: 0 };
    const batch = { stream: STREAM, position, number: 100 + position, count };
    return this.from(peer, { type: "run", ...batch, ...edge, payloads: packed(count), ...more });
  }

  have(peer: number, head: number, more: Partial<HaveMessage> = {}): this {
    const usual = { stream: STREAM, head, number: 100 + head, ageMs: 0, isTree: false, reach: 0 };
    return this.from(peer, { type: "have", waitMs: 0, ...usual, ...more });
  }

  gone(peer: number, position: number, ageMs = 0): this {
    const end = { position, number: 100 + position, ageMs };
    return this.from(peer, { type: "gone", stream: STREAM, ...end });
  }

  graft(peer: number, position: number, id = this.id): this {
    return this.from(peer, { type: "graftStream", id, position });
  }

  wave(peer: number, head: number, reach = 0): this {
    const end = { stream: STREAM, head, number: 100 + head, ageMs: 0 };
    return this.from(peer, { type: "streamMulticast", ...end, id: 55, reach });
  }

  /** The peers acknowledge the latest multicast that each has received. */
  echo(...peers: number[]): this {
    for (const peer of peers) {
      const multicasts = this.posted.filter((message) => message.type === "streamMulticast");
      this.from(peer, { type: "streamAck", id: multicasts.findLast(({ to }) => to === peer)!.id });
    }
    return this;
  }

  session(type: "sessionFull" | "sessionFree" | "flushed", peer: number): this {
    return this.#session({ type, peer, ticket: 0 });
  }

  sessionDown(peer: number, reason: SessionEnd): this {
    return this.#session({ type: "sessionDown", peer, reason, unsent: [] });
  }

  peerDown(peer: number, reason: "failed" | "left"): this {
    this.members.delete(peer);
    return this.handle({ type: "signal", signal: { type: "peerDown", peer, reason } });
  }

  degrade(peer: number): this {
    this.degraded.add(peer);
    return this.handle({ type: "signal", signal: { type: "degradedChanged", peer: 0 as PeerId } });
  }

  /** The session to a peer makes no progress from now on. */
  silence(peer: number): this {
    this.unacknowledged.set(peer, this.now);
    return this;
  }

  /** A peer opens or closes the topic. */
  change(peer: number, isOpen: boolean, more: object = {}): this {
    this.subscribers = [
      ...this.subscribers.filter((one) => one !== peer),
      ...(isOpen ? [peer] : []),
    ];
    return this.fromDirectory({
      type: "changed",
      kind: "topic",
      peer,
      names: ["t"],
      isOpen,
      ...more,
    });
  }

  settle(isFirst = false): this {
    return this.fromDirectory({ type: "settled", isFirst });
  }

  fromDirectory(input: object): this {
    this.machine.handleDirectory(input as never, this.now, this.#rng, this.#effects);
    return this;
  }

  #session(input: object): this {
    this.machine.handleSession(input as never, this.now, this.#rng, this.#effects);
    return this;
  }
}

function range(first: number, count: number): string {
  return count === 1 ? `${first}` : `${first}-${first + count - 1}`;
}

function describeMessage(message: PubSubMessage): string {
  const reach = "reach" in message && message.reach > 0 ? ` reach ${message.reach}` : "";
  switch (message.type) {
    case "run":
      return `batch ${range(message.position, message.count)}${reach}${message.isTree ? "" : " grafted"}`;
    case "have":
      return `have ${message.head}${reach}${message.isTree ? "" : ` wait ${message.waitMs}`}`;
    case "gone":
      return `gone ${message.position}`;
    case "graftStream":
      return `graft ${message.position}`;
    case "pruneStream":
      return "prune";
    case "streamDeclined":
      return "declined";
    case "streamMulticast":
      return `wave ${message.head}${reach}`;
    case "readersBehind":
      return `${message.isAll ? "all" : message.isAny ? "some" : "none"} behind`;
    default:
      return `echo ${message.id}`;
  }
}

function describeEvent(event: PubSubEvent): string {
  if (event.type === "runReceived") return `received ${range(event.number, event.count)}`;
  if (event.type === "messagesLost") return `lost ${event.count} of ${event.from}-${event.to}`;
  return event.type === "streamsHandedOver" ? `handed over ${event.ticket}` : event.type;
}
