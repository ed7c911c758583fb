/**
 * Helpers that connect two transports with a stream, for the test cases of streams.
 * @module
 */
import type { Address } from "../../../hearsay/src/core/kernel/index.ts";
import type { StreamTransport } from "../../../hearsay/src/runtime/host/transport.ts";
import { StreamRecorder } from "./transport-fixture.ts";
import type { TransportFixture, BoundTransport } from "./transport-fixture.ts";

export type StreamFixture = TransportFixture<StreamTransport>;
export type StreamEndpoint = BoundTransport<StreamTransport>;

/**
 * This size exceeds the buffers of a connection: by default, a Linux send buffer holds at most 4
 * MiB.
 */
export const LARGE_BYTES: number = 8 << 20;

/** Creates two endpoints with a stream from `a` to `b` that has been opened and accepted. */
export async function connected(
  fixture: StreamFixture,
  onAccept: (far: StreamRecorder) => void = () => {},
): Promise<{ a: StreamEndpoint; b: StreamEndpoint; near: StreamRecorder; far: StreamRecorder }> {
  const a = await fixture.endpoint();
  const b = await fixture.endpoint();
  b.recorder.onAccept = onAccept;
  const near = dial(a, b.address);
  await fixture.until("a call of `accept` at the acceptor", () => b.recorder.accepted.length > 0);
  await fixture.until("a call of `opened` at the dialer", () => near.calls > 0);
  return { a, b, near, far: b.recorder.accepted[0] as StreamRecorder };
}

export function dial(from: StreamEndpoint, to: Address): StreamRecorder {
  const recorder = new StreamRecorder();
  from.recorder.dialed.push(recorder);
  recorder.stream = from.transport.open(to, recorder);
  return recorder;
}
