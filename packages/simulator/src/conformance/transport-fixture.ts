/**
 * The fixture of one conformance case. It provides transports that are closed after the case, and
 * listeners that record their calls.
 * @module
 */
import { HearsayError } from "../../../hearsay/src/core/kernel/index.ts";
import type { Address, ErrorCode, StreamFailure } from "../../../hearsay/src/core/kernel/index.ts";
import type {
  StreamListener,
  TransportListener,
  TransportStream,
} from "../../../hearsay/src/runtime/host/transport.ts";

/** The transport under test, and what the suite needs from its environment. */
export interface TransportSubject<T> {
  /**
   * Creates an unbound transport that will bind to `at`, or to an address of its choice if `at` is
   * omitted.
   */
  make(at?: Address): T;
  /** Resolves after the given milliseconds, like a promisified `setTimeout`. */
  pause(ms: number): Promise<void>;
  /**
   * The size of the largest datagram that the transport carries. The suite tries 1,400 and 60,000
   * bytes, capped at this size.
   * @default 65507
   */
  readonly maxDatagramBytes?: number;
}

/** One test of the suite. */
export interface TransportCase {
  readonly name: string;
  /** Runs the test, and rejects if it fails. Always closes everything that the test opened. */
  run(): Promise<void>;
}

/** The timeout for something that must happen. Only a failing case waits this long. */
const TIMEOUT_MS = 10_000;
/**
 * How long to wait before concluding that something does not happen. The time is far above the
 * loopback latency.
 */
const WATCH_MS = 60;
/**
 * The interval at which a datagram is resent, because it may be lost. Many attempts fit into the
 * timeout.
 */
const RESEND_MS = 200;

/** The methods that datagram transports and stream transports have in common. */
export interface Closable {
  bind(listener: TransportListener): Promise<Address>;
  close(): Promise<void>;
}

/** A bound transport and its received data. */
export interface BoundTransport<T> {
  readonly transport: T;
  readonly address: Address;
  readonly recorder: TransportRecorder;
}

export class TransportFixture<T extends Closable> {
  readonly #subject: TransportSubject<T>;
  readonly #made: T[] = [];
  readonly #bound: BoundTransport<T>[] = [];

  constructor(subject: TransportSubject<T>) {
    this.#subject = subject;
  }

  make(at?: Address): T {
    const transport = at === undefined ? this.#subject.make() : this.#subject.make(at);
    this.#made.push(transport);
    return transport;
  }

  async endpoint(at?: Address): Promise<BoundTransport<T>> {
    const transport = this.make(at);
    const recorder = new TransportRecorder();
    const address = await transport.bind(recorder);
    recorder.bound = true;
    const endpoint = { transport, address, recorder };
    this.#bound.push(endpoint);
    return endpoint;
  }

  /** Returns the address of a closed port on a running machine. */
  async closedPort(): Promise<Address> {
    const { transport, address } = await this.endpoint();
    await transport.close();
    return address;
  }

  /** Waits long enough for any unexpected event to arrive. */
  watch(): Promise<void> {
    return this.#subject.pause(WATCH_MS);
  }

  /** Waits until `happened` returns true, and calls `again` periodically in the meantime. */
  async until(what: string, happened: () => boolean, again?: () => void): Promise<void> {
    let sinceAgain = 0;
    for (let waited = 0; !happened();) {
      if (waited >= TIMEOUT_MS) {
        const seen = this.#bound.map(
          ({ address, recorder }) => `\n  ${address}: ${recorder.summary}`,
        );
        throw new Error(
          `${what}: timed out after ${TIMEOUT_MS} ms. The listeners received:${seen.join("")}`,
        );
      }
      const step = waited < 20 ? 1 : 5;
      await this.#subject.pause(step);
      waited += step;
      sinceAgain += step;
      if (again === undefined || sinceAgain < RESEND_MS) continue;
      sinceAgain = 0;
      again();
    }
  }

  async end(): Promise<void> {
    await Promise.all(this.#made.map((transport) => transport.close()));
  }
}

/** Creates a test case that receives a fixture and closes the fixture's transports afterwards. */
export function fixtureCase<T extends Closable>(
  subject: TransportSubject<T>,
  name: string,
  play: (fixture: TransportFixture<T>) => Promise<void>,
): TransportCase {
  return {
    name,
    async run() {
      const fixture = new TransportFixture(subject);
      try {
        await play(fixture);
      } finally {
        await fixture.end();
      }
    },
  };
}

/** Calls `bind` with a throwaway listener, for cases in which `bind` must be refused. */
export function bindIgnoring(transport: Closable): Promise<Address> {
  return transport.bind(new TransportRecorder());
}

/** Records the listener calls of one transport. */
export class TransportRecorder implements TransportListener {
  readonly datagrams: { readonly from: Address; readonly bytes: Uint8Array }[] = [];
  readonly accepted: StreamRecorder[] = [];
  readonly troubles: Error[] = [];
  /** Set by the fixture when `bind` has resolved. */
  bound = false;
  /**
   * The listener calls that came when none was allowed, each with a description of when it came.
   */
  readonly tooEarly: string[] = [];
  /** The name of the transport's method that is currently on the stack, if any. */
  insideCall: string | undefined;
  /** A hook that runs inside `accept`. */
  onAccept: (recorder: StreamRecorder) => void = () => {};
  /** A hook that runs inside `datagram`, after the datagram has been recorded. */
  onDatagram: (bytes: Uint8Array) => void = () => {};
  /** The streams that this transport has opened. */
  readonly dialed: StreamRecorder[] = [];

  /** The latest calls of each kind, which show what a case that timed out received instead. */
  get summary(): string {
    const calls = ({ events }: StreamRecorder): string => events.slice(-5).join(", ") || "no call";
    const kinds = [
      this.datagrams.map(({ bytes }) => `a datagram of ${bytes.length} bytes`),
      this.dialed.map((stream) => `an outgoing stream (${calls(stream)})`),
      this.accepted.map((stream) => `an incoming stream (${calls(stream)})`),
      this.troubles.map((error) => `trouble (${error.message})`),
    ];
    return kinds.flatMap((kind) => [...new Set(kind)].slice(-3)).join("; ") || "nothing";
  }

  datagram(from: Address, bytes: Uint8Array): void {
    this.#check("a datagram");
    this.datagrams.push({ from, bytes: new Uint8Array(bytes) });
    this.onDatagram(bytes);
  }

  accept(stream: TransportStream, from: Address): StreamListener {
    this.#check("a stream");
    const recorder = new StreamRecorder(from);
    recorder.stream = stream;
    this.accepted.push(recorder);
    this.onAccept(recorder);
    return recorder;
  }

  trouble(error: Error): void {
    this.#check("trouble");
    this.troubles.push(error);
  }

  #check(what: string): void {
    if (!this.bound) this.tooEarly.push(`${what} before bind had resolved`);
    if (this.insideCall !== undefined) this.tooEarly.push(`${what} inside ${this.insideCall}`);
  }
}

/** Records the listener calls of one stream. */
export class StreamRecorder implements StreamListener {
  /** The remote address of an accepted stream. */
  readonly from: Address | undefined;
  stream: TransportStream | undefined;
  /**
   * The calls in order, as `opened`, `chunk`, `writable`, `ended` or `failed:reason`. Consecutive
   * `chunk` or `writable` calls are recorded once.
   */
  readonly events: string[] = [];
  readonly #chunks: Uint8Array[] = [];
  received = 0;
  writables = 0;
  calls = 0;
  insideCall: string | undefined;
  readonly tooEarly: string[] = [];
  /** A hook that runs inside each callback, after the call has been recorded. */
  on: (event: string) => void = () => {};
  onChunk: (bytes: Uint8Array) => void = () => {};

  constructor(from?: Address) {
    this.from = from;
  }

  get text(): string {
    return this.events.join(" ");
  }

  get ends(): number {
    return this.events.filter((event) => event === "ended").length;
  }

  get failures(): number {
    return this.events.filter((event) => event.startsWith("failed")).length;
  }

  /** All bytes received so far. */
  get bytes(): Uint8Array {
    const all = new Uint8Array(this.received);
    let at = 0;
    for (const chunk of this.#chunks) {
      all.set(chunk, at);
      at += chunk.length;
    }
    return all;
  }

  opened(): void {
    this.#note("opened");
  }

  chunk(bytes: Uint8Array): void {
    this.#chunks.push(new Uint8Array(bytes));
    this.received += bytes.length;
    this.onChunk(bytes);
    this.#note("chunk");
  }

  writable(): void {
    this.writables++;
    this.#note("writable");
  }

  ended(): void {
    this.#note("ended");
  }

  failed(reason: StreamFailure): void {
    this.#note(`failed:${reason}`);
  }

  #note(event: string): void {
    this.calls++;
    if (this.insideCall !== undefined) this.tooEarly.push(`${event} inside ${this.insideCall}`);
    const repeats = event === "chunk" || event === "writable";
    if (!repeats || this.events.at(-1) !== event) this.events.push(event);
    this.on(event);
  }
}

/**
 * Returns test bytes that depend on their offset, so that shifted or reordered data is detected.
 */
export function pattern(length: number, seed = 0): Uint8Array {
  const bytes = new Uint8Array(length);
  for (let i = 0; i < length; i++) bytes[i] = (i * 31 + (i >>> 8) * 7 + seed * 101) & 0xff;
  return bytes;
}

export function sameBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, i) => byte === b[i]);
}

export function expectBytes(what: string, actual: Uint8Array, expected: Uint8Array): void {
  if (actual.length !== expected.length) {
    throw new Error(`${what}: expected ${expected.length} bytes, got ${actual.length}`);
  }
  const at = actual.findIndex((byte, i) => byte !== expected[i]);
  if (at >= 0) throw new Error(`${what}: byte ${at} is ${actual[at]}, expected ${expected[at]}`);
}

export function expectThat(holds: boolean, otherwise: string): void {
  if (!holds) throw new Error(otherwise);
}

/** Asserts that the promise rejects with a `HearsayError` that has this code. */
export async function expectRejection(
  what: string,
  promise: Promise<unknown>,
  code: ErrorCode,
): Promise<void> {
  let outcome = "it resolved";
  try {
    await promise;
  } catch (error) {
    if (error instanceof HearsayError && error.code === code) return;
    outcome = `it rejected with ${String(error)}`;
  }
  throw new Error(`${what}: expected a HearsayError with ${code}, but ${outcome}`);
}
