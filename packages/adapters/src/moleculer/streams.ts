/**
 * Back-pressure for each stream of moleculer.
 *
 * moleculer's receiver writes every chunk into a buffer, however full that is. To hold up the whole channel instead would stop the
 * calls of the very action that reads the stream. So the sender asks now and then whether the reader wants more, and waits.
 * @module
 */
import type { Transform } from "node:stream";

/**
 * About so many bytes of a stream of moleculer are sent before the sender waits for their reader.
 * More would cost memory, and less would cost round trips.
 */
const MAX_UNREAD_BYTES: number = 1 << 20;
/**
 * Chunks of a stream of moleculer that are sent before the sender waits for their reader. The same
 * trade-off, for small chunks.
 */
const MAX_UNREAD_CHUNKS = 64;

/** The stream of a call, or of its answer. */
export interface StreamName {
  readonly type: "REQ" | "RES";
  readonly id: string;
}

/** How one chunk is sent. */
export interface ChunkDependencies {
  /** Resolves when the channel has room. */
  send(): Promise<void>;
  /** Resolves when the reader wants more. */
  ask(): Promise<void>;
}

/** A stream that moleculer writes into, with the number of its last chunk, and the chunks that have come too early. */
type Incoming = Transform & { $prevSeq: number; readonly $pool: Map<number, unknown> };

/** What moleculer's types do not have. Before 0.14.35, the stream of a call stands there alone. */
interface Transit {
  readonly pendingReqStreams: Map<string, Incoming | { readonly stream: Incoming }>;
  readonly pendingResStreams: Map<string, Incoming>;
}

/** moleculer hands over all parts of a large chunk at once, and those of all streams. They wait here for their turn. */
export class StreamPacer {
  readonly #byStream = new Map<string, Promise<void>>();
  readonly #byMember = new Map<string, Promise<void>>();

  /** Resolves when the stream may go on. After a chunk that has failed, those that wait behind it fail too. */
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
        const room = dependencies.send();
        // Synchronously, so that the request directly follows its chunk.
        sent = Promise.all([room, isDue(seq, bytes) ? dependencies.ask() : undefined]);
        sent.catch(() => {});
        await room.catch(() => {});
      });
      await sent;
    });
  }
}

/** The streams that a broker receives. `transit` is that of the broker. */
export class StreamReaders {
  /** By the id of a call: ends the wait for the reader of its stream. */
  readonly #waits = new Map<string, () => void>();
  readonly #headless = new WeakSet<Incoming>();

  /** Resolves when the buffer of a stream has room, or the stream has ended. */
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
      // A stream without a reader stays open here. moleculer ends it with an error when its sender goes, which must not end the process.
      if (stream.readableFlowing === null) stream.on("error", end);
      stream.on("drain", end).on("close", end);
    });
  }

  /** A call has failed here. Its source must not stay open for ever. */
  fail(transit: object, id: string): void {
    const stream = streamOf(transit as Transit, { type: "REQ", id });
    if (stream?.readableFlowing === null) discard(stream);
    this.#waits.get(id)?.();
  }

  /**
   * moleculer forgets the stream of an action that has failed. It then keeps all further chunks,
   * and waits for a first one. The first time, middleware may only have reordered the chunks, so
   * the stream is dropped the second time.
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

/** The larger the chunks, the more often. It needs no state, which a stream that never ends would leave behind. */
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
