/**
 * Everything that is in flight between the nodes of a crowd.
 * @module
 */
import type {
  Address,
  Message,
  PeerId,
  StreamFailure,
  TenantInput,
} from "../../../hearsay/src/core/kernel/index.ts";
import type { CrowdLinks, LinkEnd } from "./crowd-links.ts";
import type { CrowdPeers } from "./crowd-peers.ts";

/** A message or signal under way to a node. */
export interface Arrival {
  arrive(target: ArrivalTarget): void;
}

/** The network of the crowd, as an arrival sees it. */
export interface ArrivalTarget {
  readonly links: CrowdLinks;
  readonly peers: CrowdPeers;
  isAlive(node: PeerId): boolean;
  message(to: PeerId, tenant: number, input: TenantInput): void;
  missed(): void;
  linkUp(node: PeerId, peer: PeerId): void;
  /**
   * Removes an end of a link. The node gets `linkDown` if the link was up, or if a tenant waits for
   * it.
   */
  linkDown(node: PeerId, end: LinkEnd, reason: StreamFailure | "closed"): void;
  /** Later informs a node that `left`, the other end of its link, is gone. */
  broken(node: PeerId, end: LinkEnd, left: LinkEnd): void;
  /** The same, unless peers notice a death only when they use the link. */
  peerDied(node: PeerId, end: LinkEnd, left: LinkEnd): void;
  /** Sends something back. Later messages on this end arrive after it. */
  reply(arrival: Arrival, end?: LinkEnd): void;
}

/** A datagram. The same object is sent and received. */
export class DatagramArrival implements Arrival {
  readonly type = "message";
  readonly carrier = "datagram";
  readonly message: Message;
  readonly peer: PeerId;
  readonly #to: PeerId;
  readonly #tenant: number;
  readonly #peers: CrowdPeers;

  constructor(from: PeerId, to: PeerId, tenant: number, message: Message, peers: CrowdPeers) {
    this.message = message;
    this.peer = from;
    this.#to = to;
    this.#tenant = tenant;
    this.#peers = peers;
  }

  /** Creates the address only for tenants that ask for the origin of a message. */
  get from(): Address {
    return this.#peers.addressOf(this.peer);
  }

  arrive(target: ArrivalTarget): void {
    if (!target.isAlive(this.#to)) return target.missed();
    target.message(this.#to, this.#tenant, this);
  }
}

/** A message on a link. It is lost only together with the link. */
export class LinkedArrival implements Arrival {
  readonly #from: PeerId;
  /** The end of the sender. */
  readonly #end: LinkEnd;
  readonly #tenant: number;
  readonly #message: Message;

  constructor(from: PeerId, end: LinkEnd, tenant: number, message: Message) {
    this.#from = from;
    this.#end = end;
    this.#tenant = tenant;
    this.#message = message;
  }

  arrive(target: ArrivalTarget): void {
    const end = this.#end;
    if (end.isPeerUp) {
      const input = new LinkedInput(this.#message, this.#from, target.peers);
      return target.message(end.peer, this.#tenant, input);
    }
    target.missed();
    const { other } = end;
    // The sender's own host answers for the dead process: its port is closed.
    if (other?.died === true && !end.gone) target.broken(this.#from, end, other);
  }
}

/** A message from a link, created when its receiver is known. */
class LinkedInput {
  readonly type = "message";
  readonly carrier = "link";
  readonly message: Message;
  readonly peer: PeerId;
  readonly #peers: CrowdPeers;

  constructor(message: Message, peer: PeerId, peers: CrowdPeers) {
    this.message = message;
    this.peer = peer;
    this.#peers = peers;
  }

  get from(): Address {
    return this.#peers.addressOf(this.peer);
  }
}

/** A node dials. If the other one is dead, the dial is refused. */
export class Dial implements Arrival {
  readonly #from: PeerId;
  readonly #end: LinkEnd;

  constructor(from: PeerId, end: LinkEnd) {
    this.#from = from;
    this.#end = end;
  }

  arrive(target: ArrivalTarget): void {
    const from = this.#from;
    const dialer = this.#end;
    const to = dialer.peer;
    if (!target.isAlive(to))
      return target.reply(new LinkClosed(from, dialer, "refused", undefined));
    const end = target.links.find(to, from) ?? target.links.add(to, from, false);
    end.other = dialer;
    end.isPeerUp = dialer.up;
    // Two dials cross: the first to arrive makes the link, and the second finds it.
    if (!end.up) {
      end.up = true;
      if (dialer.other === end) dialer.isPeerUp = true;
      target.linkUp(to, from);
    }
    target.reply(new DialAccepted(to, end, dialer), end);
  }
}

/** The dialed node has accepted. */
class DialAccepted implements Arrival {
  readonly #from: PeerId;
  readonly #end: LinkEnd;
  readonly #dialer: LinkEnd;

  constructor(from: PeerId, end: LinkEnd, dialer: LinkEnd) {
    this.#from = from;
    this.#end = end;
    this.#dialer = dialer;
  }

  arrive(target: ArrivalTarget): void {
    const dialer = this.#dialer;
    const end = this.#end;
    // The dialer has closed the link meanwhile, or is dead: the other side must close it.
    if (dialer.died) return target.peerDied(this.#from, end, dialer);
    if (dialer.gone) return target.reply(new LinkClosed(this.#from, end, "closed", dialer));
    dialer.other = end;
    dialer.isPeerUp = end.up;
    if (dialer.up) return;
    dialer.up = true;
    if (end.other === dialer) end.isPeerUp = true;
    target.linkUp(end.peer, this.#from);
  }
}

/** The other side of a link has closed it, or is dead. */
export class LinkClosed implements Arrival {
  readonly #to: PeerId;
  readonly #end: LinkEnd;
  readonly #reason: StreamFailure | "closed";
  readonly #left: LinkEnd | undefined;

  /**
   * @param end the end of the node that is informed
   * @param left the other end, which is gone, if there was one. There may be a newer one by now
   */
  constructor(
    to: PeerId,
    end: LinkEnd,
    reason: StreamFailure | "closed",
    left: LinkEnd | undefined,
  ) {
    this.#to = to;
    this.#end = end;
    this.#reason = reason;
    this.#left = left;
  }

  arrive(target: ArrivalTarget): void {
    const end = this.#end;
    if (end.gone || (end.other !== undefined && end.other !== this.#left)) return;
    target.linkDown(this.#to, end, this.#reason);
  }
}
