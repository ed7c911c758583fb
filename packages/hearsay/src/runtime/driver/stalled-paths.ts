/**
 * Tests whether a path drops large TCP segments but delivers small ones, as with a wrong MTU.
 *
 *     small  ─ ─ ─ ─ ─ ─ ─ ─ ─ ─ ─ ─ ─ ─ ─   sent in sequence, and all are answered
 *     large    ───────────────────────────
 *                    ─────────────────────   none is answered
 *                          ───────────────
 *
 * A probe opens a link and ends it in the middle of the hello message. Every version of hearsay
 * answers by closing the connection when it has read all bytes. Together the small probes carry
 * more bytes than a large probe, so neither a slow link nor a slow process looks like a stalled
 * path.
 * @see docs/protocols/sessions.md, Stalled paths
 * @see RFC 2923, section 2.1
 * @module
 */
import { joined } from "../../core/codec/index.ts";
import { LINK_OPENER } from "../../core/composition/index.ts";
import { DecodeError, HearsayError, later, LazyMap, LazySet } from "../../core/kernel/index.ts";
import { REPORT_INTERVAL_MS, RESPONSE_MS, waitFor } from "../../core/kernel/index.ts";
import type { Address, Instant } from "../../core/kernel/index.ts";
import { noop } from "../noop.ts";
import { DialedStream } from "./dialed-stream.ts";
import type { HostIo } from "./host-effects.ts";

/** With encryption, this still fits TCP's default segment of 536 bytes. */
const SMALL_BYTES = 400;
/** This is enough to fill a jumbo frame. */
const LARGE_BYTES = 9216;
const SMALL_PROBES = 24;
/**
 * A large probe starts after each of the small probes with these indexes. Random loss rarely delays
 * all three large probes.
 */
const LARGE_AFTER: ReadonlySet<number> = /* @__PURE__ */ new Set([0, 4, 8]);
/** Spreads the test over 6 s, in which TCP retransmits a lost segment several times. */
const SPACING_MS = 250;
const SMALL_TIMEOUT_MS = 2 * RESPONSE_MS;
const TEST_TIMEOUT_MS = 20 * RESPONSE_MS;
/**
 * The number of paths that a node tests for stalls concurrently, or reports in one minute. Further
 * paths are tested only when they stall again.
 */
const MAX_SUSPECTED_PATHS = 8;

export class StalledPaths {
  readonly #io: Required<HostIo>;
  readonly #report: (error: Error) => void;
  /** When each path may be tested again. */
  readonly #suspected = new LazyMap<Address, Instant>();
  /** For each running test, a function that cancels it. */
  readonly #tests = new LazySet<() => void>();
  #isClosed = false;

  constructor(io: Required<HostIo>, report: (error: Error) => void) {
    this.#io = io;
    this.#report = report;
  }

  /**
   * Call this when a connection has stopped making progress. It reports the path if a test confirms
   * the stall.
   */
  suspect(address: Address, name?: string): void {
    const now = this.#io.clock.now();
    const suspected = this.#suspected;
    for (const [other, until] of suspected) if (until <= now) suspected.delete(other);
    if (suspected.has(address) || suspected.size >= MAX_SUSPECTED_PATHS) return;
    suspected.set(address, later(now, REPORT_INTERVAL_MS));
    this.isStalled(address).then((isStalled) => {
      return isStalled ? this.#report(pathStalled(address, name)) : suspected.delete(address);
    }, this.#report);
  }

  /**
   * Tests the path. Resolves with false if the path works, and also if the test is inconclusive,
   * for example because the peer is down.
   */
  isStalled(address: Address): Promise<boolean> {
    const { clock } = this.#io;
    const endsAt = later(clock.now(), TEST_TIMEOUT_MS);
    return waitFor<boolean>((wait) => {
      const cancel = (): void => wait.resolve(false);
      if (this.#isClosed) return cancel();
      const cleanUps: (() => void)[] = [];
      const sendLarge = (): void => {
        // A peer resets a connection when it times out waiting for data, but not this soon. An
        // earlier failure therefore makes the test inconclusive.
        const refusedUntil = later(clock.now(), SMALL_TIMEOUT_MS);
        const onEnd = (isAnswered: boolean): void => {
          if (isAnswered || clock.now() < refusedUntil) cancel();
        };
        cleanUps.push(this.#probe(address, LARGE_BYTES, onEnd));
      };
      const sendSmall = (count: number): void => {
        const nextAt = later(clock.now(), SPACING_MS);
        const onEnd = (isAnswered: boolean): void => {
          if (!isAnswered || clock.now() > endsAt) return cancel();
          if (count === SMALL_PROBES) return wait.resolve(true);
          if (LARGE_AFTER.has(count)) sendLarge();
          cleanUps.push(clock.wake(nextAt, () => sendSmall(count + 1)));
        };
        wait.setDeadline({
          clock,
          at: later(clock.now(), SMALL_TIMEOUT_MS),
          onTimeout: () => false,
        });
        cleanUps.push(this.#probe(address, SMALL_BYTES, onEnd));
      };
      sendSmall(0);
      this.#tests.add(cancel);
      return () => {
        this.#tests.delete(cancel);
        for (const cleanUp of cleanUps) cleanUp();
      };
    });
  }

  close(): void {
    this.#isClosed = true;
    for (const cancel of this.#tests) cancel();
  }

  /** Sends `size` bytes on a new connection, and returns a function that aborts the connection. */
  #probe(address: Address, size: number, onEnd: (isAnswered: boolean) => void): () => void {
    const { transport, streams } = this.#io;
    const abort = (): void => {
      if (dial.wrapped.isClosed) return;
      dial.wrapped.close();
      dial.stream.abort();
    };
    const end = (isAnswered: boolean): void => {
      if (dial.wrapped.isClosed) return;
      abort();
      onEnd(isAnswered);
    };
    const dial: DialedStream = new DialedStream(transport, streams, address, "optional", {
      opened: noop,
      writable: noop,
      ended: () => end(true),
      failed: () => end(false),
      chunk: (bytes) => {
        try {
          dial.wrapped.open(bytes);
        } catch (error) {
          if (!(error instanceof DecodeError)) throw error;
          end(false);
        }
      },
    });
    dial.whenReady(() => {
      const { stream, wrapped } = dial;
      const bytes = new Uint8Array(size);
      bytes[0] = LINK_OPENER;
      // The hello message declares a length that exceeds the bytes that follow.
      new DataView(bytes.buffer).setUint32(1, size);
      stream.write(joined([wrapped.seal(bytes) as Uint8Array, wrapped.finish()]));
      stream.finish();
    });
    return abort;
  }
}

function pathStalled(address: Address, name: string | undefined): HearsayError {
  const peer = name === undefined ? address : `${name} at ${address}`;
  const what = `the path to ${peer} is stalled: ${SMALL_BYTES} bytes arrive over TCP, but ${LARGE_BYTES} bytes do not`;
  const remedy =
    "The likely cause is a wrong MTU: lower the MTU of this machine's interface to that of the path";
  return new HearsayError("ERR_PATH_STALLED", `${what}. ${remedy}`, { received: name ?? address });
}
