/**
 * The map relay of one node. The test plays the overlay and the peers, and there are no periodic
 * comparisons by default, so no repair can hide a missing message.
 * @module
 */
import { PeerTable } from "../../../core/composition/index.ts";
import { channelBit, DAY_MS, encode, RecordedEffects, Sfc32 } from "../../../core/kernel/index.ts";
import type { Address, Instant, PeerId, Rng, StreamFailure } from "../../../core/kernel/index.ts";
import type { TenantEffect, TenantInput } from "../../../core/kernel/index.ts";
import type { AntiEntropyConfig, News } from "../../anti-entropy/index.ts";
import type { MapsConfig } from "../../maps/protocol/index.ts";
import { Scene, setOf, STORE_CONFIG } from "../../maps/protocol/test/scene.ts";
import type { Node } from "../../maps/protocol/test/scene.ts";
import type { PeerEntry } from "../../overlay/index.ts";
import { KnownPeers } from "../../peer-finder/index.ts";
import { FixedFindings } from "../../peer-finder/test/fixed-findings.ts";
import type { MapRelayCommand, MapRelayEvent } from "../context.ts";
import { MapRelay } from "../map-relay.ts";
import { RELAY_CHANNEL } from "../wire.ts";
import type { Clocks, Flow, RelayMessage, ReplicaStatus } from "../wire.ts";

interface Options extends Partial<AntiEntropyConfig>, Partial<Pick<MapsConfig, "limits">> {
  /** The peers in the overlay's view, one letter each. */
  readonly view?: string;
  /** The peers that the overlay knows outside its view. */
  readonly remembered?: string;
  /** With `false`, the overlay is peer sampling instead of HyParView. */
  readonly hasLinks?: boolean;
  /** The peers in other zones. */
  readonly remote?: string;
}

interface Output {
  readonly type: string;
  readonly text: string;
  readonly at: number;
  readonly to?: string;
  readonly message?: RelayMessage;
}

type MessageOf<T> = Extract<RelayMessage, { type: T }>;

/** The node is named `me`, its usual map `map`, and each peer has a letter. */
export class ScriptedRelay {
  readonly peers: PeerTable = new PeerTable();
  readonly machine: MapRelay;
  readonly findings: FixedFindings = new FixedFindings();
  readonly known: KnownPeers;
  view: string;
  remembered: PeerEntry[];
  /** Whether a large message is arriving on the links. Other bytes arrive only with messages. */
  isReceiving = false;
  /** This node's latest report on the link to each peer. */
  readonly flows: Map<string, Flow> = new Map();
  readonly #scene = new Scene();
  readonly #random = new Sfc32(1);
  /** Each random delay has its mean. */
  readonly #rng: Rng = {
    below: (bound) => this.#random.below(bound),
    unit: () => 0.5,
    fork: () => this.#rng,
  };
  readonly #receivedAt = new Map<PeerId, Instant>();
  #output: Output[] = [];

  constructor({
    view = "",
    remembered = "",
    hasLinks = true,
    remote = "",
    limits = {},
    ...antiEntropy
  }: Options = {}) {
    this.view = view;
    this.remembered = [...remembered].map(entryNamed);
    const members = (): PeerId[] => [...this.view].map((name) => this.#peer(name));
    this.known = new KnownPeers({
      peers: this.peers,
      view: {
        get members() {
          return members();
        },
      },
      remembered: () => this.remembered,
      findings: () => this.findings,
    });
    this.machine = new MapRelay({
      name: "me",
      peers: this.peers,
      view: {
        get members() {
          return members();
        },
        get size() {
          return members().length;
        },
        sample: (count) => members().slice(0, count),
      },
      overlay: hasLinks ? "hyparview" : undefined,
      known: this.known,
      isInZone: (address) => ![...remote].some((name) => entryNamed(name).address === address),
      config: { ...STORE_CONFIG, limits, antiEntropy: { intervalMs: DAY_MS, ...antiEntropy } },
      epoch: this.#scene.turn.wallMs / 1000,
    });
  }

  get now(): Instant {
    return this.#scene.now as Instant;
  }

  get wallMs(): number {
    return this.#scene.turn.wallMs;
  }

  // The application

  get maps(): string[] {
    return this.machine.stores.map(({ name }) => name);
  }

  get keys(): string[] {
    return this.machine.stores.flatMap((store) => [...store.keys()]).sort();
  }

  command(command: MapRelayCommand): this {
    return this.#handle({ type: "command", command });
  }

  use(store = "map"): this {
    return this.command({ type: "use", store });
  }

  becomeFirst(): this {
    this.findings.isFirst = true;
    return this.command({ type: "ready" });
  }

  /** Opens a map as the first node of a cluster, which takes 25 ms. */
  create(store = "map"): this {
    return this.becomeFirst().use(store).run(25);
  }

  set(key: string, more: Parameters<typeof setOf>[1] = {}, store = "map"): this {
    const { wallMs } = this.#scene.turn;
    return this.command({ type: "mutate", id: 1, store, mutation: setOf(key, more), wallMs });
  }

  shutDown(): this {
    this.known.onClosing(this.now);
    return this.command({ type: "shutDown", timeoutMs: 8000 });
  }

  // The overlay, the links and the clock

  signal(type: "neighbourUp" | "neighbourDown", name: string, overlay = "hyparview"): this {
    return this.#handle({ type: "signal", signal: { type, overlay, peer: this.#peer(name) } });
  }

  linkUp(names: string): this {
    for (const name of names) this.#handle({ type: "linkUp", peer: this.#peer(name) });
    return this;
  }

  linkDown(name: string, reason: StreamFailure | "closed" = "reset"): this {
    return this.#handle({ type: "linkDown", peer: this.#peer(name), reason });
  }

  linkFree(name: string): this {
    return this.#handle({ type: "linkFree", peer: this.#peer(name) });
  }

  run(ms: number): this {
    const end = this.now + ms;
    for (let steps = 0; this.machine.deadline <= end; steps++) {
      if (steps > 10_000) throw new Error("the deadline does not advance");
      this.#scene.now = Math.max(this.now, this.machine.deadline);
      this.#handle({ type: "timeout" });
    }
    return this.pause(end - this.now);
  }

  /** Lets time pass while the process is blocked. */
  pause(ms: number): this {
    this.#scene.now += ms;
    return this;
  }

  // The peers

  receive(name: string, sent: RelayMessage, carrier: "link" | "datagram" = "link"): this {
    const [from, peer] = [entryNamed(name).address, this.#peer(name)];
    this.#receivedAt.set(peer, this.now);
    return this.#handle({ type: "message", message: this.#overWire(sent), from, peer, carrier });
  }

  /** These peers enter the view, and make themselves neighbours. */
  join(names: string): this {
    this.view = [...new Set(this.view + names)].join("");
    for (const name of names) this.receive(name, { type: "join" });
    return this;
  }

  /** A peer crashes, and leaves the view. */
  lose(name: string): this {
    this.view = this.view.replace(name, "");
    return this.linkDown(name);
  }

  status(names: string, distance: number, more: Partial<ReplicaStatus> = {}): this {
    const replicas = [{ store: "map", distance, hasSource: false, isPartial: false, ...more }];
    for (const name of names) this.receive(name, { type: "status", replicas });
    return this;
  }

  /** These peers report on their links, and acknowledge all marks that this node has sent. */
  flow(names: string, more: Partial<Flow> = {}): this {
    for (const name of names) {
      const acknowledged = this.flows.get(name)?.mark ?? 0;
      const flow = {
        mark: 1,
        acknowledged,
        isLoading: false,
        isSlow: false,
        isPaused: false,
        ...more,
      };
      this.receive(name, { type: "status", replicas: [], flow });
    }
    return this;
  }

  /** These peers announce a route to the root 0. */
  route(names: string, hops: number, isParent = false): this {
    const route = { root: 0, hops, crossings: 0, isParent };
    for (const name of names) this.receive(name, { type: "status", replicas: [], route });
    return this;
  }

  /** Returns a ready replica for a peer, with these keys. */
  replica(name: string, keys: Iterable<string> = [], valueBytes = 1): Node {
    const node = this.#scene.node(name, {}, true);
    node.store.search.end();
    for (const key of keys) this.#scene.write(node, key, valueBytes);
    return node;
  }

  /** Returns the write of a distant node, as a neighbour forwards it. */
  news(key: string, store = "map"): News {
    const delta = this.write(this.replica(`writer of ${key}`), key);
    return { type: "news", store, hops: 0, delta };
  }

  /** Writes to a peer's replica, and returns the delta. */
  write({ store }: Node, key: string): Uint8Array | undefined {
    return store.mutate(setOf(key), this.#scene.turn);
  }

  /** A peer begins a comparison. */
  compare({ store, comparison }: Node): this {
    const parts = [{ store: "map", step: 0, payload: comparison.begin(this.#scene.turn) }];
    return this.receive(store.map.replica, { type: "comparison", parts });
  }

  /** A peer answers this node's comparisons until they end, or until `isInterrupted`. */
  serve({ store, comparison }: Node, isInterrupted = (): boolean => false): this {
    const name = store.map.replica;
    for (
      let comparisons;
      (comparisons = this.sent("comparison", name)).length > 0 && !isInterrupted();
    ) {
      for (const part of comparisons.flatMap(({ parts }) => parts)) {
        const payload = comparison.answer(part.payload as Uint8Array, this.#scene.turn);
        if (payload)
          this.receive(name, {
            type: "comparison",
            parts: [{ ...part, step: part.step + 1, payload }],
          });
      }
    }
    return this;
  }

  // The output

  /** Removes and describes the messages, events and other effects of these types, or of all types. */
  take(...types: string[]): string[] {
    return this.#remove(({ type }) => types.length === 0 || types.includes(type)).map(
      ({ text }) => text,
    );
  }

  /** Like `take`, with the time of each effect. */
  timeline(...types: string[]): string[] {
    return this.#remove(({ type }) => types.includes(type)).map(
      ({ text, at }) => `${text} at ${at}`,
    );
  }

  /** Removes and returns the messages of one type to one peer. */
  sent<T extends RelayMessage["type"]>(type: T, to: string): MessageOf<T>[] {
    return this.#remove((one) => one.type === type && one.to === to).map(
      ({ message }) => message as MessageOf<T>,
    );
  }

  /** Removes and returns the clocks in the messages to one peer. */
  clocksSent(to: string): Clocks[] {
    return this.#remove((one) => one.to === to).flatMap(({ message }) =>
      message?.type === "status" ? (message.clocks ?? []) : [],
    );
  }

  clear(): this {
    this.#output = [];
    return this;
  }

  #remove(matches: (output: Output) => boolean): Output[] {
    const removed = this.#output.filter(matches);
    this.#output = this.#output.filter((output) => !matches(output));
    return removed;
  }

  #peer(name: string): PeerId {
    const peer = this.peers.intern(name, entryNamed(name).address);
    this.peers.setChannels(peer, channelBit(RELAY_CHANNEL));
    return peer;
  }

  #handle(input: TenantInput<RelayMessage, MapRelayCommand>): this {
    const effects = Object.assign(new RecordedEffects<RelayMessage>(), {
      isReceiving: () => this.isReceiving,
      receivedAt: (peer: PeerId) =>
        this.isReceiving ? this.now : (this.#receivedAt.get(peer) ?? -Infinity),
    });
    this.machine.handle(input, this.now, this.#rng, effects);
    for (const effect of effects.take())
      this.#output.push({ ...this.#describe(effect), at: this.now });
    return this;
  }

  #overWire(message: RelayMessage): RelayMessage {
    const codecs = this.machine.wire.messages;
    const bytes = encode(
      codecs.find(({ type }) => type === message.type)!,
      message,
    );
    const codec = codecs.find(({ prefix }) => prefix.every((byte, i) => bytes[i] === byte))!;
    return codec.decode(bytes, codec.prefix.length, bytes.length);
  }

  #describe(effect: TenantEffect<RelayMessage>): Omit<Output, "at"> {
    switch (effect.type) {
      case "sendLinked": {
        const [to, message] = [this.peers.nameOf(effect.peer), this.#overWire(effect.message)];
        if (message.type === "status" && message.flow) this.flows.set(to, message.flow);
        if (message.type === "status" && message.route)
          return { type: "route", text: `${to}: route`, to, message };
        if (message.type === "status" && message.clocks && message.replicas.length === 0)
          return { type: "clocks", text: `${to}: clocks`, to, message };
        return { type: message.type, text: `${to}: ${describeMessage(message)}`, to, message };
      }
      case "link":
      case "unlink":
      case "awaitLink":
        return { type: effect.type, text: `${effect.type} ${this.peers.nameOf(effect.peer)}` };
      case "drop":
        return { type: "drop", text: `drop ${effect.reason}` };
      case "notify": {
        const { event } = effect.event as MapRelayEvent;
        const details = ["map" in event && event.map, "gap" in event && event.gap];
        return { type: event.type, text: [event.type, ...details].filter(Boolean).join(" ") };
      }
      default:
        throw new Error(`the relay may use only links, but has asked for "${effect.type}"`);
    }
  }
}

function entryNamed(name: string): PeerEntry {
  return { name, address: `10.0.0.${name.charCodeAt(0)}:7946` as Address };
}

/** A status reads like `map=2 source`, where 2 is the distance. */
function describeMessage(message: RelayMessage): string {
  if (message.type === "handOverAnswer") return message.state;
  if (message.type !== "status" || message.replicas.length === 0) return message.type;
  return message.replicas
    .map(
      ({ store, distance, hasSource, isPartial }) =>
        `${store}=${distance}${hasSource ? " source" : ""}${isPartial ? " partial" : ""}`,
    )
    .join(", ");
}
