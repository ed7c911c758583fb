/**
 * The events of streams: segments in flight, and timeouts of the operating systems.
 * @module
 */
import { ChunkOfPart, isBytes } from "../../../hearsay/src/core/kernel/index.ts";
import type { StreamId, StreamPart } from "../../../hearsay/src/core/kernel/index.ts";
import type { Segment, Socket } from "./socket.ts";
import type { Due } from "../time/timeline.ts";

/** The simulated TCP stack that handles these events. */
export interface SegmentReceiver {
  arrive(socket: Socket, segment: Segment): void;
  giveUp(socket: Socket, since: number): void;
}

/** A chunk that carries a `StreamPart` as an object, without encoding it. */
export class StreamPartChunk extends ChunkOfPart {
  readonly stream: StreamId;

  constructor(stream: StreamId, part: StreamPart) {
    super(part);
    this.stream = stream;
  }
}

/** Returns the size of a segment's payload in bytes. */
export function segmentSize(segment: Segment): number {
  if (typeof segment === "string") return 0;
  return isBytes(segment) ? segment.length : segment.size;
}

/** A segment in flight. */
export class SegmentArrival implements Due {
  readonly #tcp: SegmentReceiver;
  readonly #socket: Socket;
  readonly #segment: Segment;

  constructor(tcp: SegmentReceiver, socket: Socket, segment: Segment) {
    this.#tcp = tcp;
    this.#socket = socket;
    this.#segment = segment;
  }

  due(): void {
    this.#tcp.arrive(this.#socket, this.#segment);
  }
}

/** The event that all written data has been passed to the operating system. */
export class Drained implements Due {
  readonly #socket: Socket;

  constructor(socket: Socket) {
    this.#socket = socket;
  }

  due(): void {
    const { host, id } = this.#socket;
    if (!this.#socket.finishing) host.receiveStream(this.#socket, { type: "writable", stream: id });
  }
}

/** The event that the operating system stops retransmitting. */
export class GiveUp implements Due {
  readonly #tcp: SegmentReceiver;
  readonly #socket: Socket;
  readonly #since: number;

  constructor(tcp: SegmentReceiver, socket: Socket, since: number) {
    this.#tcp = tcp;
    this.#socket = socket;
    this.#since = since;
  }

  due(): void {
    this.#tcp.giveUp(this.#socket, this.#since);
  }
}
