/** Records what nodes send and receive, as an observer on the network would. It works on any transport. */
import type { Ports } from "../../../hearsay/src/runtime/host/clock.ts";
import type {
  StreamListener,
  Transport,
  TransportStream,
} from "../../../hearsay/src/runtime/host/transport.ts";

type Address = Parameters<Transport["open"]>[0];

/** The first byte of the answer to an offer. */
const HANDSHAKE = 0xe3;

export interface TappedStream {
  /** The node on whose transport the stream was recorded. */
  readonly node: string;
  readonly isDialed: boolean;
  readonly other: Address;
  readonly sent: Uint8Array[];
  readonly received: Uint8Array[];
}

export class Wiretap {
  readonly streams: TappedStream[] = [];
  readonly datagrams: Uint8Array[] = [];
  /** Where a dial really goes. */
  route: (node: string, to: Address) => Address = (_, to) => to;

  /** The same ports with a tapped transport. */
  on(node: string, ports: Ports): Ports {
    return { ...ports, transport: (...where) => this.#tap(node, ports.transport(...where)) };
  }

  /** Whether the text appears in any datagram or stream. */
  shows(text: string): boolean {
    const sides = this.streams.flatMap(({ sent, received }) => [sent, received]);
    const all = [...sides.map((chunks) => Buffer.concat(chunks)), ...this.datagrams];
    return all.some((bytes) => Buffer.from(bytes).includes(text));
  }

  #tap(node: string, inner: Transport): Transport {
    const begin = (other: Address, isDialed: boolean) => {
      const tapped: TappedStream = { node, isDialed, other, sent: [], received: [] };
      this.streams.push(tapped);
      return tapped;
    };
    return {
      bind: (listener) =>
        inner.bind({
          trouble: (error) => listener.trouble(error),
          datagram: (from, bytes) => {
            this.datagrams.push(Uint8Array.from(bytes));
            listener.datagram(from, bytes);
          },
          accept: (stream, from) => {
            const tapped = begin(from, false);
            return reading(listener.accept(writing(stream, tapped), from), tapped);
          },
        }),
      send: (to, bytes) => {
        this.datagrams.push(Uint8Array.from(bytes));
        inner.send(to, bytes);
      },
      open: (to, listener) => {
        const tapped = begin(to, true);
        return writing(inner.open(this.route(node, to), reading(listener, tapped)), tapped);
      },
      close: () => inner.close(),
    };
  }
}

function reading(listener: StreamListener, { received }: TappedStream): StreamListener {
  return {
    ...listener,
    chunk(bytes, isAll) {
      received.push(Uint8Array.from(bytes));
      listener.chunk(bytes, isAll);
    },
  };
}

function writing(stream: TransportStream, { sent }: TappedStream): TransportStream {
  return {
    write: (bytes) => (sent.push(Uint8Array.from(bytes)), stream.write(bytes)),
    finish: () => stream.finish(),
    abort: () => stream.abort(),
  };
}

/** Whether the acceptor has answered an offer with the second message of the handshake. */
export function hasHandshake({ isDialed, sent, received }: TappedStream): boolean {
  return (isDialed ? received : sent)[0]?.[0] === HANDSHAKE;
}

export function bytesOf(chunks: readonly Uint8Array[]): number {
  return chunks.reduce((sum, { length }) => sum + length, 0);
}

/** Sends the dialer's chunks again, with a pause for the answer to an offer. Returns the bytes that came back. */
export async function replay(
  { other, sent }: TappedStream,
  from: Transport,
  pause: () => Promise<unknown>,
): Promise<number> {
  let answered = 0;
  const ignore = (): void => {};
  const listener = { opened: ignore, writable: ignore, ended: ignore, failed: ignore };
  const stream = from.open(other, {
    ...listener,
    chunk: ({ length }) => void (answered += length),
  });
  for (const chunk of sent.slice(0, 1)) stream.write(chunk);
  await pause();
  for (const chunk of sent.slice(1)) stream.write(chunk);
  await pause();
  stream.finish();
  await pause();
  stream.abort();
  return answered;
}
