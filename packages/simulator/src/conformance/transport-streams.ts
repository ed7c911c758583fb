/**
 * The rules for streams, with one test case per rule.
 * @module
 */
import { addressPort, parseAddress } from "../../../hearsay/src/core/kernel/index.ts";
import type { Address } from "../../../hearsay/src/core/kernel/index.ts";
import {
  expectBytes,
  expectThat,
  pattern,
  fixtureCase,
  StreamRecorder,
} from "./transport-fixture.ts";
import type { TransportCase, TransportSubject } from "./transport-fixture.ts";
import {
  abortBeforeOpened,
  abortIsNoEnd,
  abortResets,
  acceptorAborts,
  bindOnce,
  closeBeforeBind,
  closeStops,
  inUse,
  lateCallsDoNothing,
  openWhenNotBound,
  refused,
} from "./transport-stream-ends.ts";
import { connected, dial, LARGE_BYTES } from "./transport-stream-fixture.ts";
import type { StreamFixture } from "./transport-stream-fixture.ts";
import type { StreamTransport } from "../../../hearsay/src/runtime/host/transport.ts";

/**
 * The number of concurrent streams. It is enough for them to interleave, and far below a system's
 * limit on open files.
 */
const MANY = 50;

export function streamCases(subject: TransportSubject<StreamTransport>): readonly TransportCase[] {
  const named = (name: string, play: (fixture: StreamFixture) => Promise<void>): TransportCase =>
    fixtureCase(subject, `streams: ${name}`, play);
  return [
    named("bind resolves to a canonical address with a port", bindReturnsItsAddress),
    named("a dial is opened here and accepted there, with an address", dialIsAccepted),
    named("opened, chunk, ended come in order, and then silence", inOrder),
    named("a request, its end, a reply, its end", halfCloseAndReply),
    named("an acceptor may speak first", acceptorWritesFirst),
    named("bytes written before opened arrive", writeBeforeOpened),
    named("writable follows what was written", writableFollows),
    named("8 MiB pass in pieces, each after writable", largeInPieces),
    named("8 MiB pass in one write", largeInOneWrite),
    named("nothing is heard before open, write or finish has returned", nothingInsideCalls),
    named("chunks are the receiver's alone while it reads them", receiverMayScribble),
    named("a dial to nobody fails once, with refused", refused),
    named("abort silences us and fails the other side once, with reset", abortResets),
    named("abort after a large write is no end to the other side", abortIsNoEnd),
    named("an acceptor that aborts at once fails the dialer once", acceptorAborts),
    named("abort before opened: silence", abortBeforeOpened),
    named("calls after finish, abort or failure do nothing", lateCallsDoNothing),
    named(`${MANY} streams at once do not mix`, manyAtOnce),
    named("both may dial each other at the same time", crossedDials),
    named("before bind and after close, open is inert", openWhenNotBound),
    named("close silences us and fails the others; closing again is harmless", closeStops),
    named("close before bind is harmless; bind then rejects", closeBeforeBind),
    named("a transport is bound once", bindOnce),
    named("an address in use rejects with ERR_ADDRESS_IN_USE, and is free after close", inUse),
  ];
}

async function bindReturnsItsAddress(fixture: StreamFixture): Promise<void> {
  const { address } = await fixture.endpoint();
  expectThat(parseAddress(address) === address, `${address} is not in canonical form`);
  expectThat(addressPort(address) > 0, `${address} has no port`);
}

async function dialIsAccepted(fixture: StreamFixture): Promise<void> {
  const { near, far, b } = await connected(fixture);
  const from = far.from as Address;
  expectThat(parseAddress(from) === from, `from ${from} is not in canonical form`);
  await fixture.watch();
  expectThat(near.text === "opened", `the dialer received ${near.text}, expected opened`);
  expectThat(far.text === "", `the acceptor received ${far.text} on a stream that sends nothing`);
  expectThat(b.recorder.accepted.length === 1, `accepted ${b.recorder.accepted.length} times`);
  expectThat(b.recorder.tooEarly.length === 0, b.recorder.tooEarly.join(", "));
}

async function inOrder(fixture: StreamFixture): Promise<void> {
  const { near, far } = await connected(fixture);
  const sent = pattern(5_000);
  near.stream?.write(sent.slice(0, 3_000));
  near.stream?.write(sent.slice(3_000));
  near.stream?.finish();
  await fixture.until("the end at the acceptor", () => far.ends > 0);
  expectBytes("what was written before finish", far.bytes, sent);
  far.stream?.finish();
  await fixture.until("the end at the dialer", () => near.ends > 0);
  await fixture.watch();
  expectThat(far.text === "chunk ended", `the acceptor received ${far.text}`);
  const received = near.events.filter((event) => event !== "writable").join(" ");
  expectThat(received === "opened ended", `the dialer received ${received}`);
}

async function halfCloseAndReply(fixture: StreamFixture): Promise<void> {
  const { near, far } = await connected(fixture);
  near.stream?.write(pattern(2_000, 1));
  near.stream?.finish();
  await fixture.until("the request's end", () => far.ends > 0);
  expectBytes("request", far.bytes, pattern(2_000, 1));
  // The stream is half-closed: the dialer has finished, and the acceptor may take its time to
  // reply.
  await fixture.watch();
  expectThat(near.ends === 0, "the dialer received an end that was not sent");
  far.stream?.write(pattern(3_000, 2));
  far.stream?.finish();
  await fixture.until("the reply's end", () => near.ends > 0);
  expectBytes("reply", near.bytes, pattern(3_000, 2));
  await fixture.watch();
  expectThat(near.ends === 1 && far.ends === 1, "an end arrived twice");
  expectThat(
    near.failures + far.failures === 0,
    `failed after a clean end: ${near.text} | ${far.text}`,
  );
}

async function acceptorWritesFirst(fixture: StreamFixture): Promise<void> {
  const { near } = await connected(fixture, (far) => {
    far.stream?.write(pattern(700));
    far.stream?.finish();
  });
  await fixture.until("the end", () => near.ends > 0);
  expectThat(near.text === "opened chunk ended", `the dialer received ${near.text}`);
  expectBytes("the greeting", near.bytes, pattern(700));
}

async function writeBeforeOpened(fixture: StreamFixture): Promise<void> {
  const a = await fixture.endpoint();
  const b = await fixture.endpoint();
  const near = dial(a, b.address);
  near.stream?.write(pattern(400));
  near.stream?.finish();
  await fixture.until("the end at the acceptor", () => b.recorder.accepted[0]?.ends === 1);
  expectBytes("what was written", (b.recorder.accepted[0] as StreamRecorder).bytes, pattern(400));
  expectThat(near.events[0] === "opened", `the dialer received ${near.text}`);
}

async function writableFollows(fixture: StreamFixture): Promise<void> {
  const { near, far } = await connected(fixture);
  for (const [recorder, stream] of [
    [near, near.stream],
    [far, far.stream],
  ] as const) {
    await fixture.watch();
    expectThat(recorder.writables === 0, "writable without a write");
    stream?.write(pattern(100));
    await fixture.until("writable", () => recorder.writables === 1);
    stream?.write(pattern(100));
    await fixture.until("writable after the second write", () => recorder.writables === 2);
  }
}

async function largeInPieces(fixture: StreamFixture): Promise<void> {
  const { near, far } = await connected(fixture);
  const sent = pattern(LARGE_BYTES);
  const piece = 256 << 10;
  let at = 0;
  const writeNext = (): void => {
    near.stream?.write(sent.subarray(at, at + piece));
    at += piece;
    if (at >= sent.length) near.stream?.finish();
  };
  near.on = (event) => {
    if (event === "writable" && at < sent.length) writeNext();
  };
  writeNext();
  await fixture.until("8 MiB in pieces", () => far.ends > 0);
  expectBytes("8 MiB in pieces", far.bytes, sent);
}

async function largeInOneWrite(fixture: StreamFixture): Promise<void> {
  const { near, far } = await connected(fixture);
  const sent = pattern(LARGE_BYTES, 3);
  far.stream?.write(sent);
  far.stream?.finish();
  await fixture.until("8 MiB in one write", () => near.ends > 0);
  expectBytes("8 MiB in one write", near.bytes, sent);
}

async function nothingInsideCalls(fixture: StreamFixture): Promise<void> {
  const a = await fixture.endpoint();
  const b = await fixture.endpoint();
  const nobody = await fixture.closedPort();
  b.recorder.onAccept = (far) => {
    far.insideCall = "accept";
    far.stream?.write(pattern(10));
    far.stream?.finish();
    far.insideCall = undefined;
  };
  const dialed = [b.address, a.address, nobody].map((to) => {
    const near = new StreamRecorder();
    for (const { recorder } of [a, b]) recorder.insideCall = "a call of the dialer";
    near.insideCall = "open";
    const stream = a.transport.open(to, near);
    near.insideCall = "write";
    stream.write(pattern(10));
    near.insideCall = "finish";
    stream.finish();
    near.insideCall = undefined;
    for (const { recorder } of [a, b]) recorder.insideCall = undefined;
    return near;
  });
  await fixture.until("three outcomes", () => {
    const [toB, , refusedDial] = dialed as [StreamRecorder, StreamRecorder, StreamRecorder];
    return toB.ends > 0 && refusedDial.failures > 0 && a.recorder.accepted.length > 0;
  });
  const recorders = [
    a.recorder,
    b.recorder,
    ...dialed,
    ...a.recorder.accepted,
    ...b.recorder.accepted,
  ];
  const early = recorders.flatMap((recorder) => recorder.tooEarly);
  expectThat(early.length === 0, `received too early: ${early.join(", ")}`);
}

async function receiverMayScribble(fixture: StreamFixture): Promise<void> {
  const a = await fixture.endpoint();
  const b = await fixture.endpoint();
  b.recorder.onAccept = (far) => {
    far.onChunk = (bytes) => bytes.fill(0xee);
  };
  const sent = pattern(900, 4);
  const ends = [dial(a, b.address), dial(a, b.address)];
  for (const { stream } of ends) {
    stream?.write(sent);
    stream?.finish();
  }
  const all = (): boolean => b.recorder.accepted.filter((far) => far.ends > 0).length === 2;
  await fixture.until("both ends", all);
  expectBytes("the sender's own bytes", sent, pattern(900, 4));
  for (const far of b.recorder.accepted) expectBytes("each receiver", far.bytes, pattern(900, 4));
}

async function manyAtOnce(fixture: StreamFixture): Promise<void> {
  const a = await fixture.endpoint();
  const b = await fixture.endpoint();
  b.recorder.onAccept = (far) => {
    far.on = (event) => {
      if (event !== "ended") return;
      far.stream?.write(far.bytes);
      far.stream?.finish();
    };
  };
  const recorders = Array.from({ length: MANY }, (_, i) => {
    const near = dial(a, b.address);
    near.stream?.write(pattern(1_000 + i, i));
    near.stream?.finish();
    return near;
  });
  await fixture.until("all replies", () =>
    recorders.every((near) => near.ends + near.failures > 0),
  );
  for (const [i, near] of recorders.entries()) {
    expectBytes(`stream ${i} of ${MANY} (${near.text})`, near.bytes, pattern(1_000 + i, i));
  }
}

async function crossedDials(fixture: StreamFixture): Promise<void> {
  const a = await fixture.endpoint();
  const b = await fixture.endpoint();
  const recorders = [dial(a, b.address), dial(b, a.address)];
  for (const [i, { stream }] of recorders.entries()) {
    stream?.write(pattern(100, i));
    stream?.finish();
  }
  const both = (): boolean =>
    a.recorder.accepted[0]?.ends === 1 && b.recorder.accepted[0]?.ends === 1;
  await fixture.until("both ends", both);
  expectBytes("from a", (b.recorder.accepted[0] as StreamRecorder).bytes, pattern(100, 0));
  expectBytes("from b", (a.recorder.accepted[0] as StreamRecorder).bytes, pattern(100, 1));
}
