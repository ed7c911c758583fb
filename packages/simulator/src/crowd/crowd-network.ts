/**
 * The network of a crowd: latency, loss, and links.
 *
 *     dialer  ── dial ──▶  acceptor: linkUp       refused, if the acceptor is dead
 *             ◀─ answer ─                         linkUp at the dialer
 *             ═══ messages, in order ═══
 *     the dialer closes the link when no tenant uses it; both sides receive `linkDown`
 *
 * A link has one end at each node. If two nodes dial each other at the same time, they get a single
 * link, as they do in the composition layer of a real node.
 * @module
 */
import { optionError } from "../../../hearsay/src/core/kernel/index.ts";
import type {
  Message,
  PeerId,
  Rng,
  StreamFailure,
  TenantInput,
} from "../../../hearsay/src/core/kernel/index.ts";
import { Dial, LinkClosed, LinkedArrival } from "./crowd-arrivals.ts";
import type { Arrival, ArrivalTarget } from "./crowd-arrivals.ts";
import { CrowdLinks } from "./crowd-links.ts";
import type { LinkEnd } from "./crowd-links.ts";
import type { CrowdPeers } from "./crowd-peers.ts";

/** Options of the network of a `Crowd`. */
export interface CrowdNetworkOptions {
  /**
   * The latency of a message in milliseconds: a constant, or a range from which it is drawn
   * uniformly.
   * @default 1
   */
  readonly latencyMs?: number | readonly [least: number, most: number];
  /** The probability that a message sent outside a link is lost, in `0..1`. @default 0 */
  readonly loss?: number;
  /**
   * When the peers of a dead node notice the broken link: immediately, or when they next send on
   * it.
   * @default "atOnce"
   */
  readonly brokenLinks?: "atOnce" | "whenUsed";
  /**
   * The additional milliseconds until the peers notice, which models the timeouts of real hosts.
   * @default 0
   */
  readonly brokenAfterMs?: number;
  /**
   * If set, `loss` also applies to links. A lost message is sent again after this time, which
   * doubles with each attempt, as in TCP.
   * @internal
   */
  readonly retransmitMs?: number;
  /** Called for every message when it is sent. */
  readonly onMessage?: (from: PeerId, to: PeerId, message: Message) => void;
}

/** Counters of the messages since the crowd was created. */
export interface CrowdCounts {
  readonly sent: number;
  readonly delivered: number;
  readonly lost: number;
  /** The number of messages that were sent to a dead node or on a closed link. */
  readonly missed: number;
}

/** The operations that the network needs from its crowd. */
export interface NetworkSurroundings {
  readonly peers: CrowdPeers;
  now(): number;
  isAlive(node: PeerId): boolean;
  deliver(node: PeerId, tenant: number, input: TenantInput): void;
  deliverAll(node: PeerId, input: TenantInput): void;
  schedule(at: number, arrival: Arrival): void;
}

/** Linux's `tcp_retries2`. The last attempt always arrives, hours after the first. */
const RETRANSMISSIONS = 15;

export class CrowdNetwork implements ArrivalTarget {
  readonly links: CrowdLinks = new CrowdLinks();
  readonly peers: CrowdPeers;
  readonly #around: NetworkSurroundings;
  readonly #latencyRng: Rng;
  readonly #lossRng: Rng;
  readonly #minMs: number;
  readonly #spanMs: number;
  readonly #loss: number;
  readonly #noticesAtOnce: boolean;
  readonly #brokenAfterMs: number;
  readonly #retransmitMs: number;
  readonly #onMessage: CrowdNetworkOptions["onMessage"];
  #sent = 0;
  #delivered = 0;
  #lost = 0;
  #missed = 0;

  /** @throws HearsayError `ERR_OPTION` */
  constructor(rng: Rng, options: CrowdNetworkOptions, around: NetworkSurroundings) {
    const { latencyMs = 1, loss = 0, brokenLinks = "atOnce", brokenAfterMs = 0 } = options;
    const [min, max] = typeof latencyMs === "number" ? [latencyMs, latencyMs] : latencyMs;
    if (!(min >= 0 && max >= min && max < Infinity)) {
      throw optionError("latencyMs", "milliseconds >= 0, or a range [min, max]", latencyMs);
    }
    if (!(loss >= 0 && loss <= 1)) throw optionError("loss", "a probability in 0..1", loss);
    if (!(brokenAfterMs >= 0 && brokenAfterMs < Infinity)) {
      throw optionError("brokenAfterMs", "ms >= 0", brokenAfterMs);
    }
    this.#around = around;
    this.peers = around.peers;
    this.#latencyRng = rng.fork();
    this.#lossRng = rng.fork();
    this.#minMs = min;
    this.#spanMs = max - min;
    this.#loss = loss;
    this.#noticesAtOnce = brokenLinks === "atOnce";
    this.#brokenAfterMs = brokenAfterMs;
    this.#retransmitMs = options.retransmitMs ?? 0;
    this.#onMessage = options.onMessage;
  }

  get counts(): CrowdCounts {
    return {
      sent: this.#sent,
      delivered: this.#delivered,
      lost: this.#lost,
      missed: this.#missed,
    };
  }

  isAlive(node: PeerId): boolean {
    return this.#around.isAlive(node);
  }

  /**
   * Whether datagrams are neither lost nor observed, so that in a round their only effect is their
   * arrival.
   */
  get isPlain(): boolean {
    return this.#loss === 0 && this.#onMessage === undefined;
  }

  /**
   * Counts a request and its response that a machine applied directly, without sending messages.
   */
  countExchange(): void {
    this.#sent += 2;
    this.#delivered += 2;
  }

  /** Sends a datagram, which can be lost. */
  datagram(from: PeerId, to: PeerId, message: Message, arrival: Arrival): void {
    this.#sent++;
    this.#onMessage?.(from, to, message);
    const latency = this.#latency();
    if (this.#loss > 0 && this.#lossRng.unit() < this.#loss) this.#lost++;
    else this.#around.schedule(this.#around.now() + latency, arrival);
  }

  /** Sends a message on a link. Messages on a link keep their order. */
  linked(from: PeerId, end: LinkEnd, tenant: number, message: Message): void {
    this.#sent++;
    this.#onMessage?.(from, end.peer, message);
    let delayMs = 0;
    for (let left = this.#retransmitMs > 0 ? RETRANSMISSIONS : 0; left > 0; left--) {
      if (this.#lossRng.unit() >= this.#loss) break;
      delayMs = 2 * delayMs + this.#retransmitMs;
      this.#lost++;
      this.#sent++;
      this.#onMessage?.(from, end.peer, message);
    }
    this.reply(new LinkedArrival(from, end, tenant, message), end, delayMs);
  }

  /** Creates the dialer's end of a link and sends the connection attempt. */
  dial(from: PeerId, to: PeerId): LinkEnd {
    const end = this.links.add(from, to, true);
    this.reply(new Dial(from, end), end);
    return end;
  }

  /**
   * Removes this end and notifies the other side. The notification arrives after all messages that
   * were sent from this end.
   */
  close(from: PeerId, end: LinkEnd): void {
    const { peer, other } = end;
    this.links.delete(from, end);
    // If the dial has not arrived yet, no notification is needed: the other node will find that
    // this end is gone.
    if (other !== undefined) this.reply(new LinkClosed(peer, other, "closed", end), end);
  }

  /**
   * Removes the ends of a node that dies. Its peers notice at once, or when they send the next
   * message.
   */
  kill(node: PeerId): void {
    for (const end of this.links.removeAll(node)) {
      if (end.other !== undefined) this.peerDied(end.peer, end.other, end);
    }
  }

  // Delivers a message to a tenant. This method and the following ones implement `ArrivalTarget`.

  message(to: PeerId, tenant: number, input: TenantInput): void {
    this.#delivered++;
    this.#around.deliver(to, tenant, input);
  }

  missed(): void {
    this.#missed++;
  }

  linkUp(node: PeerId, peer: PeerId): void {
    this.#around.deliverAll(node, { type: "linkUp", peer });
  }

  linkDown(node: PeerId, end: LinkEnd, reason: StreamFailure | "closed"): void {
    this.links.delete(node, end);
    this.#around.deliverAll(node, { type: "linkDown", peer: end.peer, reason });
  }

  broken(node: PeerId, end: LinkEnd, remoteEnd: LinkEnd): void {
    const at = this.#around.now() + this.#brokenAfterMs + this.#latency();
    this.#around.schedule(at, new LinkClosed(node, end, "reset", remoteEnd));
  }

  peerDied(node: PeerId, end: LinkEnd, remoteEnd: LinkEnd): void {
    if (this.#noticesAtOnce) this.broken(node, end, remoteEnd);
  }

  reply(arrival: Arrival, end?: LinkEnd, delayMs = 0): void {
    let at = this.#around.now() + delayMs + this.#latency();
    if (end !== undefined) {
      at = Math.max(at, end.arrivesAt);
      end.arrivesAt = at;
    }
    this.#around.schedule(at, arrival);
  }

  #latency(): number {
    return this.#minMs + (this.#spanMs === 0 ? 0 : this.#latencyRng.unit() * this.#spanMs);
  }
}
