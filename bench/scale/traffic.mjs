/**
 * Counts the traffic that each node of this process sends, for each protocol. `stats()` has only
 * the total, so this module intercepts the effects of each `NodeMachine`.
 *
 *     membership   probes, gossip about members, and state exchanges
 *     directory    the parts of session frames that carry directory messages
 *     work         everything else: topics, maps, requests, jobs, and the maintenance of links,
 *                  sessions and relays
 *
 * @see core/composition/sessions/wire.ts and cluster/directory/wire.ts for the wire formats
 * @module
 */
import { EXCHANGE_OPENER, LINK_OPENER } from "hearsay/internal";
import { NodeMachine } from "hearsay/composition";

const LENGTH_BYTES = 4;
const [PACKET_FRAME, SESSION_FRAME, RELAY_FRAME] = [0xe3, 0xe4, 0xe5];
const [SESSION_HEADER_BYTES, PIECE_HEADER_BYTES] = [18, 8];
const CONTINUES = 0x8000_0000;
const USER_MESSAGE = 0x08;
const DIRECTORY = { channel: 0x6d, firstKind: 48, lastKind: 53 };

export const NO_TRAFFIC = {
  work: 0,
  membership: 0,
  directory: 0,
  workPackets: 0,
  membershipPackets: 0,
};

/**
 * Starts counting, and returns a map from each node's name to its counters, which keep being
 * updated.
 */
export function tapMachines() {
  const counters = new Map();
  const taps = new WeakMap();
  const { handle } = NodeMachine.prototype;
  NodeMachine.prototype.handle = function tapped(input, now, rng, host) {
    if (!taps.has(this)) {
      taps.set(this, new Tap());
      counters.set(this.name, taps.get(this).sent);
    }
    handle.call(this, input, now, rng, taps.get(this).before(input, host));
  };
  return counters;
}

/** Counts the effects of one machine, and forwards them to the machine's host. */
class Tap {
  sent = { ...NO_TRAFFIC };
  #host;
  /** The use of each stream: `link`, or the protocol of an exchange. */
  #streams = new Map();
  /**
   * The protocol of each message whose next piece is still to be sent, keyed by stream and flow.
   */
  #unfinished = new Map();

  before(input, host) {
    this.#host = host;
    if (input.type === "chunk" && !this.#streams.has(input.stream)) {
      this.#streams.set(input.stream, useOf(input.part?.opener ?? input.bytes[0]));
    }
    return this;
  }

  datagram(to, peer, packet, checksum) {
    let work = 0;
    for (const { wire, message, size } of packet.parts) {
      if (wire.prefix[0] === USER_MESSAGE && message.type !== "addressee") work += size;
    }
    this.sent.work += work;
    this.sent.membership += packet.size - work;
    this.sent[work > 0 ? "workPackets" : "membershipPackets"]++;
    this.#host.datagram(to, peer, packet, checksum);
  }

  write(stream, bytes) {
    if (!this.#streams.has(stream)) this.#streams.set(stream, useOf(bytes[0]));
    const use = this.#streams.get(stream);
    if (use === "link") this.#countFrame(stream, bytes);
    else this.sent[use] += bytes.length;
    this.#host.write(stream, bytes);
  }

  writePart(stream, part) {
    if (this.#host.writePart === undefined) return this.write(stream, part.encode());
    if (!this.#streams.has(stream)) this.#streams.set(stream, useOf(part.opener));
    this.sent[this.#streams.get(stream)] += part.size;
    this.#host.writePart(stream, part);
  }

  open(stream, to) {
    this.#host.open(stream, to);
  }

  finish(stream) {
    this.#host.finish(stream);
  }

  abort(stream) {
    this.#host.abort(stream);
  }

  notify(event) {
    this.#host.notify(event);
  }

  /** The headers of a frame are counted towards the protocol of the frame's last piece. */
  #countFrame(stream, bytes) {
    let at = LENGTH_BYTES;
    let protocol = bytes[at] === PACKET_FRAME ? "membership" : "work";
    let headers = bytes.length;
    if (bytes[at] === RELAY_FRAME) at += 3 + bytes[at + 2];
    at = bytes[at] === SESSION_FRAME ? at + SESSION_HEADER_BYTES : bytes.length;
    while (at < bytes.length) {
      const [flow, length] = [numberAt(bytes, at), numberAt(bytes, at + 4)];
      const size = PIECE_HEADER_BYTES + (length % CONTINUES);
      const key = stream * 2 ** 32 + flow;
      protocol = this.#unfinished.get(key) ?? protocolOf(bytes, at + PIECE_HEADER_BYTES);
      if (length >= CONTINUES) this.#unfinished.set(key, protocol);
      else this.#unfinished.delete(key);
      this.sent[protocol] += size;
      headers -= size;
      at += size;
    }
    this.sent[protocol] += headers;
  }
}

function useOf(opener) {
  if (opener === LINK_OPENER) return "link";
  return opener === EXCHANGE_OPENER ? "work" : "membership";
}

function protocolOf(bytes, at) {
  const { channel, firstKind, lastKind } = DIRECTORY;
  const isOfChannel = bytes[at] === USER_MESSAGE && bytes[at + 1] === channel;
  const kind = bytes[at + 2];
  return isOfChannel && kind >= firstKind && kind <= lastKind ? "directory" : "work";
}

function numberAt(bytes, at) {
  return bytes[at] * 2 ** 24 + ((bytes[at + 1] << 16) | (bytes[at + 2] << 8) | bytes[at + 3]);
}
