/**
 * The receiving half of the driver for streams: removes their envelopes, and turns their events into inputs of the machine.
 * @module
 */
import type { WrappedStream } from "../../codec/index.ts";
import type { NodeInput } from "../../composition/index.ts";
import type { TriedPort } from "../../diagnosis/index.ts";
import { DecodeError } from "../../kernel/index.ts";
import type {
  Address,
  DecodeReason,
  Instant,
  StreamFailure,
  StreamId,
} from "../../kernel/index.ts";
import type { HostEffects, HostIo } from "./host-effects.ts";
import type { Pacer } from "./pacer.ts";
import { DEAF_LISTENER } from "./transport.ts";
import type { StreamListener } from "./transport.ts";

// A few round trips between continents.
/** How long a refused node may take to read the reason. */
const LINGER_MS = 1000;

/** Failures that two sides with the same keys and label do not have. */
const SETTINGS_DIFFER: ReadonlySet<string> = new Set<DecodeReason>([
  "wrongLabel",
  "missingLabel",
  "unexpectedLabel",
  "encrypted",
  "notEncrypted",
  "undecryptable",
  "badPadding",
]);

interface InputSink {
  handle(input: NodeInput): void;
  drop(reason: string, from: Address): void;
  /** Whether the process was paused, and has not yet read all that came meanwhile. */
  isCatchingUp(): boolean;
}

/** @internal */
export class StreamInputs {
  readonly #io: HostIo;
  readonly #effects: HostEffects;
  readonly #pacer: Pacer;
  readonly #sink: InputSink;
  /** Each cancels the timer of a refused stream or of `tryConnect`. */
  readonly #timers = new Set<() => void>();
  /** Whether the events of a chunk are being emitted. */
  #isReading = false;
  /** Calls that wait until the available data of their stream is read. */
  #afterReading: (() => void)[] = [];

  constructor(io: HostIo, effects: HostEffects, pacer: Pacer, sink: InputSink) {
    this.#io = io;
    this.#effects = effects;
    this.#pacer = pacer;
    this.#sink = sink;
  }

  listenerOf(stream: StreamId, other: Address): StreamListener {
    const take = (piece: Uint8Array): void => {
      this.#read(stream, piece);
      if (!this.#sink.isCatchingUp()) this.endReading();
    };
    const readInPieces = this.#pacer.reader(stream, take);
    return {
      opened: () => this.pace(stream, () => this.#sink.handle({ type: "opened", stream })),
      chunk: (bytes, isAll) => {
        const plain = this.#unwrap(stream, other, (wrapped) => wrapped.open(bytes));
        if (plain !== undefined && plain.length > 0) {
          const pacing = this.#effects.pacing(stream, plain);
          if (pacing === "pieces") readInPieces(plain);
          else if (pacing === "chunks") this.#pacer.whole(stream, plain, take);
          else this.#read(stream, plain);
        }
        if (isAll === true || !this.#sink.isCatchingUp()) this.endReading();
      },
      writable: () => this.pace(stream, () => this.#sink.handle({ type: "writable", stream })),
      ended: () =>
        this.pace(stream, () => {
          this.#unwrap(stream, other, (wrapped) => wrapped.ended());
          this.#effects.ended(stream);
          this.#sink.handle({ type: "ended", stream });
        }),
      failed: (reason) =>
        this.pace(stream, () => {
          this.#effects.release(stream);
          this.#sink.handle({ type: "failed", stream, reason });
        }),
    };
  }

  /** Only state exchanges and comparisons wait. Links and messages never do. */
  pace(stream: StreamId, step: () => void): void {
    if (this.#effects.pacing(stream) !== "none") this.#pacer.run(stream, step);
    else step();
  }

  #read(stream: StreamId, bytes: Uint8Array): void {
    this.#isReading = true;
    try {
      this.#sink.handle({ type: "chunk", stream, bytes });
    } finally {
      this.#isReading = false;
    }
  }

  endReading(): void {
    const calls = this.#afterReading;
    if (calls.length === 0) return;
    this.#afterReading = [];
    for (const call of calls) call();
  }

  /** Removes the envelope of a stream; a stream that cannot be read ends. */
  #unwrap<T>(stream: StreamId, other: Address, step: (wrapped: WrappedStream) => T): T | undefined {
    const wrapped = this.#effects.wrapped(stream);
    if (wrapped === undefined) return undefined;
    try {
      return step(wrapped);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#sink.drop(error.reason, other);
      this.#refuse(stream, wrapped.refuse(error));
      const reason: StreamFailure = SETTINGS_DIFFER.has(error.reason)
        ? "undecryptable"
        : "malformed";
      this.#sink.handle({ type: "failed", stream, reason });
      return undefined;
    }
  }

  /** Closes a stream. A node that gets a reason has time to read it. */
  #refuse(stream: StreamId, refusal: Uint8Array): void {
    if (refusal.length === 0) return this.#effects.abort(stream);
    const transportStream = this.#effects.release(stream);
    if (transportStream === undefined) return;
    transportStream.write(refusal);
    transportStream.finish();
    const { clock } = this.#io;
    const cancel = clock.wake((clock.now() + LINGER_MS) as Instant, () => {
      this.#timers.delete(cancel);
      transportStream.abort();
    });
    this.#timers.add(cancel);
  }

  /** See `Driver.knock`. */
  tryConnect(address: Address, timeoutMs: number): Promise<TriedPort | undefined> {
    const { transport, clock } = this.#io;
    return new Promise((resolve) => {
      const end = (port?: TriedPort): void => {
        this.#timers.delete(end);
        cancel();
        stream.abort();
        resolve(port);
      };
      const cancel = clock.wake((clock.now() + timeoutMs) as Instant, () => end("silent"));
      const stream = transport.open(address, {
        ...DEAF_LISTENER,
        opened: () => end("open"),
        failed: (reason) => end(reason === "refused" ? reason : undefined),
      });
      this.#timers.add(end);
    });
  }

  /** See `Driver.whenRead`. */
  whenRead(callback: () => void): void {
    if (this.#isReading) this.#afterReading.push(callback);
    else callback();
  }

  close(): void {
    for (const cancel of this.#timers) cancel();
    this.#timers.clear();
  }
}
