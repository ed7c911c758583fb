/**
 * How streams and their transport end: refusals, aborts, `close`, and calls that come too late.
 * @module
 */
import { expectBytes, expectRejection, expectThat, pattern, StreamEar } from "./transport-scene.ts";
import { bindDeaf, connected, dial, LARGE_BYTES } from "./transport-stream-scene.ts";
import type { StreamScene } from "./transport-stream-scene.ts";
import type { TransportStream } from "../runtime/index.ts";

export async function refused(scene: StreamScene): Promise<void> {
  const nobody = await scene.nowhere();
  const a = await scene.station();
  const near = dial(a, nobody);
  near.stream?.write(pattern(10));
  near.stream?.finish();
  await scene.until("a failure", () => near.failures > 0);
  await scene.watch();
  expectThat(near.text === "failed:refused", `the dialer heard ${near.text}`);
}

export async function abortResets(scene: StreamScene): Promise<void> {
  for (const side of ["dialer", "acceptor"] as const) {
    const { near, far } = await connected(scene);
    near.stream?.write(pattern(100));
    await scene.until("the first bytes", () => far.received === 100);
    await scene.until("writable", () => near.writables > 0);
    const [one, other] = side === "dialer" ? [near, far] : [far, near];
    one.stream?.abort();
    const calls = one.calls;
    await scene.until(`a failure opposite the ${side}`, () => other.failures > 0);
    await scene.watch();
    expectThat(one.calls === calls, `the ${side} aborted and still heard ${one.text}`);
    expectThat(
      other.heard.at(-1) === "failed:reset" && other.failures === 1 && other.ends === 0,
      `opposite the ${side} that aborted: ${other.text}`,
    );
  }
}

export async function abortIsNoEnd(scene: StreamScene): Promise<void> {
  const { near, far } = await connected(scene);
  near.stream?.write(pattern(LARGE_BYTES));
  near.stream?.finish();
  near.stream?.abort();
  await scene.until("an outcome", () => far.failures + far.ends > 0);
  await scene.watch();
  expectThat(far.ends === 0, `${far.received} of ${LARGE_BYTES} bytes, and then a clean end`);
  expectThat(far.failures === 1, `the other side heard ${far.text}`);
}

export async function acceptorAborts(scene: StreamScene): Promise<void> {
  const { near, far } = await connected(scene, (ear) => ear.stream?.abort());
  await scene.until("a failure", () => near.failures > 0);
  near.stream?.write(pattern(10));
  await scene.watch();
  expectThat(near.failures === 1 && near.ends === 0, `the dialer heard ${near.text}`);
  expectThat(far.calls === 0, `the acceptor aborted and heard ${far.text}`);
}

export async function abortBeforeOpened(scene: StreamScene): Promise<void> {
  const a = await scene.station();
  const b = await scene.station();
  const nobody = await scene.nowhere();
  const ears = [dial(a, b.address), dial(a, nobody)];
  for (const { stream } of ears) {
    stream?.write(pattern(10));
    stream?.abort();
  }
  await scene.watch();
  const heard = ears.map((ear) => ear.text).join("");
  expectThat(heard === "", `heard after abort: ${heard}`);
}

export async function lateCallsDoNothing(scene: StreamScene): Promise<void> {
  const { near, far } = await connected(scene);
  near.stream?.write(pattern(50));
  near.stream?.finish();
  writeLate(near.stream);
  await scene.until("the end", () => far.ends > 0);
  far.stream?.finish();
  await scene.until("the end of the reply", () => near.ends > 0);
  for (const { stream } of [near, far]) {
    writeLate(stream);
    stream?.abort();
    writeLate(stream);
    stream?.abort();
  }
  await scene.watch();
  expectBytes("what was written before finish", far.bytes, pattern(50));
  expectThat(near.failures + far.failures === 0, `heard ${near.text} | ${far.text}`);

  const second = await connected(scene);
  second.far.stream?.abort();
  await scene.until("a failure", () => second.near.failures > 0);
  writeLate(second.near.stream);
  second.near.stream?.abort();
  await scene.watch();
  expectThat(second.near.heard.at(-1) === "failed:reset", `heard ${second.near.text}`);
}

function writeLate(stream: TransportStream | undefined): void {
  stream?.write(pattern(10));
  stream?.finish();
}

export async function openWhenNotBound(scene: StreamScene): Promise<void> {
  const b = await scene.station();
  const closed = await scene.station();
  await closed.transport.close();
  for (const transport of [scene.make(), closed.transport]) {
    const near = new StreamEar();
    const stream = transport.open(b.address, near);
    stream.write(pattern(10));
    stream.finish();
    stream.abort();
    await scene.watch();
    expectThat(near.calls === 0, `heard ${near.text}`);
  }
  expectThat(b.ear.accepted.length === 0, "a stream came from a transport that is not bound");
}

export async function closeStops(scene: StreamScene): Promise<void> {
  const { near, far, a, b } = await connected(scene);
  const other = dial(b, a.address);
  await scene.until("a second stream", () => a.ear.accepted.length === 1 && other.calls > 0);
  const closing = a.transport.close();
  const calls = near.calls;
  near.stream?.write(pattern(10));
  await closing;
  await a.transport.close();
  await scene.until("the failures", () => far.failures > 0 && other.failures > 0);
  const late = dial(b, a.address);
  await scene.until("a refusal", () => late.failures > 0);
  await scene.watch();
  expectThat(near.calls === calls, `closed, and still heard ${near.text}`);
  for (const ear of [far, other]) {
    expectThat(ear.failures === 1 && ear.ends === 0, `opposite the closed one: ${ear.text}`);
  }
  expectThat(a.ear.accepted.length === 1, "a closed transport accepted a stream");
  expectThat(late.text === "failed:refused", `a dial to a closed transport heard ${late.text}`);
}

export async function closeBeforeBind(scene: StreamScene): Promise<void> {
  const transport = scene.make();
  await transport.close();
  await expectRejection("bind after close", bindDeaf(transport), "ERR_STATE");
}

export async function bindOnce(scene: StreamScene): Promise<void> {
  const { b, near, far } = await connected(scene);
  await expectRejection("a second bind", bindDeaf(b.transport), "ERR_STATE");
  near.stream?.write(pattern(10));
  await scene.until("bytes on the stream that was there", () => far.received === 10);
}

export async function inUse(scene: StreamScene): Promise<void> {
  const a = await scene.station();
  const b = await scene.station();
  await expectRejection("bind", bindDeaf(scene.make(a.address)), "ERR_ADDRESS_IN_USE");
  const first = dial(b, a.address);
  await scene.until("a stream to the first", () => first.heard[0] === "opened");
  await a.transport.close();
  const heir = await scene.station(a.address);
  expectThat(heir.address === a.address, `asked for ${a.address}, got ${heir.address}`);
  const second = dial(b, heir.address);
  await scene.until("a stream to the heir", () => second.heard[0] === "opened");
}
