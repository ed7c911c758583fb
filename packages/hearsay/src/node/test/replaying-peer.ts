/**
 * A scripted peer on a virtual host. It answers pings, and answers every state with fixed bytes.
 * @module
 */
import { DEFAULT_LAYER_LIMITS, readLayers, TYPE_BYTE } from "../../core/codec/index.ts";
import { encode } from "../../core/kernel/index.ts";
import type { Address } from "../../core/kernel/index.ts";
import { ACK, PING } from "../../gossip/swim/wire.ts";
import { DEAF_LISTENER, INERT_STREAM } from "../../runtime/host/transport.ts";
import type { StreamListener, Transport, TransportStream } from "../../runtime/host/transport.ts";
import { noop } from "../../runtime/noop.ts";

interface Dial {
  readonly stream: TransportStream;
  answer: string;
  isClosed: boolean;
}

export class ReplayingPeer {
  /** The first byte of each stream that the peer has accepted. */
  readonly streamTypes: Set<number | undefined> = new Set();
  /** The messages in the datagrams that the peer has received. */
  readonly messages: Uint8Array[] = [];
  state: Uint8Array;
  transport!: Transport;

  constructor(state: Uint8Array) {
    this.state = state;
  }

  /** Takes over a host's transport, and returns an unconnected transport for the host's node. */
  takeOver(transport: Transport): Transport {
    this.transport = transport;
    const bind = (): Promise<Address> =>
      transport.bind({
        trouble: noop,
        datagram: (from, bytes) => this.#onDatagram(from, bytes),
        accept: (stream) => this.#accept(stream),
      });
    return { bind, send: noop, open: () => INERT_STREAM, close: () => transport.close() };
  }

  dial(to: Address, bytes: Uint8Array): Dial {
    const close = (): void => void (dial.isClosed = true);
    const stream = this.transport.open(to, {
      ...DEAF_LISTENER,
      opened: () => dial.stream.write(bytes),
      chunk: (chunk) => void (dial.answer += String.fromCharCode(...chunk)),
      ended: close,
      failed: close,
    });
    const dial: Dial = { stream, answer: "", isClosed: false };
    return dial;
  }

  #accept(stream: TransportStream): StreamListener {
    let isAnswered = false;
    const chunk = ([type]: Uint8Array): void => {
      if (isAnswered) return;
      isAnswered = true;
      this.streamTypes.add(type);
      if (type === TYPE_BYTE.pushPull) stream.write(this.state);
      stream.finish();
    };
    return { ...DEAF_LISTENER, chunk };
  }

  #onDatagram(from: Address, packet: Uint8Array): void {
    const message = (bytes: Uint8Array, start: number, end: number): void => {
      this.messages.push(bytes.slice(start, end));
      if (bytes[start] !== TYPE_BYTE.ping) return;
      const { seq } = PING.decode(bytes, start + 1, end);
      this.transport.send(from, encode(ACK, { type: "ack", seq, payload: undefined }));
    };
    const checksumBytes = packet[0] === TYPE_BYTE.crc ? 5 : 0;
    readLayers(packet.subarray(checksumBytes), DEFAULT_LAYER_LIMITS, { message, drop: noop });
  }
}
