/**
 * One `PubSub`, for whose directory, sessions and peers the test speaks. Peers are numbers, ten
 * places apart on the ring. The message at position 1 of a stream has the number 101.
 */
import type { Effect } from "../../../../core/composition/test/outputs.ts";
import { Scripted } from "../../../../core/composition/test/scripted.ts";
import { NEVER } from "../../../../core/kernel/index.ts";
import type { Instant } from "../../../../core/kernel/index.ts";
import { packedSize, packPayload, PubSub } from "../index.ts";
import type { PublishBatch, PubSubConfig, PubSubEvent } from "../index.ts";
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

export class ScriptedPubSub extends Scripted<PubSub, PubSubEvent, number> {
  readonly members = new Set([...MANY, PUBLISHER]);
  readonly forgotten = new Set<number>();
  /** The peers that run 0.9. */
  readonly previous = new Set<number>();
  readonly degraded = new Set<number>();
  readonly zones = new Map<number, string>();
  /** Since when each session has waited for an acknowledgement. */
  readonly unacknowledged = new Map<number, number>();
  readonly directory;
  subscribers: number[];
  transferMs = 0;
  /** Whether bytes keep arriving on every link. */
  isBusy = false;
  #number = 101;

  constructor(subscribers: number[], config: Partial<PubSubConfig> = {}) {
    super();
    this.now = 100_000;
    this.provide({
      silentSince: (peer) => (this.unacknowledged.get(peer) ?? NEVER) as Instant,
      transferMs: () => this.transferMs,
      receivedAt: () => (this.isBusy ? this.now : -Infinity),
    });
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
      releaseOf: (peer: number) => (this.previous.has(peer) ? 9 : 10),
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
    return this.history.sent("run").at(-1)!.stream.id;
  }

  /** Describes the effects of the next `ms`, each after its time. */
  timeline(ms: number, pattern = /./): string[] {
    const start = this.now;
    const { effects } = this.run(ms).clear();
    return effects.flatMap(({ at, line }) => (pattern.test(line) ? `@${at - start} ${line}` : []));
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

  batch(peer: number, position: number, more: Partial<BatchMessage> = {}): this {
    const { count = 1 } = more;
    const edge = { isTree: true, reach: 0, hops: 2, askAfterMs: 0, ageMs: 0 };
    const batch = { stream: STREAM, position, number: 100 + position, count };
    return this.receive(peer, { type: "run", ...batch, ...edge, payloads: packed(count), ...more });
  }

  have(peer: number, head: number, more: Partial<HaveMessage> = {}): this {
    const usual = { stream: STREAM, head, number: 100 + head, ageMs: 0, isTree: false, reach: 0 };
    return this.receive(peer, { type: "have", waitMs: 0, ...usual, ...more });
  }

  gone(peer: number, position: number, ageMs = 0): this {
    const end = { position, number: 100 + position, ageMs };
    return this.receive(peer, { type: "gone", stream: STREAM, ...end });
  }

  graft(peer: number, position: number, id = this.id): this {
    return this.receive(peer, { type: "graftStream", id, position });
  }

  wave(peer: number, head: number, reach = 0): this {
    const end = { stream: STREAM, head, number: 100 + head, ageMs: 0 };
    return this.receive(peer, { type: "streamMulticast", ...end, id: 55, reach });
  }

  /** The peers acknowledge the latest multicast that each has received. */
  echo(...peers: number[]): this {
    for (const peer of peers) {
      const multicasts = this.history.sent("streamMulticast");
      this.receive(peer, {
        type: "streamAck",
        id: multicasts.findLast(({ to }) => to === peer)!.id,
      });
    }
    return this;
  }

  override down(peer: number, reason: "failed" | "left"): this {
    this.members.delete(peer);
    return super.down(peer, reason);
  }

  degrade(peer: number): this {
    this.degraded.add(peer);
    return this.signal("degradedChanged", 0);
  }

  /** The session to a peer makes no progress from now on. */
  silence(peer: number): this {
    this.unacknowledged.set(peer, this.now);
    return this;
  }

  /** A peer opens or closes the topic. */
  change(peer: number, isOpen: boolean, more: object = {}): this {
    this.subscribers = this.subscribers.filter((one) => one !== peer).concat(isOpen ? peer : []);
    const change = { kind: "topic", peer, names: ["t"], isOpen, ...more };
    return this.fromDirectory({ type: "changed", ...change } as never);
  }

  settle(isFirst = false): this {
    return this.fromDirectory({ type: "settled", isFirst });
  }

  protected override describe(effect: Effect<PubSubMessage>, to: number): string {
    if (effect.type === "expect") return `${to}: expect ${effect.isExpected}`;
    return effect.type === "flush" ? `${to}: flush` : super.describe(effect, to);
  }

  protected override describeMessage = describeMessage;
  protected override describeEvent = describeEvent;
}

function range(first: number, count: number): string {
  return count === 1 ? `${first}` : `${first}-${first + count - 1}`;
}

function describeMessage(message: PubSubMessage): string {
  const reach = "reach" in message && message.reach > 0 ? ` reach ${message.reach}` : "";
  switch (message.type) {
    case "run":
      return `batch ${range(message.position, message.count)}${reach}${message.isTree ? "" : " grafted"}`;
    case "have": {
      const delayed = message.delayed?.map(({ head, delayMs }) => `, ${head} due ${delayMs} ago`);
      const wait = message.isTree ? "" : ` wait ${message.waitMs}`;
      return `have ${message.head}${reach}${wait}${delayed?.join("") ?? ""}`;
    }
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
    case "startQuery":
      return ["older than", message.olderThanMs, ...message.path].join(" ");
    case "startAnswer":
      return ["old up to", message.position, ...message.path].join(" ");
    default:
      return `echo ${message.id}`;
  }
}

function describeEvent(event: PubSubEvent): string {
  if (event.type === "runReceived") return `received ${range(event.number, event.count)}`;
  if (event.type === "messagesLost") return `lost ${event.count} of ${event.from}-${event.to}`;
  return event.type === "streamsHandedOver" ? `handed over ${event.ticket}` : event.type;
}
