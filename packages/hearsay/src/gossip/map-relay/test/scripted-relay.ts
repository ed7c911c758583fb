/**
 * The map relay of one node. The test plays the overlay and the peers, and there are no periodic
 * comparisons by default, so no repair can hide a missing message.
 * @module
 */
import type { Effect } from "../../../core/composition/test/outputs.ts";
import { entryOf, Scripted, withMeanDelays } from "../../../core/composition/test/scripted.ts";
import { channelBit, DAY_MS } from "../../../core/kernel/index.ts";
import type { Instant, PeerId } from "../../../core/kernel/index.ts";
import type { AntiEntropyConfig, News } from "../../anti-entropy/index.ts";
import type { MapsConfig } from "../../maps/protocol/index.ts";
import { Scene, setOf, STORE_CONFIG } from "../../maps/protocol/test/scene.ts";
import type { Node } from "../../maps/protocol/test/scene.ts";
import type { PeerEntry } from "../../overlay/index.ts";
import { KnownPeers } from "../../peer-finder/index.ts";
import { FixedFindings } from "../../peer-finder/test/fixed-findings.ts";
import type { MapRelayEvent } from "../context.ts";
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

/** The node is named `me`, its usual map `map`, and each peer has a letter. */
export class ScriptedRelay extends Scripted<MapRelay, MapRelayEvent> {
  readonly findings: FixedFindings = new FixedFindings();
  readonly known: KnownPeers;
  view: string;
  remembered: PeerEntry[];
  /** Whether a large message is arriving on the links. Other bytes arrive only with messages. */
  isReceiving = false;
  /** This node's latest report on the link to each peer. */
  readonly flows: Map<string, Flow> = new Map();
  readonly #scene = new Scene();
  readonly #receivedAt = new Map<PeerId, Instant>();
  override rng = withMeanDelays();
  protected override clock = this.#scene;
  protected override channels = channelBit(RELAY_CHANNEL);
  protected override recodes = true;

  constructor({
    view = "",
    remembered = "",
    hasLinks = true,
    remote = "",
    limits = {},
    ...antiEntropy
  }: Options = {}) {
    super();
    this.view = view;
    this.remembered = [...remembered].map(entryOf);
    this.provide({
      isReceiving: () => this.isReceiving,
      receivedAt: (peer) =>
        this.isReceiving ? this.now : (this.#receivedAt.get(peer) ?? -Infinity),
    });
    const parts = { peers: this.peers, view: this.viewOf(() => this.view) };
    this.known = new KnownPeers({
      ...parts,
      remembered: () => this.remembered,
      findings: () => this.findings,
    });
    this.machine = new MapRelay({
      ...parts,
      name: "me",
      overlay: hasLinks ? "hyparview" : undefined,
      known: this.known,
      isInZone: (address) => ![...remote].some((name) => entryOf(name).address === address),
      config: { ...STORE_CONFIG, limits, antiEntropy: { intervalMs: DAY_MS, ...antiEntropy } },
      epoch: this.#scene.turn.wallMs / 1000,
    });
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

  // The peers

  override receive(name: string, message: RelayMessage, carrier?: "datagram"): this {
    this.#receivedAt.set(this.peer(name), this.now);
    return super.receive(name, message, carrier);
  }

  override signal(type: "neighbourUp" | "neighbourDown", name: string, more = {}): this {
    return super.signal(type, name, { overlay: "hyparview", ...more });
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
      (comparisons = this.takeSent("comparison", name)).length > 0 && !isInterrupted();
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

  /** Removes the effects of these types, and returns their lines. */
  takeLines(...kinds: string[]): string[] {
    return this.takeOnly(...kinds).lines;
  }

  /** Like `takeLines`, with the time of each effect. */
  timeline(...kinds: string[]): string[] {
    return this.takeOnly(...kinds).timedLines;
  }

  /** Removes the messages to one peer, and returns their clocks. */
  clocksSent(to: string): Clocks[] {
    const sent = this.takeWhere((one) => one.to === to && "message" in one).sent("status");
    return sent.flatMap(({ clocks }) => clocks ?? []);
  }

  protected override record(effect: Effect<RelayMessage>): void {
    if (!["sendLinked", "link", "unlink", "awaitLink", "drop", "notify"].includes(effect.type)) {
      throw new Error(`the relay may use only links, but has asked for "${effect.type}"`);
    }
    if (effect.type === "sendLinked" && effect.message.type === "status" && effect.message.flow) {
      this.flows.set(this.nameOf(effect.peer), effect.message.flow);
    }
    super.record(effect);
  }

  protected override kindOf(effect: Effect<RelayMessage>): string {
    if (effect.type === "notify") return (effect.event as MapRelayEvent).event.type;
    return "message" in effect ? kindOf(effect.message) : effect.type;
  }

  protected override describeMessage = describeMessage;

  protected override describeEvent({ event }: MapRelayEvent): string {
    return [event.type, "map" in event && event.map, "gap" in event && event.gap]
      .filter(Boolean)
      .join(" ");
  }
}

/** Routes and clocks travel in a status, but tests take them separately. */
function kindOf(message: RelayMessage): string {
  if (message.type !== "status") return message.type;
  if (message.route) return "route";
  return message.clocks && message.replicas.length === 0 ? "clocks" : "status";
}

/** A status reads like `map=2 source`, where 2 is the distance. */
function describeMessage(message: RelayMessage): string {
  if (message.type === "handOverAnswer") return message.state;
  if (message.type !== "status" || message.route || message.replicas.length === 0)
    return kindOf(message);
  return message.replicas
    .map(
      ({ store, distance, hasSource, isPartial }) =>
        `${store}=${distance}${hasSource ? " source" : ""}${isPartial ? " partial" : ""}`,
    )
    .join(", ");
}
