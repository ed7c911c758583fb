/**
 * Runs `Averaging` without a member list. The nodes that open an aggregate may not know each other,
 * so every other node takes part too, without a value and only while some node wants results.
 *
 * When an aggregate becomes active, the node floods a `wake` message. The first epoch has no
 * result, because nodes are still joining the aggregate. A node that knows of no aggregate sends
 * nothing and sets no timer.
 * @see docs/protocols/aggregation.md
 * @module
 */
import { NO_PEER, wiring } from "../../core/kernel/index.ts";
import type {
  Carrier,
  Instant,
  PeerId,
  Peers,
  PeerSampler,
  Rng,
  Tenant,
} from "../../core/kernel/index.ts";
import type { TenantEffects, TenantInput, TenantWire } from "../../core/kernel/index.ts";
import { Averaging, MAX_AGGREGATES } from "../aggregation/protocol/index.ts";
import type {
  Aggregated,
  AveragingCommand,
  AveragingConfig,
  AveragingMessage,
  ValueWanted,
} from "../aggregation/protocol/index.ts";
import { InterceptedEffects } from "../broadcast/intercepted-effects.ts";
import { entryOf } from "../overlay/index.ts";
import type { PeerEntry } from "../overlay/index.ts";
import { ReferredPartners } from "./partners.ts";
import { AGGREGATE_WIRE, WALK_HOPS } from "./wire.ts";
import type { AggregateMessage, Referral } from "./wire.ts";

interface AggregateRelayOptions {
  /** This node's entry, with the name that it uses on the wire. */
  readonly self: PeerEntry;
  readonly peers: Peers;
  readonly view: PeerSampler;
  readonly config: AveragingConfig;
}

/** Events are wrapped, because the application's own protocols can emit the same types. */
export interface AggregateRelayEvent {
  readonly type: "aggregateRelay";
  readonly event:
    | Aggregated
    | ValueWanted
    /** The node does not have the capacity to take part in an aggregate that other nodes opened. */
    | { readonly type: "aggregateSkipped"; readonly aggregate: string };
}

type Effects = TenantEffects<AggregateMessage>;

/** With this fan-out, the flood misses one node in e^8. The regular exchanges wake those nodes. */
const WAKE_FANOUT = 8;

export class AggregateRelay implements Tenant<AggregateMessage, AveragingCommand> {
  readonly name = "hearsay.aggregates";
  readonly wire: TenantWire<AggregateMessage> = wiring(AGGREGATE_WIRE);
  readonly averaging: Averaging;
  readonly #options: AggregateRelayOptions;
  readonly #innerEffects: InterceptedEffects<AveragingMessage>;
  /** The arguments of the `handle` call in progress. */
  #context!: { readonly now: Instant; readonly rng: Rng; readonly effects: Effects };
  private readonly partners: ReferredPartners;
  /** The aggregates that the application has open. */
  private readonly opened = new Set<string>();

  constructor(options: AggregateRelayOptions) {
    const { peers, view, config } = options;
    this.#options = options;
    this.partners = new ReferredPartners(peers, view, () => this.#context.now);
    this.averaging = new Averaging({ sampler: this.partners, config });
    this.#innerEffects = new InterceptedEffects((event) => this.#notify(event as Aggregated));
  }

  get deadline(): Instant {
    return this.averaging.deadline;
  }

  /**
   * The number of aggregates that count against the limit. A sleeping aggregate that only other
   * nodes opened does not count, because it can be evicted at any time.
   */
  get used(): number {
    const { averaging, opened } = this;
    return averaging.aggregates.filter((name) => opened.has(name) || !averaging.isAsleep(name))
      .length;
  }

  handle(
    input: TenantInput<AggregateMessage, AveragingCommand>,
    now: Instant,
    rng: Rng,
    effects: Effects,
  ): void {
    this.#context = { now, rng, effects };
    switch (input.type) {
      case "message":
        return this.#onMessage(input);
      case "command":
        return this.#onCommand(input.command);
      case "timeout":
        return this.#toInner(input);
      default:
    }
  }

  #onCommand(command: AveragingCommand): void {
    const { aggregate } = command;
    if (command.type === "withdraw") {
      this.opened.delete(aggregate);
      // The node holds a share of the other nodes' values, so it must finish the epoch.
      return this.#command({ type: "contribute", aggregate, onDemand: true });
    }
    if (command.type === "contribute") this.opened.add(aggregate);
    if (!this.#hold(aggregate)) return;
    if (command.type === "want" || command.onDemand !== true) this.#wake(aggregate, NO_PEER);
    this.#command(command);
  }

  #onMessage(input: TenantInput<AggregateMessage> & { readonly type: "message" }): void {
    const { message, peer } = input;
    const { effects } = this.#context;
    switch (message.type) {
      case "wake":
        if (this.#hold(message.aggregate)) this.#wake(message.aggregate, peer);
        return;
      case "referral":
        return this.#onReferral(message, peer, input.carrier);
      case "exchange":
        effects.send(peer, { type: "referral", peer: this.partners.refer(peer) });
        if (!this.#hold(message.aggregate)) return;
        break;
      default:
    }
    this.#toInner({ ...input, message });
  }

  #onReferral({ peer, hops }: Referral, from: PeerId, carrier: Carrier): void {
    const { self, peers } = this.#options;
    const { now, effects } = this.#context;
    const { partners } = this;
    const { linked } = partners;
    const isOwn = peer.name === self.name;
    if (hops === undefined && carrier === "datagram") {
      linked.onDatagram(now);
      if (!isOwn) partners.onReferral(peer);
    } else if (hops === undefined) {
      // A referral on a link is not followed, because each new partner would cost a connection.
      linked.onAnswer(entryOf(from, peers));
      if (linked.takeWalk(now)) this.#walk(self, WALK_HOPS);
    } else if (hops === 0) {
      if (isOwn) linked.add(entryOf(from, peers));
    } else if (hops > 1 || isOwn) {
      // A walk that would end at its origin takes one more hop.
      this.#walk(peer, Math.max(1, hops - 1));
    } else {
      effects.send(partners.retain(peer), { type: "referral", peer, hops: 0 });
    }
  }

  #walk(origin: PeerEntry, hops: number): void {
    const { rng, effects } = this.#context;
    const next = this.partners.nextHop(hops, rng);
    if (next !== undefined) effects.send(next, { type: "referral", peer: origin, hops });
  }

  /**
   * Adds the aggregate, asleep and without a value, if it is unknown. Returns false if the node is
   * at capacity and cannot evict another aggregate.
   */
  #hold(aggregate: string): boolean {
    const { averaging, opened } = this;
    const held = averaging.aggregates;
    if (held.includes(aggregate)) return true;
    if (held.length >= MAX_AGGREGATES) {
      const relayed = held.filter((name) => !opened.has(name));
      const idle = relayed.find((name) => averaging.isAsleep(name));
      const evicted = idle ?? (opened.has(aggregate) ? relayed[0] : undefined);
      if (idle === undefined) {
        this.#notify({ type: "aggregateSkipped", aggregate: evicted ?? aggregate });
      }
      if (evicted === undefined) return false;
      this.#command({ type: "withdraw", aggregate: evicted });
    }
    this.#command({ type: "contribute", aggregate, onDemand: true });
    return true;
  }

  #wake(aggregate: string, from: PeerId): void {
    if (!this.averaging.isAsleep(aggregate)) return;
    const { rng, effects } = this.#context;
    this.#command({ type: "want", aggregate });
    for (const peer of this.#options.view.sample(WAKE_FANOUT, from, rng)) {
      effects.send(peer, { type: "wake", aggregate });
    }
  }

  #command(command: AveragingCommand): void {
    this.#toInner({ type: "command", command });
  }

  #toInner(input: TenantInput<AveragingMessage, AveragingCommand>): void {
    const { now, rng, effects } = this.#context;
    this.averaging.handle(input, now, rng, this.#innerEffects.to(effects));
  }

  #notify(event: AggregateRelayEvent["event"]): void {
    this.#context.effects.notify<AggregateRelayEvent>({ type: "aggregateRelay", event });
  }
}
