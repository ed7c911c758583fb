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

/** A message or signal that is in flight to a node. */
export interface Arrival {
  arrive(target: ArrivalTarget): void;
}

/** The operations of the crowd's network that an `Arrival` uses. */
export interface ArrivalTarget {
  readonly links: CrowdLinks;
  readonly peers: CrowdPeers;
  isAlive(node: PeerId): boolean;
  message(to: PeerId, tenant: number, input: TenantInput): void;
  missed(): void;
  linkUp(node: PeerId, peer: PeerId): void;
  /**
   * Removes one end of a link. The node receives `linkDown` if the link was up, or if a tenant is
   * waiting for the link.
   */
  linkDown(node: PeerId, end: LinkEnd, reason: StreamFailure | "closed"): void;
  /** Schedules a connection reset for `node`, because the remote end of its link has closed. */
  broken(node: PeerId, end: LinkEnd, remoteEnd: LinkEnd): void;
  /**
   * Acts like `broken`, but does nothing if peers notice a dead node only when they use the link.
   */
  peerDied(node: PeerId, end: LinkEnd, remoteEnd: LinkEnd): void;
  /** Schedules a reply. Messages that are sent later from `end` arrive after the reply. */
  reply(arrival: Arrival, end?: LinkEnd): void;
}

/** A datagram. The same object serves as the queued event and as the input of the receiver. */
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

  /**
   * The sender's address. It is a getter, so that the address is created only if a tenant reads it.
   */
  get from(): Address {
    return this.#peers.addressOf(this.peer);
  }

  arrive(target: ArrivalTarget): void {
    if (!target.isAlive(this.#to)) return target.missed();
    target.message(this.#to, this.#tenant, this);
  }
}

/** A message on a link. The message is lost only if the link breaks. */
export class LinkedArrival implements Arrival {
  readonly #from: PeerId;
  /** The sender's end of the link. */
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
    // The receiving process is dead and its port is closed, so the send resets the link.
    if (other?.died === true && !end.gone) target.broken(this.#from, end, other);
  }
}

/** The input for a message that arrived on a link. It is created on delivery. */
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

/** A connection attempt. It is refused if the dialed node is dead. */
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
    // If two nodes dial each other at the same time, the first dial to arrive establishes the link,
    // and the second dial finds the link already up.
    if (!end.up) {
      end.up = true;
      if (dialer.other === end) dialer.isPeerUp = true;
      target.linkUp(to, from);
    }
    target.reply(new DialAccepted(to, end, dialer), end);
  }
}

/** The reply that the dialed node has accepted the connection. */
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
    // If the dialer has died or closed the link in the meantime, the acceptor must close its end
    // too.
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

/** The notification that the other side of a link has closed the link or has died. */
export class LinkClosed implements Arrival {
  readonly #to: PeerId;
  readonly #end: LinkEnd;
  readonly #reason: StreamFailure | "closed";
  readonly #remoteEnd: LinkEnd | undefined;

  /**
   * @param end the end that belongs to the notified node
   * @param remoteEnd the end that has closed, or `undefined` if there was none. A newer end may
   * have replaced it by the time of arrival
   */
  constructor(
    to: PeerId,
    end: LinkEnd,
    reason: StreamFailure | "closed",
    remoteEnd: LinkEnd | undefined,
  ) {
    this.#to = to;
    this.#end = end;
    this.#reason = reason;
    this.#remoteEnd = remoteEnd;
  }

  arrive(target: ArrivalTarget): void {
    const end = this.#end;
    if (end.gone || (end.other !== undefined && end.other !== this.#remoteEnd)) return;
    target.linkDown(this.#to, end, this.#reason);
  }
}
