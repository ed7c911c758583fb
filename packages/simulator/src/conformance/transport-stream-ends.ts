/**
 * The test cases for how streams and their transport end: refusals, aborts, `close`, and calls that
 * come too late.
 * @module
 */
import {
  bindIgnoring,
  expectBytes,
  expectRejection,
  expectThat,
  pattern,
  StreamRecorder,
} from "./transport-fixture.ts";
import { connected, dial, LARGE_BYTES } from "./transport-stream-fixture.ts";
import type { StreamFixture } from "./transport-stream-fixture.ts";
import type { TransportStream } from "../../../hearsay/src/runtime/host/transport.ts";

export async function refused(fixture: StreamFixture): Promise<void> {
  const nobody = await fixture.closedPort();
  const a = await fixture.endpoint();
  const near = dial(a, nobody);
  near.stream?.write(pattern(10));
  near.stream?.finish();
  await fixture.until("a failure", () => near.failures > 0);
  await fixture.watch();
  expectThat(near.text === "failed:refused", `the dialer received ${near.text}`);
}

export async function abortResets(fixture: StreamFixture): Promise<void> {
  for (const side of ["dialer", "acceptor"] as const) {
    const { near, far } = await connected(fixture);
    near.stream?.write(pattern(100));
    await fixture.until("the first bytes", () => far.received === 100);
    await fixture.until("writable", () => near.writables > 0);
    const [one, other] = side === "dialer" ? [near, far] : [far, near];
    one.stream?.abort();
    const calls = one.calls;
    await fixture.until(`a failure at the peer of the ${side}`, () => other.failures > 0);
    await fixture.watch();
    expectThat(one.calls === calls, `the ${side} aborted, but still received ${one.text}`);
    expectThat(
      other.events.at(-1) === "failed:reset" && other.failures === 1 && other.ends === 0,
      `the ${side} aborted, and its peer received ${other.text}`,
    );
  }
}

export async function abortIsNoEnd(fixture: StreamFixture): Promise<void> {
  const { near, far } = await connected(fixture);
  near.stream?.write(pattern(LARGE_BYTES));
  near.stream?.finish();
  near.stream?.abort();
  await fixture.until("an outcome", () => far.failures + far.ends > 0);
  await fixture.watch();
  expectThat(far.ends === 0, `${far.received} of ${LARGE_BYTES} bytes, and then a clean end`);
  expectThat(far.failures === 1, `the other side received ${far.text}`);
}

export async function acceptorAborts(fixture: StreamFixture): Promise<void> {
  const { near, far } = await connected(fixture, (recorder) => recorder.stream?.abort());
  await fixture.until("a failure", () => near.failures > 0);
  near.stream?.write(pattern(10));
  await fixture.watch();
  expectThat(near.failures === 1 && near.ends === 0, `the dialer received ${near.text}`);
  expectThat(far.calls === 0, `the acceptor aborted, but still received ${far.text}`);
}

export async function abortBeforeOpened(fixture: StreamFixture): Promise<void> {
  const a = await fixture.endpoint();
  const b = await fixture.endpoint();
  const nobody = await fixture.closedPort();
  const recorders = [dial(a, b.address), dial(a, nobody)];
  for (const { stream } of recorders) {
    stream?.write(pattern(10));
    stream?.abort();
  }
  await fixture.watch();
  const received = recorders.map((recorder) => recorder.text).join("");
  expectThat(received === "", `received after abort: ${received}`);
}

export async function lateCallsDoNothing(fixture: StreamFixture): Promise<void> {
  const { near, far } = await connected(fixture);
  near.stream?.write(pattern(50));
  near.stream?.finish();
  writeLate(near.stream);
  await fixture.until("the end", () => far.ends > 0);
  far.stream?.finish();
  await fixture.until("the end of the reply", () => near.ends > 0);
  for (const { stream } of [near, far]) {
    writeLate(stream);
    stream?.abort();
    writeLate(stream);
    stream?.abort();
  }
  await fixture.watch();
  expectBytes("what was written before finish", far.bytes, pattern(50));
  expectThat(near.failures + far.failures === 0, `received ${near.text} | ${far.text}`);

  const second = await connected(fixture);
  second.far.stream?.abort();
  await fixture.until("a failure", () => second.near.failures > 0);
  writeLate(second.near.stream);
  second.near.stream?.abort();
  await fixture.watch();
  expectThat(second.near.events.at(-1) === "failed:reset", `received ${second.near.text}`);
}

function writeLate(stream: TransportStream | undefined): void {
  stream?.write(pattern(10));
  stream?.finish();
}

export async function openWhenNotBound(fixture: StreamFixture): Promise<void> {
  const b = await fixture.endpoint();
  const closed = await fixture.endpoint();
  await closed.transport.close();
  for (const transport of [fixture.make(), closed.transport]) {
    const near = new StreamRecorder();
    const stream = transport.open(b.address, near);
    stream.write(pattern(10));
    stream.finish();
    stream.abort();
    await fixture.watch();
    expectThat(near.calls === 0, `received ${near.text}`);
  }
  expectThat(b.recorder.accepted.length === 0, "a stream came from a transport that is not bound");
}

export async function closeStops(fixture: StreamFixture): Promise<void> {
  const { near, far, a, b } = await connected(fixture);
  const other = dial(b, a.address);
  await fixture.until("a second stream", () => a.recorder.accepted.length === 1 && other.calls > 0);
  const closing = a.transport.close();
  const calls = near.calls;
  near.stream?.write(pattern(10));
  await closing;
  await a.transport.close();
  await fixture.until("the failures", () => far.failures > 0 && other.failures > 0);
  const late = dial(b, a.address);
  await fixture.until("a refusal", () => late.failures > 0);
  await fixture.watch();
  expectThat(near.calls === calls, `the transport was closed, but still received ${near.text}`);
  for (const recorder of [far, other]) {
    expectThat(
      recorder.failures === 1 && recorder.ends === 0,
      `the peer of the closed transport received ${recorder.text}`,
    );
  }
  expectThat(a.recorder.accepted.length === 1, "a closed transport accepted a stream");
  expectThat(late.text === "failed:refused", `a dial to a closed transport received ${late.text}`);
}

export async function closeBeforeBind(fixture: StreamFixture): Promise<void> {
  const transport = fixture.make();
  await transport.close();
  await expectRejection("bind after close", bindIgnoring(transport), "ERR_STATE");
}

export async function bindOnce(fixture: StreamFixture): Promise<void> {
  const { b, near, far } = await connected(fixture);
  await expectRejection("a second bind", bindIgnoring(b.transport), "ERR_STATE");
  near.stream?.write(pattern(10));
  await fixture.until("bytes on the existing stream", () => far.received === 10);
}

export async function inUse(fixture: StreamFixture): Promise<void> {
  const a = await fixture.endpoint();
  const b = await fixture.endpoint();
  await expectRejection("bind", bindIgnoring(fixture.make(a.address)), "ERR_ADDRESS_IN_USE");
  const first = dial(b, a.address);
  await fixture.until("a stream to the first transport", () => first.events[0] === "opened");
  await a.transport.close();
  const successor = await fixture.endpoint(a.address);
  expectThat(successor.address === a.address, `asked for ${a.address}, got ${successor.address}`);
  const second = dial(b, successor.address);
  await fixture.until("a stream to the successor", () => second.events[0] === "opened");
}
