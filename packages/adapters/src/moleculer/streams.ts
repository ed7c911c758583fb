/**
 * Back-pressure for each moleculer stream.
 *
 * moleculer's receiver writes every chunk into a buffer, even if the buffer is full. Pausing the
 * whole channel would also block the calls made by the action that reads the stream. Instead, the
 * sender periodically requests an acknowledgement and waits until the reader is ready for more
 * data.
 * @module
 */
import type { Transform } from "node:stream";

/**
 * The approximate number of bytes of a moleculer stream that are sent before the sender waits for
 * the reader. A higher limit would cost memory, and a lower limit would cost round trips.
 */
const MAX_UNREAD_BYTES: number = 1 << 20;
/**
 * The number of chunks of a moleculer stream that are sent before the sender waits for the reader.
 * This limit applies to small chunks, and also trades memory against round trips.
 */
const MAX_UNREAD_CHUNKS = 64;

/** Identifies the stream of a request or of its response. */
export interface StreamName {
  readonly type: "REQ" | "RES";
  readonly id: string;
}

/** The operations with which one chunk is sent. */
export interface ChunkDependencies {
  /** Sends the chunk. Resolves when the channel has capacity for more. */
  send(): Promise<void>;
  /** Resolves when the reader is ready for more data. */
  ask(): Promise<void>;
}

/**
 * A stream that moleculer writes into, with the sequence number of its last chunk and the chunks
 * that arrived out of order.
 */
type Incoming = Transform & { $prevSeq: number; readonly $pool: Map<number, unknown> };

/**
 * The members of `Transit` that moleculer's types do not declare. Before 0.14.35,
 * `pendingReqStreams` holds the bare stream instead of a wrapper object.
 */
interface Transit {
  readonly pendingReqStreams: Map<string, Incoming | { readonly stream: Incoming }>;
  readonly pendingResStreams: Map<string, Incoming>;
}

/**
 * Queues chunks per stream and per member, because moleculer submits all parts of a large chunk,
 * and the chunks of all streams, without waiting.
 */
export class StreamPacer {
  readonly #byStream = new Map<string, Promise<void>>();
  readonly #byMember = new Map<string, Promise<void>>();

  /**
   * Resolves when the stream may continue. If a chunk fails, the chunks queued behind it fail too.
   */
  add(
    member: string,
    { type, id }: StreamName,
    seq: number,
    bytes: number,
    dependencies: ChunkDependencies,
  ): Promise<void> {
    return enqueue(this.#byStream, `${type} ${id}`, async () => {
      let sent: Promise<unknown> | undefined;
      await enqueue(this.#byMember, member, async () => {
        const capacity = dependencies.send();
        // Call `ask` synchronously, so that the acknowledgement request directly follows its chunk.
        sent = Promise.all([capacity, isDue(seq, bytes) ? dependencies.ask() : undefined]);
        sent.catch(() => {});
        await capacity.catch(() => {});
      });
      await sent;
    });
  }
}

/**
 * The streams that a broker receives. The `transit` parameter of the methods is the broker's
 * `Transit`.
 */
export class StreamReaders {
  /** For each call id, the function that ends the wait for the reader of the call's stream. */
  readonly #waits = new Map<string, () => void>();
  readonly #headless = new WeakSet<Incoming>();

  /** Resolves when the buffer of a stream has capacity, or when the stream has ended. */
  ready(transit: object, name: StreamName): Promise<void> {
    const stream = streamOf(transit as Transit, name);
    if (stream?.$prevSeq === -1) this.#onHeadless(stream);
    if (stream?.writableNeedDrain !== true) return Promise.resolve();
    return new Promise((resolve) => {
      const end = (): void => {
        stream.off("drain", end).off("close", end).off("error", end);
        if (name.type === "REQ") this.#waits.delete(name.id);
        resolve();
      };
      if (name.type === "REQ") this.#waits.set(name.id, end);
      // A stream without a reader stays open. When its sender is lost, moleculer destroys the
      // stream with an error, which must not crash the process.
      if (stream.readableFlowing === null) stream.on("error", end);
      stream.on("drain", end).on("close", end);
    });
  }

  /**
   * Discards the unread stream of a call that has failed on this broker, so that the sender's
   * source stream does not stay open forever.
   */
  fail(transit: object, id: string): void {
    const stream = streamOf(transit as Transit, { type: "REQ", id });
    if (stream?.readableFlowing === null) discard(stream);
    this.#waits.get(id)?.();
  }

  /**
   * Handles a stream whose first chunk is missing. moleculer forgets the stream of a failed action,
   * then buffers all further chunks while it waits for a first chunk. The stream is discarded only
   * when this is seen a second time, because middleware may merely have reordered the chunks.
   */
  #onHeadless(stream: Incoming): void {
    if (!this.#headless.has(stream)) return void this.#headless.add(stream);
    for (const seq of stream.$pool.keys()) stream.$prevSeq = Math.max(stream.$prevSeq, seq);
    stream.$pool.clear();
    discard(stream);
  }
}

function discard(stream: Incoming): void {
  stream.on("error", () => {}).resume();
}

function streamOf(transit: Transit, { type, id }: StreamName): Incoming | undefined {
  const found = (type === "REQ" ? transit.pendingReqStreams : transit.pendingResStreams).get(id);
  return found !== undefined && "stream" in found ? found.stream : found;
}

/**
 * Returns whether to request an acknowledgement after this chunk, which happens more often for
 * larger chunks. The rule is stateless, because a stream that never ends would leak its state.
 */
function isDue(seq: number, bytes: number): boolean {
  let every = MAX_UNREAD_CHUNKS;
  while (every > 1 && every * bytes > MAX_UNREAD_BYTES) every /= 2;
  return seq % every === 0;
}

function enqueue(
  queues: Map<string, Promise<void>>,
  key: string,
  task: () => Promise<void>,
): Promise<void> {
  const done = queues.get(key)?.then(task) ?? task();
  const forget = (): void => void (queues.get(key) === done && queues.delete(key));
  queues.set(key, done);
  done.then(forget, forget);
  return done;
}
