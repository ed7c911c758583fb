// @ts-check
/**
 * Implements datagrams and streams on top of Maelstrom's messages, which can be lost or reordered.
 *
 *     datagram ──────────────────────────────┐
 *     open · opened · data · finish · reset ─┴─▶ { type: "packets", packets: [ … ] } ─▶ one peer
 *
 * The packets of a stream have sequence numbers, and a gap in the numbers resets the stream. This
 * transport never retransmits, because hearsay opens another stream and resends whatever was not
 * acknowledged.
 * @module
 */

/** @typedef {import("hearsay/kernel").Address} Address */
/** @typedef {import("hearsay/runtime").StreamListener} StreamListener */
/** @typedef {import("hearsay/runtime").Transport} Transport */
/** @typedef {import("hearsay/runtime").TransportListener} TransportListener */
/** @typedef {import("hearsay/runtime").TransportStream} TransportStream */

/**
 * @typedef {object} Packet
 * @property {"datagram" | "open" | "opened" | "data" | "finish" | "reset"} kind
 * @property {string} [stream] The stream's id, which consists of the dialer's id and a number.
 * @property {number} [number] The packet's sequence number in its direction of the stream.
 * @property {string} [bytes] The payload, in base64.
 */

/**
 * This node's end of a stream.
 * @typedef {object} End
 * @property {string} id
 * @property {string} peer
 * @property {StreamListener} [listener]
 * @property {number} sent
 * @property {number} received
 * @property {boolean} isFinished
 * @property {boolean} isPeerFinished
 */

/**
 * @typedef {object} MaelstromTransportOptions
 * @property {string} id
 * @property {readonly string[]} ids The ids of all nodes. A node's position in this list determines
 * its address.
 * @property {number} batchMs The minimum interval between two batches of stream packets to the same
 * peer. Datagrams are never delayed.
 * @property {(peer: string, packets: Packet[]) => void} send
 */

/** @type {(bytes: Uint8Array) => string} */
const textOf = (bytes) => Buffer.from(bytes).toString("base64");

/** @implements {Transport} */
export class MaelstromTransport {
  #options;
  /** @type {TransportListener | undefined} */
  #listener;
  /** @type {Map<string, End>} */
  #ends = new Map();
  /**
   * The queued packets for each peer to which a batch was sent recently, or is about to be sent.
   * @type {Map<string, Packet[]>}
   */
  #batches = new Map();
  #dialed = 0;

  /** @param {MaelstromTransportOptions} options */
  constructor(options) {
    this.#options = options;
  }

  /** @param {string} id */
  addressOf(id) {
    return /** @type {Address} */ (`10.0.0.1:${this.#options.ids.indexOf(id) + 1}`);
  }

  /** @param {TransportListener} listener */
  async bind(listener) {
    this.#listener = listener;
    return this.addressOf(this.#options.id);
  }

  /** @type {Transport["send"]} */
  send(to, bytes) {
    const peer = this.#idAt(to);
    const waiting = this.#batches.get(peer)?.splice(0) ?? [];
    this.#options.send(peer, [...waiting, { kind: "datagram", bytes: textOf(bytes) }]);
  }

  /** @type {Transport["open"]} */
  open(to, listener) {
    const end = this.#addEnd(`${this.#options.id}-${this.#dialed++}`, this.#idAt(to));
    end.listener = listener;
    this.#post(end, { kind: "open" });
    return this.#streamOf(end);
  }

  async close() {
    this.#listener = undefined;
    this.#ends.clear();
  }

  /**
   * Handles the packets of a received message.
   * @param {string} peer
   * @param {readonly Packet[]} packets
   */
  receive(peer, packets) {
    for (const packet of packets) {
      const bytes = Buffer.from(packet.bytes ?? "", "base64");
      if (packet.kind === "datagram") this.#listener?.datagram(this.addressOf(peer), bytes);
      else this.#receiveOnStream(peer, packet, bytes);
    }
  }

  /**
   * @param {string} peer
   * @param {Packet} packet
   * @param {Uint8Array} bytes
   */
  #receiveOnStream(peer, { kind, stream = "", number }, bytes) {
    const end = kind === "open" ? this.#addEnd(stream, peer) : this.#ends.get(stream);
    if (end === undefined) {
      if (kind !== "reset") this.#enqueue(peer, { kind: "reset", stream });
    } else if (kind === "reset" || number !== end.received++) {
      this.#reset(end);
      end.listener?.failed("reset");
    } else if (kind === "open") {
      this.#post(end, { kind: "opened" });
      const listener = this.#listener?.accept(this.#streamOf(end), this.addressOf(peer));
      if (listener === undefined) this.#reset(end);
      else end.listener = listener;
    } else if (kind === "opened") end.listener?.opened();
    else if (kind === "data") end.listener?.chunk(bytes);
    else {
      end.isPeerFinished = true;
      if (end.isFinished) this.#ends.delete(end.id);
      end.listener?.ended();
    }
  }

  /**
   * @param {End} end
   * @returns {TransportStream}
   */
  #streamOf(end) {
    const isWritable = () => this.#ends.has(end.id) && !end.isFinished;
    return {
      write: (bytes) => {
        if (!isWritable()) return;
        this.#post(end, { kind: "data", bytes: textOf(bytes) });
        queueMicrotask(() => isWritable() && end.listener?.writable());
      },
      finish: () => {
        if (!isWritable()) return;
        end.isFinished = true;
        this.#post(end, { kind: "finish" });
        if (end.isPeerFinished) this.#ends.delete(end.id);
      },
      abort: () => this.#reset(end),
    };
  }

  /** @type {(id: string, peer: string) => End} */
  #addEnd(id, peer) {
    const end = { id, peer, sent: 0, received: 0, isFinished: false, isPeerFinished: false };
    this.#ends.set(id, end);
    return end;
  }

  /** @param {End} end */
  #reset({ id, peer }) {
    if (this.#ends.delete(id)) this.#enqueue(peer, { kind: "reset", stream: id });
  }

  /** @type {(end: End, packet: Packet) => void} */
  #post(end, packet) {
    this.#enqueue(end.peer, { ...packet, stream: end.id, number: end.sent++ });
  }

  /** @type {(peer: string, packet: Packet) => void} */
  #enqueue(peer, packet) {
    const batch = this.#batches.get(peer);
    if (batch !== undefined) return void batch.push(packet);
    this.#batches.set(peer, [packet]);
    setImmediate(() => this.#flush(peer));
  }

  /** @param {string} peer */
  #flush(peer) {
    const packets = this.#batches.get(peer)?.splice(0) ?? [];
    if (packets.length > 0) this.#options.send(peer, packets);
    if (packets.length === 0 || this.#options.batchMs === 0) this.#batches.delete(peer);
    else setTimeout(() => this.#flush(peer), this.#options.batchMs);
  }

  /** @param {Address} address */
  #idAt(address) {
    const id = this.#options.ids[Number(address.split(":")[1]) - 1];
    if (id === undefined) throw new Error(`no node of Maelstrom has the address ${address}`);
    return id;
  }
}
