/**
 * The implementation of `TenantEffects` for a crowd. One object serves all nodes, and acts for the
 * node that is currently handling an input.
 * @module
 */
import { invariant } from "../../../hearsay/src/core/kernel/index.ts";
import type {
  Address,
  Message,
  NodeEvent,
  NodeSignal,
  PeerId,
  TenantEffects,
  TenantInput,
} from "../../../hearsay/src/core/kernel/index.ts";
import { DatagramArrival } from "./crowd-arrivals.ts";
import type { CrowdNetwork } from "./crowd-network.ts";
import type { CrowdPeers } from "./crowd-peers.ts";

/** The operations that `CrowdEffects` needs from its crowd. */
export interface CrowdEffectsSurroundings {
  /**
   * Queues an input for a tenant of the same node. The input is handled after the current tenant
   * has returned.
   */
  enqueue(tenant: number, input: TenantInput): void;
  notify(node: PeerId, event: NodeEvent): void;
}

export class CrowdEffects implements TenantEffects {
  /**
   * The node that is currently handling an input. The next two fields are the index of the running
   * tenant and the node's number of tenants.
   */
  node: PeerId = 0 as PeerId;
  tenant = 0;
  tenants = 0;
  readonly #drops = new Map<string, number>();
  readonly #peers: CrowdPeers;
  readonly #network: CrowdNetwork;
  readonly #around: CrowdEffectsSurroundings;

  constructor(peers: CrowdPeers, network: CrowdNetwork, around: CrowdEffectsSurroundings) {
    this.#peers = peers;
    this.#network = network;
    this.#around = around;
  }

  /** The number of dropped messages for each reason. */
  get drops(): Readonly<Record<string, number>> {
    return Object.fromEntries(this.#drops);
  }

  send(peer: PeerId, message: Message, second?: Message): void {
    const { node, tenant } = this;
    const arrival = new DatagramArrival(node, peer, tenant, message, this.#peers);
    this.#network.datagram(node, peer, message, arrival);
    if (second !== undefined) this.send(peer, second);
  }

  sendTo(address: Address, message: Message): void {
    this.send(this.#peers.at(address), message);
  }

  link(peer: PeerId): void {
    const { node, tenant } = this;
    const known = this.#network.links.find(node, peer);
    const end = known ?? this.#network.dial(node, peer);
    end.userBits |= 1 << tenant;
    if (end.up) this.#around.enqueue(tenant, { type: "linkUp", peer });
  }

  sendLinked(peer: PeerId, message: Message): void {
    const { node, tenant } = this;
    const end = this.#network.links.find(node, peer);
    if (end?.up !== true) return this.drop("noLink");
    this.#network.linked(node, end, tenant, message);
  }

  /** The links of a crowd have no back-pressure. */
  awaitLink(peer: PeerId): void {
    const isUp = this.#network.links.find(this.node, peer)?.up === true;
    if (isUp) this.#around.enqueue(this.tenant, { type: "linkFree", peer });
  }

  unlink(peer: PeerId): void {
    const end = this.#network.links.find(this.node, peer);
    if (end === undefined) return;
    end.userBits &= ~(1 << this.tenant);
    if (end.userBits !== 0 || !end.dialed) return;
    const wasUp = end.up;
    this.#network.close(this.node, end);
    if (!wasUp) return;
    for (let tenant = 0; tenant < this.tenants; tenant++) {
      this.#around.enqueue(tenant, { type: "linkDown", peer, reason: "closed" });
    }
  }

  signal(signal: NodeSignal): void {
    for (let other = 0; other < this.tenants; other++) {
      if (other !== this.tenant) this.#around.enqueue(other, { type: "signal", signal });
    }
  }

  notify(event: NodeEvent): void {
    this.#around.notify(this.node, event);
  }

  drop(reason: string): void {
    this.#drops.set(reason, (this.#drops.get(reason) ?? 0) + 1);
  }

  gossip(): void {
    unavailable("gossip");
  }

  offer(): void {
    unavailable("offer");
  }

  dial(): void {
    unavailable("dial");
  }

  write(): void {
    unavailable("write");
  }

  writePart(): void {
    unavailable("writePart");
  }

  finish(): void {
    unavailable("finish");
  }

  abort(): void {
    unavailable("abort");
  }
}

/** A crowd has no byte streams, and no packets that could carry piggybacked updates. */
function unavailable(effect: string): never {
  invariant(false, `a Crowd does not support the effect ${effect}; run this protocol in a World`);
}
